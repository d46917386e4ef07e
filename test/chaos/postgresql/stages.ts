/** The clusters on which PostgreSQL is put under stress. */

import type {Cluster, ClusterOptions} from '../../cluster/harness/cluster.ts';
import {loseCachesWhenFenced} from '../../cluster/harness/power-switch.ts';
import {watchdogPath, WatchdogStandIn} from '../../cluster/harness/reset-line.ts';
import {bucketKey} from '../../cluster/kit/bucket.ts';
import {Witness, witnessAddress} from '../../cluster/kit/witness.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {FaultyMedium, mediumSections} from '../medium/faulty-medium.ts';
import type {MediumKind} from '../medium/proxy.ts';
import {cutPower, equipment, setUp, type Database} from './database.ts';
import {hurried, recipeSection, replaced, unfenced, withThirdNode, type Blocks} from './set-up.ts';

export interface PostgresqlStage {
  readonly name: string;
  readonly options: ClusterOptions;
  /** Longer than its slowest takeover. */
  readonly takeoverMs: number;
  readonly hasWitness: boolean;
  /** Set if neither fencing nor a watchdog ends a paused primary, so it wakes up as a primary. */
  readonly hasLeaseAlone?: true;
  /** Set if some rounds are blackouts, from which the nodes return one after the other. */
  readonly hasBlackouts?: true;
  /** Set if each round restores the data or the state of a node, or both. */
  readonly hasRestores?: true;
  readonly setUp: (cluster: Cluster) => Promise<Database>;
}

const dead = '1500ms';
/** The dead time that `ha init` chooses for the short lease on physical machines. */
const shortLeaseDead = '2750ms';
const watchdogMs = 3_000;

const fenced = (blocks: () => Blocks) => ({
  takeoverMs: 9_000,
  hasWitness: false,
  setUp(cluster: Cluster): Promise<Database> {
    loseCachesWhenFenced(cluster.shared);
    return setUp(cluster, hurried(blocks(), dead));
  },
});

export const postgresqlStages: readonly PostgresqlStage[] = [
  {name: 'postgresql', options: equipment, ...fenced(() => recipeSection('Set up'))},
  {
    name: 'postgresql-witness',
    options: {disk: 'none'},
    takeoverMs: 18_000,
    hasWitness: true,
    setUp: async (cluster) => setUpWithWatchdogs(cluster, await plugWitness(cluster)),
  },
  {
    name: 'postgresql-lease',
    options: {disk: 'none'},
    takeoverMs: 14_000,
    hasWitness: true,
    hasLeaseAlone: true,
    hasBlackouts: true,
    setUp: setUpWithLeaseAlone,
  },
  {
    name: 'postgresql-three-lease',
    options: {disk: 'none', nodes: ['node1', 'node2', 'node3']},
    takeoverMs: 9_000,
    hasWitness: true,
    hasLeaseAlone: true,
    hasBlackouts: true,
    setUp: (cluster) => setUpWithLeaseAlone(cluster, withThirdNode(recipeSection('Set up'))),
  },
  {
    name: 'postgresql-fence-witness',
    options: equipment,
    takeoverMs: 14_000,
    hasWitness: true,
    hasBlackouts: true,
    async setUp(cluster) {
      loseCachesWhenFenced(cluster.shared);
      const timed = hurried(recipeSection('Set up'), shortLeaseDead);
      return setUp(cluster, afterInit(timed, await plugWitness(cluster)));
    },
  },
  {
    name: 'postgresql-restore',
    options: {disk: 'none'},
    takeoverMs: 7_000,
    hasWitness: true,
    hasRestores: true,
    setUp: setUpWithLeaseAlone,
  },
  ...(['bucket', 'etcd'] as const).map((kind) => ({
    name: `postgresql-${kind}`,
    options: {disk: 'none'} as const,
    takeoverMs: 18_000,
    hasWitness: false,
    setUp: (cluster: Cluster) => setUpWithFaultyMedium(cluster, kind),
  })),
  {
    name: 'postgresql-three',
    options: {...equipment, nodes: ['node1', 'node2', 'node3']},
    ...fenced(() => withThirdNode(recipeSection('Set up'))),
  },
];

export const afterInit = (blocks: Blocks, commands: string): Blocks =>
  replaced(blocks, /^ha init$/gm, `$&\n${commands.replaceAll('$', '$$$$')}\n`);

/** Sets up a witness, and returns the commands that make the cluster use it. */
export async function plugWitness(cluster: Cluster): Promise<string> {
  const witness = await Witness.plug(cluster);
  await witness.setUp('create', witnessAddress);
  const code = (await witness.must('witness', 'add', 'blue')).trim();
  return `ha witness use ${code}
sed -i '/^.arbitrator#1.$/a ttl = 5s' /etc/ha/cluster.conf`;
}

/** Replaces the fence devices of a set-up with a witness. The class follows from that. */
export async function withLeaseAlone(cluster: Cluster, timed: Blocks): Promise<Blocks> {
  return afterInit(unfenced(timed), await plugWitness(cluster));
}

async function setUpWithLeaseAlone(
  cluster: Cluster,
  blocks = recipeSection('Set up'),
): Promise<Database> {
  return setUp(cluster, await withLeaseAlone(cluster, hurried(blocks, shortLeaseDead)));
}

async function setUpWithFaultyMedium(cluster: Cluster, kind: MediumKind): Promise<Database> {
  const medium = await FaultyMedium.plug(cluster, kind);
  const commands = `(umask 077; echo '${bucketKey.trim()}' >/etc/ha/bucket.key)
cat >>/etc/ha/cluster.conf <<'END'
${mediumSections[kind].join('\n')}
END`;
  return {...(await setUpWithWatchdogs(cluster, commands)), medium};
}

/** No fence device: each machine has a watchdog, and a lease that these commands configure. */
async function setUpWithWatchdogs(cluster: Cluster, commands: string): Promise<Database> {
  const more = `cat >>/etc/ha/cluster.conf <<'END'
[watchdog]
device = ${watchdogPath}
mode = required
timeout = ${watchdogMs}ms
assume = external-watchdog
END
${commands}`;
  const timed = hurried(recipeSection('Set up'), dead);
  const blocks = afterInit(unfenced(timed), more);
  const equip = async (machine: Machine): Promise<() => void> => {
    const {node} = machine;
    const reset = async (): Promise<void> => {
      // It may have lost its power since the last feed. Left frozen, it would never boot again.
      if (node.isUp) await cutPower(cluster, machine).catch(() => node.thaw());
    };
    const watchdog = await WatchdogStandIn.into(node, watchdogMs, reset);
    return () => watchdog.close();
  };
  return setUp(cluster, blocks, {equip});
}
