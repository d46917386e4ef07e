/** One story of a disk, by each program that serves disks: those of other systems are emulated. */

import {mkdir, readdir, readFile, rm, symlink} from 'node:fs/promises';
import {join} from 'node:path';
import {afterEach, describe, expect, test} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {IscsiServer, IscsiShare} from '../../../src/drivers/share/iscsi/type.ts';
import {createIscsiShareDriver} from '../../../src/drivers/share/iscsi/driver.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {Comstar} from '../../emulators/targets/comstar.ts';
import {Ctld} from '../../emulators/targets/ctld.ts';
import {Iscsitgt} from '../../emulators/targets/iscsitgt.ts';
import {Lio} from '../../emulators/targets/lio.ts';
import {EmulatedPrograms, type Answer} from '../../emulators/targets/programs.ts';
import {Wire, type FindUnits} from '../../emulators/targets/wire.ts';
import {contextFor, makeFolder, type Folder} from '../scripts.ts';
import {inShort} from '../in-short.ts';
import {naming} from '../../naming.ts';

interface Emulator {
  readonly answer: Answer;
  readonly find: FindUnits;
}

const client = 'iqn.1998-01.com.vmware:vh0';
const secret = 'correct-horse-battery';
const share: IscsiShare = {
  ...baseDefaults,
  rid: resourceId('share#1'),
  type: 'share.iscsi',
  startMs: 20_000,
  stopMs: 20_000,
  probeMs: 20_000,
  place: {file: 'web.conf', line: 1},
  device: '/dev/zvol/tank/lun0',
  iqn: 'iqn.2026-11.net.example:lun0',
  lun: 3,
  identity: {
    naa: '600144f0c49b91000000000000000000',
    serial: '0c49b91',
    vendor: 'SUN',
    product: 'COMSTAR',
  },
  clients: [client],
  clientsElsewhere: [],
  server: null,
  portals: [],
  chap: null,
};

const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end();
});

/** No identity is stored with the disk yet. */
const isAboutIdentity = ([program, ...words]: readonly string[]): boolean =>
  program === 'zfs' && words.some((word) => word.startsWith('ha:lun.'));

/** A host with that program, and a disk that it can serve. */
async function hostWith<One extends Emulator>(
  server: IscsiServer,
  names: readonly string[],
  make: (folder: Folder, port: number) => One,
) {
  const folder = await makeFolder();
  ends.push(() => folder.remove());
  let emulator: One | null = null;
  const wire = await Wire.listen((iqn, initiator) => emulator!.find(iqn, initiator));
  ends.push(() => wire.close());
  emulator = make(folder, wire.port);
  const {answer} = emulator;
  const programs = await EmulatedPrograms.start(folder, [...names, 'zfs'], (argv, input) =>
    isAboutIdentity(argv) ? `${argv.at(-1)}\t-\n` : answer(argv, input),
  );
  ends.push(() => programs.close());
  const host = {node: nodeName('node1'), root: folder.path, programs: programs.paths};
  const driver = createIscsiShareDriver(host);
  const own: IscsiShare = {
    ...share,
    server,
    chap: {user: 'web', file: await folder.file('chap', `${secret}\n`, 0o600)},
  };
  const context = (one: IscsiShare) => contextFor(one, {deadlineMs: 20_000});
  return {
    folder,
    port: wire.port,
    emulator,
    programs,
    own,
    foresee: (one: IscsiShare) => driver.foresee!(one, 'start', context(one)),
    probe: async (one: IscsiShare) => {
      return inShort(await driver.probe(one, context(one)));
    },
    start: async (one: IscsiShare) => {
      const within = context(one);
      const outcome = await driver.start(one, within);
      expect(within.lines.join('\n')).not.toContain(secret);
      return inShort(outcome);
    },
    stop: async (one: IscsiShare) => {
      return inShort(await driver.stop(one, context(one)));
    },
  };
}

type Host = Awaited<ReturnType<typeof hostWith>>;

/** Down, up, there already, under another disk refused, down. */
async function story({probe, start, stop}: Host, own: IscsiShare): Promise<void> {
  const served = `${own.device} is served as naa.${own.identity.naa}`;
  expect(await probe(own)).toBe(`down: ${own.iqn} is not served`);
  expect(await start(own)).toBe(`done: ${served}`);
  expect(await probe(own)).toBe(`up: ${served}`);
  expect(await start(own)).toBe(`done: ${own.iqn} is already served`);
  const other = {...own, device: `${own.device}x`};
  expect(await start(other)).toEqual(
    naming(/^failed mismatch: /, 'lun 3', own.device, other.device),
  );
  expect(await stop(other)).toEqual(naming(/^failed mismatch: /, own.device, other.device));
  expect(await stop(own)).toEqual(naming(/^done: /, own.iqn, 'no longer'));
  expect(await probe(own)).toBe(`down: ${own.iqn} is not served`);
}

describe('a disk over the network', {timeout: 60_000}, () => {
  test('by COMSTAR: its volume brings the identity back', async () => {
    const names = ['stmfadm', 'itadm'];
    const host = await hostWith('comstar', names, (_, port) => new Comstar(`127.0.0.1:${port}`));
    const {emulator, own, start, stop} = host;
    const here = {...own, portals: ['san0']};
    await story(host, here);
    expect([emulator.targets.size, emulator.disks.size, emulator.hostGroups.size]).toEqual([
      0, 0, 0,
    ]);
    expect(emulator.initiators.get(client)).toEqual({user: 'web', secret});
    expect(host.programs.calls.filter((line) => line.includes('create-lu'))).toHaveLength(1);
    // One that was made by hand has no serial number, and keeps none.
    const {serial, ...byHand} = emulator.volumes.get(here.device)!;
    expect(serial).toBe(here.identity.serial);
    emulator.volumes.set(here.device, byHand);
    expect(await start(here)).toMatch(/^done/);
    expect(await stop(here)).toMatch(/^done/);

    // A volume that was another disk once says so, and stays closed.
    const wrong = {...here, identity: {...here.identity, vendor: 'HA'}};
    expect(await start(wrong)).toContain('its vendor is "SUN", not "HA"');
    expect(emulator.targets.size).toBe(0);

    emulator.hostGroups.set('esx', [client, 'iqn.1998-01.com.vmware:vh1']);
    expect(await start(here)).toEqual(naming(/^failed/, 'iqn.1998-01.com.vmware:vh1'));
    emulator.hostGroups.clear();
    emulator.targets.set(own.iqn, {isOnline: true, auth: 'none', tpg: 'default'});
    expect(await start(here)).toEqual(naming(/^failed mismatch: /, 'no lun 3'));
    expect(await stop(here)).toEqual(naming(/^failed mismatch: /, 'by hand'));
    expect(emulator.targets.size).toBe(1);
  });

  test('by ctld: the rest of its file stays as it is', async () => {
    const make = ({path}: Folder): Ctld => new Ctld(join(path, 'etc/ctl.conf'));
    const host = await hostWith('ctld', ['ctladm', 'service'], make);
    const {folder, emulator, own, start, stop, port} = host;
    await mkdir(join(folder.path, 'etc'));
    const group = `portal-group san0 {\n\tlisten 127.0.0.1:${port}\n}`;
    const before = [
      group,
      // Of a host with many disks: nothing of it may be lost on its way.
      `# ${'x'.repeat(70_000)}`,
      '# ha: begin iqn.old',
      'target iqn.old {',
      '}',
      '# ha: end iqn.old',
      '',
    ].join('\n');
    await folder.file('etc/ctl.conf', before, 0o644);
    const here = {...own, portals: ['san0'], device: await folder.file('lun0', '')};
    await folder.file('lun0x', '');
    await story(host, here);
    // What a node served when it went down does not come back with the first disk.
    expect(await folder.read('etc/ctl.conf')).toBe(before.replace(/# ha: begin[^]*end .*\n/, ''));
    await start(here);
    expect(await folder.read('etc/ctl.conf')).toContain(`\tchap "web" "${secret}"`);
    await stop(here);
    expect(await start({...here, identity: {...here.identity, serial: 'x'.repeat(17)}})).toEqual(
      naming(/^failed unsupported: /, 'serial', 16),
    );
    expect(emulator.log).toEqual([]);
    // Nobody ended its last line.
    await folder.file('etc/ctl.conf', group);
    expect([await start(here), await stop(here)]).toEqual([
      expect.stringMatching(/^done/),
      expect.stringMatching(/^done/),
    ]);
    expect((await folder.read('etc/ctl.conf')).trimEnd()).toBe(group);
    await folder.file('etc/ctl.conf', `target ${own.iqn} {\n}\n`);
    expect(await start(here)).toEqual(naming(/^failed mismatch: /, 'no lun 3'));
    expect(await stop(here)).toEqual(naming(/^failed mismatch: /, 'ctl.conf'));
  });

  test('by iscsitgt: it is told by the properties of its service', async () => {
    const make = (_: Folder, port: number): Iscsitgt => new Iscsitgt(`127.0.0.1:${port}`);
    const names = ['svccfg', 'svcadm', 'iscsitadm'];
    const host = await hostWith('iscsitgt', names, make);
    const here = {...host.own, chap: null, portals: ['1']};
    await story(host, here);
    expect(
      [...host.emulator.properties.keys()].filter((name) => /target|param/.test(name)),
    ).toEqual([]);
    expect(await host.start(host.own)).toEqual(naming(/^failed unsupported: /, 'CHAP'));
  });

  test('by the kernel of Linux: nothing of it is left', async () => {
    const names = ['modprobe', 'mkdir', 'ln', 'rm', 'rmdir', 'dd'];
    const host = await hostWith('lio', names, ({path}) => new Lio(path));
    const {folder, own, port, start, foresee} = host;
    const here = {
      ...own,
      portals: [`127.0.0.1:${port}`],
      device: await folder.file('lun0', 'x'.repeat(512)),
    };
    await folder.file('lun0x', '');
    await story(host, here);
    const base = join(folder.path, 'sys/kernel/config/target');
    expect((await foresee(here)).join('\n')).not.toContain(secret);
    expect(await start({...here, identity: {...here.identity, serial: 'SN1'}})).toEqual(
      naming(/^failed unsupported: /, /serial = 0c49b91/),
    );
    await start(here);
    // Another disk of the same target, by hand: neither is touched.
    const group = join(base, `iscsi/${own.iqn}/tpgt_1`);
    await mkdir(join(group, 'lun/lun_4'));
    await symlink(join(group, 'lun/lun_3/disk'), join(group, 'lun/lun_4/byhand'));
    expect(await host.probe(here)).toContain('unknown');
    await rm(join(group, 'lun/lun_4'), {recursive: true});
    const access = join(base, `iscsi/${own.iqn}/tpgt_1/acls/${client}/auth/password`);
    expect(await readFile(access, 'utf8')).toBe(secret);
    expect(await host.stop(here)).toMatch(/^done/);
    expect(await readdir(join(base, 'core'))).toEqual([]);
    const capital = {...here, clients: ['iqn.1998-01.com.vmware:ESX1']};
    expect(await start(capital)).toMatch(/^done/);
    expect(await host.probe(capital)).toMatch(/^up/);
  });

  test('by a kernel before 5.14: with the naa that it has, and no other', async () => {
    const names = ['modprobe', 'mkdir', 'ln', 'rm', 'rmdir', 'dd'];
    const make = ({path}: Folder): Lio => new Lio(path, ['company_id']);
    const {folder, own, port, start, stop} = await hostWith('lio', names, make);
    const device = await folder.file('lun0', 'x'.repeat(512));
    const here = {...own, portals: [`127.0.0.1:${port}`], device};
    const naa = `6001405${own.identity.serial}`.padEnd(32, '0');
    expect(await start({...here, identity: {...own.identity, naa}})).toMatch(/^done/);
    expect(await stop(here)).toMatch(/^done/);
    const text = await start(here);
    expect(text).toMatch(/^failed/);
    expect(text).toContain('on this kernel, "naa" must begin with 6001405');
  });

  test('by a kernel before 5.2: not at all, and the message names the version', async () => {
    const names = ['modprobe', 'mkdir', 'ln', 'rm', 'rmdir', 'dd'];
    const make = ({path}: Folder): Lio => new Lio(path, ['product_id']);
    const {folder, own, port, start} = await hostWith('lio', names, make);
    const device = await folder.file('lun0', 'x'.repeat(512));
    expect(await start({...own, portals: [`127.0.0.1:${port}`], device})).toMatch(
      /^failed: .*: the keys "vendor" and "product" need Linux 5\.2 or newer/,
    );
  });
});
