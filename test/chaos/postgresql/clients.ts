/**
 * Clients that try to write on every node all the time, so that no primary hides behind the service
 * address. Others only ask each node for its role: they also see a primary whose commits wait.
 */

import {openSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {startOnStation} from '../../cluster/harness/station-process.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {
  gapOf,
  lostOf,
  missingOf,
  nowMs,
  overlapsOf,
  withoutWaking,
  type Pause,
  type Sighting,
} from './sightings.ts';

type Job = 'write' | 'watch';

export const psql = ['/usr/lib/postgresql/15/bin/psql', '-XqtA', '-v', 'ON_ERROR_STOP=1'];
export const addressOf = ({number}: ClusterNode): string => `10.50.0.${number}`;

const program = new URL('./client-process.ts', import.meta.url);
const watchPauseMs = 100;
const servedMs = 90_000;

export class Clients {
  readonly #namespace: string;
  readonly #files: {readonly job: Job; readonly descriptor: number; rest: string}[] = [];
  readonly #seen: Record<Job, Sighting[]> = {write: [], watch: []};
  readonly #pauses: Pause[] = [];

  private constructor(namespace: string) {
    this.#namespace = namespace;
  }

  /** `host` has the primary. The clients end with the cluster. */
  static async start(cluster: Cluster, host: string, pauseMs: number): Promise<Clients> {
    await cluster.network.plug('client', 77);
    const clients = new Clients(cluster.network.namespaceOf('client'));
    await clients.query(host, 'create table numbers (number bigint)');
    for (const node of cluster.nodes) {
      for (const job of ['write', 'watch'] as const) {
        const file = join(cluster.shared, `${node.name}.${job}`);
        clients.#files.push({job, descriptor: openSync(file, 'w+'), rest: ''});
        const pause = String(job === 'write' ? pauseMs : watchPauseMs);
        await startOnStation(clients.#namespace, program, [job, addressOf(node), pause, file]);
      }
    }
    await clients.served();
    return clients;
  }

  get confirmed(): number {
    return this.#read().write.length;
  }

  query(host: string, text: string): Promise<string> {
    const url = `postgresql://app:secret@${host}/app`;
    return must(['ip', 'netns', 'exec', this.#namespace, ...psql, '-c', text, url]);
  }

  /** Waits for a commit that begins after this call, on that node or on any. */
  async served(by?: ClusterNode): Promise<void> {
    const [sinceMs, known] = [nowMs(), this.confirmed];
    const counts = ({askedMs, host}: Sighting): boolean =>
      askedMs > sinceMs && (by === undefined || host === addressOf(by));
    const look = (): boolean => this.#read().write.slice(known).some(counts);
    await waitFor(`${by?.name ?? 'a node'} confirms a commit`, look, servedMs);
  }

  /** When each commit was confirmed. */
  answersMs(): readonly number[] {
    return this.#read().write.map(({answeredMs}) => answeredMs);
  }

  gapSince(momentMs: number): number {
    return gapOf(this.#read().write, momentMs);
  }

  /** The commits that were confirmed before this call, and that the host lacks. */
  async lost(host: string): Promise<readonly string[]> {
    return lostOf(...(await this.#confirmedAndStored(host)));
  }

  async lostCount(host: string): Promise<number> {
    return missingOf(...(await this.#confirmedAndStored(host))).length;
  }

  async #confirmedAndStored(host: string): Promise<[Sighting[], number[]]> {
    const commits = [...this.#read().write];
    const stored = await waitFor(`${host} answers`, () => this.query(host, 'table numbers'));
    return [commits, stored.split('\n').map(Number)];
  }

  overlaps(): readonly string[] {
    return overlapsOf(withoutWaking(this.#read().watch, this.#pauses));
  }

  /** Allows the node to answer as a primary just after `noteAwake`. Its commits still count. */
  notePause(node: ClusterNode): void {
    this.#pauses.push({host: addressOf(node), fromMs: nowMs(), toMs: Infinity});
  }

  noteAwake(node: ClusterNode): void {
    for (const pause of this.#pauses) {
      if (pause.host === addressOf(node)) pause.toMs = Math.min(pause.toMs, nowMs());
    }
  }

  /** Returns true if a node other than this one has confirmed a commit that began after then. */
  hasOtherServed(node: ClusterNode, sinceMs: number): boolean {
    const {write} = this.#read();
    return write.some(({host, askedMs}) => host !== addressOf(node) && askedMs > sinceMs);
  }

  /** Each read of a descriptor goes on where the last one ended. */
  #read(): Record<Job, Sighting[]> {
    for (const file of this.#files) {
      const lines = (file.rest + readFileSync(file.descriptor, 'utf8')).split('\n');
      file.rest = lines.pop()!;
      for (const line of lines) this.#seen[file.job].push(JSON.parse(line) as Sighting);
    }
    return this.#seen;
  }
}
