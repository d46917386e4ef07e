/** Keys of OpenSVC's files: `promote_rw`, a missing `type` of a copy, and reserved variables. */

import {expect, test} from 'vitest';
import {nameFault} from '../../../src/base/common/stored-values.ts';
import {systemOf} from '../../os/systems.ts';
import {naming} from '../../naming.ts';
import {parse, twoLinks} from '../support.ts';
import {accepted, readService} from './read.ts';

const head = '[DEFAULT]\nnodes = node1 node2\n';
const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\ncheck = /bin/true\n';
const disks = [
  '[disk#1]\ntype = zpool\nname = tank\n',
  '[disk#1]\ntype = raw\ndevs = /dev/da1\n',
  '[fs#1]\ntype = zfs\ndev = tank/a\nmnt = /srv\n',
];

test.each(disks)('promote_rw is read, and refused outside Linux: %j', (disk) => {
  const isPromoted = (text: string): unknown => accepted(text).resources[0]!.promoteRw;
  const key = 'promote_rw = yes\n';
  const texts = [head + disk + key, head + key + disk, head + disk];
  expect(texts.map(isPromoted)).toEqual([true, true, undefined]);
  const lacking = (platform: NodeJS.Platform): readonly boolean[] =>
    texts.map((text) =>
      readService(text, {platform, system: systemOf(platform)}).findings.some(
        ({code, message}) => code === 'HA_CONF_SYSTEM_LACKS' && message.includes('promote_rw'),
      ),
    );
  expect(lacking('linux')).toEqual([false, false, false]);
  expect(lacking('freebsd')).toEqual([true, true, false]);
  expect(lacking('sunos')).toEqual([true, true, false]);
});

test('a copy whose type is commented out is named, and is not taken for rsync', () => {
  const text = `${head}[sync#1]\n;type = symclone\nsymid = 000290101370\npairs = 0001:0002\n${app}`;
  const warning = {code: 'HA_CONF_IDLE_SECTION', line: 3, hint: naming('type = symclone')};
  const {service, findings} = readService(text);
  expect(findings).toMatchObject([{...warning, message: naming('"type"', 'ignored')}]);
  expect(service?.resources.map(({rid}) => rid)).toEqual(['app#1']);
  const old = readService(text, {name: 'web.env'});
  const error = {...warning, code: 'HA_CONF_MISSING_KEY', message: naming('"type"')};
  expect([old.service, old.findings]).toMatchObject([null, [error]]);
  expect(old.findings[0]?.message).not.toContain('ignored');
});

test('vxfs is refused with the ways on, and is not taken for a misspelt xfs', () => {
  const {service, findings} = readService(`${head}[fs#1]\ntype = vxfs\ndev = /dev/a\nmnt = /a\n`);
  const hint = naming('HP-UX', 'type = ext4', '[app#N]');
  expect([service, findings]).toMatchObject([null, [{code: 'HA_CONF_BAD_VALUE', hint}]]);
});

test('a key of an array in the home of a user is to be copied, for each array', () => {
  const key = '/home/opensvc/.ssh/id_dsa';
  const array = (name: string): string =>
    `[array#${name}]\ntype = hp3par\nusername = opensvc\nkey = ${key}\n`;
  const writers = new Map([[key, {at: '/home/opensvc', why: '', command: 'chown root'}]]);
  const {findings} = parse({'cluster.conf': twoLinks + array('a1') + array('a2')}, {writers});
  const told = findings.filter(({code}) => code === 'HA_CONF_FILE_WRITABLE');
  expect(told.map(({hint}) => hint)).toEqual(
    ['a1', 'a2'].map((name) =>
      naming(`"install -m 600 ${key} /etc/ha/array-${name}.key"`, `= /etc/ha/array-${name}.key`),
    ),
  );
});

test('rsync needs no type', () => {
  const {codes} = readService(`${head}[sync#1]\nsrc = /a/\ndst = /a/\ntarget = nodes\n${app}`);
  expect(codes).not.toContain('3 HA_CONF_IDLE_SECTION');
});

test.each([
  ['OPENSVC_SVCNAME', true],
  ['OPENSVC_SVCPATH', true],
  ['OPENSVC_ACTION', true],
  ['OPENSVC_RID', true],
  ['OPENSVC_RIDE', false],
  ['OPENSVC_DB_HOST', false],
])('only the variables that ha sets are reserved: %s', (name, isReserved) => {
  const {service} = readService(`${head}${app}environment = ${name}=1\n`);
  expect([service === null, nameFault(name, 'engine') !== null]).toEqual([isReserved, isReserved]);
});
