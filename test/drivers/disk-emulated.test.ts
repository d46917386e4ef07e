/** Disks that this kernel has not, with emulators that keep a state: lv, crypt, md; and raw. */

import {mkdir, stat} from 'node:fs/promises';
import {fileURLToPath} from 'node:url';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {quickNode} from '../quick-node.ts';
import {naming} from '../naming.ts';
import {canEmulate, EmulatedHost} from './emulated-host.ts';
import {makeFolder, type Folder} from './scripts.ts';

const lvm = fileURLToPath(new URL('../emulators/lvm.ts', import.meta.url));
const dmCrypt = fileURLToPath(new URL('../emulators/dm-crypt.ts', import.meta.url));
const mdadm = fileURLToPath(new URL('../emulators/md.ts', import.meta.url));

let folder: Folder;
beforeEach(async () => (folder = await makeFolder()));
afterEach(() => folder.remove());

describe.skipIf(!canEmulate)('a logical volume', {timeout: 60_000}, () => {
  const conf = '[lv#1]\nvg = vg-1\nname = app-log\n';
  const hostOf = (name: string): EmulatedHost => {
    const words = quickNode(lvm, `${folder.path}/lvm`);
    const names = ['vgs', 'vgchange', 'lvs', 'lvchange', 'pvscan'];
    const programs = Object.fromEntries(names.map((one) => [one, [...words, one]]));
    return new EmulatedHost(folder, name, {programs, hidesDisks: true});
  };
  const set = (group: Record<string, unknown>): Promise<string> =>
    folder.file('lvm', JSON.stringify({'vg-1': group}));
  const tags = async (): Promise<unknown> =>
    (JSON.parse(await folder.read('lvm')) as Record<string, {volumeTags: unknown}>)['vg-1']
      ?.volumeTags;

  it('is activated under a tag of its own, beside others of its group', async () => {
    const node1 = hostOf('node1');
    const volumes = ['data', 'app-log'];
    await set({
      tags: ['local'],
      volumes,
      hidden: true,
      volumeTags: {'app-log': ['node2', 'local']},
    });
    expect(await node1.driven(conf, 'probe lv#1', 'start lv#1', 'probe lv#1')).toEqual([
      'down',
      'done',
      'up',
    ]);
    expect(await tags()).toEqual({'app-log': ['local', 'node1']});
    const passive = await hostOf('node2').drive(conf, {}, 'probe lv#1', 'ready lv#1');
    expect(passive.map(({state, word}) => state ?? word)).toEqual(['down', 'ready']);
    expect(await node1.driven(conf, 'stop lv#1', 'probe lv#1')).toEqual(['done', 'down']);
    expect(await tags()).toEqual({'app-log': ['local']});
  });

  it('is refused where somebody else has it, and stays tagged where it is busy', async () => {
    const node1 = hostOf('node1');
    await set({tags: [], volumes: ['app-log'], volumeTags: {'app-log': ['other']}});
    const [strange, asked] = await node1.drive(conf, {}, 'start lv#1', 'ready lv#1');
    expect(asked).toMatchObject({word: 'not-ready', detail: strange?.detail});
    expect(strange).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'held-elsewhere',
      detail: naming('vg-1/app-log', 'other'),
    });
    await set({tags: ['node2'], volumes: ['app-log']});
    const [group] = await node1.drive(conf, {}, 'start lv#1');
    expect(group).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'held-elsewhere',
      detail: naming('vg-1/app-log', 'node2', 'vg'),
    });
    await set({tags: [], volumes: ['other']});
    const [missing] = await node1.drive(conf, {}, 'start lv#1');
    expect(missing).toMatchObject({
      code: 'absent',
      detail: naming('vg-1/app-log', 'Failed to find logical volume'),
    });
    await set({tags: [], volumes: ['app-log'], busyOn: {node1: ['app-log']}});
    const [, busy, still] = await node1.drive(conf, {}, 'start lv#1', 'stop lv#1', 'probe lv#1');
    expect([busy?.kind, still?.state]).toEqual(['failed', 'up']);
    expect(await tags()).toEqual({'app-log': ['node1']});
  });

  it('is not needed: an empty group is up where its tag is ours, and says so', async () => {
    const node1 = hostOf('node1');
    const group = '[vg#1]\nname = vg-1\n';
    await set({tags: ['node1'], volumes: []});
    const [ours] = await node1.drive(group, {}, 'probe vg#1');
    expect([ours?.state, ours?.detail]).toEqual(['up', naming('vg-1', 'tag')]);
    await set({tags: [], volumes: []});
    const [none] = await node1.drive(group, {}, 'probe vg#1');
    expect([none?.state, none?.detail]).toEqual(['down', expect.stringMatching(/does not have/)]);
  });
});

describe.skipIf(!canEmulate)('an encrypted device', {timeout: 60_000}, () => {
  it('is opened with the bytes of its key file, which nobody else may read', async () => {
    const disk = await folder.file('disk', 'LUKS secret');
    const key = await folder.file('key', 'secret', 0o600);
    const busy = await folder.file('busy', '');
    const programs = {cryptsetup: quickNode(dmCrypt, busy)};
    const host = new EmulatedHost(folder, 'node1', {programs, hidesDisks: true});
    const conf = `[disk#1]\ntype = crypt\ndev = ${disk}\nkey_file = ${key}\n`;
    const story = ['probe disk#1', 'start disk#1', 'probe disk#1', 'start disk#1'];
    const [before, start, up, again] = await host.drive(conf, {}, ...story);
    expect([before?.state, start?.kind, up?.state]).toEqual(['down', 'done', 'up']);
    expect(up?.detail).toBe('/dev/mapper/web.disk.1 is open');
    expect(start?.lines.join('\n')).not.toContain('secret');
    expect(again?.detail).toMatch(/exit code 5.*already exists.*in use$/);

    await folder.file('busy', 'web.disk.1');
    const [held] = await host.drive(conf, {}, 'stop disk#1');
    expect(held?.kind).toBe('failed');
    expect(held?.detail).toEqual(naming('Device web.disk.1', 'in use'));
    expect(held?.lines.filter((line) => line.startsWith('cryptsetup '))).toHaveLength(3);
    await folder.file('busy', '');
    expect(await host.driven(conf, 'stop disk#1', 'probe disk#1')).toEqual(['done', 'down']);

    await folder.file('key', 'wrong', 0o600);
    const [wrong] = await host.drive(conf, {}, 'start disk#1');
    expect(wrong).toMatchObject({
      code: 'exited',
      detail: naming('exit code 2', 'No key available', 'wrong'),
    });
    await folder.file('key', 'secret', 0o644);
    await folder.file('disk', 'ext4');
    const refusals = await Promise.all(
      [conf, conf.replace('/key\n', '/none\n'), conf.replace('/disk\n', '/none\n')].map((text) =>
        host.drive(text, {}, 'start disk#1').then(([answer]) => answer),
      ),
    );
    expect(refusals.map((one) => one?.untouched)).toEqual([true, true, true]);
    expect(refusals.map((one) => one?.detail)).toEqual([
      naming(`chmod 600 ${key}`),
      naming(`${folder.path}/none`, 'ENOENT'),
      naming(`${folder.path}/none`, 'device'),
    ]);
  });
});

describe.skipIf(!canEmulate)('an encrypted image file', {timeout: 60_000}, () => {
  it('is opened itself, although a loop device has it', async () => {
    const image = await folder.file('image', 'LUKS secret');
    const key = await folder.file('key', 'secret', 0o600);
    await mkdir(`${folder.path}/node1/block/loop0/loop`, {recursive: true});
    await folder.file('node1/block/loop0/loop/backing_file', `${image}\n`);
    await folder.file('node1/block/loop0/dev', '7:0\n');
    const programs = {cryptsetup: quickNode(dmCrypt, await folder.file('busy', ''))};
    const host = new EmulatedHost(folder, 'node1', {programs, hidesDisks: true});
    const conf = `[disk#1]\ntype = crypt\ndev = ${image}\nkey_file = ${key}\n`;
    const [start] = await host.drive(conf, {}, 'start disk#1');
    expect(start?.kind).toBe('done');
    expect(start?.lines.join('\n')).toContain(`--key-file ${key} ${image} web.disk.1`);
  });
});

describe.skipIf(!canEmulate)('an array', {timeout: 60_000}, () => {
  const uuid = '8c9a6b3e:1c2d3e4f:01234567:89abcdef';
  const conf = `[md#1]\nuuid = ${uuid.toUpperCase()}\n`;

  async function hostWith(arrays: Record<string, unknown>): Promise<EmulatedHost> {
    await mkdir(`${folder.path}/node1/proc`, {recursive: true});
    await folder.file('md', JSON.stringify({...arrays, ['f'.repeat(8)]: {members: 1, there: 1}}));
    await folder.file('node1/proc/mdstat.list', '[]');
    const words = quickNode(mdadm, `${folder.path}/md`);
    const programs = {mdadm: [...words, `${folder.path}/node1/proc/mdstat`]};
    return new EmulatedHost(folder, 'node1', {programs});
  }

  it('is assembled by its UUID, and found by it whatever its name', async () => {
    const host = await hostWith({[uuid]: {members: 2, there: 2}});
    const story = ['probe md#1', 'start md#1', 'probe md#1', 'start md#1', 'stop md#1'];
    expect(await host.driven(conf, ...story, 'probe md#1', 'stop md#1')).toEqual([
      'down',
      'done',
      'up',
      'done',
      'done',
      'down',
      'done',
    ]);
  });

  it('is ready with all its disks, or with fewer where that was written', async () => {
    const [half, none] = [uuid.replace('8', '1'), uuid.replace('8', '2')];
    const host = await hostWith({[uuid]: {members: 2, there: 2}, [half]: {members: 2, there: 1}});
    const words = [uuid, half, `${half}\ndegraded = yes`, none].map(async (text) => {
      const [asked] = await host.drive(`[md#1]\nuuid = ${text}\n`, {}, 'ready md#1');
      return asked?.word;
    });
    expect(await Promise.all(words)).toEqual(['ready', 'not-ready', 'ready', 'not-ready']);
  });

  it('is found by its disks if its section has no UUID', async () => {
    const disks = [await folder.file('sda', ''), await folder.file('sdb', '')];
    const host = await hostWith({[uuid]: {members: 2, there: 2, disks}});
    const named = `[md#1]\nuuid =\ndevs = ${disks.join(' ')}\n`;
    const story = ['probe md#1', 'start md#1', 'probe md#1', 'stop md#1', 'probe md#1'];
    expect(await host.driven(named, ...story)).toEqual(['down', 'done', 'up', 'done', 'down']);
  });

  it('is stopped although disks of it hang', async () => {
    const disks = [await folder.file('sda', ''), await folder.file('sdb', '')];
    const array = {members: 2, there: 2, disks};
    const host = await hostWith({[uuid]: array});
    const named = `[md#1]\ndevs = ${disks.join(' ')}\n`;
    const hung = (some: readonly string[]): Promise<string> =>
      folder.file('hung', JSON.stringify({[uuid]: {...array, hung: some}}));
    const hang = await folder.script('hang', `cp ${folder.path}/hung ${folder.path}/md`);
    const all = `${named}[app#1]\nstart = ${hang}\n`;

    // The daemon knows the array from its start.
    await hung(disks);
    const story = ['start md#1', 'start app#1', 'probe md#1', 'stop md#1'];
    expect(await host.driven(all, ...story)).toEqual(['done', 'done', 'up', 'done']);

    // The next daemon must read the other disk.
    await hostWith({[uuid]: array});
    await hung(disks.slice(0, 1));
    expect(await host.driven(all, 'start md#1', 'start app#1')).toEqual(['done', 'done']);
    expect(await host.driven(all, 'stop md#1', 'probe md#1')).toEqual(['done', 'down']);
  });

  it('is not guessed if its disks do not say which one it is', async () => {
    const disks = [await folder.file('sda', ''), await folder.file('sdb', '')];
    const [one, other] = disks;
    const otherUuid = uuid.replace('8c9a', '0000');
    const named = (...paths: readonly unknown[]): string => `[md#1]\ndevs = ${paths.join(' ')}\n`;
    const two = await hostWith({
      [uuid]: {members: 2, there: 2, disks: [one]},
      [otherUuid]: {members: 2, there: 2, disks: [other]},
    });
    const [start, seen] = await two.drive(named(one, other), {}, 'start md#1', 'probe md#1');
    expect(start).toMatchObject({kind: 'failed', untouched: true});
    expect(start?.detail).toEqual(naming(one!, other!, '"uuid"'));
    expect(seen?.state).toBe('unknown');
    const none = await hostWith({});
    expect(await none.driven(named(one), 'probe md#1')).toEqual(['down']);
    expect(await none.driven(named('/dev/md/web.disk.9'), 'probe md#1')).toEqual(['down']);
    const lost = await none.driven(named('/dev/mapper/lost'), 'probe md#1', 'stop md#1');
    expect(lost).toMatchSnapshot();
  });

  it('with a member less starts only where that was written, and says so', async () => {
    const host = await hostWith({[uuid]: {members: 2, there: 1}});
    const [start, down] = await host.drive(conf, {}, 'start md#1', 'probe md#1');
    expect(start).toMatchObject({
      kind: 'failed',
      untouched: true,
      code: 'degraded',
      detail: naming(uuid, 1, 'degraded = yes'),
    });
    expect(down?.state).toBe('down');
    const insisting = `${conf}degraded = yes\n`;
    const [, seen] = await host.drive(insisting, {}, 'start md#1', 'probe md#1');
    expect(seen).toMatchObject({
      state: 'up',
      impaired: true,
      detail: 'md127 active, 1 member missing',
    });
  });

  it('that is assembled but inactive is unknown, and can be stopped', async () => {
    const host = await hostWith({[uuid]: {members: 2, there: 1}});
    await folder.file('node1/proc/mdstat.list', JSON.stringify([{name: 'md127', uuid}]));
    await folder.file('node1/proc/mdstat', 'md127 : inactive sdb1[1](S)\n');
    const [half, again, stop] = await host.drive(conf, {}, 'probe md#1', 'start md#1', 'stop md#1');
    expect(half?.state).toBe('unknown');
    expect(again).toMatchObject({code: 'mismatch', detail: naming('mdadm --stop /dev/md127')});
    expect(stop?.kind).toBe('done');
  });

  it('that is busy stays, and one that is not there is not assembled', async () => {
    const busy = await hostWith({[uuid]: {members: 2, there: 2, busy: true}});
    const [, stop, seen] = await busy.drive(conf, {}, 'start md#1', 'stop md#1', 'probe md#1');
    expect([stop?.kind, seen?.state]).toEqual(['failed', 'up']);
    expect(stop?.detail).toContain('Cannot get exclusive access to /dev/md127');
    const none = await hostWith({});
    const [missing] = await none.drive(conf, {}, 'start md#1');
    expect(missing?.kind).toBe('failed');
  });
});

describe.skipIf(!canEmulate)('devices of a program', {timeout: 60_000}, () => {
  it('are neither up nor down, must be there, and get their owner', async () => {
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const node = await folder.script('make', `mknod ${folder.path}/dev b 7 250`);
    const {execFileSync} = await import('node:child_process');
    execFileSync(node);
    const devs = `${folder.path}/dev /dev/null`;
    const own = `${folder.path}/dev`;
    const conf = `[raw#1]\ndevs = ${own}\nuser = daemon\ngroup = disk\nperm = 640\n`;
    const [seen, start, stop] = await host.drive(
      conf,
      {},
      'probe raw#1',
      'start raw#1',
      'stop raw#1',
    );
    expect(seen).toMatchObject({state: 'n/a', detail: '1 device exists'});
    expect([start?.kind, stop?.kind]).toEqual(['done', 'done']);
    const found = await stat(own);
    expect([found.uid, (found.mode & 0o777).toString(8)]).toEqual([1, '640']);
    const lacking = `[raw#1]\ndevs = ${devs} ${folder.path}/none ${folder.path}/make\n`;
    const [part, refused] = await host.drive(lacking, {}, 'probe raw#1', 'start raw#1');
    const faults = `${folder.path}/none is missing, ${folder.path}/make is not a device`;
    expect(part).toMatchObject({state: 'n/a', impaired: true, detail: faults});
    expect(refused).toMatchObject({kind: 'failed', untouched: true, detail: faults});
  });
});
