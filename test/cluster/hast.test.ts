/**
 * Two nodes of Linux with a disk that the emulated HAST copies, a pool on it, and an address by
 * ucarp. What the hooks tell starts nothing; the pool leaves before the role does; and whatever
 * breaks in between, one node writes at a time, and always to all of the data. The same types run
 * as FreeBSD in test/documents.
 */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {bmcFences} from './kit/bmc-fences.ts';
import {HastDisks, hastName, poolName, poolPath} from './kit/hast.ts';
import {pairTest, type Pair} from './kit/pair.ts';

const service = 'data';
const degraded = `${hastName} primary (degraded`;
const address = '10.50.0.100';

const confOf = (conf: string): string => `[DEFAULT]
nodes = node1 node2
monitor = 1s
timeout = 30s
failure_memory = 0
# Otherwise the move for the clients races with the restart of the address.
track_delay = 10m
[ip#0]
type = carp
ipname = ${address}
ipdev = eth0
vhid = 7
password_file = /etc/ha/carp.password
monitor = yes
[disk#0]
type = hast
name = ${hastName}
conf = ${conf}
[disk#1]
type = zpool
name = ${poolName}
devs = /dev/hast
[app#0]
script = data
start = yes
stop = yes
check = yes
`;

/** Each start writes a line into the pool, which a power cut may not take back. */
const script = `#!/bin/sh
case "$1" in
start)
  uname -n | dd of=${poolPath}/log oflag=append conv=notrunc,fsync status=none
  : >/run/data ;;
stop) rm -f /run/data ;;
status) [ -e /run/data ] || exit 3 ;;
esac
`;

async function until(pair: Pair, name: string, state: string): Promise<void> {
  const look = async (): Promise<boolean> => {
    const status = await pair.status(name);
    if (status.stateOf(service, name) !== state) {
      throw new Error(JSON.stringify([status.alarms, status.services[service]]));
    }
    return true;
  };
  await waitFor(`${service} is ${state} on ${name}`, look, 60_000);
}

const logIn = async (pair: Pair, name: string): Promise<string> =>
  (await pair.node(name).must(['cat', `${poolPath}/log`])).trim().replaceAll('\n', ' ');

/** The steps of plans on that node, oldest first. */
async function stepsOf(pair: Pair, name: string): Promise<string> {
  const text = await pair.must(name, 'events', '--json', '--service', service);
  const steps = text
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as {kind: string; data: {action: string; rid: string}})
    .filter(({kind}) => kind === 'step');
  return steps.map(({data}) => `${data.action} ${data.rid}`).join(' ');
}

/** Of the disk on node1 and node2. */
function rolesOf({cluster}: Pair): Promise<readonly string[]> {
  return Promise.all(
    cluster.nodes.map(async (node) => {
      const text = await node.must(['/usr/local/sbin/hastctl', 'list']);
      return /role: (\w+)/.exec(text)?.[1] ?? '';
    }),
  );
}

/** A passive copy gets its role a moment after the service has stopped there. */
async function untilRoles(pair: Pair, ...wanted: readonly string[]): Promise<void> {
  await waitFor(`the roles are ${wanted.join(' and ')}`, async () => {
    const roles = await rolesOf(pair);
    if (roles.join() !== wanted.join()) throw new Error(`they are ${roles.join(' and ')}`);
    return true;
  });
}

/** On that node, in the words of its tree. */
async function untilTold(pair: Pair, name: string, wanted: string): Promise<void> {
  await waitFor(`the status on ${name} says "${wanted}"`, async () => {
    const text = (await pair.must(name, 'status', service)).replaceAll(/\s+/g, ' ');
    if (!text.includes(wanted)) throw new Error(text);
    return true;
  });
}

/** The disk of node1 has nothing to say: all that it has is on node2 as well. */
async function untilWhole(pair: Pair): Promise<void> {
  await waitFor('both copies are whole', async () => {
    const text = await pair.must('node1', 'status', service);
    if (text.includes(`${hastName} primary (`)) throw new Error(text);
    return true;
  });
}

/** A switch of a service whose other copy lacks something is refused. */
async function switchOver(pair: Pair, name: string): Promise<void> {
  await waitFor(`${service} leaves ${name}`, async () => {
    const {code} = await pair.ha(name, 'switch', service, '--no-wait');
    return code === 75;
  });
}

/** Another host answers for the same group and has other addresses: neither believes the other. */
async function answersTwice(pair: Pair): Promise<void> {
  const group = ['-i', 'eth0', '-s', '10.50.0.2', '-v', '7', '-a', '10.50.0.101', '-p', 'secret'];
  const words = ['ucarp', ...group, '-u', '/bin/true', '-d', '/bin/true', '-z'];
  const stranger = await pair.node('node2').start(words, 'stranger');
  await untilTold(pair, 'node1', 'two masters');
  expect((await pair.status('node2')).stateOf(service, 'node2')).toBe('STOPPED');
  expect(await rolesOf(pair)).toEqual(['primary', 'secondary']);
  stranger.signal('SIGTERM');
}

/** The address and the heartbeat are fine, and nothing that is written arrives on node2. */
async function losesCopy(pair: Pair, disks: HastDisks): Promise<void> {
  const {network} = pair.cluster;
  await network.cut('node2', 1);
  await untilTold(pair, 'node1', degraded);
  const refused = await pair.ha('node1', 'switch', service);
  expect([refused.code, refused.stderr]).toEqual([107, expect.stringContaining('no other node')]);
  await network.plugIn('node2', 1);
  await untilWhole(pair);

  // hastd forgets its roles: the copy is put back into its place.
  await disks.endHastd(pair.node('node2'));
  await untilTold(pair, 'node1', degraded);
  await disks.startHastd(pair.node('node2'));
  await untilWhole(pair);
  await untilRoles(pair, 'primary', 'secondary');
}

/** Its clients lose the active node, and get it back, and lose it; the nodes do not. */
async function flaps(pair: Pair): Promise<void> {
  const {network} = pair.cluster;
  for (let count = 0; count < 3; count += 1) {
    await network.cut('node1', 0);
    await network.plugIn('node1', 0);
  }
  await network.cut('node1', 0);
  await until(pair, 'node2', 'STARTED');
  await until(pair, 'node1', 'START_FAILED');
  await untilRoles(pair, 'secondary', 'primary');
  expect(await logIn(pair, 'node2')).toBe('node1 node2');
  // The pool leaves before the role does, and comes after it.
  expect(await stepsOf(pair, 'node1')).toMatch(/stop app#0 stop disk#1 stop disk#0/);
  expect(await stepsOf(pair, 'node2')).toMatch(/start ip#0 start disk#0 start disk#1 start app#0$/);
  await network.plugIn('node1', 0);
  await pair.must('node1', 'clear', service);
  await until(pair, 'node1', 'STOPPED');
}

/** Somebody has a file of the pool open when it is to leave. */
async function isHeld(pair: Pair): Promise<void> {
  const hold = `exec 9>${poolPath}/held; exec sleep 3600`;
  const holder = await pair.node('node1').start(['sh', '-c', hold], 'holder');
  await holder.becomes('sleep');
  await switchOver(pair, 'node1');
  await until(pair, 'node2', 'STARTED');
  expect(holder.hasEnded()).toBe(true);
  expect(pair.daemon('node1').output()).toMatch(/tank is busy, held by \d+ \(sleep/);
  expect(await logIn(pair, 'node2')).toBe('node1 node2');
}

/** The node that shall go on stands still in the middle of its start. */
async function isPaused(pair: Pair, disks: HastDisks): Promise<void> {
  const node2 = pair.node('node2');
  disks.setFaults(node2, {deviceDelayMs: 20_000});
  await switchOver(pair, 'node1');
  await until(pair, 'node2', 'STARTING');
  // Who waits for a disk can not be stopped as it stands: that all others are is enough.
  await Promise.allSettled([node2.freeze()]);
  await until(pair, 'node1', 'STARTED');
  // It was switched off before: what stood still there can not go on.
  await node2.untilOff();
  expect(await logIn(pair, 'node1')).toBe('node1 node1');
}

/** Both boot together, with roles that nobody has given yet. */
async function begin(pair: Pair): Promise<HastDisks> {
  const disks = await HastDisks.install(pair.cluster);
  for (const node of pair.cluster.nodes) {
    node.configure({
      'carp.password': 'secret\n',
      'data.conf': confOf(disks.conf),
      'data.d/data': script,
    });
  }
  await pair.start();
  await until(pair, 'node1', 'STARTED');
  await until(pair, 'node2', 'STOPPED');
  await untilRoles(pair, 'primary', 'secondary');
  expect(await logIn(pair, 'node1')).toBe('node1');
  return disks;
}

describe('a service on HAST with an address by CARP', () => {
  pairTest('moves with its role, and by no election', {...bmcFences, links: 2}, async (pair) => {
    await begin(pair);
    // CARP elects, devd tells, and nothing follows from it.
    const told = await pair.must('node2', 'hook', 'carp', '7@eth0', 'MASTER');
    expect(told).toContain(`checking ${service}`);
    await pair.must('node2', 'hook', 'devd', 'CARP', '7@eth0', 'MASTER');
    await answersTwice(pair);
    await flaps(pair);
  });

  pairTest('stays while the other copy lacks something', bmcFences, async (pair) => {
    await losesCopy(pair, await begin(pair));
  });

  pairTest('ends who holds its pool when it is to leave', bmcFences, async (pair) => {
    await begin(pair);
    await isHeld(pair);
  });

  pairTest('goes on where it was when its target stands still', bmcFences, async (pair) => {
    await isPaused(pair, await begin(pair));
  });
});
