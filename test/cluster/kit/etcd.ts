/** An etcd of three members, each on a station of its own: real processes in real namespaces. */

import {spawn} from 'node:child_process';
import type {ChildProcess} from 'node:child_process';
import {openSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import type {Cluster} from '../harness/cluster.ts';
import {runCommand} from '../harness/command.ts';
import {freezer} from '../harness/freezer.ts';
import {waitFor} from '../harness/wait-for.ts';

const count = 3;
const stationOf = (index: number): string => `etcd${index + 1}`;
const addressOf = (index: number): string => `10.50.0.${91 + index}`;
const clientUrl = (index: number): string => `http://${addressOf(index)}:2379`;
const peerUrl = (index: number): string => `http://${addressOf(index)}:2380`;
const indexes = Array.from({length: count}, (_, index) => index);

/** The section of cluster.conf that names it. */
export function arbitratorSection(ttl: string): readonly string[] {
  const endpoints = indexes.map(clientUrl).join(' ');
  return ['[arbitrator#1]', 'type = etcd', `endpoints = ${endpoints}`, `ttl = ${ttl}`];
}

export class EtcdMembers {
  readonly #cluster: Cluster;
  readonly #children: ChildProcess[] = [];
  readonly #flags: readonly string[];

  private constructor(cluster: Cluster, flags: readonly string[]) {
    this.#flags = flags;
    this.#cluster = cluster;
  }

  /** All members answer when this ends; they and their data go with the cluster. */
  static async start(cluster: Cluster, flags: readonly string[] = []): Promise<EtcdMembers> {
    const members = new EtcdMembers(cluster, flags);
    for (const index of indexes) await cluster.network.plug(stationOf(index), 91 + index);
    for (const index of indexes) members.#children.push(members.#spawn(index));
    for (const index of indexes) await members.#untilAnswers(index);
    return members;
  }

  /** A member that was killed is back, with the data that it had. */
  async revive(index: number): Promise<void> {
    this.#children[index] = this.#spawn(index);
    await this.#untilAnswers(index);
  }

  async #untilAnswers(index: number): Promise<void> {
    await waitFor(`${stationOf(index)} answers`, async () => {
      await this.#ask(index, '/v3/kv/range', {key: 'AA=='});
      return true;
    });
  }

  /** The member that leads at this moment. */
  async leader(): Promise<number> {
    return waitFor('a member leads', async () => {
      for (const index of indexes) {
        if (this.#children[index]?.exitCode !== null || this.#children[index]?.killed) continue;
        const said = (await this.#ask(index, '/v3/maintenance/status', {})) as {
          readonly leader?: string;
          readonly header?: {readonly member_id?: string};
        };
        if (said.leader !== undefined && said.leader === said.header?.member_id) return index;
      }
      return null;
    });
  }

  /** Returns true if the node holds a lease of etcd, as release 0.6 and older do. */
  async hasOldLease(node: string): Promise<boolean> {
    return (await this.entry(`node/${node}`)) !== '';
  }

  /** The text of an entry of the cluster. Empty if there is none. */
  async entry(name: string): Promise<string> {
    const key = Buffer.from(`/understudy/test/${name}`).toString('base64');
    const said = await this.#ask(await this.leader(), '/v3/kv/range', {key});
    const [found] = (said as {kvs?: readonly {value: string}[]}).kvs ?? [];
    return Buffer.from(found?.value ?? '', 'base64').toString();
  }

  /** Returns etcd's response to a read of all entries of the cluster. */
  async entries(): Promise<unknown> {
    const range = {key: btoa('/understudy/test/'), range_end: btoa('/understudy/test0')};
    return this.#ask(await this.leader(), '/v3/kv/range', range);
  }

  async kill(index: number): Promise<void> {
    const child = this.#children[index]!;
    if (child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((resolve) => {
      child.once('exit', resolve);
    });
    child.kill('SIGKILL');
    await ended;
  }

  async killAll(): Promise<void> {
    for (const index of indexes) await this.kill(index);
  }

  #spawn(index: number): ChildProcess {
    const options = {
      'name': stationOf(index),
      'data-dir': join(this.#cluster.shared, stationOf(index)),
      'listen-client-urls': clientUrl(index),
      'advertise-client-urls': clientUrl(index),
      'listen-peer-urls': peerUrl(index),
      'initial-advertise-peer-urls': peerUrl(index),
      'initial-cluster': indexes.map((one) => `${stationOf(one)}=${peerUrl(one)}`).join(','),
      'logger': 'zap',
      'log-level': 'error',
    };
    const words = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
    const namespace = this.#cluster.network.namespaceOf(stationOf(index));
    const argv = ['netns', 'exec', namespace, '/usr/bin/etcd', ...words, ...this.#flags];
    const log = openSync(join(this.#cluster.shared, `${stationOf(index)}.etcd`), 'a');
    const child = spawn('ip', argv, {stdio: ['ignore', log, log]});
    // In a group of the run: its sweep ends the process.
    writeFileSync(freezer(namespace).procsFile, String(child.pid));
    return child;
  }

  /** Its JSON gateway, asked from the station itself. */
  async #ask(index: number, path: string, body: object): Promise<unknown> {
    const script =
      `const answer = await fetch(${JSON.stringify(clientUrl(index) + path)}, ` +
      `{method: 'POST', body: ${JSON.stringify(JSON.stringify(body))}}); ` +
      'process.stdout.write(await answer.text()); process.exit(answer.ok ? 0 : 1);';
    const inside = ['ip', 'netns', 'exec', this.#cluster.network.namespaceOf(stationOf(index))];
    const node = [process.execPath, '--input-type=module', '-e', script];
    const {code, stdout, stderr} = await runCommand([...inside, ...node], {deadlineMs: 10_000});
    if (code !== 0) throw new Error(`${stationOf(index)}: ${stdout}${stderr}`);
    return JSON.parse(stdout);
  }
}
