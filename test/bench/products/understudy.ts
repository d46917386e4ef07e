/** understudy with an address alone, with the server, and with PostgreSQL. */

import {initialDead} from '../../../src/config/edit/initial.ts';
import {dataFolder, equipment} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced, undamped, unfenced} from '../../chaos/postgresql/set-up.ts';
import type {Blocks} from '../../chaos/postgresql/set-up.ts';
import {afterInit, plugWitness} from '../../chaos/postgresql/stages.ts';
import {bmcPassword, bmcUser} from '../../cluster/harness/bmc.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {diskPath} from '../../cluster/harness/node.ts';
import {makeSecret} from '../../cluster/kit/pair.ts';
import {askStatus} from '../../cluster/kit/status.ts';
import {Witness, witnessAddress} from '../../cluster/kit/witness.ts';
import {Machine} from '../../recipes/kit/machine.ts';
import {activeIfReady} from '../../recipes/kit/ready.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import {names} from './names.ts';
import {Unit, until, type Installed, type Product} from './product.ts';
import {installScript, script, serviceAddress} from './web.ts';

/** Without `damping` and `hold_down` a node that fails again and again would have to wait. */
const clusterConf = (dead: string): string => `[cluster]
nodes = node1 node2
dead = ${dead}
lease = short
damping = 0
hold_down = 0
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
`;

/** Pacemaker has the same agent and parameters. */
const fence = (number: number): string => `[fence#node${number}]
agent = fence_ipmilan
action = off
ip = 10.50.0.20${number}
username = ${bmcUser}
password_file = /etc/ha/bmc.password
lanplus = yes
cipher = 3
`;

function installed({nodes}: Cluster, service: string): Installed {
  const daemon = new Unit('daemon', ['ha', 'daemon']);
  const sides = nodes.map((node) => ({node, name: node.name}));
  return {
    start: (node) => daemon.start(node),
    active: async () => {
      const found = await activeIfReady(sides, service);
      if (found === undefined) throw new Error(`${service} is not running on any node`);
      return found.node;
    },
    move: (from) => from.must(['ha', 'switch', service], {deadlineMs: 60_000}),
    stop: (node) => daemon.end(node, 'SIGTERM'),
    restart: async (node) => {
      await node.must(['ha', 'daemon', 'stop', '--keep', '--yes']);
      await daemon.restart(node);
    },
    crash: (node) => daemon.restart(node, 'SIGKILL'),
  };
}

function withFiles(cluster: Cluster, ofCluster: string, ofService: string): Installed {
  const files = {'secret.key': makeSecret(), 'cluster.conf': ofCluster, 'web.conf': ofService};
  for (const node of cluster.nodes) node.configure(files);
  return installed(cluster, 'web');
}

const withAddress = (serviceClass: string, address: string): string => `[DEFAULT]
nodes = node1 node2
class = ${serviceClass}
[ip#1]
ipname = ${address}
ipdev = eth0
`;

export const understudyForAddress = (address: string): Product => ({
  name: names.understudy,
  hardware: {disk: 'none'},
  beatMs: 200,
  install: (cluster) => withFiles(cluster, clusterConf('1s'), withAddress('address', address)),
});

const app = `[app#1]\nscript = ${script}\nstart = yes\nstop = yes\ncheck = yes\n`;
const exclusive = withAddress('exclusive', serviceAddress) + app;
/** The dead time that `ha init` writes on a physical machine. Its beat is a fifth of that. */
const byDefault = {dead: initialDead({isPhysical: true}), beatMs: 550};

function withServer(cluster: Cluster, ofCluster: string, ofService: string): Installed {
  installScript(cluster);
  return withFiles(cluster, ofCluster, ofService);
}

/** The set-up for transient faults, which docs/benchmarks.md shows. */
export const understudy: Product = {
  name: names.understudy,
  hardware: {disk: 'faulty'},
  beatMs: 1_000,
  install: (cluster) => {
    const disk = `[hb#3]\ntype = disk\ndevice = ${diskPath}\n`;
    return withServer(cluster, clusterConf('5s') + disk, exclusive);
  },
};

/** Follows the recipe, except that the benchmark runs the daemons. */
async function withPostgresql(cluster: Cluster, blocks: Blocks): Promise<Installed> {
  const machines = await Machine.install(cluster, {});
  const own = installed(cluster, 'db');
  const enable = blocks.findIndex(({text}) => text.includes('enable --now ha'));
  // A folder that shows through from the host could not be renamed in one step.
  await machines[0]!.type(`cd ${dataFolder}/..; mv main own; mv own main`);
  await typeBlocks(machines, blocks.slice(0, enable));
  for (const node of cluster.nodes) await own.start(node);
  for (const node of cluster.nodes) await until('the daemon answers', () => askStatus(node));
  await typeBlocks(machines, blocks.slice(enable + 1));
  return {...own, machines};
}

export const understudyForPostgresql: Product = {
  name: names.postgresql,
  hardware: equipment,
  beatMs: 1_000,
  install: (cluster) => withPostgresql(cluster, undamped(recipeSection('Set up'))),
};

/** The texts of cluster.conf and web.conf. */
export const comparedFiles = {
  noProtection: [
    clusterConf(byDefault.dead),
    `${withAddress('address', serviceAddress)}${app}standby = yes\n`,
  ],
  lease: [clusterConf(byDefault.dead), exclusive],
  fencing: [clusterConf('5s') + [1, 2].map(fence).join(''), exclusive],
} as const;

const plain = {name: names.understudy, hardware: {disk: 'none'}} as const;

/** The set-ups of the comparison, by their protection against split brain. */
export const understudyWith = {
  noProtection: {
    ...plain,
    beatMs: byDefault.beatMs,
    install: (cluster) => withServer(cluster, ...comparedFiles.noProtection),
  },
  lease: {
    ...plain,
    beatMs: byDefault.beatMs,
    async install(cluster) {
      const own = withServer(cluster, ...comparedFiles.lease);
      const witness = await Witness.plug(cluster);
      await witness.setUp('create', witnessAddress);
      await witness.admit(cluster.nodes);
      return own;
    },
  },
  fencing: {
    ...plain,
    hardware: equipment,
    beatMs: 1_000,
    install(cluster) {
      for (const node of cluster.nodes) node.configure({'bmc.password': bmcPassword});
      return withServer(cluster, ...comparedFiles.fencing);
    },
  },
  postgresqlLease: {
    ...plain,
    beatMs: 1_000,
    async install(cluster) {
      const unprotected = unfenced(undamped(recipeSection('Set up')));
      const leased = replaced(unprotected, '[DEFAULT]\n', '$&class = exclusive\n');
      return withPostgresql(cluster, afterInit(leased, await plugWitness(cluster)));
    },
  },
} satisfies Readonly<Record<string, Product>>;
