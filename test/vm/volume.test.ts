/** `ha` creates, grows and repairs a DRBD volume with the real kernel module, and refuses the rest. */

import {expect, test} from 'vitest';
import {makeSecret} from '../cluster/kit/pair.ts';
import {prepareImage} from './harness/image.ts';
import {patienceMs, withMachines, type OperatedMachine} from './harness/operated.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';

type Pair = readonly [OperatedMachine, OperatedMachine];

/** The emulated processors are too slow for the default intervals. */
const files = `cat >/etc/ha/cluster.conf <<'END'
[cluster]
nodes = node1 node2
dead = 20s
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = disk
dev = /dev/vda
END
cat >/etc/ha/files.conf <<'END'
[DEFAULT]
nodes = node1 node2
monitor = 10s
ready_interval = 10s
timeout = 3m
[disk#1]
type = drbd
disk = /dev/loop0
mnt = /srv/files
user = www-data
END
(umask 077; echo '${makeSecret().trim()}' >/etc/ha/secret.key)`;

/** The backing device is a loop device, because its size can be changed. */
const resize = (mebibytes: number): string =>
  `truncate -s ${mebibytes}M /run/backing; losetup --set-capacity /dev/loop0`;
const attach = 'modprobe loop; truncate -s 64M /run/backing; losetup /dev/loop0 /run/backing';
const checksum = 'blockdev --flushbufs /dev/loop0; sha256sum </dev/loop0';
const status = 'ha status files';
const write = 'head -c 1M /dev/urandom >/srv/files/data; sync /srv/files/data';
const read = 'sha256sum /srv/files/data';

const untilOk = (machine: OperatedMachine): Promise<string> =>
  machine.untilShows('ha status', /^cluster ha: OK/);

async function refuseUnfitDevices([node1, node2]: Pair): Promise<void> {
  await node1.type('mkdir -p /run/modprobe.d; echo install drbd false >/run/modprobe.d/a.conf');
  await node2.type('mkfs.ext4 -q /dev/loop0');
  const before = await node2.type(checksum);
  for (const machine of [node1, node2]) await machine.startDaemon();
  await node1.untilShows(status, /kernel module is missing/);
  await node1.type('rm /run/modprobe.d/a.conf');
  await node1.untilShows(status, /on node2 contains ext4.*wipefs --all/);
  for (const machine of [node1, node2]) {
    const forced = await machine.attempt(`ha start files --node ${machine.name} --force --yes`);
    expect(forced.code, forced.stdout).not.toBe(0);
  }
  expect(await node2.type(checksum)).toBe(before);

  await node2.type('setsid sleep 3600 </dev/loop0 >/dev/null 2>&1 & echo $! >/run/holder');
  await node2.type(`${resize(96)}; wipefs --all --force /dev/loop0`);
  await node2.untilShows(status, /in use by the process \d+ \(sleep/);
  await node2.type('kill "$(cat /run/holder)"');
  await node2.untilShows(status, /Use devices of the same size/);
  for (const machine of [node1, node2]) expect(await machine.type('wipefs /dev/loop0')).toBe('');
}

async function useVolume([first, second]: Pair): Promise<void> {
  expect(await first.type('stat -c %U /srv/files')).toBe('www-data\n');
  await first.type(write);
  const data = await first.type(read);

  for (const machine of [first, second]) await machine.type(resize(160));
  await first.untilShows('sleep 2; df -m --output=size /srv/files', / 1[3-5]\d /);

  // The passive node gets an empty device, which DRBD fills.
  await second.type(`drbdadm down ha7789; truncate -s 0 /run/backing; ${resize(160)}`);
  const isFilled = /^ha7789 role:Secondary disk:UpToDate/;
  await second.untilShows('sleep 2; drbdsetup status ha7789', isFilled);
  await untilOk(first);
  await first.type('ha switch files');
  expect(await second.type(read)).toBe(data);
  await untilOk(second);

  // The primary continues without its peer only by way of the heartbeat disk.
  await first.type('ip link set eth0 down');
  await second.type(write);
  await first.untilShows(status, /lacks the last writes of/);
  await first.type('ip link set eth0 up');
  await untilOk(second);

  // A paused primary is replaced, and completes no write when it wakes up.
  await second.type(write);
  const later = await second.type(read);
  await second.type(
    'setsid sh -c "while date >/srv/files/date; do sync /srv/files/date; sleep 1; done" >/dev/null 2>&1 &',
  );
  await second.pause();
  await first.untilShows(`sleep 2; ${read}`, /^\w{64} /);
  expect(await first.type(read)).toBe(later);
  await second.resume();
  await waitFor(`${second.name} has reset itself`, () => second.isOff, patienceMs);
  await first.type(write);
}

test(
  'a volume is created only on empty devices, grows, and survives a new disk',
  {timeout: 2_400_000},
  async () => {
    const plan = {image: await prepareImage(), links: 1, sharedDisks: 1, ownDisks: 0};
    await withMachines(
      {...plan, machines: {node1: [attach], node2: [attach]}},
      async (machines) => {
        for (const machine of machines) await machine.type(files);
        await refuseUnfitDevices(machines as Pair);
        await machines[0]!.type(resize(96));
        // Either node may have retried its start by itself.
        await machines[0]!.untilShows('ha start files', /STARTED/);
        await untilOk(machines[0]!);
        const isFirst = (await machines[0]!.attempt('mountpoint /srv/files')).code === 0;
        await useVolume((isFirst ? machines : machines.toReversed()) as Pair);
      },
    );
  },
);
