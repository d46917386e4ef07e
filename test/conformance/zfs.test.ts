/**
 * What we rely on of ZFS, asked of Debian's own (zfs-fuse 0.7) on three hosts that see one disk.
 * What that old one has not is checked against the words of OpenZFS, with the source named.
 */

import {truncateSync} from 'node:fs';
import {mkdir} from 'node:fs/promises';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {lastUser, newestUser} from '../../src/base/host/pool-label.ts';
import {importFault, saysAbsent} from '../../src/drivers/disk/zpool/pool-text.ts';
import {faultOfTransfer} from '../../src/drivers/copy/zfs/rules/transfer-faults.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {hasZfs, ZfsHost} from '../drivers/zfs/zfs-host.ts';
import {naming} from '../naming.ts';

interface Said {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

describe.skipIf(!hasZfs)('ZFS', {timeout: 120_000}, () => {
  let folder: Folder;
  let node1: ZfsHost;
  let node2: ZfsHost;
  let twin: ZfsHost;

  const say = (host: ZfsHost, ...words: readonly string[]): Promise<Said> =>
    host.run(...words).then(
      (stdout) => ({code: 0, stdout, stderr: ''}),
      (error: unknown) => error as Said,
    );
  const disks = (): string => `${folder.path}/disks`;

  beforeAll(async () => {
    folder = await makeFolder();
    await mkdir(disks());
    await folder.file('disks/d1', '');
    truncateSync(`${disks()}/d1`, 128 * 1024 * 1024);
    [node1, node2, twin] = await Promise.all([
      ZfsHost.start(folder, 'node1', 1),
      ZfsHost.start(folder, 'node2', 2),
      ZfsHost.start(folder, 'twin', 1),
    ]);
    await node1.run('zpool', 'create', '-m', 'none', 'tank', `${disks()}/d1`);
  }, 90_000);

  afterAll(async () => {
    await Promise.all([node1, node2, twin].map((host) => host?.crash()));
    await folder.remove();
  });

  it('refuses a pool that is in use elsewhere where the host ids differ', async () => {
    const refused = await say(node2, 'zpool', 'import', '-d', disks(), 'tank');
    expect(refused.code).toBe(1);
    expect(importFault(refused.stderr)).toMatchObject({kind: 'foreign', host: 'node1'});
  });

  it('sees no other system where the host ids are equal', async () => {
    const list = (host: ZfsHost) => host.run('zpool', 'import', '-d', disks());
    expect(await list(node2)).toEqual(naming('last accessed', 'another system'));
    expect(await list(twin)).toContain('pool: tank');
    expect(await list(twin)).not.toContain('another system');
  });

  it('has the host that used a pool last on its label, also once it was exported', async () => {
    const user = {name: 'node1', hostId: {kind: 'set', id: '4030201'}};
    const place = {name: 'tank', devices: [disks()]};
    const ask = async (argv: readonly string[]) => {
      const {code, stdout, stderr} = await say(node2, ...argv);
      const rest = {signal: null, durationMs: 0, began: true, ended: true, fault: ''};
      return {kind: 'exited', code, stdout, stderr, ...rest} as const;
    };
    expect(await lastUser(place, ask)).toEqual(user);
    await node1.run('zpool', 'export', 'tank');
    expect(await lastUser(place, ask)).toEqual(user);
    expect(await lastUser({...place, name: 'other'}, ask)).toBeNull();
    await node1.run('zpool', 'import', '-d', disks(), 'tank');
  });

  it('says for certain that a pool is not imported', async () => {
    const {code, stdout, stderr} = await say(node2, 'zpool', 'status', 'tank');
    expect([code, saysAbsent(`${stdout}${stderr}`)]).toEqual([1, true]);
  });

  it('sends the properties of users with -p, and tells them from those that were set', async () => {
    const source = async (name: string) =>
      (await node1.run('zfs', 'get', '-H', '-o', 'value,source', 'ha:run', name)).trim();
    await node1.run('zfs', 'create', 'tank/a');
    expect(await source('tank/a')).toBe('-\t-');
    await node1.run('zfs', 'set', 'ha:run=5', 'tank/a');
    await node1.run('zfs', 'snapshot', 'tank/a@s');
    await node1.run('sh', '-c', 'zfs send -p tank/a@s | zfs receive -u tank/b');
    expect([await source('tank/a'), await source('tank/b')]).toEqual(['5\tlocal', '5\treceived']);
    await node1.run('zfs', 'create', 'tank/a/below');
    expect(await source('tank/a/below')).toBe('5\tinherited from tank/a');
  });

  it('keeps the time of a snapshot that was received', async () => {
    const time = (name: string) => node1.run('zfs', 'get', '-Hp', '-o', 'value', 'creation', name);
    expect(await time('tank/b@s')).toBe(await time('tank/a@s'));
  });

  it('ends with 2 where it does not know a word', async () => {
    for (const words of [
      ['get', '-H', 'receive_resume_token', 'tank'],
      ['receive', '-x', 'mountpoint', 'tank/c'],
    ]) {
      expect(await say(node1, 'zfs', ...words)).toMatchObject({code: 2});
    }
  });
});

describe('OpenZFS', () => {
  it.each([
    // cmd/zpool/zpool_main.c of OpenZFS 2.1, do_import().
    [
      "cannot import 'tank': pool is imported on node1 (hostid: 0x4030201)\nExport the pool on " +
        "the other system, then run 'zpool import'.\n",
      {kind: 'active', host: 'node1'},
    ],
    [
      "cannot import 'tank': pool was previously in use from another system.\nLast accessed by " +
        'node1 (hostid=4030201) at Fri Nov 20 22:47:07 2026\nThe pool can be imported, use ' +
        "'zpool import -f' to import the pool.\n",
      {kind: 'foreign', host: 'node1', hostId: '4030201'},
    ],
    [
      "Cannot import 'tank': pool has the multihost property on and the\nsystem's hostid is not " +
        'set. Set a unique hostid with the zgenhostid(8) command.\n',
      {kind: 'no-host-id'},
    ],
  ])('refuses an import in words that are told apart', (text, fault) => {
    expect(importFault(text)).toMatchObject(fault);
  });

  it('leaves the host id out of the label where a host has none', () => {
    // module/zfs/spa_config.c of OpenZFS 2.1, spa_config_generate(); printed by cmd/zdb/zdb.c.
    const label = "------\nLABEL 0 \n------\n    name: 'tank'\n    txg: 4\n    hostname: 'node1'\n";
    expect(newestUser(label, 'tank')).toEqual({name: 'node1', hostId: {kind: 'none'}});
  });

  it('keeps what a broken transfer left, and says so', () => {
    // lib/libzfs/libzfs_sendrecv.c of OpenZFS 2.1, zfs_receive_one().
    const receiver =
      'cannot receive resume stream: checksum mismatch or incomplete stream.\n' +
      'Partially received snapshot is saved.\n';
    const words = {to: 'dr/a', node: 'node2', last: null, receiver, sender: ''};
    expect(faultOfTransfer(words).kind).toBe('broken');
  });
});
