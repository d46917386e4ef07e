/** What happens to the database in a round. No fault is one after which a commit may be lost. */

import {setTimeout as delay} from 'node:timers/promises';
import type {Chance} from '../../../src/base/common/chance.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import type {FaultyMedium} from '../medium/faulty-medium.ts';
import {block, cutPower, dataFolder} from './database.ts';

export interface Aim {
  readonly cluster: Cluster;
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
  {name: 'node paused', weight: 1, begin: ({one}) => one.node.freeze()},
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

export function drawFault(
  chance: Chance,
  {hasWitness}: {readonly hasWitness: boolean},
  medium: FaultyMedium | undefined,
): Omit<Fault, 'weight'> {
  if (medium !== undefined && chance.percent(mediumPercent)) return drawMediumFault(chance, medium);
  return chance.pick(weighted.filter(({needsWitness}) => hasWitness || needsWitness !== true));
}
