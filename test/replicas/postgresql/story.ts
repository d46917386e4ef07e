/**
 * Stories that share one cluster, because its set-up takes longer than most of them. Each begins
 * and ends with a cluster that is well, has all confirmed commits, and has never had two writers.
 * After a failure the next story gets a new one.
 */

import {afterAll, expect, test} from 'vitest';
import type {InstanceView} from '../../../src/state/view-services.ts';
import {equipment, faultsOf, setUp, untilWell} from '../../chaos/postgresql/database.ts';
import type {Database, Roles} from '../../chaos/postgresql/database.ts';
import {hurried, type Blocks} from '../../chaos/postgresql/set-up.ts';
import {explained} from '../../cluster/harness/cluster-test.ts';
import {startCluster, type Cluster, type ClusterOptions} from '../../cluster/harness/cluster.ts';
import {clusterObstacle} from '../../cluster/harness/obstacle.ts';
import {sweepDeadRuns} from '../../cluster/harness/sweep.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {askStatus, askView, type Status} from '../../cluster/kit/status.ts';
import type {Machine} from '../../recipes/kit/machine.ts';

type Story = (title: string, body: (scene: Database & Roles) => Promise<void>) => void;

/** `change` comes after `hurried`, which needs the fence sections. */
export function storiesOn(
  blocks: Blocks,
  options: ClusterOptions = {},
  change: (timed: Blocks, cluster: Cluster) => Blocks | Promise<Blocks> = (same) => same,
): Story {
  let cluster: Cluster | null = null;
  let database: Database | null = null;
  afterAll(() => cluster?.close());
  return (title, body) =>
    test(title, async ({skip}) => {
      const obstacle = clusterObstacle();
      if (obstacle !== null) skip(obstacle);
      await sweepDeadRuns();
      cluster ??= await startCluster({...equipment, ...options});
      try {
        database ??= await setUp(cluster, await change(hurried(blocks, '3s'), cluster), {
          pauseMs: 200,
        });
        await body({...database, ...(await untilWell(database))});
        await untilWell(database);
        expect(await faultsOf(database)).toEqual([]);
      } catch (error) {
        const failure = explained(error, cluster);
        await cluster.close();
        [cluster, database] = [null, null];
        throw failure;
      }
    });
}

export function untilStatus({node}: Machine, holds: (status: Status) => boolean): Promise<Status> {
  return waitFor(`the status of ${node.name} has ${String(holds)}`, async () => {
    const status = await askStatus(node);
    if (!holds(status)) throw new Error(JSON.stringify([status.summary, status.alarms]));
    return status;
  });
}

export const untilWarns = (machine: Machine): Promise<Status> =>
  untilStatus(machine, ({level}) => level !== 'OK');

/** What one machine knows of `db` on another one. */
export async function instanceOn({name}: Machine, asked: Machine): Promise<InstanceView> {
  const {services} = await askView(asked.node);
  return services[0]!.instances.find(({node}) => node === name)!;
}

export async function shutDown(machine: Machine): Promise<void> {
  await machine.type('ha daemon stop --yes');
  await machine.powerOff();
}

export const daemonLogOf = ({node}: Machine): string =>
  node.logs().find(({name}) => name === 'daemon.log')!.text;

/** How often the daemons of the machine have started that program of PostgreSQL. */
export const callsOf = (machine: Machine, program: string): number =>
  daemonLogOf(machine).split(`/bin/${program} `).length - 1;
