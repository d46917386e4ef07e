/**
 * What the nodes tell each other over TCP, once a minute and after each change:
 * - the alarms about services, so that each appears in the status of every node;
 * - the operations in progress, so that no node suggests a command that conflicts with one;
 * - the host id, which is checked before a ZFS pool is imported;
 * - the time, so that the history can correct for the offset between the clocks.
 */

import {
  anyText,
  choice,
  fitting,
  mapped,
  number,
  object,
  only,
  optional,
  or,
  orNull,
  readOrNull,
} from '../../base/common/fields.ts';
import {digestText} from '../../base/common/hash.ts';
import {readHostId, type HostId} from '../../base/common/host-id.ts';
import {serviceName, type NodeName} from '../../base/common/ids.ts';
import {saidBy} from '../../base/common/said-by.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {apart} from '../../base/host/faults.ts';
import {hostIdHere} from '../../base/host/host-id.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {poolsOn} from '../../config/service/pools.ts';
import type {AlarmView} from '../../state/view.ts';
import type {Work} from '../../state/work.ts';
import {askPeer, dataOf, type PeerPorts} from './ask-peer.ts';
import {PeerClocks, type ClockPorts, type ClockReading} from './clocks.ts';
import type {KnownHostIds} from './host-ids.ts';
import {Poller} from './poller.ts';

/** `sinceMs` is the wall-clock time at which the alarm was raised. */
interface ToldAlarm extends Omit<AlarmView, 'ageMs'> {
  readonly sinceMs: number;
}

interface News {
  /** It changes with the host id, and when an alarm begins or ends. */
  readonly sum: string;
  /** Undefined if the node has no ZFS pool. */
  readonly hostId: HostId | undefined;
  readonly clocks: ClockReading;
  readonly alarms: readonly ToldAlarm[];
  readonly work: readonly (Omit<Work, 'ageMs' | 'node'> & {
    readonly sinceMs: number;
    /** Set with `forMs`. Unlike `sinceMs`, it does not depend on the sender's clock. */
    readonly elapsedMs?: number;
  })[];
}

/** The alarms of the other nodes, and the orders at work on all. */
export interface Reported {
  readonly alarms: readonly AlarmView[];
  readonly work: readonly Work[];
}

export interface NewsPorts extends PeerPorts, ClockPorts {
  readonly config: () => ClusterConfig;
  /** Returns the alarms of this node. */
  readonly alarms: () => readonly AlarmView[];
  readonly work: () => readonly Work[];
  readonly changed: () => void;
}

const askMs = 5_000;
/** How often the wall clock is checked for a step, ms. */
const stepCheckMs = 5_000;
/** Maximum number of alarms that a node sends or accepts. */
const alarmsMax = 50;
const textCharsMax = 1_000;
const remediesMax = 4;
/** Each node derives these alarms on its own, from the files and the states of the services. */
const derived = ['CLAIMED_TWICE', 'DOWN', 'DUAL_ACTIVE', 'NOT_KNOWN', 'STOP_FAILED'];

const cutText = mapped(anyText, (text) => text.slice(0, textCharsMax));
const alarm = object({
  code: only(anyText, 'a code', (code) => /^[A-Z_]{1,40}$/.test(code)),
  severity: choice(['warning', 'critical']),
  text: cutText,
  service: mapped(anyText, serviceName),
  sinceMs: number,
  remedies: mapped(or(fitting(cutText), []), (all) => all.slice(0, remediesMax)),
});
const order = object({
  service: orNull(mapped(anyText, serviceName)),
  forMs: optional(number),
  elapsedMs: optional(number),
  verb: cutText,
  by: cutText,
  sinceMs: number,
});
const news = object({
  sum: or(anyText, ''),
  hostId: readHostId,
  clocks: object({incarnation: number, nowMs: number, wallMs: number}),
  alarms: or(fitting(alarm, alarmsMax), []),
  work: or(fitting(order, alarmsMax), []),
});

export class PeerNews {
  readonly #ports: NewsPorts;
  readonly #poller = new Poller('polling the other nodes for changes', () => this.#askAll());
  /**
   * The last answer of each node, also of a silent one. `aheadMs` is how far that node's wall clock
   * was ahead of this daemon's monotonic clock.
   */
  readonly #known = new Map<NodeName, News & {readonly aheadMs: number}>();
  /** The nodes that have answered the last request. */
  readonly #answering = new Set<NodeName>();
  readonly #clocks: PeerClocks;
  #stepTimer: NodeJS.Timeout | undefined;
  /** The operations of known duration on other nodes, with their beginning in monotonic time. */
  readonly #timed = new Map<NodeName, readonly (Work & {readonly beganMs: number})[]>();
  #own: News | null = null;
  #isComparing = false;

  /** Does not ask yet. Call `poll` for the first round. */
  constructor(ports: NewsPorts) {
    this.#ports = ports;
    this.#clocks = new PeerClocks(ports);
  }

  async own(): Promise<News> {
    const {config, node} = this.#ports;
    const hostId = poolsOn(config(), node).length > 0 ? await hostIdHere() : undefined;
    const now = this.#now();
    const clocks = this.#ports.readClocks();
    const ofClocks = [clocks.incarnation, this.#clocks.steps];
    const sum = digestText(JSON.stringify([hostId, ofClocks, printOf(now)]));
    this.#own = {sum, hostId, clocks, ...now};
    return this.#own;
  }

  /** `seen` is the sum of the asker's own news. If it is not the known one, this node asks back. */
  answer(peer: NodeName, seen: string): Promise<News> {
    if (this.#known.get(peer)?.sum !== seen) this.poll();
    return this.own();
  }

  poll(): void {
    const check = (): void => {
      if (this.#clocks.checkForStep()) this.#poller.soon();
    };
    this.#stepTimer ??= setInterval(() => apart('checking the clock', check), stepCheckMs).unref();
    this.#poller.soon();
  }

  /** Call this after any change that the engine reports. One step may report a thousand. */
  heard(): void {
    if (this.#own === null || this.#isComparing) return;
    this.#isComparing = true;
    const compare = (): void => {
      this.#isComparing = false;
      if (printOf(this.#own!) !== printOf(this.#now())) this.poll();
    };
    queueMicrotask(() => apart('checking this node for changes', compare));
  }

  /** Call this when another node can be reached again. */
  reached(node: NodeName): void {
    if (!this.#answering.has(node)) this.poll();
  }

  hostIds(): KnownHostIds {
    const heard = [...this.#known].flatMap(([node, {hostId}]) =>
      hostId === undefined ? [] : [[node, hostId] as const],
    );
    return {own: this.#own?.hostId, others: new Map(heard)};
  }

  /** A node that does not answer is left out, because its current alarms are unknown. */
  reported(): Reported {
    const {nowMs} = this.#ports.readClocks();
    const known = [...this.#known].filter(([node]) => this.#answering.has(node));
    const aged = <One extends {readonly sinceMs: number}>(pick: (news: News) => readonly One[]) =>
      known.flatMap(([node, told]) =>
        pick(told).map(({sinceMs, ...one}) => ({
          ...one,
          node,
          ageMs: Math.max(0, nowMs + told.aheadMs - sinceMs),
        })),
      );
    const timed = [...this.#timed.values()]
      .flat()
      .map(({beganMs, ...one}) => ({...one, ageMs: performance.now() - beganMs}))
      .filter(({ageMs, forMs = 0}) => ageMs < forMs);
    const open = aged((told) => told.work.filter(({forMs}) => forMs === undefined));
    const work = [...this.#ports.work(), ...open, ...timed];
    const alarms = aged((told) => told.alarms).map((one) => {
      return {...one, text: saidBy(one.node, one.text)};
    });
    return {alarms: [...alarms, ...this.#clocks.alarms(this.#answering)], work};
  }

  close(): Promise<void> {
    clearInterval(this.#stepTimer);
    return this.#poller.close();
  }

  #now(): Pick<News, 'alarms' | 'work'> {
    const {wallMs} = this.#ports.readClocks();
    const dated = <One extends {readonly ageMs: number}>(all: readonly One[]) =>
      all.slice(0, alarmsMax).map(({ageMs, ...one}) => ({...one, sinceMs: wallMs - ageMs}));
    const work = this.#ports
      .work()
      .map((one) => (one.forMs === undefined ? one : {...one, elapsedMs: one.ageMs}));
    const isTold = ({service, code}: AlarmView) => service !== undefined && !derived.includes(code);
    return {alarms: dated(this.#ports.alarms().filter(isTold)), work: dated(work)};
  }

  async #askAll(): Promise<void> {
    const {sum} = await this.own();
    const others = this.#ports.config().nodes.filter((name) => name !== this.#ports.node);
    for (const name of this.#known.keys()) if (!others.includes(name)) this.#known.delete(name);
    await Promise.all(others.map((name) => this.#ask(name, sum)));
    // The alarms of a node that has stopped answering are missing from the status until it answers.
    this.#poller.noteResult(others.some((name) => !this.#answering.has(name)));
    this.#ports.changed();
  }

  async #ask(node: NodeName, sum: string, isRepeated = false): Promise<void> {
    const askedMs = this.#ports.readClocks().nowMs;

    const question = {op: 'node-news', seen: sum} as const;
    const answer = await askPeer(this.#ports, node, question, {deadline: Deadline.in(askMs)});

    const told = readOrNull(news, dataOf(answer));
    if (told === null) return void this.#answering.delete(node);
    const {nowMs} = this.#ports.readClocks();
    this.#known.set(node, {...told, aheadMs: told.clocks.wallMs - nowMs});
    this.#answering.add(node);
    const timed = told.work.flatMap(({service, verb, by, forMs, elapsedMs: ageMs = 0}) =>
      forMs === undefined
        ? []
        : {service, verb, by, node, forMs, ageMs, beganMs: performance.now() - ageMs},
    );
    this.#timed.set(node, timed);
    const isTooSlow = !this.#clocks.compare(node, told.clocks, askedMs);
    // The first request may have had to open the connection, so a second one is usually faster.
    if (isTooSlow && !isRepeated) await this.#ask(node, sum, true);
  }
}

/** Advice that has changed is news, because an operator types it on any node. */
function printOf({alarms, work}: Pick<News, 'alarms' | 'work'>): string {
  const orders = new Set(work.map(({service, verb}) => `${service} ${verb}`));
  return [sumOfAlarms(alarms), alarms.map(({remedies}) => remedies), [...orders]].join('\n');
}

/** It changes when an alarm begins or ends, but not when only its text changes. */
function sumOfAlarms(alarms: readonly ToldAlarm[]): readonly string[] {
  return alarms.map(({code, service, severity}) => `alarm ${code} ${service} ${severity}`).sort();
}
