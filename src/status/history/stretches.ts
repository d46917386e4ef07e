/**
 * Finds out from the journals where a service ran, and when. Each journal contains only the events
 * of its own node, so the journals of all nodes are needed.
 */

import {isDaemonStart, type EventRecord} from '../events.ts';

/**
 * What a service did on a node during a period. `unknown` means that the node sent no heartbeats,
 * so the service may or may not have run there.
 */
export type Activity = 'runs' | 'changes' | 'failed' | 'unknown';

/** A period in which the state of a service on a node did not change. */
export interface Stretch {
  readonly service: string;
  readonly node: string;
  readonly activity: Activity;
  readonly state: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * The current state of all nodes and services. The journals record only changes, so they say
 * nothing about a service that has not changed.
 */
export interface Present {
  readonly atMs: number;
  /** Nodes that send no heartbeats now, and since when. */
  readonly silent: ReadonlyMap<string, number>;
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

/**
 * Sorts the periods for drawing. The unknown ones come first, so that the known ones are drawn over
 * them.
 */
export function inDrawingOrder(stretches: readonly Stretch[]): readonly Stretch[] {
  const isKnown = ({activity}: Stretch): number => Number(activity !== 'unknown');
  return [...stretches].sort((a, b) => isKnown(a) - isKnown(b) || a.fromMs - b.fromMs);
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

const goneStates = new Set(['silent', 'dead', 'left']);

/**
 * Splits the history of each service on each node into periods with the same state. Periods in
 * which the service was stopped are left out. `records` must be sorted by time.
 */
export function stretchesOf(records: readonly EventRecord[], present: Present): readonly Stretch[] {
  const ledger = new Ledger();
  for (const record of records) ledger.take(record);
  return ledger.close(present);
}

class Ledger {
  readonly #open = new Map<string, Open>();
  readonly #done: Stretch[] = [];
  /** The time of the oldest record of each node. The state before it is unknown. */
  readonly #firstMs = new Map<string, number>();
  /** When the other nodes stopped receiving heartbeats from a node. */
  readonly #goneMs = new Map<string, number>();

  take(record: EventRecord): void {
    const {node, service, kind, data} = record;
    const atMs = Date.parse(record.at);
    if (!this.#firstMs.has(node)) this.#firstMs.set(node, atMs);
    if (kind === 'peer') this.#hear(data, atMs);
    // A daemon start means that the node's previous daemon has exited, and may have left services
    // running. Mark these services as unknown until the new daemon reports their state. The time of
    // the exit is not known, so use the time at which the other nodes lost contact with the node,
    // or else the time of this start.
    if (isDaemonStart(record)) this.#lose(node, this.#goneMs.get(node) ?? atMs);
    if (kind !== 'transition' || service === null) return;
    const {from, to} = data;
    if (typeof from !== 'string' || typeof to !== 'string') return;
    const key = `${service} ${node}`;
    const known = this.#open.get(key);
    const fromMs = this.#firstMs.get(node)!;
    this.#end(known ?? {service, node, state: from, fromMs}, atMs);
    this.#open.set(key, {service, node, state: to, fromMs: atMs});
  }

  #hear({peer, to}: EventRecord['data'], atMs: number): void {
    if (typeof peer !== 'string' || typeof to !== 'string') return;
    if (!goneStates.has(to)) this.#goneMs.delete(peer);
    else if (!this.#goneMs.has(peer)) this.#goneMs.set(peer, atMs);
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
    const activity = Object.hasOwn(activities, state) ? activities[state]! : 'unknown';
    if (activity !== null && toMs > fromMs) {
      this.#done.push({service, node, activity, state, fromMs, toMs});
    }
  }

  /**
   * Closes the periods that are still open, and returns all periods. A service without journal
   * records gets its period from the current status.
   */
  close({atMs, silent, instances}: Present): readonly Stretch[] {
    for (const [node, sinceMs] of silent) this.#lose(node, sinceMs);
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
