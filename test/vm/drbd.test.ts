/**
 * DRBD 8.4 of Debian's kernel on two machines, through our driver: from the first copy over a power
 * cut to a split brain. What it shows is what the emulated kernels of test/emulators/drbd do.
 */

import {mkdtemp, rm} from 'node:fs/promises';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, test} from 'vitest';
import type {Grounds} from '../../src/failover/grounds.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {Answer} from '../cluster/kit/drive.ts';
import {naming} from '../naming.ts';
import {cable, type Name} from './harness/between.ts';
import {DrivenMachine} from './harness/driven.ts';
import {prepareImage, type Image} from './harness/image.ts';

const conf = '[drbd#1]\nres = r0\nconnect_timeout = 60s\n';
const hasty = conf.replace('60s', '0');

/** Both copies wait for somebody who knows if the other one is old; nobody is there who does. */
const drbdConf = `global { usage-count no; }
resource r0 {
  device /dev/drbd0 minor 0; disk /dev/vda; meta-disk internal;
  net { ping-int 2; connect-int 2; }
  disk { fencing resource-only; resync-rate 100M; c-plan-ahead 0; }
  on node1 { address 10.0.9.1:7789; }
  on node2 { address 10.0.9.2:7789; }
}`;

function boot(image: Image, folder: string, name: Name): Promise<DrivenMachine> {
  const {devices, setup: wired} = cable(folder, name);
  const setup = [...wired, `cat >/etc/drbd.conf <<'END'\n${drbdConf}\nEND`];
  return DrivenMachine.boot(image, {name, folder, disks: 1, setup, devices});
}

async function one(
  machine: DrivenMachine,
  step: string,
  {text = conf, ...grounds}: Grounds & {readonly text?: string} = {},
): Promise<Answer> {
  const [answer] = await machine.drive(text, grounds, `${step} drbd#1`);
  if (answer === undefined) throw new Error(`no answer to ${step}`);
  return answer;
}

const agreed = {proof: 'P4'} as const;
const write = 'dd if=/dev/urandom of=/dev/drbd0 bs=4096 count=4 oflag=direct status=none';
const until = (what: string): string =>
  `until drbdsetup status r0 --verbose | grep -q '${what}'; do sleep 0.3; done`;
/** `peer-disk:UpToDate` is there as soon as they are connected, and says nothing of this copy. */
const ownDisk = ' disk:UpToDate';

test('a copy follows, takes over, and is never promoted while it may be old', async () => {
  const image = await prepareImage();
  const folder = await mkdtemp(join(tmpdir(), 'ha-vm-'));
  const machines = new Map<Name, DrivenMachine>();
  try {
    const start = async (name: Name): Promise<DrivenMachine> => {
      const machine = await boot(image, folder, name);
      machines.set(name, machine);
      return machine;
    };
    let [node1, node2] = await Promise.all([start('node1'), start('node2')]);
    await Promise.all([node1, node2].map((each) => each.sh('drbdadm create-md --force r0 2>&1')));

    // After a boot there is not even a module; a passive node is put into its place.
    expect(await one(node2, 'probe')).toMatchObject({state: 'down', adrift: true});
    for (const each of [node1, node2]) expect((await one(each, 'stop')).kind).toBe('done');
    const empty = await one(node1, 'start', agreed);
    expect(empty).toMatchObject({kind: 'failed', untouched: true});
    expect(empty.detail).toEqual(naming('Inconsistent', 'drbdadm primary --force'));
    await node1.sh(`${until('connection:Connected')}; drbdadm primary --force r0`);
    await node1.sh('drbdadm secondary r0');

    // The first resync is waited for; then both are whole, and the service goes to and fro.
    expect((await one(node2, 'start', agreed)).kind).toBe('done');
    expect((await one(node2, 'probe')).detail).toBe(
      'r0 Primary, UpToDate; peer Secondary, UpToDate',
    );
    const second = await one(node1, 'start', {...agreed, text: hasty});
    expect(second.detail).toEqual(naming('peer is primary'));
    await node2.sh('mkfs.ext4 -q /dev/drbd0 && mount /dev/drbd0 /mnt');
    expect((await one(node2, 'stop')).detail).toContain('Device is held open by someone');
    await node2.sh('umount /mnt');
    expect((await one(node2, 'stop')).kind).toBe('done');
    expect((await one(node1, 'start', agreed)).kind).toBe('done');

    // A power cut: only who knows that the other node is out goes on without it.
    await node1.kill();
    const alive = await one(node2, 'start', {...agreed, text: hasty});
    expect(alive).toMatchObject({kind: 'failed', untouched: true});
    const taken = await one(node2, 'start', {proof: 'P3', gone: [nodeName('node1')]});
    expect(taken.kind).toBe('done');
    expect(taken.lines.join('\n')).toContain('peer is not outdated');
    // So much that its resync takes a moment.
    await node2.sh('dd if=/dev/urandom of=/dev/drbd0 bs=1M count=32 oflag=direct status=none');

    // The old primary comes back, follows, and is old as soon as it is cut off.
    node1 = await start('node1');
    expect((await one(node1, 'stop')).kind).toBe('done');
    await node1.sh(`${until(ownDisk)}; ip link set eth0 down; ${until('Connecting')}`);
    expect(await one(node1, 'probe')).toMatchObject({state: 'down', severed: true});
    expect((await one(node1, 'stop', {stale: true})).kind).toBe('done');
    const gone = {proof: 'P3', gone: [nodeName('node2')]} as const;
    const old = await one(node1, 'start', gone);
    expect(old).toMatchObject({kind: 'failed', untouched: true});
    expect(old.detail).toEqual(naming('is Outdated', '--force'));

    // A person insists: both are written alone, and DRBD gives the connection up.
    expect((await one(node1, 'start', {...gone, forced: true})).kind).toBe('done');
    await node1.sh(`${write}; drbdadm secondary r0; ip link set eth0 up`);
    await node1.sh('until dmesg | grep -q Split-Brain; do sleep 0.3; done');
    await node1.sh('while drbdsetup status r0 | grep -q peer; do sleep 0.3; done');
    const split = await one(node1, 'start', gone);
    expect(split).toMatchObject({kind: 'failed', untouched: true});
    const [, advice = ''] =
      /you want to discard\. Only there, run: (.*)\. Then run on the other node: /.exec(
        split.detail,
      ) ?? [];
    expect(advice).toContain('--discard-my-data');
    await node1.sh(advice);
    await node2.sh('drbdadm adjust r0');
    await node1.sh('until drbdadm dstate r0 | grep -q UpToDate/UpToDate; do sleep 0.3; done');
    expect((await one(node1, 'probe')).detail).toBe(
      'r0 Secondary, UpToDate; peer Primary, UpToDate',
    );
  } finally {
    await Promise.all([...machines.values()].map((machine) => machine.kill()));
    await rm(folder, {recursive: true, force: true});
  }
});
