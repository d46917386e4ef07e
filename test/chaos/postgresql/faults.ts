/** What happens to the database in a round. No fault is one after which a commit may be lost. */

import {setTimeout as delay} from 'node:timers/promises';
import type {Chance} from '../../../src/base/common/chance.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {block, cutPower, dataFolder} from './database.ts';

export interface Aim {
  readonly cluster: Cluster;
  readonly one: Machine;
  readonly others: readonly Machine[];
  readonly chance: Chance;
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
    async begin({cluster: {network}, one, others}) {
      for (const other of others) {
        await network.impair({from: one.name, to: other.name});
        await network.impair({from: other.name, to: one.name});
      }
    },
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

export function drawFault(chance: Chance, {hasWitness}: {readonly hasWitness: boolean}): Fault {
  return chance.pick(weighted.filter(({needsWitness}) => hasWitness || needsWitness !== true));
}
