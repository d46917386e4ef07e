/** understudy with an address alone, with the server, and with PostgreSQL. */

import {initialDead} from '../../../src/config/edit/initial.ts';
import {dataFolder, equipment} from '../../chaos/postgresql/database.ts';
import {recipeSection, undamped} from '../../chaos/postgresql/set-up.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {diskPath} from '../../cluster/harness/node.ts';
import {makeSecret} from '../../cluster/kit/pair.ts';
import {askStatus} from '../../cluster/kit/status.ts';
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

function installed({nodes}: Cluster, service: string): Installed {
  const daemon = new Unit('daemon', ['ha', 'daemon']);
  const sides = nodes.map((node) => ({node, name: node.name}));
  return {
    start: (node) => daemon.start(node),
    active: async () => {
      const found = await activeIfReady(sides, service);
      if (found === undefined) throw new Error(`${service} runs nowhere`);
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

/** The configuration that docs/benchmarks.md shows, with an address. */
const withServer = (dead: string, beatMs: number): Product => ({
  name: names.understudy,
  hardware: {disk: 'faulty'},
  beatMs,
  install: (cluster) => {
    installScript(cluster);
    const disk = `[hb#3]\ntype = disk\ndevice = ${diskPath}\n`;
    const app = `[app#1]\nscript = ${script}\nstart = yes\nstop = yes\ncheck = yes\n`;
    const service = withAddress('exclusive', serviceAddress) + app;
    return withFiles(cluster, clusterConf(dead) + disk, service);
  },
});

export const understudy = withServer('5s', 1_000);
/** With what `ha init` writes on a physical machine. */
export const understudyByDefault = withServer(initialDead({nodes: [], isPhysical: true}), 550);

/** By the recipe, except that we run the daemons. */
export const understudyForPostgresql: Product = {
  name: names.postgresql,
  hardware: equipment,
  beatMs: 1_000,
  install: async (cluster) => {
    const machines = await Machine.install(cluster, {});
    const own = installed(cluster, 'db');
    const blocks = undamped(recipeSection('Set up'));
    const enable = blocks.findIndex(({text}) => text.includes('enable --now ha'));
    // A folder that shows through from the host could not be renamed in one step.
    await machines[0]!.type(`cd ${dataFolder}/..; mv main own; mv own main`);
    await typeBlocks(machines, blocks.slice(0, enable));
    for (const node of cluster.nodes) await own.start(node);
    for (const node of cluster.nodes) await until('the daemon answers', () => askStatus(node));
    await typeBlocks(machines, blocks.slice(enable + 1));
    return {...own, machines};
  },
};
