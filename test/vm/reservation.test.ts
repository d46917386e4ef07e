/**
 * Two machines with one disk: the kernel's iSCSI, the real sg_persist, and a target that refuses
 * the writes of whoever lost its key. The target is tgt, in a namespace with the machines, which
 * has no PREEMPT AND ABORT; or that of a third machine's kernel, which has.
 */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect, test} from 'vitest';
import {iqn, ScsiTarget} from '../emulators/scsi.ts';
import {freePort} from '../free-port.ts';
import {naming} from '../naming.ts';
import {prepareImage, type Image} from './harness/image.ts';
import {Machine} from './harness/machine.ts';

const guest = fileURLToPath(new URL('guest/reservation.ts', import.meta.url));
/** Where qemu shows a machine the loopback of the namespace that qemu runs in. */
const portal = '10.0.2.2';

const network = 'ip addr add 10.0.2.15/24 dev eth0 && ip link set eth0 up';
const initiator = (name: string): string => `iqn.2001-01.com.example:${name}`;

/** From a bare kernel to a disk, and the program that takes our orders. */
const script = (name: string, port: number): readonly string[] => [
  network,
  'for module in sd_mod sg iscsi_tcp; do modprobe $module; done',
  'mkdir -p /run/lock/iscsi /etc/iscsi',
  `echo InitiatorName=${initiator(name)} >/etc/iscsi/initiatorname.iscsi`,
  'iscsid && sleep 1',
  `node="-m node -T ${iqn} -p ${portal}:${port}"`,
  'iscsiadm $node -o new && iscsiadm $node --login',
  'until disk=$(ls /sys/block | grep ^sd); do sleep 0.2; done',
  `${process.execPath} ${guest} ${name} /dev/$disk`,
];

interface Place {
  readonly folder: string;
  /** Where the target listens, on the loopback that the machines are shown. */
  readonly port: number;
  readonly enter?: readonly string[];
}

async function boot(
  image: Image,
  {folder, enter = []}: Place,
  {name, lines, net = 'user,id=net'}: {name: string; lines: readonly string[]; net?: string},
): Promise<Machine> {
  const devices = ['-netdev', net, '-device', 'virtio-net-pci,netdev=net'];
  const machine = await Machine.boot(image, {name, folder, script: lines, devices, enter});
  try {
    await machine.untilLine(/^vm: ready/);
  } catch (error) {
    await machine.kill();
    throw error;
  }
  return machine;
}

async function bootPair(
  image: Image,
  place: Place,
  machines: Machine[],
): Promise<readonly [Machine, Machine]> {
  const bootOne = async (name: string): Promise<Machine> => {
    const machine = await boot(image, place, {name, lines: script(name, place.port)});
    machines.push(machine);
    return machine;
  };
  return [await bootOne('node1'), await bootOne('node2')];
}

/** The target of the kernel, by its own files; each node is known to it by name. */
const target = [
  network,
  // There it writes down who registered: without it no key can be made to last.
  'mkdir -p /etc/target/pr /var/target/pr',
  'modprobe -a target_core_file iscsi_target_mod',
  'mount -t configfs none /sys/kernel/config',
  'cd /sys/kernel/config/target && disk=core/fileio_0/disk && mkdir -p $disk',
  'echo fd_dev_name=/run/disk.img,fd_dev_size=1048576 >$disk/control && echo 1 >$disk/enable',
  'echo 1 >$disk/wwn/vpd_unit_serial',
  `group=iscsi/${iqn}/tpgt_1 && mkdir -p $group/lun/lun_0 $group/np/10.0.2.15:3260`,
  'ln -s $PWD/$disk $group/lun/lun_0/disk && echo 0 >$group/attrib/authentication',
  ...['node1', 'node2'].flatMap((name) => [
    `acl=$group/acls/${initiator(name)} && mkdir -p $acl/lun_0`,
    'ln -s $PWD/$group/lun/lun_0 $acl/lun_0/disk',
  ]),
  'echo 1 >$group/enable && echo "vm: ready" && cat >/dev/null',
];

test('a machine takes the disk of another one, whose next write fails', async () => {
  const image = await prepareImage();
  const folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const tgt = await ScsiTarget.start(folder, 1);
  const machines: Machine[] = [];
  try {
    const [one, two] = await bootPair(image, {folder, port: 3260, enter: tgt.enter}, machines);
    expect(await one.ask('start 7')).toContain('"kind":"done"');
    expect(await one.ask('write')).toContain('"code":0');
    expect(await two.ask('write')).toContain('"code":1');
    expect(await two.ask('probe')).toContain('held by node1 (start 7');

    const taken = await two.ask('start 8');
    expect(taken).toContain('"kind":"done"');
    expect(taken).toEqual(naming('not aborted'));
    expect(await one.ask('write')).toContain('"code":1');
    expect(await two.ask('write')).toContain('"code":0');
    expect(await one.ask('probe')).toContain('"lost":true');
    expect(await one.ask('start 7')).toEqual(naming('node2', '(start 8)'));

    expect(await two.ask('stop 8')).toContain('"kind":"done"');
    expect(await one.ask('write')).toContain('"code":0');
  } finally {
    await Promise.all(machines.map((machine) => machine.kill()));
    await tgt.close();
    await rm(folder, {recursive: true, force: true});
  }
});

test('a target that can abort what the other one has under way is told to', async () => {
  const image = await prepareImage();
  const folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const port = await freePort();
  const place = {folder, port};
  const machines: Machine[] = [];
  try {
    const net = `user,id=net,hostfwd=tcp:127.0.0.1:${port}-10.0.2.15:3260`;
    machines.push(await boot(image, place, {name: 'target', lines: target, net}));
    const [one, two] = await bootPair(image, place, machines);
    expect(await one.ask('start 7')).toContain('"kind":"done"');
    expect(await two.ask('write')).toContain('"code":1');
    const taken = await two.ask('start 8');
    expect(taken).toContain('"kind":"done"');
    expect(taken).not.toContain('not aborted');
    expect(await one.ask('write')).toContain('"code":1');
    expect(await two.ask('write')).toContain('"code":0');
    expect(await one.ask('probe')).toContain('"lost":true');
  } finally {
    await Promise.all(machines.map((machine) => machine.kill()));
    await rm(folder, {recursive: true, force: true});
  }
});
