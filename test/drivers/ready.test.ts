/** What the drivers say on a node that does not run the service, with real files and programs. */

import {chmod, mkdir, rm, symlink} from 'node:fs/promises';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {DriverHost} from '../../src/drivers/kit/call.ts';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Check} from '../../src/base/common/readiness.ts';
import {accept, twoLinks} from '../config/support.ts';
import {makeRig} from '../failover/io/rig.ts';
import {naming} from '../naming.ts';
import {makeFolder, until, type Folder} from './scripts.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

let folder: Folder;
beforeEach(async () => {
  folder = await makeFolder();
  await folder.script('run', 'exit 0');
  await folder.file('disk', '');
  await folder.file('key', 'secret', 0o600);
  await mkdir(`${folder.path}/mnt`, {mode: 0o755});
});
afterEach(() => folder.remove());

/** Returns the check of the last resource. `~` stands for the folder of the test. */
function checker(text: string, host: Partial<DriverHost> = {}): () => Promise<Check> {
  const conf = `[DEFAULT]\nnodes = node1 node2\nclass = none\n${text.replaceAll('~', folder.path)}${acceptsWeakClass}`;
  const other = '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\n';
  const {services} = accept({'cluster.conf': twoLinks, 'web.conf': conf, 'base.conf': other});
  const service = services.find(({name}) => name === 'web')!;
  // Not every machine has these, and no check runs them.
  const names = ['cryptsetup', 'losetup', 'e2fsck', 'mount.nfs', 'vgchange', 'ucarp'];
  const programs = {
    ...Object.fromEntries(names.map((one) => [one, '/bin/true'])),
    ...host.programs,
  };
  const {driverFor} = createRegistry({node: nodeName('node1'), ...host, programs});
  const {runner} = makeRig({driverFor});
  return async () => (await runner.ready({service, isElsewhere: true})).at(-1)!;
}

const ip = (device: string): string =>
  `[ip#1]\nipname = 192.0.2.9\nnetmask = 24\nipdev = ${device}\n`;
const fs = (device: string, point = '~/mnt', number = 1): string =>
  `[fs#${number}]\ntype = ext4\ndev = ${device}\nmnt = ${point}\n`;
const app = (start: string): string => `[app#2]\nstart = ${start}\n`;
const crypt = (key: string): string => `[disk#1]\ntype = crypt\ndev = ~/disk\nkey_file = ${key}\n`;
const trigger = 'pre_start = ~/run\n';

describe('a resource', () => {
  test.each([
    [ip('lo'), 'lo'],
    [fs('~/disk'), '/disk'],
    [fs('~/disk', '~/new/mnt'), '/new/mnt'],
    [app('~/run'), '/run'],
    [`${app('sleep 9')}type = simple\ncwd = ~/mnt\n`, '/mnt'],
    [crypt('~/key'), '/key'],
    ['[disk#1]\ntype = loop\nfile = ~/disk\n', '/disk'],
    ['[raw#1]\ndevs = /dev/null\n', '/dev/null'],
  ])('is ready, and says what was measured: %j', async (text, what) => {
    expect(await checker(text)()).toMatchObject({word: 'ready', detail: naming(what)});
  });

  test.each([
    [ip('lost0'), 'lost0'],
    ['[ip#1]\nipname = 192.0.2.9\nipdev = lo\n', 'netmask'],
    [
      '[ip#1]\ntype = carp\nipname = 192.0.2.9\nipdev = lo\nvhid = 1\npassword_file = ~/lost\n',
      '/lost',
    ],
    [fs('~/lost'), '/lost'],
    [fs('~/disk', '~/run'), 'not a directory'],
    [fs('~/disk', '/proc'), 'already mounted'],
    [`${fs('~/disk')}${fs('/dev/lost', '~/other', 2)}`, '/dev/lost'],
    [app('~/lost'), '/lost'],
    [app('~/disk'), 'not executable'],
    [`${fs('~/disk')}${app('~/lost')}`, '/lost'],
    [`${trigger}${app('/usr/sbin/lost')}`, '/usr/sbin/lost'],
    [`${trigger}${app('lost')}`, 'lost'],
    [`${app('~/run')}cwd = ~/lost\n`, '/lost'],
    [`${app('~/run')}user = lost-user\n`, 'lost-user'],
    [`${app('~/run')}secrets_environment = A=lost/key\n`, 'lost/key'],
    [`${app('~/run')}blocking_pre_start = ~/lost\n`, 'blocking_pre_start'],
    [`blocking_pre_start = ~/lost\n${app('~/run')}`, 'blocking_pre_start'],
    ['[ocf#1]\ntype = lost:Agent\n', 'lost/Agent'],
    [crypt('~/lost'), '/lost'],
    [crypt('~/disk'), 'chmod 600'],
    ['[disk#1]\ntype = loop\nfile = ~/lost\n', '/lost'],
    ['[raw#1]\ndevs = /dev/null /dev/lost\n', '/dev/lost'],
    ['[fs#1]\ntype = directory\npath = ~/disk\n', 'not a directory'],
  ])('is not ready: %j', async (text, what) => {
    expect(await checker(text)()).toMatchObject({word: 'not-ready', detail: naming(what)});
  });

  test.each([
    [`${fs('~/disk')}${app('~/mnt/run')}`, 'fs#1'],
    [`${fs('~/disk')}${app('~/link/run')}`, 'fs#1'],
    [`${fs('~/disk')}${fs('~/mnt/image', '~/other', 2)}`, 'fs#1'],
    [`${crypt('~/key')}${fs('/dev/mapper/lost')}`, 'disk#1'],
    [`${crypt('~/key')}[disk#2]\ntype = vg\nname = data\n`, 'disk#1'],
    [`[zpool#1]\nname = tank\n${app('/tank/run')}`, 'zpool#1'],
    [`[app#1]\nstart = ~/run\n${app('~/lost')}`, 'app#1'],
    [`${trigger}${ip('lost0')}`, 'pre_start'],
    [`${ip('lo')}post_start = ~/run\n${fs('/dev/lost')}`, 'post_start'],
    [`hard_affinity = base\n${app('~/lost')}`, 'base'],
    [`${ip('lo')}${app('~/lost')}tags = noaction\n`, 'noaction'],
    [`[container#0]\ntype = lxc\nname = c1\n${app('~/lost')}encap = yes\n`, 'container'],
    ['[fs#1]\ntype = nfs\ndev = filer:/vol\nmnt = ~/mnt\n', 'not asked'],
  ])('is not judged by what only a start provides: %j', async (text, what) => {
    await symlink('mnt/bin', `${folder.path}/link`);
    const programs = {vgs: '/bin/false'};
    expect(await checker(text, {programs})()).toMatchObject({word: 'n/a', detail: naming(what)});
  });

  test('needs the programs that its driver calls', async () => {
    const found = await checker(fs('~/disk'), {programs: {e2fsck: 'lost-fsck'}})();
    expect(found).toMatchObject({word: 'not-ready', detail: naming('lost-fsck')});
  });

  test('is not believed for ever: a program that was good may be spoiled', async () => {
    const check = checker(app('~/run'));
    expect((await check()).word).toBe('ready');
    await chmod(`${folder.path}/run`, 0o644);
    await until('it is not ready', async () => (await check()).word === 'not-ready');
  });
});

test.each([
  ['loaded', 'ready'],
  ['masked', 'not-ready'],
  ['not-found', 'not-ready'],
  ['', 'unknown'],
])('a unit that is "%s" is %s', async (load, word) => {
  const systemctl = await folder.script(
    'systemctl',
    `echo LoadState=${load}; echo ActiveState=inactive`,
  );
  expect((await checker('[systemd#1]\nunit = web\n', {systemctl})()).word).toBe(word);
});

test('the disks of a volume group are searched once, and again when one is gone', async () => {
  const disk = `${folder.path}/disk`;
  const row = {vg_name: 'data', vg_tags: 'node2', lv_count: '1', pv_name: disk};
  const report = JSON.stringify({report: [{vg: [row]}]});
  const text = `echo >>${folder.path}/calls; [ -e ${disk} ] || exit 5; echo '${report}'`;
  const vgs = await folder.script('vgs', text);
  const check = checker('[disk#1]\ntype = vg\nname = data\n', {programs: {vgs}});
  expect(await check()).toMatchObject({word: 'ready', detail: naming(disk)});
  const calls = await folder.read('calls');
  expect((await check()).word).toBe('ready');
  expect(await folder.read('calls')).toBe(calls);
  await rm(disk);
  expect((await check()).word).toBe('not-ready');
});
