/** A real MinIO or etcd on a station of the test's network, behind a proxy that can misbehave. */

import {mkdirSync, readFileSync, renameSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import type {Chance} from '../../../src/base/common/chance.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {startOnStation} from '../../cluster/harness/station-process.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {programOf, withBucket} from '../../cluster/kit/bucket.ts';
import {askView} from '../../cluster/kit/status.ts';
import {mediumFaults, type MediumFault, type MediumKind} from './proxy.ts';

const station = {name: 'medium', number: 91};
const address = `10.50.0.${station.number}`;

/** The section of cluster.conf for each kind. The leases last 4 s and 5 s. */
export const mediumSections: Readonly<Record<MediumKind, readonly string[]>> = {
  bucket: withBucket.sections,
  etcd: ['[arbitrator#1]', 'type = etcd', `endpoints = http://${address}:9000`, 'ttl = 5s'],
};

/** How long an operator waits before applying the manual's remedy. */
const patienceMs = 4_000;
const recoveryMs = 90_000;
const mediumAlarms: readonly string[] = ['DISK_NOT_SHARED', 'ARBITER_FAILED'];

/** Returns what a node reports to be wrong with its bucket or etcd. */
async function complaintsOf(node: ClusterNode): Promise<readonly string[]> {
  const {media, arbiter: witness, alarms} = await askView(node);
  const faults = media.flatMap(({kind, id, fault, peers}) => {
    if (kind !== 'disk') return [];
    return fault ?? (peers.every(({state}) => state === 'up') ? [] : `${id} is not up`);
  });
  if (witness !== undefined && witness.state !== 'held') faults.push(witness.detail);
  faults.push(...alarms.map(({code}) => code).filter((code) => mediumAlarms.includes(code)));
  return faults.map((text) => `${node.name}: ${text}`);
}

export class FaultyMedium {
  readonly kind: MediumKind;
  readonly #cluster: Cluster;
  #restarts = 0;
  #remedies = 0;
  #hasLied = false;

  private constructor(cluster: Cluster, kind: MediumKind) {
    this.kind = kind;
    this.#cluster = cluster;
  }

  /** The medium answers when this returns, and ends with the cluster. */
  static async plug(cluster: Cluster, kind: MediumKind): Promise<FaultyMedium> {
    const medium = new FaultyMedium(cluster, kind);
    mkdirSync(medium.#path(''));
    medium.#set('wanted', '0');
    medium.#set('affected', '');
    const program = kind === 'bucket' ? await programOf('minio') : '/usr/bin/etcd';
    await cluster.network.plug(station.name, station.number);
    const main = new URL('./medium-process.ts', import.meta.url);
    const words = [medium.#path(''), address, kind, program];
    await startOnStation(cluster.network.namespaceOf(station.name), main, words);
    return medium;
  }

  /** Sets the fault that a node meets. Null ends it. */
  spoil(node: string, fault: MediumFault | null): void {
    this.#hasLied ||= fault === 'swallow' || fault === 'apologize';
    this.#set(`fault-10.50.0.${this.#cluster.node(node).number}`, fault ?? '');
  }

  /** Returns a random fault for these nodes, in the form of a trouble of a round. */
  drawTrouble(chance: Chance, victims: readonly string[], lastsMs: number) {
    const fault = chance.pick(Object.keys(mediumFaults) as MediumFault[]);
    const spoil = async (how: MediumFault | null): Promise<void> => {
      for (const node of victims) this.spoil(node, how);
    };
    const name = `for ${victims.join(' and ')}, the ${this.kind} ${mediumFaults[fault]}`;
    return {name, lastsMs, begin: () => spoil(fault), end: () => spoil(null)};
  }

  heal(): void {
    for (const {name} of this.#cluster.nodes) this.spoil(name, null);
  }

  /** Kills the store, and starts it again without its data. */
  async restartEmpty(): Promise<void> {
    this.#hasLied = true;
    const wanted = String((this.#restarts += 1));
    this.#set('wanted', wanted);
    await waitFor(`the empty ${this.kind} answers`, () => this.#read('ready') === wanted);
  }

  /**
   * Waits until every node uses the medium again, because a later round would otherwise test
   * nothing. An operator helps only if the medium has lied or lost data since the last call. After
   * any other fault the nodes must recover by themselves. `revive` starts nodes that are off.
   */
  async untilTrusted(revive: () => Promise<unknown>): Promise<void> {
    let helpMs = performance.now() + patienceMs;
    const look = async (): Promise<boolean> => {
      const {nodes} = this.#cluster;
      await revive();
      const complaints = (await Promise.all(nodes.map(complaintsOf))).flat();
      if (complaints.length === 0) return true;
      if (this.#hasLied && performance.now() > helpMs) {
        const remedy = ['ha', 'hb', '--reset', this.kind === 'bucket' ? 'hb#9' : 'arbitrator#1'];
        helpMs = performance.now() + 3 * patienceMs;
        this.#remedies += 1;
        for (const node of nodes) await node.must(remedy, {deadlineMs: 60_000});
      }
      throw new Error(complaints.join('; '));
    };
    await waitFor(`all nodes use the ${this.kind}`, look, recoveryMs);
    this.#hasLied = false;
  }

  /** Adds how many requests each fault has affected. A fault that met none has tested nothing. */
  addTo(totals: {add: (what: string, count: number) => void}): void {
    const affected = this.#read('affected').split('\n');
    for (const [fault, text] of Object.entries(mediumFaults)) {
      const count = affected.filter((one) => one === fault).length;
      totals.add(`requests while the ${this.kind} ${text}`, count);
    }
    totals.add(`restarts of the ${this.kind} with empty data`, this.#restarts);
    totals.add('times that an operator had to accept the medium again', this.#remedies);
  }

  #path(name: string): string {
    return join(this.#cluster.shared, station.name, name);
  }

  #read(name: string): string {
    return readFileSync(this.#path(name), 'utf8');
  }

  /** Replaces the file in one step, so that the proxy never finds it empty. */
  #set(name: string, text: string): void {
    writeFileSync(this.#path('draft'), text);
    renameSync(this.#path('draft'), this.#path(name));
  }
}
