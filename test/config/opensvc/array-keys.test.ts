/** Keys of OpenSVC's files: `promote_rw`, a missing `type` of a copy, and reserved variables. */

import {expect, test} from 'vitest';
import {nameFault} from '../../../src/kernel/stored-values.ts';
import {systemOf} from '../../../src/os/system.ts';
import {naming} from '../../naming.ts';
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
  const told = old.findings.find(({code}) => code === warning.code);
  expect([old.service, told]).toMatchObject([null, warning]);
  expect(told?.message).not.toContain('ignored');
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
