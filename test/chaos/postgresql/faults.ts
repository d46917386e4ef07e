/** What happens to the database in a round. No fault is one after which a commit may be lost. */

import {setTimeout as delay} from 'node:timers/promises';
import type {Chance} from '../../../src/base/common/chance.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import type {FaultyMedium} from '../medium/faulty-medium.ts';
import type {Totals} from '../totals.ts';
import type {Clients} from './clients.ts';
import {block, cutPower, dataFolder, setArp} from './database.ts';
import {nowMs} from './sightings.ts';
import type {PostgresqlStage} from './stages.ts';

export interface Aim {
  readonly cluster: Cluster;
  readonly stage: PostgresqlStage;
  readonly clients: Clients;
  readonly totals: Totals;
  readonly one: Machine;
  readonly others: readonly Machine[];
  readonly chance: Chance;
  readonly say: (text: string) => void;
}

interface Fault {
  readonly name: string;
  readonly weight: number;
  readonly needsWitness?: true;
  readonly begin: (aim: Aim) => Promise<unknown>;
}

/** Inside the node, so that a stale number reaches nothing else. */
const killByFile = ({node}: Machine, file: string): Promise<unknown> =>
  node.exec(['sh', '-c', `kill -KILL "$(head -n 1 ${file})"`]);

const order = ({node}: Machine, ...words: readonly string[]): Promise<unknown> =>
  node.start(['ha', ...words], 'order');

async function partition({cluster: {network}, one, others}: Aim): Promise<void> {
  for (const other of others) {
    await network.impair({from: one.name, to: other.name});
    await network.impair({from: other.name, to: one.name});
  }
}

async function pause({stage, clients, one}: Aim): Promise<void> {
  if (stage.hasLeaseAlone === true) clients.notePause(one.node);
  await one.node.freeze();
}

export function wake(clients: Clients, {node}: Machine): void {
  node.thaw();
  clients.noteAwake(node);
}

const signalGuard = ({node}: Machine, signal: 'STOP' | 'CONT'): Promise<unknown> =>
  node.exec(['sh', '-c', `kill -${signal} $(pgrep -x ha-guard)`]);

/**
 * Pauses a whole machine for longer than its lease. It wakes up after the other node has confirmed
 * commits, or at some moment around the takeover.
 */
async function pauseBeyondLease(aim: Aim): Promise<void> {
  const {cluster, stage, clients, totals, one, chance, say} = aim;
  if (chance.percent(40)) {
    // A primary is then about to store a record without its standby, or commits alone already.
    say('its replication is refused first');
    await block(one, 'reject with tcp reset');
    await delay(chance.between(0, 2_500));
  }
  // The kernel of the test machine keeps the connections of a paused node open, unless it is
  // isolated. Both happen in reality, depending on the length of the pause.
  const isIsolated = chance.percent(50);
  // A late guard gives the server and the daemon time to do harm after they have woken up.
  const guardLagMs = chance.pick([0, 1_500]);
  if (guardLagMs > 0) await signalGuard(one, 'STOP');
  await pause(aim);
  const sinceMs = nowMs();
  await (isIsolated ? cluster.network.isolate(one.name) : setArp(cluster, one, false));
  const endMs = sinceMs + (chance.percent(70) ? stage.takeoverMs : chance.between(2_500, 5_000));
  await delay(2_500);
  while (nowMs() < endMs && !clients.hasOtherServed(one.node, sinceMs)) await delay(50);
  const isReplaced = clients.hasOtherServed(one.node, sinceMs);
  totals.add('pauses during which the other node confirmed commits', Number(isReplaced));
  if (isIsolated && chance.percent(50)) await cluster.network.unimpair();
  await setArp(cluster, one, true);
  const other = `the other node has ${isReplaced ? '' : 'not '}confirmed commits`;
  say(`${one.name} wakes up after ${(nowMs() - sinceMs).toFixed(0)} ms; ${other}`);
  wake(clients, one);
  await delay(guardLagMs);
  if (guardLagMs > 0) await signalGuard(one, 'CONT');
}

const faults: readonly Fault[] = [
  {name: 'power cut', weight: 3, begin: ({cluster, one}) => cutPower(cluster, one)},
  {
    name: 'power cut of all nodes',
    weight: 2,
    async begin({cluster, one, others, chance}) {
      await cutPower(cluster, one);
      for (const other of others) {
        // It may have written alone by then.
        await delay(chance.pick([0, chance.between(0, 4_000)]));
        await cutPower(cluster, other);
      }
    },
  },
  {
    name: 'partition',
    weight: 2,
    begin: partition,
  },
  {
    name: 'witness lost',
    weight: 2,
    needsWitness: true,
    begin: ({cluster}) => cluster.network.isolate('witness'),
  },
  {
    name: 'cut off from node and witness',
    weight: 2,
    needsWitness: true,
    begin: ({cluster, one}) => cluster.network.isolate(one.name),
  },
  {
    name: 'heartbeats lost one way',
    weight: 1,
    begin: ({cluster, one}) => cluster.network.impair({from: one.name, udpOnly: true}),
  },
  {name: 'replication blocked', weight: 1, begin: ({one}) => block(one)},
  {
    name: 'replication refused, then a power cut',
    weight: 2,
    async begin({cluster, one, chance}) {
      await block(one, 'reject with tcp reset');
      await delay(chance.between(200, 4_000));
      await cutPower(cluster, one);
    },
  },
  {
    name: 'PostgreSQL killed',
    weight: 3,
    begin: ({one}) => killByFile(one, `${dataFolder}/postmaster.pid`),
  },
  {name: 'daemon killed', weight: 2, begin: ({one}) => killByFile(one, '/run/ha/daemon.pid')},
  {name: 'daemon stopped', weight: 1, begin: ({one}) => order(one, 'daemon', 'stop', '--yes')},
  {name: 'node paused', weight: 1, begin: pause},
  {name: 'ha switch', weight: 3, begin: ({one}) => order(one, 'switch', 'db')},
  {name: 'ha restart', weight: 1, begin: ({one}) => order(one, 'restart', 'db')},
];

const weighted = faults.flatMap((fault) => Array.from({length: fault.weight}, () => fault));

/** Faults of the medium during a partition. The watchdog covers a dead daemon and guard. */
function drawMediumFault(chance: Chance, medium: FaultyMedium): Omit<Fault, 'weight'> {
  const spoiled = async (aim: Aim): Promise<void> => {
    const {one, others, say} = aim;
    const victims = (chance.percent(70) ? [one] : [one, ...others]).map(({name}) => name);
    const trouble = medium.drawTrouble(chance, victims, 0);
    say(trouble.name);
    await trouble.begin();
    await partition(aim);
  };
  const inPartition = {name: 'medium misbehaves in a partition', begin: spoiled};
  return chance.pick([
    inPartition,
    inPartition,
    {
      name: 'medium misbehaves in a partition, then a power cut',
      async begin(aim) {
        await spoiled(aim);
        // By then a primary may have confirmed commits that its standby lacks.
        await delay(chance.between(1_000, 7_000));
        await cutPower(aim.cluster, aim.one);
      },
    },
    {
      name: 'medium restarts empty in a partition',
      async begin(aim) {
        await partition(aim);
        await delay(chance.between(0, 6_000));
        if (chance.percent(50)) await cutPower(aim.cluster, aim.one);
        await medium.restartEmpty();
        if (medium.kind !== 'etcd') return;
        // The manual prescribes this after a witness has been rebuilt.
        const running = [aim.one, ...aim.others].filter(({node}) => node.isUp);
        for (const machine of running) await order(machine, 'daemon', 'reload');
      },
    },
    {
      name: 'daemon and guard killed and restarted in a partition',
      async begin(aim) {
        const {one} = aim;
        medium.spoil(one.name, 'unavailable');
        await partition(aim);
        const pids = '$(head -n 1 /run/ha/daemon.pid) $(pgrep -x ha-guard)';
        await one.node.exec(['sh', '-c', `kill -KILL ${pids}`]);
        await one.node.exec(['rm', '-f', '/run/ha/ha.sock']);
        await one.type('systemctl start ha');
      },
    },
  ]);
}

const mediumPercent = 60;
const pausePercent = 45;

export function drawFault(
  chance: Chance,
  {hasWitness, hasLeaseAlone}: PostgresqlStage,
  medium: FaultyMedium | undefined,
): Omit<Fault, 'weight'> {
  if (medium !== undefined && chance.percent(mediumPercent)) return drawMediumFault(chance, medium);
  if (hasLeaseAlone === true && chance.percent(pausePercent))
    return {name: 'machine paused beyond its lease', begin: pauseBeyondLease};
  return chance.pick(weighted.filter(({needsWitness}) => hasWitness || needsWitness !== true));
}
