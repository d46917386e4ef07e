/**
 * Finds out from the journals where a service ran, and when. Each journal contains only the events
 * of its own node, so the journals of all nodes are needed.
 */

import {isDaemonStart, word, type EventRecord} from '../events.ts';
import {episodesOf} from './episodes.ts';
import {isHeard, lastHeardMs, renameIn} from './signs.ts';
import {whileStarted, type Absence} from './track.ts';

/**
 * What a service did on a node during a period. `unknown` means that the node sent no heartbeats,
 * so the service may or may not have run there. `down` is an outage that began on that node.
 */
export type Activity = 'runs' | 'changes' | 'failed' | 'unknown' | 'down';

/** A period in which the state of a service on a node did not change. */
export interface Stretch {
  readonly service: string;
  readonly node: string;
  readonly activity: Activity;
  readonly state: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly isOfClone?: true;
}

/** The rows of a time line. The instances of a clone would hide each other in one. */
export function lanesOf(stretches: readonly Stretch[]): ReadonlyMap<string, readonly Stretch[]> {
  const lanes = new Map<string, Stretch[]>();
  const nameOf = ({service, node, isOfClone}: Stretch): string =>
    isOfClone ? `${service}@${node}` : service;
  const rank = (one: Stretch): string => (one.isOfClone ? nameOf(one) : '');
  for (const one of [...stretches].sort(
    (a, b) => Number(rank(a) > rank(b)) - Number(rank(a) < rank(b)),
  )) {
    lanes.set(nameOf(one), [...(lanes.get(nameOf(one)) ?? []), one]);
  }
  return lanes;
}

/**
 * The current state of all nodes and services. The journals record only changes, so they say
 * nothing about a service that has not changed.
 */
export interface Present {
  readonly atMs: number;
  /** Nodes that send no heartbeats now, and since when. */
  readonly silent: ReadonlyMap<string, number>;
  readonly clones?: readonly string[];
  readonly instances: readonly {
    readonly service: string;
    readonly node: string;
    readonly state: string;
    readonly sinceMs: number | null;
  }[];
}

const activities: Readonly<Record<string, Activity | null>> = {
  STOPPED: null,
  FROZEN_STOP: null,
  STARTED: 'runs',
  FROZEN_START: 'runs',
  START_READY: 'changes',
  STARTING: 'changes',
  STOPPING: 'changes',
  START_FAILED: 'failed',
  STOP_FAILED: 'failed',
};

/** Null for a service that is stopped. */
export function activityOf(state: string): Activity | null {
  return Object.hasOwn(activities, state) ? activities[state]! : 'unknown';
}

/**
 * Sorts the periods for drawing. The unknown ones come first, so that the known ones are drawn over
 * them. Outages come last, because they are short.
 */
export function inDrawingOrder(stretches: readonly Stretch[]): readonly Stretch[] {
  const layer = ({activity}: Stretch): number =>
    Number(activity === 'down') - Number(activity === 'unknown');
  return [...stretches].sort((a, b) => layer(a) - layer(b) || a.fromMs - b.fromMs);
}

const hourMs = 3_600_000;

/** The number of hours to show: one if all records are from the last hour, otherwise six. */
export function usefulHours(records: readonly EventRecord[], nowMs: number): 1 | 6 {
  const [oldest] = records;
  return oldest !== undefined && Date.parse(oldest.at) > nowMs - hourMs ? 1 : 6;
}

interface Open {
  readonly service: string;
  readonly node: string;
  readonly state: string;
  readonly fromMs: number;
}

/**
 * Splits the history of each service on each node into periods with the same state. Periods in
 * which the service was stopped are left out. `records` must be sorted by time.
 */
export function stretchesOf(records: readonly EventRecord[], present: Present): readonly Stretch[] {
  const ledger = new Ledger(seamlessStarts(records));
  for (const record of records) ledger.take(record);
  const clones = new Set(present.clones);
  const unserved = episodesOf(records).flatMap(({why, absences}) =>
    whileStarted.has(why) || why === 'guard-suspended' ? absences : [],
  );
  return ledger
    .close(present)
    .flatMap((one) => cut(one, unserved))
    .map((one) => (clones.has(one.service) ? {...one, isOfClone: true} : one));
}

/** While its clients get nothing, a service has failed, whatever its state is. */
function cut(stretch: Stretch, absences: readonly Absence[]): readonly Stretch[] {
  if (stretch.activity !== 'runs' && stretch.activity !== 'unknown') return [stretch];
  const pieces: Stretch[] = [];
  let {fromMs} = stretch;
  for (const {service, from, state, fromMs: awayMs, toMs: backMs} of absences) {
    if (service !== stretch.service || from !== stretch.node) continue;
    const beginMs = Math.max(fromMs, awayMs);
    const endMs = Math.min(stretch.toMs, backMs ?? Infinity);
    if (state === 'untimed' || endMs <= beginMs) continue;
    pieces.push({...stretch, fromMs, toMs: beginMs});
    pieces.push({...stretch, activity: 'failed', fromMs: beginMs, toMs: endMs});
    fromMs = endMs;
  }
  return [...pieces, {...stretch, fromMs}].filter((one) => one.toMs > one.fromMs);
}

/** "NODE INCARNATION" of the daemons that another node heard without a silence before them. */
function seamlessStarts(records: readonly EventRecord[]): ReadonlySet<string> {
  const found = new Set<string>();
  const heardBy = new Map<string, Set<unknown>>();
  for (const record of records) {
    if (isDaemonStart(record)) heardBy.delete(record.node);
    if (record.kind !== 'peer') continue;
    const {peer, to, incarnation} = record.data;
    const heard = heardBy.get(record.node) ?? new Set();
    heardBy.set(record.node, heard);
    if (isHeard(to)) heard.add(peer);
    else if (to !== undefined) heard.delete(peer);
    else if (typeof incarnation === 'number' && heard.has(peer)) {
      found.add(`${word(peer)} ${incarnation}`);
    }
  }
  return found;
}

/** A daemon that stood still for longer does not know what its services did meanwhile. */
const stallMsMax = 2_000;

class Ledger {
  readonly #open = new Map<string, Open>();
  readonly #done: Stretch[] = [];
  /** The time of the oldest record of each node. The state before it is unknown. */
  readonly #firstMs = new Map<string, number>();
  /** The last sign of life of each node: its own record, or a heartbeat that another has noted. */
  readonly #aliveMs = new Map<string, number>();
  /** Since when each "NODE PEER" has heard that peer without a break. */
  readonly #heardMs = new Map<string, number>();
  readonly #seamless: ReadonlySet<string>;

  constructor(seamless: ReadonlySet<string>) {
    this.#seamless = seamless;
  }

  take(record: EventRecord): void {
    const {node, service, kind, data} = record;
    const atMs = Date.parse(record.at);
    if (!this.#firstMs.has(node)) this.#firstMs.set(node, atMs);
    if (kind === 'peer') this.#hear(record, atMs);
    if (kind === 'stall') this.#skip(node, Number(data['lateMs']), atMs);
    // No record says when a daemon has died. Its services are unknown from its last sign of life
    // until the next daemon reports their state.
    if (isDaemonStart(record)) {
      const isSeamless = this.#seamless.has(`${node} ${word(data['incarnation'])}`);
      this.#lose(node, isSeamless ? atMs : (this.#aliveMs.get(node) ?? atMs));
    }
    this.#aliveMs.set(node, atMs);
    this.#rename(record);
    if (kind !== 'transition' || service === null) return;
    const {from, to} = data;
    if (typeof from !== 'string' || typeof to !== 'string') return;
    const key = `${service} ${node}`;
    const known = this.#open.get(key);
    const fromMs = this.#firstMs.get(node)!;
    this.#end(known ?? {service, node, state: from, fromMs}, atMs);
    this.#open.set(key, {service, node, state: to, fromMs: atMs});
  }

  #hear(record: EventRecord, atMs: number): void {
    const peer = word(record.data['peer']);
    const aliveMs = Math.max(this.#aliveMs.get(peer) ?? 0, lastHeardMs(record) ?? 0);
    if (aliveMs > 0) this.#aliveMs.set(peer, aliveMs);
    this.#vouch(record, peer, atMs);
    if (record.data['to'] !== 'dead') return;
    this.#lose(peer, aliveMs);
    for (const [key, open] of this.#open) {
      if (open.node !== peer) continue;
      this.#end(open, atMs);
      this.#open.set(key, {...open, state: 'STOPPED', fromMs: atMs});
    }
  }

  /** Without the journal of a silent node, what its heartbeats said takes its place. */
  #vouch(record: EventRecord, peer: string, atMs: number): void {
    const {from, to, ran, ranAgesMs} = record.data;
    const key = `${record.node} ${peer}`;
    if (isHeard(to) && !isHeard(from)) this.#heardMs.set(key, atMs);
    const toMs = lastHeardMs(record);
    if (toMs === null || this.#firstMs.has(peer)) return;
    if (!Array.isArray(ran) || !Array.isArray(ranAgesMs)) return;
    const heardMs = this.#heardMs.get(key) ?? this.#firstMs.get(record.node)!;
    for (const [index, service] of ran.entries()) {
      const fromMs = Math.max(heardMs, atMs - Number(ranAgesMs[index]));
      this.#end({service: word(service), node: peer, state: 'STARTED', fromMs}, toMs);
    }
  }

  #skip(node: string, lateMs: number, atMs: number): void {
    if (!(lateMs > stallMsMax)) return;
    for (const [key, open] of this.#open) {
      if (open.node !== node) continue;
      this.#end(open, atMs - lateMs);
      this.#open.set(key, {...open, fromMs: atMs});
    }
  }

  /** What happened before a rename stays with the old name. */
  #rename(record: EventRecord): void {
    const [old, service] = renameIn(record) ?? [];
    const open = this.#open.get(`${old} ${record.node}`);
    if (open === undefined || service === undefined) return;
    this.#open.delete(`${old} ${record.node}`);
    this.#open.set(`${service} ${record.node}`, {...open, service, fromMs: Date.parse(record.at)});
  }

  #lose(node: string, atMs: number): void {
    for (const [key, open] of this.#open) {
      if (open.node !== node || open.state === 'UNKNOWN') continue;
      const endMs = Math.max(open.fromMs, atMs);
      this.#end(open, endMs);
      const wasUp = activities[open.state] !== null;
      this.#open.set(key, {...open, state: wasUp ? 'UNKNOWN' : open.state, fromMs: endMs});
    }
  }

  #end({service, node, state, fromMs}: Open, toMs: number): void {
    const activity = activityOf(state);
    if (activity !== null && toMs > fromMs) {
      this.#done.push({service, node, activity, state, fromMs, toMs});
    }
  }

  /**
   * Closes the periods that are still open, and returns all periods. A service without journal
   * records gets its period from the current status.
   */
  close({atMs, silent, instances}: Present): readonly Stretch[] {
    for (const [node, sinceMs] of silent) {
      this.#lose(node, Math.min(sinceMs, this.#aliveMs.get(node) ?? sinceMs));
    }
    for (const {service, node, state, sinceMs} of instances) {
      const key = `${service} ${node}`;
      const known = this.#open.get(key);
      this.#open.delete(key);
      if (known !== undefined && (known.state === state || silent.has(node))) {
        this.#end(known, atMs);
      } else {
        const fromMs = Math.max(sinceMs ?? atMs, known?.fromMs ?? 0);
        if (known !== undefined) this.#end(known, fromMs);
        this.#end({service, node, state, fromMs}, atMs);
      }
    }
    return this.#done;
  }
}
