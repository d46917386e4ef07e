/** `ha` creates, grows and repairs a DRBD volume with the real kernel module, and refuses the rest. */

import {expect, test} from 'vitest';
import {makeSecret} from '../cluster/kit/pair.ts';
import {prepareImage} from './harness/image.ts';
import {withMachines, type OperatedMachine} from './harness/operated.ts';

type Pair = readonly [OperatedMachine, OperatedMachine];

const files = `cat >/etc/ha/cluster.conf <<'END'
[cluster]
nodes = node1 node2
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
const status = 'ha status files; ha explain files';
const write = 'head -c 1M /dev/urandom >/srv/files/data; sync /srv/files/data';
const read = 'sha256sum /srv/files/data';

const untilOk = (machine: OperatedMachine): Promise<string> =>
  machine.untilShows('ha status', /^cluster ha: OK/);

async function refuseUnfitDevices([node1, node2]: Pair): Promise<void> {
  await node1.type('mv /lib/modules/*/kernel/drivers/block/drbd/drbd.ko /run');
  await node2.type('mkfs.ext4 -q /dev/loop0');
  const before = await node2.type(checksum);
  for (const machine of [node1, node2]) await machine.startDaemon();
  await node1.untilShows(status, /kernel module is missing/);
  await node1.type('mv /run/drbd.ko /lib/modules/*/kernel/drivers/block/drbd/');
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

test('a volume is created only on empty devices, grows, and survives a new disk', async () => {
  const plan = {image: await prepareImage(), links: 1, sharedDisks: 1, ownDisks: 0};
  await withMachines({...plan, machines: {node1: [attach], node2: [attach]}}, async (machines) => {
    const [node1, node2] = machines as Pair;
    for (const machine of machines) await machine.type(files);
    await refuseUnfitDevices([node1, node2]);

    await node1.type(resize(96));
    await node1.attempt('ha clear files');
    await node1.type('ha start files --node node1');
    await untilOk(node1);
    expect(await node1.type('stat -c %U /srv/files')).toBe('www-data\n');
    await node1.type(write);
    const data = await node1.type(read);

    for (const machine of machines) await machine.type(resize(256));
    await node1.untilShows('df -m --output=size /srv/files', / 2\d\d /);

    // node2 gets an empty device, which DRBD fills from node1.
    await node2.type(
      'drbdadm down ha7789; truncate -s 0 /run/backing; truncate -s 256M /run/backing',
    );
    await node2.untilShows('drbdsetup status ha7789', /^ha7789 role:Secondary disk:UpToDate/);
    await untilOk(node1);
    await node1.type('ha switch files');
    expect(await node2.type(read)).toBe(data);
    await untilOk(node2);

    // The primary continues without its peer, which may then no longer take over.
    await node1.type('ip link set eth0 down');
    await node2.type(write);
    await node1.untilShows(status, /lacks the last writes of node2/);
    await node1.type('ip link set eth0 up');
    await untilOk(node2);
    const later = await node2.type(read);
    await node2.powerOff();
    await node1.untilShows(read, /data/);
    expect(await node1.type(read)).toBe(later);
  });
});
