/**
 * The guide to HAST, CARP and devd, on emulated FreeBSD: its pair is adopted as the page on the
 * migration says, and then meets the guide's test and the faults that the guide leaves out.
 */

import {expect} from 'vitest';
import {chapter, checked, happens, intended, unseen} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {naming} from '../naming.ts';
import {partBlocks, recipeBlocks} from '../recipes/kit/blocks.ts';
import {Client} from '../recipes/kit/client.ts';
import {freebsdTest, redisTraffic, setUpRecipe} from '../recipes/kit/freebsd.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {boot, followGuide, hastctl, patienceMs} from './hast-carp-pair.ts';
import {plugClient, untilComplete} from './hast-carp-pair.ts';

type Pair = readonly [Machine, Machine];

/** The machines of the guide have a domain in their host names. */
const hostOf = ({name}: Machine): string => name.replace(/^hast\d$/, '$&.freebsd.loc');

async function stateOn(machine: Machine, service = 'storage'): Promise<string> {
  return (await askStatus(machine.node)).stateOf(service, hostOf(machine));
}

function untilRuns(machine: Machine, service = 'storage'): Promise<boolean> {
  const isThere = async (): Promise<boolean> => (await stateOn(machine, service)) === 'STARTED';
  return waitFor(`${machine.name} runs ${service}`, isThere, patienceMs);
}

/** Runs a command that may fail, and returns its output. */
async function attempt(machine: Machine, command: string): Promise<string> {
  const {stdout, stderr} = await machine.attempt(command);
  return stdout + stderr;
}

/** Runs the command until its output has these words. Returns that output. */
function untilShows(machine: Machine, command: string, words: string): Promise<string> {
  const look = async (): Promise<string> => {
    // The tree of a service wraps a message, and begins each of its lines with `|` and `#`.
    const screen = (await attempt(machine, command)).replaceAll(/\n[| ]+# |\s+/g, ' ');
    if (screen.includes(words)) return screen;
    throw new Error(screen);
  };
  return waitFor(`\`${command}\` on ${machine.name} shows "${words}"`, look, patienceMs);
}

/** Waits until the service could move: every node is ready for it, and nothing is impaired. */
async function untilMovable(pair: Pair): Promise<void> {
  for (const machine of pair) await unseen(() => untilComplete(machine));
  const isCalm = async (): Promise<boolean> => {
    const views = await Promise.all(pair.map(({node}) => askStatus(node)));
    const alarms = views.flatMap((view) => view.alarms);
    if (alarms.length > 0) throw new Error(JSON.stringify(alarms));
    return true;
  };
  await waitFor('neither node reports an alarm', isCalm, patienceMs);
}

/** The changes of CARP's state, as the emulated kernels have told them. */
const elections = (pair: Pair): readonly string[] =>
  pair
    .flatMap(({node}) => node.logs().filter(({name}) => name === 'kernel.log'))
    .flatMap(({text}) => text.split('\n').filter((line) => line.includes('subsystem=carp0')));

/** Runs the commands of one step of the migration guide. */
function followStep(pair: Pair, title: string): Promise<void> {
  const blocks = partBlocks('docs/migration.md#hast-with-carp');
  return typeBlocks(
    pair,
    blocks.filter(({section}) => section === title),
  );
}

async function adopt(pair: Pair, client: Client): Promise<void> {
  const [hast1, hast2] = pair;
  const type = (title: string): Promise<void> => followStep(pair, title);
  const [before, first] = [elections(pair), client.last];

  await type('Start the daemons');
  const isHeard = async (): Promise<boolean> =>
    (await askStatus(hast1.node)).nodes[hostOf(hast2)]?.state === 'alive';
  await waitFor("the daemons receive each other's heartbeats", isHeard, patienceMs);
  await type('Describe the service');
  const check = (): Promise<string> => attempt(hast1, 'ha check');
  expect(
    await intended('`ha check` warns that the old failover script is still active.', check),
  ).toEqual(
    naming('/etc/devd.conf:1', '/etc/devd.conf:8', '/usr/local/bin/failover', '/etc/rc.conf:8'),
  );
  await type('Retire the script');
  expect(await check()).not.toMatch(/devd\.conf|rc\.conf/);
  await type('Adopt');
  await untilRuns(hast1);
  await untilShows(hast2, 'ifconfig carp0', 'advskew 254');
  await untilShows(hast1, 'ifconfig carp0', 'advskew 1 ');
  await type('Let the active node preempt');
  await untilMovable(pair);

  await client.served();
  expect(client.failedSince(first)).toEqual([]);
  expect(elections(pair)).toEqual(before);
  const log = await hast1.node.must(['cat', '/run/hast/hastd.log']);
  expect(log).not.toContain('(secondary)');
  expect(log.match(/created/g)).toHaveLength(3);
  expect(await hast1.type('zpool history zhast')).not.toMatch(/export|import/);
  checked('The migration changes no address, HAST role or pool, and no client write fails.');
}

/** The one test of the guide. */
async function takeLinkDown([from, to]: Pair, device: string, service: string): Promise<void> {
  await from.type(`ifconfig ${device} down`);
  happens(`${from.name}'s interface ${device} is down, so its clients cannot reach it.`);
  await untilRuns(to, service);
  happens(`${to.name} has taken over the service ${service}.`);
  expect(await stateOn(from, service)).toBe('STOPPED');
  expect(await from.type('hastctl status')).not.toContain('primary');
  expect(await to.type('hastctl status')).not.toContain('secondary');
  checked('When an interface goes down, the service and all HAST roles move to the other node.');
}

async function cutPowerWithoutFencing([active, other]: Pair): Promise<void> {
  const confirm = `ha confirm-dead ${hostOf(active)}`;
  await active.powerOff();
  await intended('The service is down, and `ha status` says what to do.', () =>
    untilShows(other, 'ha status', confirm),
  );
  expect(await stateOn(other)).toBe('STOPPED');
  expect(await other.type('hastctl status')).not.toContain('primary');
  checked(
    'Without fencing, no disk becomes primary until the operator confirms the power failure.',
  );
  await other.type(`${confirm} --i-have-checked`);
}

async function addFencing(pair: Pair): Promise<void> {
  for (const machine of pair) {
    await machine.type(`alias="inet 10.50.0.${machine.node.number}/24 alias"
sysrc ifconfig_re0_alias0="$alias"
ifconfig re0 $alias`);
  }
  happens('Both machines can now reach the network of the management controllers.');
  const script = recipeBlocks('freebsd-hast').filter(({text}) => text.includes('bmc.password'));
  await typeBlocks(pair, script);
  await followStep(pair, 'Add fencing');
  for (const machine of pair)
    await unseen(() => untilShows(machine, 'ha status', 'takeover possible'));
  await untilShows(pair[0], 'ha status', 'takeover possible');
}

async function cutPowerWithFencing([active, other]: Pair, client: Client): Promise<void> {
  await active.powerOff();
  await untilRuns(other);
  await client.served();
  expect(await client.missing()).toEqual([]);
  expect((await askStatus(other.node)).nodes[hostOf(active)]?.state).toBe('dead');
  happens(
    `${other.name} has fenced ${active.name} and taken over, without any command from the ` +
      'operator. The client is writing again, and all acknowledged writes are in the pool.',
  );
  await other.type('ha events --service storage | grep fenced');
  checked('With fencing, the other node takes over unattended, and no acknowledged write is lost.');
}

/** The guide's cure for a copy that stays degraded is to create it again. */
async function splitBrain([active, other]: Pair, client: Client): Promise<void> {
  await active.type('ifconfig re1 down');
  happens(`The replication link is down, so new writes no longer reach ${other.name}.`);
  await intended('`ha status` reports that the replication has stopped.', async () => {
    await untilShows(active, 'ha status', 'not yet replicated');
    await untilShows(other, 'ha status', 'receives no data');
  });
  await client.served();
  await active.powerOff();
  await intended(`${other.name} does not take over, because it lacks the newest data.`, () =>
    untilShows(other, 'ha explain storage', 'ha start storage --force'),
  );
  expect(await other.type('hastctl status')).not.toContain('primary');
  await other.type('ha start storage --force');
  await client.served();
  await active.powerOn();
  const reported = await intended('Each replica now has writes that the other lacks.', () =>
    untilShows(active, 'ha status storage', 'split brain'),
  );
  expect(reported).toEqual(naming('hastctl role init', 'hastctl create', 'hastctl role secondary'));
  await active.type(hastctl('role init', 'create', 'role secondary'));
  await untilMovable([active, other]);
  happens('All disks are in sync again, and the alarms have ended.');
  checked(
    'An outdated replica starts only with --force, and the status says how to fix the split brain.',
  );
}

const machines = {nodes: ['hast1', 'hast2'], disks: ['ad1', 'ad2', 'ad3'], driver: 're', boot};

freebsdTest('the pair of the guide is adopted, and fails over', machines, async (all, cluster) => {
  const pair = all as Pair;
  const [hast1, hast2] = pair;
  chapter(
    'Set up HAST and CARP without understudy',
    'Two FreeBSD machines replicate a ZFS pool with HAST and share an address with CARP. ' +
      'As in the usual guide to HAST, devd runs a failover script when the CARP state changes.',
  );
  await followGuide(hast1, hast2);
  const client = await plugClient(cluster);
  happens('A client begins to write to the pool, five times a second.');
  chapter(
    'Migrate to understudy',
    'understudy replaces the script while the client keeps writing.',
  );
  await adopt(pair, client);

  chapter(
    'A network interface fails',
    'The service moves to hast2, and the operator later switches it back.',
  );
  await takeLinkDown(pair, 're0', 'storage');
  await client.served();
  await hast1.type('ifconfig re0 up');
  await untilMovable(pair);
  expect(await stateOn(hast2)).toBe('STARTED');
  await hast2.type('ha switch storage');
  await untilRuns(hast1);
  await untilMovable(pair);

  chapter(
    'A power cut without fencing needs an operator',
    'hast2 cannot tell a power failure from a network failure yet. To avoid a split brain, it ' +
      'waits until the operator confirms that hast1 is powered off. The next act automates this.',
  );
  await cutPowerWithoutFencing(pair);
  await untilRuns(hast2);
  await client.served();
  expect(await client.missing()).toEqual([]);
  happens('hast2 has taken over, and all acknowledged writes are in the pool.');
  checked('After that confirmation, the other node takes over with all acknowledged writes.');
  await hast1.powerOn();
  await untilMovable(pair);

  chapter(
    'Add fencing',
    'With fencing, a node powers its unreachable peer off through the management controller ' +
      '(IPMI), so it no longer needs a confirmation from the operator.',
  );
  await addFencing(pair);
  chapter('A power cut with fencing: unattended failover');
  await cutPowerWithFencing([hast2, hast1], client);
  await hast2.powerOn();
  await untilMovable(pair);

  chapter(
    'Two failures in a row, and a split brain',
    'The replication fails first, and then the active node. A takeover would now lose data, so ' +
      'understudy leaves that decision to the operator, even with fencing.',
  );
  await splitBrain(pair, client);
  await client.served();
  await client.lost();
});

freebsdTest('the pair of our recipe passes the test of the guide', {}, async (all, cluster) => {
  const {active, standby} = await setUpRecipe(all);
  const client = await Client.plug(cluster, redisTraffic);
  await client.start();
  await client.served();
  await takeLinkDown([active, standby], 'em0', 'cache');
  await client.served();
  expect(await client.lost()).toEqual([]);
});
