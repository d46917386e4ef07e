/**
 * Two nodes in namespaces of this machine with services that cost next to nothing: what a bench
 * does to them, and when each script was called.
 */

import {randomBytes} from 'node:crypto';
import {existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {explained} from '../cluster/harness/cluster-test.ts';
import {startCluster, type Cluster, type ClusterOptions} from '../cluster/harness/cluster.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import type {Row} from './measure.ts';

export const names = ['node1', 'node2'];
const readyMs = 120_000;
/** Between two looks at a node that starts many services. */
const lookMs = 500;

export interface StageOptions extends Pick<ClusterOptions, 'disk'> {
  /** Of services. */
  readonly count: number;
  /** Lines of `[cluster]` that set its times. */
  readonly timing: readonly string[];
  /** Lines of further sections of cluster.conf. */
  readonly sections?: readonly string[];
  /** Default address. */
  readonly serviceClass?: 'address' | 'exclusive' | 'data';
  /** The path of `ha`. The default is that of this working tree. */
  readonly program?: string;
  /** Further files of /etc/ha. */
  readonly extra?: Readonly<Record<string, string>>;
  /** What must be there before the daemons are. */
  readonly prepare?: (cluster: Cluster) => Promise<void>;
}

/** Builds it, with all services on one node; it is gone when this ends. */
export async function withStage(
  options: StageOptions,
  work: (stage: Stage) => Promise<readonly Row[]>,
): Promise<readonly Row[]> {
  const obstacle = clusterObstacle();
  if (obstacle !== null) {
    process.stderr.write(`bench: no takeover was measured: ${obstacle}\n`);
    return [];
  }
  const cluster = await startCluster({disk: options.disk ?? 'none'});
  try {
    const stage = new Stage(cluster, options);
    await options.prepare?.(cluster);
    if (options.count > 1 && (options.serviceClass ?? 'address') === 'address') {
      // All of them are to be where the crash comes. Other classes do not start on one node alone.
      await stage.start('node1');
      await stage.untilAllStarted('node1', 0);
      await stage.start('node2');
    } else {
      // Alone, a node starts nothing that needs a proof.
      await stage.start(...names);
    }
    await stage.untilReady();
    return await work(stage);
  } catch (error) {
    throw explained(error, cluster);
  } finally {
    const stalls = await cluster.close();
    for (const {lengthMs} of stalls) {
      process.stderr.write(`bench: the machine stood still for ${lengthMs} ms meanwhile\n`);
    }
  }
}

interface Line {
  readonly atMs: number;
  readonly node: string;
  readonly service: string;
  readonly what: string;
}

/** What is read of a transition in the journal. */
interface StateLine {
  readonly service: string;
  readonly at: string;
  readonly data: {readonly to: string};
}

/** The memory of a node, where a new file costs least. */
const ownEvents = '/run/events';

/**
 * Daemons and services of one cluster. The last start and stop of a service on a node are the times
 * of two files: a script that does nothing else costs next to nothing. All nodes share them, and
 * where there are many services each node has its own: to make files in a folder of a disk where
 * thousands were just removed can cost as much as everything else together.
 */
export class Stage {
  readonly #cluster: Cluster;
  readonly #ha: string;
  readonly #events: string;
  readonly #isShared: boolean;
  readonly count: number;

  constructor(cluster: Cluster, options: StageOptions) {
    const {count} = options;
    this.#cluster = cluster;
    this.#ha = options.program ?? 'ha';
    this.count = count;
    this.#events = join(cluster.shared, 'events');
    mkdirSync(this.#events);
    this.#isShared = count === 1;
    const secret = `1 ${randomBytes(32).toString('hex')}\n`;
    const files: Record<string, string> = {
      'secret.key': secret,
      'cluster.conf': clusterConf(options),
      'flag': flagScript(this.#isShared ? this.#events : ownEvents),
      ...options.extra,
    };
    const service = serviceConf(options.serviceClass ?? 'address');
    for (let index = 0; index < count; index += 1) files[`s${index}.conf`] = service;
    for (const node of cluster.nodes) node.configure(files);
  }

  lines(): readonly Line[] {
    const nodes = this.#cluster.nodes.filter((node) => node.isOn);
    const folders = this.#isShared ? [this.#events] : nodes.map((node) => node.path(ownEvents));
    const lines = folders.filter(existsSync).flatMap((folder) =>
      readdirSync(folder).map((event) => {
        const [node = '', service = '', what = ''] = event.split('.');
        return {atMs: statSync(join(folder, event)).mtimeMs, node, service, what};
      }),
    );
    return lines.sort((left, right) => left.atMs - right.atMs);
  }

  /** Where the first service runs; null: it was stopped after its last start. */
  owner(): string | null {
    const last = this.lines().findLast(({service}) => service === 's0');
    return last?.what === 'start' ? last.node : null;
  }

  async start(...wanted: readonly string[]): Promise<void> {
    for (const name of wanted) {
      const node = this.#cluster.node(name);
      await node.must(['mkdir', '-p', ownEvents]);
      // A session of its own, as a service manager would give it.
      await node.start(['setsid', this.#ha, 'daemon'], 'daemon');
    }
  }

  /** Both alive, everything started, and a takeover possible. */
  async untilReady(): Promise<void> {
    await waitFor(
      'the cluster is whole',
      async () => {
        for (const name of names) {
          const {stdout} = await this.#cluster.node(name).exec([this.#ha, 'status']);
          const [first = ''] = stdout.split('\n');
          if (/: OK - .*takeover possible/.test(first)) continue;
          // Asking costs the daemons what they need to get there.
          if (this.count > 1) await pause(2_000);
          throw new Error(`${name}: ${first}`);
        }
        return this.owner() !== null;
      },
      readyMs,
    );
  }

  async powerOff(name: string): Promise<number> {
    const atMs = Date.now();
    await this.#cluster.node(name).powerOff();
    writeFileSync(join(this.#events, `${name}.s0.stop`), '');
    return atMs;
  }

  async powerOn(name: string): Promise<void> {
    await this.#cluster.node(name).powerOn();
    await this.start(name);
    await this.untilReady();
  }

  /** Switches all nodes on. Returns the time from the start of their daemons to the first start. */
  async coldStart(): Promise<number> {
    await Promise.all(names.map((name) => this.#cluster.node(name).powerOn()));
    const atMs = Date.now();
    await this.start(...names);
    const started = (): Line | undefined =>
      this.lines().find((line) => line.atMs > atMs && line.what === 'start');
    await waitFor('a first start', async () => started() !== undefined, readyMs);
    return started()!.atMs - atMs;
  }

  async switchTo(from: string, to: string): Promise<void> {
    await this.#cluster.node(from).must([this.#ha, 'switch', 's0', '--to', to]);
  }

  /**
   * All start commands of that node after `atMs`, once each service has had one: a few may have
   * been there before. The times are in the files, so it is enough to look now and then: looking
   * takes from what is measured.
   */
  untilAllStarted(name: string, atMs: number): Promise<readonly Line[]> {
    return waitFor(
      `all services were started on ${name}`,
      async () => {
        await pause(lookMs);
        const all = this.lines().filter((line) => line.node === name && line.what === 'start');
        const lines = all.filter(({service}) => service !== 'bare');
        return lines.length >= this.count ? lines.filter((line) => line.atMs > atMs) : null;
      },
      readyMs,
    );
  }

  /** When its journal had the last of so many as STARTED: asking the daemon would slow it down. */
  untilAllRun(name: string, atMs: number, count: number): Promise<number> {
    const directory = join(this.#cluster.node(name).directory, 'state', 'journal');
    return waitFor(
      `all services run on ${name}`,
      async () => {
        await pause(lookMs);
        const times = new Map<string, number>();
        for (const file of readdirSync(directory)) {
          for (const line of readFileSync(join(directory, file), 'utf8').split('\n')) {
            if (!line.includes('"to":"STARTED"')) continue;
            const {service, at, data} = JSON.parse(line) as StateLine;
            const startedMs = Date.parse(at);
            if (data.to === 'STARTED' && startedMs > atMs) times.set(service, startedMs);
          }
        }
        return times.size >= count ? Math.max(...times.values()) : null;
      },
      readyMs,
    );
  }

  /** The journal of that node about the first service, as JSON lines. */
  events(name: string): Promise<string> {
    return this.#cluster.node(name).must([this.#ha, 'events', '--json', '--service', 's0']);
  }

  /** What the scripts cost this machine: a shell calls as many starts, and nobody looks at them. */
  async bareStartsMs(name: string): Promise<number> {
    const loop = `for i in $(seq ${this.count}); do HA_SERVICE=bare /etc/ha/flag start; done`;
    const sinceMs = performance.now();
    await this.#cluster.node(name).must(['sh', '-c', loop], {deadlineMs: readyMs});
    const tookMs = performance.now() - sinceMs;
    await this.#cluster.node(name).must(['sh', '-c', 'HA_SERVICE=bare /etc/ha/flag stop']);
    return tookMs;
  }

  async lagMaxMs(name: string): Promise<number> {
    const text = await this.#cluster.node(name).must([this.#ha, 'metrics']);
    const match = /^ha_loop_lag_seconds\{quantile="1"\} ([\d.e+-]+)$/m.exec(text);
    return match === null ? Number.NaN : Number(match[1]) * 1_000;
  }

  /** The line of that kind on that node for which the predicate holds, as soon as it is there. */
  until(name: string, what: string, holds: (lines: readonly Line[]) => boolean): Promise<boolean> {
    return waitFor(
      `${what} on ${name}`,
      () => holds(this.lines().filter((line) => line.node === name && line.what === what)),
      readyMs,
    );
  }
}

export interface Takeover {
  /** From the power cut to the start script on the other node. */
  readonly tookMs: number;
  /** When that script was called, ms since 1970. */
  readonly startedMs: number;
  readonly by: string;
}

/** The owner loses its power, and is back when this ends. `index` moves the cut between beats. */
export async function crash(
  stage: Stage,
  index: number,
  alsoAtOnce?: () => Promise<void>,
): Promise<Takeover> {
  const from = stage.owner() ?? '';
  const to = names.find((name) => name !== from) ?? '';
  await pause(300 + 37 * index); // not in step with the beat
  const [atMs] = await Promise.all([stage.powerOff(from), alsoAtOnce?.()]);
  await stage.until(to, 'start', (lines) => lines.some((line) => line.atMs > atMs));
  const started = stage.lines().find((line) => line.node === to && line.atMs > atMs);
  const startedMs = started?.atMs ?? Number.NaN;
  await stage.powerOn(from);
  return {tookMs: startedMs - atMs, startedMs, by: to};
}

function clusterConf({timing, sections = []}: StageOptions): string {
  return `[cluster]
name = bench
nodes = ${names.join(' ')}
${timing.join('\n')}
damping = 0
hold_down = 0
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
${sections.join('\n')}
`;
}

const serviceConf = (serviceClass: string): string => `[DEFAULT]
nodes = ${names.join(' ')}
class = ${serviceClass}
[app#0]
script = /etc/ha/flag
start = yes
stop = yes
check = yes
timeout = 60s
`;

function flagScript(events: string): string {
  return `#!/bin/sh
flag=/run/$HA_SERVICE event=${events}/$HA_NODE.$HA_SERVICE
case $1 in
start) : > $flag; : > $event.start ;;
stop) rm -f $flag; : > $event.stop ;;
status) [ -e $flag ] || exit 3 ;;
esac
`;
}

function pause(durationMs: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, durationMs);
  });
}
