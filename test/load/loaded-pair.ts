/**
 * A pair with the shortest times of `ha init`, under pressure, with services that tell if they were
 * ever ended.
 */

import {existsSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {notesName} from '../../src/guard/io/wire.ts';
import {newsKinds} from '../../src/guard/types.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {diskPath, projectRoot, type NodeProcess} from '../cluster/harness/node.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {makeSecret} from '../cluster/kit/pair.ts';
import {askStatus} from '../cluster/kit/status.ts';
import type {Pressure} from './pressure.ts';

const clusterConf = `[cluster]
nodes = node1 node2
dead = 2750ms
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
[hb#3]
type = disk
device = ${diskPath}
`;

const address = (last: number): string => `[ip#1]\nipname = 10.50.0.${last}\nipdev = eth0\n`;
const script = '[app#1]\nscript = /etc/ha/forking\nstart = yes\nstop = yes\ncheck = yes\n';
/** A slow check, a server that daemonises without a check, and a start that leaves no server. */
const slow = '[app#2]\nscript = /etc/ha/slow\nstart = yes\nstop = yes\ncheck = yes\n';
const unchecked = '[app#3]\nstart = /bin/sh -c "setsid /etc/ha/work >&- 2>&- &"\n';
const oneShot = '[app#4]\nstart = /bin/sh -c "sleep 2 >&- 2>&- &"\nstop = /bin/true\n';
const simple = '[app#1]\ntype = simple\nstart = /etc/ha/work\n';
/** nginx, asked by the daemon itself, and by a program whose timeout is a failure. */
const server = (port: number, check: string): string =>
  `[app#1]\ntype = simple\nstart = /etc/ha/serve ${port}\n${check} http://127.0.0.1:${port}/\n`;
const curl = 'timeout_fails = yes\nretcodes = 0:up 7:down 22:down\ncheck = curl -sf -o /dev/null';
const suspendable = {
  site: `[DEFAULT]\nnodes = node1 node2\n${server(8081, 'check_url =')}`,
  shop: `[DEFAULT]\nnodes = node2 node1\n${server(8082, curl)}`,
  web: `[DEFAULT]\nnodes = node1 node2\n${address(100)}${script}`,
  db: `[DEFAULT]\nnodes = node2 node1\n${address(101)}${simple}`,
  vip: `[DEFAULT]\nnodes = node1 node2\nclass = address\n${address(102)}`,
};

export interface Workload {
  /** The text of each service's file. */
  readonly services: Readonly<Record<string, string>>;
  /** The number of programs that record their process ID when they start. */
  readonly workers: number;
}

/** Only services that can be suspended are promised to outlast a daemon that is slow to restart. */
export const forTroubles: Workload = {services: suspendable, workers: 4};
export const forHealthyRun: Workload = {
  services: {
    ...suspendable,
    job: `[DEFAULT]\nnodes = node1 node2\n${slow}${unchecked}${oneShot}`,
  },
  workers: 6,
};

const forking = `#!/bin/sh
case $1 in
start) setsid /etc/ha/work >/dev/null 2>&1 </dev/null & echo $! >/run/forking.pid ;;
stop) kill "$(cat /run/forking.pid)"; rm /run/forking.pid ;;
status) [ -e /run/forking.pid ] && kill -0 "$(cat /run/forking.pid)" || exit 3 ;;
esac
`;
const slowScript = `#!/bin/sh
case $1 in
start) /etc/ha/work >&- 2>&- & echo $! >/run/slow.pid ;;
stop) kill "$(cat /run/slow.pid)"; rm /run/slow.pid ;;
status) [ -e /run/slow.pid ] || exit 3; sleep 7 ;;
esac
`;
const work = '#!/bin/sh\necho $$ >>/run/workers\nexec sleep infinity\n';
const serve = `#!/bin/sh
echo $$ >>/run/workers
echo "daemon off; pid /run/$1.pid; events {}
  http { access_log off; server { listen 127.0.0.1:$1; return 200; } }" >/run/$1.conf
mkdir -p /var/lib/nginx
exec nginx -e /run/$1.log -c /run/$1.conf
`;

/** Restarts the daemon with the pause of the shipped unit, unless /run/halt exists. */
const supervisor = (ha: string): string => `while :; do
  [ -e /run/halt ] || setsid sh -c 'echo $$ >/run/daemon.pid; exec ${ha} daemon'
  sleep 0.1
done`;

export class LoadedPair {
  readonly cluster: Cluster;
  readonly #workload: Workload;
  readonly #monitors: NodeProcess[] = [];

  constructor(cluster: Cluster, workload: Workload) {
    this.cluster = cluster;
    this.#workload = workload;
  }

  async start(pressure: Pressure): Promise<void> {
    const ha = await copyProduct(pressure, join(this.cluster.shared, 'product'));
    const {services} = this.#workload;
    const files = Object.entries(services).map(([name, text]) => [`${name}.conf`, text] as const);
    const own = {
      'secret.key': makeSecret(),
      'cluster.conf': clusterConf,
      forking,
      work,
      serve,
      'slow': slowScript,
    };
    for (const node of this.cluster.nodes) {
      node.configure({...own, ...Object.fromEntries(files)});
      this.halt(node.name, true);
      this.#monitors.push(await node.start(['ip', '-4', '-o', 'monitor', 'address'], 'addresses'));
      const asUnit = ['nice', '-n', '-15', 'sh', '-c', supervisor(ha)];
      pressure.include((await node.start(asUnit, 'daemon')).pid);
    }
    for (const {name} of this.cluster.nodes) this.halt(name, false);
    await this.untilWhole();
  }

  halt(name: string, isHalted: boolean): void {
    const path = this.cluster.node(name).path('/run/halt');
    if (isHalted) writeFileSync(path, '');
    else rmSync(path);
  }

  /** Each daemon answers, hears the other, and knows that all services run. */
  async untilWhole(): Promise<void> {
    for (const node of this.cluster.nodes) {
      await waitFor(`the cluster is whole for ${node.name}`, async () => {
        const status = await askStatus(node);
        const runs = (service: string): boolean =>
          this.cluster.nodes
            .map(({name}) => status.stateOf(service, name))
            .toSorted()
            .join() === 'STARTED,STOPPED';
        const areAlive = Object.values(status.nodes).every(({state}) => state === 'alive');
        if (areAlive && Object.keys(this.#workload.services).every(runs)) return true;
        throw new Error(status.summary);
      });
    }
  }

  /** Each node has its addresses, and nginx answers. */
  async untilResumed(): Promise<void> {
    const own = {
      node1: {port: 8081, addresses: '10.50.0.100,10.50.0.102'},
      node2: {port: 8082, addresses: '10.50.0.101'},
    };
    for (const [name, {port, addresses}] of Object.entries(own)) {
      const node = this.cluster.node(name);
      await waitFor(`${name} serves on ${addresses}`, async () => {
        await node.must(['curl', '-sfm', '5', `http://127.0.0.1:${port}/`]);
        const found = (await node.must(['ip', '-4', '-o', 'address'])).match(/10\.50\.0\.10\d/g);
        return found?.toSorted().join() === addresses;
      });
    }
  }

  /** What should never happen while the lease holds. */
  harm(): readonly string[] {
    const changes = this.#monitors.flatMap((one) => one.output().split('\n').filter(Boolean));
    return [
      ...this.lastingHarm(),
      ...(changes.length === 3 ? [] : [`the addresses have changed:\n${changes.join('\n')}`]),
      ...this.cluster.nodes.flatMap(({directory}) => guardActs(join(directory, 'state'))),
    ];
  }

  /** What not even a suspension may cost. */
  lastingHarm(): readonly string[] {
    const workers = this.cluster.nodes.flatMap((node) =>
      linesOf(node.path('/run/workers')).map((pid) => ({
        what: `process ${pid} of a service on ${node.name}`,
        isAlive: /^State:\t[^Z]/m.test(linesOf(node.path(`/proc/${pid}/status`)).join('\n')),
      })),
    );
    const surplus = workers.length - this.#workload.workers;
    return [
      ...this.cluster.nodes.filter(({isOn}) => !isOn).map(({name}) => `${name} was reset`),
      ...(surplus === 0 ? [] : [`${surplus} programs more than expected were started`]),
      ...workers.filter(({isAlive}) => !isAlive).map(({what}) => `${what} has ended`),
    ];
  }
}

/** From the journal, and from the notes that no daemon has read yet. */
function guardActs(state: string): readonly string[] {
  const journal = join(state, 'journal');
  const records = readdirSync(journal).flatMap((name) => linesOf(join(journal, name)));
  const isAct = (line: string): boolean => acts.test(line);
  return [...records.filter(isAct), ...linesOf(join(state, notesName))];
}

const acts = new RegExp(`"guard-(?:${newsKinds.join('|')})"`);

function linesOf(path: string): readonly string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
}

/** Node and the product get files of their own, which the pressure can evict. Returns `ha`. */
async function copyProduct(pressure: Pressure, folder: string): Promise<string> {
  const node = `node_modules/node-linux-${process.arch}/bin`;
  await pressure.run(`mkdir -p ${folder}/${node}; cd ${projectRoot}
    cp -rL bin conf dist package.json ${folder}
    cp -rL node_modules/koffi node_modules/@koromix ${folder}/node_modules
    cp ${process.execPath} ${folder}/${node}/node
    for one in $PWD/node_modules/*; do
      [ -e ${folder}/node_modules/\${one##*/} ] || ln -s $one ${folder}/node_modules
    done
    sync -f ${folder}`);
  return `${folder}/bin/ha`;
}
