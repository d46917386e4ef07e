/**
 * A real ZFS whose import leaves file systems unmounted and still exits 0, as OpenZFS does since
 * 2.2. zfs-fuse exits 1 and has no encryption, so two wrappers add these traits.
 */

import {truncateSync} from 'node:fs';
import {rm} from 'node:fs/promises';
import {afterAll, afterEach, beforeAll, describe, expect, it} from 'vitest';
import {makeFolder, type Folder} from '../scripts.ts';
import {hasZfs, ZfsHost} from './zfs-host.ts';

describe.skipIf(!hasZfs)('the file systems of a pool', {timeout: 120_000}, () => {
  let folder: Folder;
  let host: ZfsHost;
  let programs: Record<string, string>;

  const drive = (more: string, ...steps: readonly string[]) => {
    const conf = `[disk#1]\ntype = zpool\nname = tank\ndevs = ${folder.path}/disks\n${more}`;
    const options = {epoch: 1, host: {programs}};
    return host.drive(conf, options, ...steps);
  };
  const mounted = async (): Promise<string> =>
    (await host.run('zfs', 'get', '-H', '-o', 'value', 'mounted', 'tank/a')).trim();

  beforeAll(async () => {
    folder = await makeFolder();
    const {path} = folder;
    host = await ZfsHost.start(folder, 'node1', 1);
    await host.run('mkdir', `${path}/disks`);
    truncateSync(await folder.file('disks/d1', ''), 128 * 1_024 * 1_024);
    const create = ['create', '-o', 'cachefile=none', '-m', 'none', 'tank', `${path}/disks/d1`];
    await host.run('zpool', ...create);
    await host.run('zfs', 'create', '-o', `mountpoint=${path}/a`, 'tank/a');
    await host.run(
      'zfs',
      'create',
      '-o',
      `mountpoint=${path}/b`,
      '-o',
      'canmount=noauto',
      'tank/b',
    );
    await host.run('zfs', 'create', '-o', 'mountpoint=legacy', 'tank/c');
    await host.run('zpool', 'export', 'tank');
    const zpool = `[ "$1" = import ] || exec zpool "$@"
      zpool "$@"; [ ! -e ${path}/locked ] || zfs umount tank/a; exit 0`;
    const zfs = `[ -e ${path}/locked ] || exec zfs "$@"
      case "$*" in
        load-key*) exec mv ${path}/key ${path}/locked.was;;
        mount*) [ -e ${path}/locked.was ] || exit 1;;
        *' all tank/a') printf 'keystatus\\tunavailable\\nencryptionroot\\ttank/a\\n';;
      esac; exec zfs "$@"`;
    programs = {zpool: await folder.script('zpool', zpool), zfs: await folder.script('zfs', zfs)};
  }, 60_000);

  afterEach(async () => {
    expect(await drive('', 'stop disk#1', 'probe disk#1')).toMatchObject([
      {kind: 'done'},
      {state: 'down'},
    ]);
    for (const name of ['a/in-the-way', 'locked', 'locked.was']) {
      await rm(`${folder.path}/${name}`, {force: true});
    }
  });

  afterAll(async () => {
    await host.crash();
    await folder.remove();
  });

  it('fail the start if one can not be mounted, although the import exits 0', async () => {
    await host.run('mkdir', '-p', `${folder.path}/a`);
    await folder.file('a/in-the-way', '');
    const [start, seen] = await drive('', 'start disk#1', 'probe disk#1');
    expect(start).toMatchObject({kind: 'failed'});
    expect(start).not.toHaveProperty('untouched');
    expect(start?.detail).toContain('tank/a');
    expect(seen).toMatchObject({state: 'unknown', unfit: true});
  });

  it('fail the start if a key is missing, and are mounted if it can be loaded', async () => {
    await folder.file('locked', '');
    expect(await drive('', 'start disk#1')).toMatchObject([{kind: 'failed'}]);
    expect(await mounted()).toBe('no');
    await folder.file('key', '');
    expect(await drive('', 'start disk#1', 'probe disk#1')).toMatchObject([
      {kind: 'done'},
      {state: 'up'},
    ]);
    expect(await mounted()).toBe('yes');
  });

  it('are missed by the next probe, unless destroyed or left to their own resource', async () => {
    await drive('', 'start disk#1');
    await host.run('zfs', 'create', '-o', `mountpoint=${folder.path}/d`, 'tank/d');
    expect(await drive('', 'probe disk#1')).toMatchObject([{state: 'up'}]);
    // zfs-fuse calls a dataset busy until it has finished the unmount.
    await expect.poll(() => host.run('zfs', 'destroy', 'tank/d')).toBeDefined();
    expect(await drive('', 'probe disk#1')).toMatchObject([{state: 'up'}]);
    await host.run('zfs', 'umount', 'tank/a');
    expect(await drive('', 'probe disk#1')).toMatchObject([{state: 'unknown', unfit: true}]);
    const own = `[fs#1]\ntype = zfs\ndev = tank/a\nmnt = ${folder.path}/a\n`;
    expect(await drive(own, 'probe disk#1')).toMatchObject([{state: 'up'}]);
  });
});
