/** An object store in memory, and the processes of nodes that use it, on a virtual clock. */

import {
  mayHoldRequest,
  requestBytes,
  requestRecord,
} from '../../../src/base/common/lease-request.ts';
import {VirtualClock} from '../../../src/base/common/virtual-clock.ts';
import {drive, sleep, type Timers, type Work} from '../../../src/base/common/work.ts';
import {BusyFault} from '../../../src/heartbeat/store/object-port.ts';
import type {
  ObjectPort,
  Stored,
  Writing,
  Written,
} from '../../../src/heartbeat/store/object-port.ts';
import {ObjectSlots} from '../../../src/heartbeat/store/object-slots.ts';
import {RoundQueue, type AccessResult} from '../../../src/heartbeat/store/round-queue.ts';
import {Rounds} from '../../../src/heartbeat/store/round.ts';

export const slotBytes = 2 * requestBytes;
export const ioMs = 1_000;

export class MemoryStore {
  readonly clock = new VirtualClock();
  readonly timers: Timers = {
    nowMs: () => this.clock.nowMs(),
    later: (ms, run) => this.clock.at(this.clock.nowMs() + ms, run),
    soon: (run) => void this.clock.at(this.clock.nowMs(), run),
  };
  objects = new Map<string, Stored>();
  /** Every write that has arrived. `repeat` delivers it once more. */
  readonly writes: {readonly name: string; readonly repeat: () => Written}[] = [];
  obeys: 'all' | 'if-match' | 'nothing' = 'all';
  latencyMs = 50;
  /** The shortest time between two writes to one object. */
  limitMs = 0;
  refusals = 0;
  swallowsWrites = false;
  /** If set, it answers the reads in place of the store. */
  gateway: ((name: string) => Stored | null) | null = null;
  /** The next requests for these objects fail. */
  readonly faults: {readonly request: string; readonly fault: Error}[] = [];
  readonly #writtenMs = new Map<string, number>();
  #count = 0;

  readonly port: ObjectPort = {
    timers: this.timers,
    get: (name) => this.#get(name),
    put: (name, text, how) => this.#put(name, text, how),
    uniqueId: () => `id-${(this.#count += 1)}`,
  };

  pass(ms: number): void {
    this.clock.runUntil(this.clock.nowMs() + ms);
  }

  *#arrive(request: string): Work<void> {
    yield* sleep(this.timers, this.latencyMs);
    const at = this.faults.findIndex((one) => one.request === request);
    if (at >= 0) throw this.faults.splice(at, 1)[0]!.fault;
  }

  *#get(name: string): Work<Stored | null> {
    yield* this.#arrive(`GET ${name}`);
    return this.gateway === null ? (this.objects.get(name) ?? null) : this.gateway(name);
  }

  *#put(name: string, text: string, {precondition, beforeSending}: Writing): Work<Written> {
    beforeSending?.();
    yield* this.#arrive(`PUT ${name}`);
    const stored = {text, tag: `"${text}"`};
    if (this.swallowsWrites) return stored;
    if (this.clock.nowMs() < (this.#writtenMs.get(name) ?? -Infinity) + this.limitMs) {
      this.refusals += 1;
      throw new BusyFault('throttled', {isThrottled: true});
    }
    const isChecked = precondition?.replaces
      ? this.obeys !== 'nothing'
      : precondition !== undefined && this.obeys === 'all';
    const repeat = (): Written => {
      if (isChecked && this.objects.get(name)?.tag !== precondition?.replaces?.tag) return 'unmet';
      this.objects.set(name, stored);
      this.#writtenMs.set(name, this.clock.nowMs());
      return stored;
    };
    this.writes.push({name, repeat});
    return repeat();
  }
}

/** A daemon, or a process of its guard, together with its I/O process. */
export class Client {
  readonly queue: RoundQueue;
  readonly results: (AccessResult & {readonly atMs: number})[] = [];
  /** The last slot that was read from the other node. */
  peerSlot: Uint8Array | null = null;
  readonly #store: MemoryStore;

  constructor(store: MemoryStore, node: 'a' | 'b', {isWatcher = false, renewMs = 1e9} = {}) {
    const {timers, port} = store;
    const rounds = new Rounds(new ObjectSlots(port, {node, slotBytes, ioMs, renewMs, isWatcher}));
    const peers = [node === 'a' ? 'b' : 'a'];
    this.#store = store;
    this.queue = new RoundQueue({
      timers,
      ioMs,
      renewMs,
      begin: (write) => {
        const order = {write, untilMs: timers.nowMs() + ioMs, peers};
        drive(
          timers,
          rounds.run(order, (report) => timers.soon(() => this.queue.take(report))),
          () => undefined,
        );
      },
      onSlot: (_, bytes) => (this.peerSlot = bytes),
      onResult: (result) => this.results.push({...result, atMs: timers.nowMs()}),
    });
    this.queue.resume();
  }

  /** Writes a slot, and returns the last result of that write. */
  write(text: string, isWhole = false): AccessResult {
    return this.#settled('write', () => this.queue.write(slotOf(text, isWhole)));
  }

  ask(): AccessResult {
    return this.#settled('write', () => this.queue.write(requestRecord()));
  }

  read(): AccessResult {
    this.peerSlot = null;
    return this.#settled('read', () => this.queue.read());
  }

  peerText(): string {
    this.read();
    return new TextDecoder().decode(this.peerSlot ?? new Uint8Array()).replace(/\0.*$/s, '');
  }

  seesRequest(): boolean {
    this.read();
    return mayHoldRequest(this.peerSlot!);
  }

  #settled(action: AccessResult['action'], begin: () => void): AccessResult {
    this.results.length = 0;
    begin();
    this.#store.pass(10_000);
    return this.results.findLast((one) => one.action === action)!;
  }
}

/** Without `isWhole` the slot leaves out the place of the guard's request. */
export function slotOf(text: string, isWhole = false): Uint8Array {
  const bytes = new Uint8Array(slotBytes - (isWhole ? 0 : requestBytes));
  bytes.set(new TextEncoder().encode(text));
  return bytes;
}
