/** Two hosts with a real ZFS over one file: who may import a pool, and how it is let go of. */

import {truncateSync} from 'node:fs';
import {rename} from 'node:fs/promises';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {makeFolder, until, type Folder} from '../scripts.ts';
import {hasZfs, ZfsHost} from './zfs-host.ts';
import {naming} from '../../naming.ts';

const poolBytes = 128 * 1024 * 1024;

describe.skipIf(!hasZfs)('a pool of ZFS that two hosts see', {timeout: 120_000}, () => {
  let folder: Folder;
  let conf: string;
  const hosts: ZfsHost[] = [];

  const boot = async (name: string, hostId: number): Promise<ZfsHost> => {
    const host = await ZfsHost.start(folder, name, hostId);
    hosts.push(host);
    return host;
  };

  beforeAll(async () => {
    folder = await makeFolder();
    await folder.file('disks.txt', '');
    conf = `[disk#1]\ntype = zpool\nname = tank\ndevs = ${folder.path}/disks\n`;
    const first = await boot('node1', 1);
    await first.run('mkdir', '-p', `${folder.path}/disks`, `${folder.path}/tank`);
    const files = ['d1', 'd2'].map((name) => `${folder.path}/disks/${name}`);
    for (const file of files) {
      await folder.file(`disks/${file.slice(-2)}`, '');
      truncateSync(file, poolBytes);
    }
    const mount = ['-m', `${folder.path}/tank`];
    await first.run(
      'zpool',
      'create',
      '-o',
      'cachefile=none',
      ...mount,
      'tank',
      'mirror',
      ...files,
    );
    await first.run('zfs', 'create', 'tank/a');
    await first.run('zpool', 'export', 'tank');
  }, 60_000);

  afterAll(async () => {
    await Promise.all(hosts.map((host) => host.crash()));
    await folder.remove();
  });

  it('is ready where its disks are', async () => {
    const [node1] = hosts as [ZfsHost];
    const both = `${conf}${conf.replace('disk#1', 'disk#2').replace('tank', 'other')}`;
    const [there, stacked] = await node1.drive(both, {}, 'ready disk#1', 'ready disk#2');
    expect(there).toMatchObject({word: 'ready', detail: naming('disks/d1', 'disks/d2')});
    expect(stacked).toMatchObject({word: 'n/a', detail: naming('disk#1')});
    const [other] = await node1.drive(conf.replace('tank', 'other'), {}, 'ready disk#1');
    expect(other?.word).toBe('not-ready');
  });

  it('is imported, carries the epoch, and goes with those who hold it named', async () => {
    const [node1] = hosts as [ZfsHost];
    const story = await node1.drive(conf, {}, 'probe disk#1', 'start disk#1', 'probe disk#1');
    expect(story.map(({state, kind, detail}) => `${state ?? kind}: ${detail}`)).toEqual([
      naming(/^down: tank /, 'not imported'),
      expect.stringMatching(/^done: zpool import -o cachefile=none -d \S+ tank: exit code 0/),
      'up: tank ONLINE',
    ]);
    expect(await node1.run('zfs', 'get', '-H', '-o', 'value', 'ha:epoch', 'tank')).toBe('web:1\n');

    await node1.run('zpool', 'offline', 'tank', `${folder.path}/disks/d2`);
    const [impaired] = await node1.drive(conf, {}, 'probe disk#1');
    expect(impaired).toMatchObject({state: 'up', impaired: true});
    expect(impaired?.detail).toMatch(/^tank DEGRADED, mirror-0 DEGRADED, .*d2 OFFLINE$/);
    await node1.run('zpool', 'online', 'tank', `${folder.path}/disks/d2`);

    node1.hold(`cd ${folder.path}/tank/a && exec sleep 600`);
    await until('somebody is in the way', async () =>
      node1.run('sh', '-c', `ls -l /proc/[0-9]*/cwd 2>/dev/null`).then(
        (links) => links.includes(`${folder.path}/tank/a`),
        () => false,
      ),
    );
    const [left, gone] = await node1.drive(conf, {}, 'stop disk#1', 'probe disk#1');
    expect(left?.kind).toBe('done');
    expect(left?.lines.join('\n')).toMatch(/tank is busy, held by \d+ \(sleep: folder\)/);
    expect(left?.detail).toMatch(/^zpool export tank: /); // without -f
    expect(gone).toMatchObject({state: 'down'});
  });

  it('has its file systems mounted where they belong, one by one', async () => {
    const [node1] = hosts as [ZfsHost];
    const mnt = `${folder.path}/tank/a`;
    const both = (name: string, point: string): string =>
      `${conf}[fs#1]\ntype = zfs\ndev = tank/${name}\nmnt = ${point}\n`;
    const [, mounted] = await node1.drive(both('a', mnt), {}, 'start disk#1', 'probe fs#1');
    expect(mounted).toMatchObject({state: 'up', detail: `tank/a on ${mnt}`});
    await node1.run('zfs', 'set', 'canmount=noauto', 'tank/a');
    const story = ['stop fs#1', 'probe fs#1', 'start fs#1', 'start fs#1', 'probe fs#1'];
    const told = await node1.drive(both('a', mnt), {}, ...story);
    expect(told.map(({kind, state}) => kind ?? state)).toEqual([
      'done',
      'down',
      'done',
      'done',
      'up',
    ]);
    expect(told[3]?.detail).toBe(`fs(tank/a ${mnt}) is already mounted`);
    // What is mounted elsewhere, belongs elsewhere, is never mounted, or is not there.
    const wrong = async (name: string, point: string): Promise<string> => {
      const [answer] = await node1.drive(both(name, point), {}, 'start fs#1');
      expect(answer).toMatchObject({kind: 'failed', untouched: true});
      return answer?.detail ?? '';
    };
    expect(await wrong('a', '/mnt')).toEqual(naming(/^tank\/a /, 'already mounted', mnt));
    await node1.run('zfs', 'umount', 'tank/a');
    expect(await wrong('a', '/mnt')).toEqual(
      naming(/^tank\/a /, `mountpoint ${mnt}`, 'zfs set mountpoint=/mnt tank/a'),
    );
    await node1.run('zfs', 'set', 'canmount=off', 'tank/a');
    expect(await wrong('a', mnt)).toContain('canmount=off');
    expect(await wrong('b', mnt)).toEqual(naming("cannot open 'tank/b'", 'not exist'));
    await node1.run('zfs', 'set', 'canmount=on', 'tank/a');
    const [stopped] = await node1.drive(conf, {}, 'stop disk#1');
    expect(stopped?.kind).toBe('done');
    const [without] = await node1.drive(both('a', mnt), {}, 'probe fs#1');
    expect(without?.state).toBe('down');
  });

  it('is taken by force from a node of the service, on the proof of its class', async () => {
    const node2 = await boot('node2', 2);
    const [start] = await node2.drive(conf, {epoch: 2}, 'start disk#1');
    expect(start?.kind).toBe('done');
    await node2.crash();

    const [node1] = hosts as [ZfsHost];
    for (const options of [{}, {proof: 'P2'}] as const) {
      const [refused, seen] = await node1.drive(
        conf,
        {...options, epoch: 3},
        'start disk#1',
        'probe disk#1',
      );
      expect(refused).toMatchObject({kind: 'failed', untouched: true});
      expect(refused?.detail).toEqual(naming(/^tank /, 'node2', 'host id 4030202', 'not exported'));
      expect(refused?.detail).toEqual(
        naming(
          'ha confirm-dead node2 --i-have-checked',
          `zpool import -f -o cachefile=none -d ${folder.path}/disks tank`,
        ),
      );
      expect(seen).toMatchObject({state: 'down'});
    }
    const [taken, up] = await node1.drive(
      conf,
      {proof: 'P3', epoch: 3},
      'start disk#1',
      'probe disk#1',
    );
    expect(taken?.kind).toBe('done');
    expect(taken?.lines.join('\n')).toEqual(naming(/forcing .* tank: node2 .* powered off/));
    expect(up).toMatchObject({state: 'up'});
    const [stopped] = await node1.drive(conf, {}, 'stop disk#1');
    expect(stopped?.kind).toBe('done');
  });

  it('is refused to a start that is older than the last, whatever its proof', async () => {
    const [node1] = hosts as [ZfsHost];
    const [old, undone, seen] = await node1.drive(
      conf,
      {epoch: 2, proof: 'P4'},
      'start disk#1',
      'stop disk#1',
      'probe disk#1',
    );
    expect(old?.kind).toBe('failed');
    expect(old?.detail).toEqual(naming('web', 'tank', 'start (number 3)', '(number 2)'));
    expect([undone?.kind, seen?.state]).toEqual(['done', 'down']);
  });

  it('is not taken from a host that is no node of the service', async () => {
    const rescue = await boot('rescue', 3);
    await rescue.run('zpool', 'import', '-d', `${folder.path}/disks`, 'tank');
    await rescue.crash();
    const [node1] = hosts as [ZfsHost];
    const [refused] = await node1.drive(conf, {epoch: 4, proof: 'P4'}, 'start disk#1');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused?.detail).toEqual(naming(/rescue \w+ not\b/, /Export .* rescue/));
    await node1.run('zpool', 'import', '-f', '-d', `${folder.path}/disks`, 'tank');
    await node1.run('zpool', 'export', 'tank');
  });

  it('that can not be mounted, or is not there, says so', async () => {
    const [node1] = hosts as [ZfsHost];
    await folder.file('tank/in-the-way', '');
    const [partly, undone, seen] = await node1.drive(
      conf,
      {epoch: 5},
      'start disk#1',
      'stop disk#1',
      'probe disk#1',
    );
    expect(partly?.kind).toBe('failed');
    expect(partly).not.toHaveProperty('untouched');
    expect(partly?.detail).toEqual(naming('not empty', /imported despite .*$/));
    expect([undone?.kind, seen?.state]).toEqual(['done', 'down']);
    await rename(`${folder.path}/disks/d1`, `${folder.path}/d1`);
    await rename(`${folder.path}/disks/d2`, `${folder.path}/d2`);
    const [missing] = await node1.drive(conf, {epoch: 6}, 'start disk#1');
    expect(missing).toMatchObject({kind: 'failed', untouched: true});
    expect(missing?.detail).toEqual(
      naming('tank', 'not found', `${folder.path}/disks`, /: zpool import$/),
    );
    expect(missing?.lines.filter((line) => line.startsWith('zpool import '))).toHaveLength(3);
  });
});
