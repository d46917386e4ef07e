/**
 * The guide to HAST, CARP and devd, on emulated FreeBSD: its pair is adopted as the page on the
 * migration says, and then meets the guide's test and the faults that the guide leaves out.
 */

import {expect} from 'vitest';
import {chapter, checked, happens, unseen} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {naming} from '../naming.ts';
import {partBlocks} from '../recipes/kit/blocks.ts';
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

/** Types the command until its output has these words. Returns that output. */
function untilShows(machine: Machine, command: string, words: string): Promise<string> {
  const look = async (): Promise<string> => {
    // The tree of a service wraps a message, and begins each of its lines with `|` and `#`.
    const screen = (await machine.type(`${command} 2>&1 || :`)).replaceAll(/\n[| ]+# |\s+/g, ' ');
    if (screen.includes(words)) return screen;
    throw new Error(screen);
  };
  return waitFor(`"${command}" on ${machine.name} shows "${words}"`, look, patienceMs);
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
  await waitFor('no alarm stands', isCalm, patienceMs);
}

/** The changes of CARP's state, as the emulated kernels have told them. */
const elections = (pair: Pair): readonly string[] =>
  pair
    .flatMap(({node}) => node.logs().filter(({name}) => name === 'kernel.log'))
    .flatMap(({text}) => text.split('\n').filter((line) => line.includes('subsystem=carp0')));

async function adopt(pair: Pair, client: Client): Promise<void> {
  const [hast1, hast2] = pair;
  const blocks = partBlocks('docs/migration.md#hast-with-carp');
  const type = (title: string): Promise<void> =>
    typeBlocks(
      pair,
      blocks.filter(({section}) => section === title),
    );
  const [before, first] = [elections(pair), client.last];

  await type('Start the daemons');
  const isHeard = async (): Promise<boolean> =>
    (await askStatus(hast1.node)).nodes[hostOf(hast2)]?.state === 'alive';
  await waitFor('the daemons hear each other', isHeard, patienceMs);
  await type('Describe the service');
  const check = (): Promise<string> => hast1.type('ha check 2>&1 || :');
  expect(await check()).toEqual(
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
  checked('the adoption moves neither address, roles nor pool, and no write of the client fails');
}

/** The one test of the guide. */
async function takeLinkDown([from, to]: Pair, device: string, service: string): Promise<void> {
  await from.type(`ifconfig ${device} down`);
  happens(`${device} of ${from.name} is down`);
  await untilRuns(to, service);
  happens(`${to.name} runs ${service}`);
  expect(await stateOn(from, service)).toBe('STOPPED');
  expect(await from.type('hastctl status')).not.toContain('primary');
  expect(await to.type('hastctl status')).not.toContain('secondary');
  checked('an interface that goes down moves the service with all roles of HAST');
}

/** The guide's script would take over at once. Here the screen asks for a proof. */
async function cutPower([active, other]: Pair): Promise<void> {
  const confirm = `ha confirm-dead ${hostOf(active)}`;
  await active.powerOff();
  await untilShows(other, 'ha status', confirm);
  expect(await stateOn(other)).toBe('STOPPED');
  expect(await other.type('hastctl status')).not.toContain('primary');
  checked('after a power cut no disk becomes primary without a proof');
  await other.type(`${confirm} --i-have-checked`);
}

/** The guide's cure for a copy that stays degraded is to create it again. */
async function splitBrain([active, other]: Pair, client: Client): Promise<void> {
  await active.type('ifconfig re1 down');
  happens('HAST has lost its link');
  await untilShows(active, 'ha status', 'not yet replicated');
  await untilShows(other, 'ha status', 'gets no data');
  await client.served();
  await cutPower([active, other]);
  await untilShows(other, 'ha explain storage', '--force');
  await other.type('ha start storage --force');
  await client.served();
  await active.powerOn();
  expect(await untilShows(active, 'ha status storage', 'split brain')).toEqual(
    naming('hastctl role init', 'hastctl create', 'hastctl role secondary'),
  );
  await active.type(hastctl('role init', 'create', 'role secondary'));
  await untilMovable([active, other]);
  happens('all disks are complete again, and no alarm stands');
  checked('an old copy starts only by force, and the screen says how to mend the split brain');
}

const machines = {nodes: ['hast1', 'hast2'], disks: ['ad1', 'ad2', 'ad3'], driver: 're', boot};

freebsdTest('the pair of the guide is adopted, and fails over', machines, async (all, cluster) => {
  const pair = all as Pair;
  const [hast1, hast2] = pair;
  chapter('The pair of the guide, with its script for devd');
  await followGuide(hast1, hast2);
  const client = await plugClient(cluster);
  happens('a client begins to write to the pool, five times a second');
  chapter('ha adopts it');
  await adopt(pair, client);

  chapter('The test of the guide, and the way back');
  await takeLinkDown(pair, 're0', 'storage');
  await client.served();
  await hast1.type('ifconfig re0 up');
  await untilMovable(pair);
  expect(await stateOn(hast2)).toBe('STARTED');
  await hast2.type('ha switch storage');
  await untilRuns(hast1);
  await untilMovable(pair);

  chapter('A power cut');
  await cutPower(pair);
  await untilRuns(hast2);
  await client.served();
  expect(await client.missing()).toEqual([]);
  happens('hast2 runs storage, and the client finds each of its confirmed writes there');
  checked('a takeover with a complete copy keeps each write that was confirmed to the client');
  await hast1.powerOn();
  await untilMovable(pair);

  chapter('A split brain');
  await splitBrain([hast2, hast1], client);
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
