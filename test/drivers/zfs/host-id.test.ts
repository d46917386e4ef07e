/** Host ids that tell no hosts apart: what ZFS then lets through, and what we do about it. */

import {truncateSync} from 'node:fs';
import {mkdir, symlink} from 'node:fs/promises';
import {dirname} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {hostIdHere} from '../../../src/base/host/host-id.ts';
import {isDisk, lastUser, newestUser} from '../../../src/base/host/pool-label.ts';
import type {RunResult} from '../../../src/base/host/run.ts';
import {makeFolder, type Folder} from '../scripts.ts';
import {hasZfs, ZfsHost} from './zfs-host.ts';
import {naming} from '../../naming.ts';

const program = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));

describe('the host id of this host', () => {
  let folder: Folder;
  beforeAll(async () => {
    folder = await makeFolder();
  });
  afterAll(() => folder.remove());

  const given = async (path: string, bytes: string): Promise<string> => {
    const root = await makeFolder();
    await mkdir(dirname(`${root.path}/${path}`), {recursive: true});
    await root.file(path, bytes);
    const id = await hostIdHere(root.path, 'linux');
    await root.remove();
    return id.kind === 'set' ? id.id : id.kind;
  };

  it('is that of the file, or of the module where that has one', async () => {
    expect(await hostIdHere(`${folder.path}/none`, 'linux')).toEqual({kind: 'none'});
    expect(await given('etc/hostid', '\u0001\u0002\u0003\u0004')).toBe('4030201');
    expect(await given('etc/hostid', '\0\0\0\0')).toBe('none');
    expect(await given('etc/hostid', 'ab')).toBe('none');
    expect(await given('sys/module/spl/parameters/spl_hostid', '4277009102\n')).toBe('feedface');
  });

  it('is unknown where its file can not be read', async () => {
    await mkdir(`${folder.path}/bad/etc/hostid`, {recursive: true});
    expect(await hostIdHere(`${folder.path}/bad`, 'linux')).toEqual({
      kind: 'unreadable',
      why: '/etc/hostid: EISDIR',
    });
  });
});

/** As OpenZFS 2.1 prints labels; a disk that was taken out before has an older one. */
const label = (txg: number, name: string, id: string): string =>
  `------------------------------------\nLABEL 0 \n------------------------------------
    version: 5000
    name: 'tank'
    state: 1
    txg: ${txg}
    pool_guid: 9165345193372154519
    errata: 0
${id}    hostname: '${name}'
    top_guid: 2583650483880715677
    vdev_tree:
        type: 'disk'
        path: '/dev/disk/by-id/x-part1'
    labels = 0 1 2 3 
`;

describe('the last user of a pool', () => {
  it('is on the newest label', () => {
    const text = label(40, 'node1', '    hostid: 67305985\n') + label(7, 'node2', '');
    expect(newestUser(text, 'tank')).toEqual({name: 'node1', hostId: {kind: 'set', id: '4030201'}});
    expect(newestUser(label(7, 'node2', ''), 'tank')).toEqual({
      name: 'node2',
      hostId: {kind: 'none'},
    });
    expect(newestUser(text, 'other')).toBeNull();
    expect(newestUser('failed to unpack label 0\n', 'tank')).toBeNull();
  });
});

describe('the last user of a pool whose disks blkid does not know', () => {
  it('is found in a folder with many other disks', async () => {
    const folder = await makeFolder();
    const names = Array.from({length: 100}, (_, index) => `d${index}`);
    for (const name of names) await folder.file(name, '');
    const printed = label(40, 'node1', '    hostid: 67305985\n');
    for (const name of ['d0', 'd57', 'd99']) {
      const ask = async (argv: readonly string[]): Promise<RunResult> => {
        const stdout = argv.join(' ') === `zdb -l ${folder.path}/${name}` ? printed : '';
        return {stdout} as RunResult;
      };
      expect(await lastUser({name: 'tank', devices: [folder.path]}, ask)).toMatchObject({
        name: 'node1',
      });
    }
    await folder.remove();
  });

  it('is searched on disks only, and never on a device such as a watchdog', async () => {
    const folder = await makeFolder();
    await folder.file('disk', '');
    await symlink('/dev/null', `${folder.path}/character`);
    const asked: string[] = [];
    const ask = async (argv: readonly string[], limitMs?: number): Promise<RunResult> => {
      if (argv[0] === 'zdb') asked.push(`${argv.join(' ')} ${limitMs}`);
      return {stdout: ''} as RunResult;
    };
    await lastUser({name: 'tank', devices: [folder.path, '/dev/null']}, ask);
    expect(asked).toEqual([`zdb -l ${folder.path}/disk 5000`]);
    await folder.remove();
  });

  it.each([
    ['/dev/ada0p3', true],
    ['/dev/da12', true],
    ['/dev/gpt/tank0', true],
    ['/dev/watchdog', false],
    ['/dev/fido', false],
    ['/dev/dax0.0', false],
    ['/dev/mdctl', false],
    ['/tmp/ada0', false],
  ])('may be on the character device %s: %s', (path, expected) => {
    const [yes, no] = [() => true, () => false];
    const stats = {isFile: no, isBlockDevice: no, isCharacterDevice: yes};
    expect(isDisk(path, stats)).toBe(expected);
  });
});

describe.skipIf(!hasZfs)('a pool that two hosts of one host id see', {timeout: 120_000}, () => {
  let folder: Folder;
  let conf: string;
  const hosts: ZfsHost[] = [];

  beforeAll(async () => {
    folder = await makeFolder();
    await mkdir(`${folder.path}/disks`);
    await folder.file('disks/d1', '');
    truncateSync(`${folder.path}/disks/d1`, 128 * 1024 * 1024);
    conf = `[disk#1]\ntype = zpool\nname = tank\ndevs = ${folder.path}/disks\n`;
    for (const name of ['node1', 'node2']) hosts.push(await ZfsHost.start(folder, name, 1));
    const mount = ['-m', `${folder.path}/tank`];
    await hosts[0]!.run('zpool', 'create', ...mount, 'tank', `${folder.path}/disks/d1`);
  }, 60_000);

  afterAll(async () => {
    await Promise.all(hosts.map((host) => host.crash()));
    await folder.remove();
  });

  it('is not imported where the other one may have it, whatever the proof', async () => {
    const [, node2] = hosts as [ZfsHost, ZfsHost];
    const [refused, seen] = await node2.drive(conf, {proof: 'P4'}, 'start disk#1', 'probe disk#1');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused?.detail).toEqual(naming('node1', 'same host id', 4030201));
    expect(refused?.lines).toEqual([]);
    expect(seen?.state).toBe('down');
    // ZFS itself sees no other system: nothing but the comparison keeps the two apart.
    const listed = await node2.run('zpool', 'import', '-d', `${folder.path}/disks`);
    expect(listed).toMatch(/pool: tank/);
    const zpoolsWarning = 'another system';
    expect(listed).not.toContain(zpoolsWarning);
  });

  it('is told of by ha check, by its label alone', async () => {
    const [, node2] = hosts as [ZfsHost, ZfsHost];
    const ha = (...words: readonly string[]): Promise<string> => {
      const environment = ['HA_CONF', 'HA_STATE', 'HA_RUN'].map((key) => `${key}=/run/${key}`);
      return node2.run('env', ...environment, process.execPath, program, ...words);
    };
    await ha('init', '--nodes', 'node1,node2');
    await node2.run(
      'cp',
      await folder.file('web.conf', `[DEFAULT]\nnodes = node1 node2\n${conf}`),
      '/run/HA_CONF/',
    );
    const {hostIds} = JSON.parse(await ha('check', '--json')) as {hostIds: unknown};
    expect(hostIds).toEqual([naming(/^tank: /, 'node1', 'same host id', 4030201)]);
  });

  it('comes back to the host that had it last', async () => {
    const [node1] = hosts as [ZfsHost];
    await node1.run('zpool', 'export', 'tank');
    await node1.run('rm', '/etc/hostid');
    const [start] = await node1.drive(conf, {}, 'start disk#1');
    expect(start?.kind).toBe('done');
    expect(start?.lines[0]).toEqual(
      naming('no host id', 'tank', 'still allowed', 'rm -f /etc/hostid; zgenhostid'),
    );
  });

  it('is not taken from this host under another id without a word', async () => {
    const [node1] = hosts as [ZfsHost];
    await node1.crash();
    const again = await ZfsHost.start(folder, 'node1', 3);
    hosts.push(again);
    const [refused] = await again.drive(conf, {}, 'start disk#1');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused?.detail).toEqual(naming('named node1', 'different host id'));
    const [taken] = await again.drive(conf, {proof: 'P4'}, 'start disk#1');
    expect(taken?.kind).toBe('done');
  });
});
