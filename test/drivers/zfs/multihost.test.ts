/** What only a ZFS of the kernel has, by an emulator: multihost, suspension, its word in /proc. */

import {mkdir, rm, writeFile} from 'node:fs/promises';
import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import type {Answer} from '../../cluster/kit/drive.ts';
import {quickNode} from '../../quick-node.ts';
import {canEmulate, EmulatedHost, type DriveOptions} from '../emulated-host.ts';
import {makeFolder, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';

const emulator = fileURLToPath(new URL('../../emulators/zfs.ts', import.meta.url));
const conf = '[disk#1]\ntype = zpool\nname = tank\nmultihost = yes\n';

describe.skipIf(!canEmulate)('a pool with multihost', {timeout: 60_000}, () => {
  let folder: Folder;

  const statsOf = (node: string): string => `${folder.path}/${node}/proc/spl/kstat/zfs`;

  async function drive(
    node: string,
    options: DriveOptions,
    ...steps: readonly string[]
  ): Promise<readonly Answer[]> {
    await mkdir(statsOf(node), {recursive: true});
    const words = quickNode(emulator, `${folder.path}/world`, statsOf(node));
    const names = ['zpool', 'zfs', 'zdb', 'blkid'];
    const programs = Object.fromEntries(names.map((name) => [name, [...words, name]]));
    const {hosts} = JSON.parse(await folder.read('world')) as World;
    const id = Uint32Array.of(parseInt(hosts[node]!.id, 16));
    await mkdir(`${folder.path}/${node}/etc`, {recursive: true});
    await writeFile(`${folder.path}/${node}/etc/hostid`, id);
    return new EmulatedHost(folder, node, {programs}).drive(conf, options, ...steps);
  }

  async function change(edit: (world: World) => void): Promise<void> {
    const world = JSON.parse(await folder.read('world')) as World;
    edit(world);
    await folder.file('world', JSON.stringify(world));
    await folder.file('world.calls', '');
  }

  interface World {
    pool: {multihost: string; state: string; lastHost: string | null; importedOn: string | null};
    hosts: Record<string, {id: string; isAlive: boolean}>;
  }

  beforeAll(async () => {
    folder = await makeFolder();
    const world = {
      pool: {importedOn: null, lastHost: null, multihost: 'off', state: 'ONLINE', epoch: '-'},
      hosts: {node1: {id: 'a1', isAlive: true}, node2: {id: 'a2', isAlive: true}},
      watchMs: 3_200,
    };
    await folder.file('world', JSON.stringify(world));
  });

  afterAll(() => folder.remove());

  it('has the property set, shows it, and costs no process while it is well', async () => {
    const [before, start, first, second] = await drive(
      'node1',
      {},
      'probe disk#1',
      'start disk#1',
      'probe disk#1',
      'probe disk#1',
    );
    expect([before?.state, start?.kind, first?.state]).toEqual(['down', 'done', 'up']);
    expect(first?.detail).toBe('tank ONLINE, multihost on');
    expect(second).toEqual(first);
    expect((await folder.read('world.calls')).split('\n')).toEqual([
      'node1: zpool import -o cachefile=none tank',
      'node1: zfs get -H -p -o value ha:epoch tank',
      'node1: zfs set ha:epoch=web:1 tank',
      'node1: zfs list -H -r -t filesystem -o name,canmount,mountpoint tank',
      'node1: zpool set multihost=on tank',
      'node1: zpool status tank',
      'node1: zpool get -H -o value multihost tank',
      'node1: zfs list -H -r -t filesystem -o name,canmount,mountpoint tank',
      '',
    ]);
  });

  it('is never taken from a host that writes to it, whatever the proof', async () => {
    await change(() => {});
    const [refused] = await drive('node2', {epoch: 2, proof: 'P4'}, 'start disk#1');
    expect(refused).toMatchObject({
      kind: 'failed',
      untouched: true,
      detail: naming(/^tank /, 'in use', 'node1', 'export'),
    });
    expect(await folder.read('world.calls')).toBe('node2: zpool import -o cachefile=none tank\n');
  });

  it('needs a host id, and says how to get one', async () => {
    await change(({hosts}) => (hosts['node2'] = {id: '0', isAlive: true}));
    const [refused, asked] = await drive(
      'node2',
      {epoch: 2, proof: 'P4'},
      'start disk#1',
      'ready disk#1',
    );
    expect(asked).toMatchObject({word: 'not-ready', detail: naming('host id')});
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused?.detail).toMatchSnapshot();
    expect(await folder.read('world.calls')).toBe('');
    // What was here last comes back, so that nobody loses a service over it.
    await change(({pool}) =>
      Object.assign(pool, {lastHost: null, user: 'node2', multihost: 'off'}),
    );
    const [unset] = await drive('node2', {epoch: 2}, 'start disk#1');
    expect(unset?.kind).toBe('failed');
    expect(unset?.detail).toContain('requires a non-zero system hostid');
    expect(unset?.lines.join('\n')).toEqual(naming('this host', 'Importing tank', 'still allowed'));
  });

  it('is not taken by a host with the id of the one that has it, whatever the proof', async () => {
    await rm(`${statsOf('node2')}/tank`, {recursive: true});
    await change(({hosts, pool}) => {
      hosts['node2'] = {id: 'a1', isAlive: true};
      Object.assign(pool, {lastHost: 'node1', user: 'node1', multihost: 'on', importedOn: 'node1'});
    });
    const [refused] = await drive('node2', {epoch: 2, proof: 'P4'}, 'start disk#1');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused?.detail).toMatchSnapshot();
    expect(await folder.read('world.calls')).toBe('');
  });

  it('of a dead host comes after the watch, which is told of', async () => {
    await change((world) => {
      world.hosts = {node1: {id: 'a1', isAlive: false}, node2: {id: 'a2', isAlive: true}};
      world.pool = {...world.pool, lastHost: 'node1', multihost: 'on', importedOn: 'node1'};
    });
    const [start] = await drive('node2', {epoch: 3, proof: 'P3'}, 'start disk#1');
    expect(start?.kind).toBe('done');
    expect(start?.lines.join('\n')).toEqual(naming('multihost', '20 s'));
    expect(await folder.read('world.calls')).toContain('zpool import -f -o cachefile=none tank');
  });

  it('that is suspended is seen without asking it, and an export that hangs ends', async () => {
    await change(({pool}) => (pool.state = 'SUSPENDED'));
    await folder.file('node2/proc/spl/kstat/zfs/tank/state', 'SUSPENDED\n');
    // The emulated program must have begun by then.
    const [seen, stop] = await drive('node2', {deadlineMs: 5_000}, 'probe disk#1', 'stop disk#1');
    expect(seen?.state).toBe('unknown');
    expect(seen?.detail).toEqual(naming('cannot be used', 'Reconnect'));
    expect(stop?.kind).toBe('unknown');
    expect(stop?.detail).toEqual(naming('reboot'));
    expect(await folder.read('world.calls')).toBe('node2: zpool export tank\n');
  });
});
