/** A machine that does by itself what a real one does: it starts its programs, and boots again. */

import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {diskPath, type ClusterNode, type NodeProcess} from '../../cluster/harness/node.ts';

export const port = 8_080;
export const script = '/etc/ha/web.sh';
export const serviceAddress = '10.50.0.100';
/** The machine without a cluster. Its server has the machine's own address. */
export const lone = {name: 'lone', address: '10.50.0.3'} as const;
/** From a power cut or a reset until the machine starts its programs. */
export const bootMs = 20_000;

/** The server notes its starts there. */
export const startsFile = ({shared}: Cluster): string => join(shared, 'starts');

/** The first configuration of the README, with an address. */
export function filesOf(cluster: Cluster): Readonly<Record<string, string>> {
  const server = `node ${join(import.meta.dirname, 'server-process.ts')}`;
  return {
    'cluster.conf': `[cluster]
nodes = node1 node2
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
[hb#3]
type = disk
device = ${diskPath}
`,
    'web.conf': `[DEFAULT]
nodes = node1 node2
[ip#1]
ipname = ${serviceAddress}
ipdev = eth0
netmask = 24
[app#1]
script = ${script}
start = yes
stop = yes
check = yes
`,
    'web.sh': `#!/bin/sh
PATH=${process.execPath.replace(/\/node$/, '')}:$PATH
runs() { [ -s /run/web.pid ] && kill -0 "$(cat /run/web.pid)" 2>/dev/null; }
case $1 in
start) runs && exit 0
  setsid ${server} ${port} ${startsFile(cluster)} </dev/null >/dev/null 2>&1 &
  echo $! >/run/web.pid ;;
stop) runs && kill "$(cat /run/web.pid)"
  while runs; do sleep 0.05; done ;;
restart) "$0" stop; "$0" start ;;
status) runs || exit 3 ;;
esac
`,
  };
}

export class Machine {
  readonly node: ClusterNode;
  /** Null on the lone machine. */
  daemon: NodeProcess | null = null;
  resets = 0;
  readonly #cluster: Cluster;
  #isMeantOn = true;

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.node = cluster.node(name);
  }

  /** What init starts. */
  async start(): Promise<void> {
    if (this.node.name === lone.name) await this.node.must([script, 'start']);
    else this.daemon = await this.node.start(['ha', 'daemon'], 'daemon');
  }

  /** Ends the daemon in that way, and waits for its end. */
  async endDaemon(how: (daemon: NodeProcess) => unknown): Promise<void> {
    if (this.daemon === null) return;
    await how(this.daemon);
    await this.daemon.ended;
  }

  async powerOff(): Promise<void> {
    this.#isMeantOn = false;
    await this.node.powerOff();
  }

  async boot(): Promise<void> {
    await sleep(bootMs);
    await this.node.powerOn();
    this.#isMeantOn = true;
    await this.start();
  }

  /** Boots the machine after each reset, until the signal. */
  async attend(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await sleep(100)) {
      if (!this.#isMeantOn || this.node.isUp) continue;
      this.resets += 1;
      await this.#cluster.network.cut(this.node.name);
      await this.node.untilOff();
      await this.boot();
    }
  }
}
