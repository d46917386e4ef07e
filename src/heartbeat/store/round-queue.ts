/**
 * The daemon's side of the rounds on one store. It decides when the I/O process begins a round, and
 * turns the reports into results. If an access exceeds the timeout `io`, the store counts as faulty
 * until that access ends.
 */

import type {Timers} from '../../base/common/work.ts';
import {at} from '../layout.ts';
import type {DiskAction, RoundReport} from './round.ts';

export interface AccessResult {
  readonly action: DiskAction;
  /**
   * When the access was requested. After a successful write, the lease of this node counts from
   * this time.
   */
  readonly issuedMs: number;
  /** The error. Null if the access has succeeded. */
  readonly fault: string | null;
  /** The number of the heartbeat that was written. */
  readonly sequence?: number;
  /** Set if the slot holds a request of the guard after this write. */
  readonly isAsked?: true;
  /**
   * Set, together with a fault, if this node's slot has lost a write that had been read back. It is
   * reported before any slot of a peer that is read from that state of the store.
   */
  readonly isRolledBack?: true;
}

export interface QueuePorts {
  readonly timers: Pick<Timers, 'nowMs' | 'later'>;
  readonly ioMs: number;
  readonly renewMs: number;
  /** Limits the rounds to `burst` at once, and then to one in `everyMs`. Without it, none waits. */
  readonly rate?: {readonly burst: number; readonly everyMs: number};
  /** Makes the I/O process begin a round. `write` is null if the round only reads. */
  begin(write: Uint8Array | null): void;
  onSlot(node: string, bytes: Uint8Array, issuedMs: number): void;
  onResult(result: AccessResult): void;
}

interface Round {
  readonly write: Uint8Array | null;
  readonly issuedMs: number;
  /** The accesses whose results have not been reported yet. The first one is in progress. */
  actions: readonly DiskAction[];
}

type Timer = 'read' | 'stuck' | 'deferred' | 'paced';

export class RoundQueue {
  readonly #ports: QueuePorts;
  readonly #timers = new Map<Timer, () => void>();
  #round: Round | null = null;
  #pending: Round | null = null;
  #isReadDue = true;
  #isReady = false;
  #isClosed = false;
  /** When the rounds so far will have been paid for at the limited rate. */
  #paidMs = -Infinity;

  constructor(ports: QueuePorts) {
    this.#ports = ports;
  }

  /** Only one write waits for its turn: a newer call replaces the data of an older one. */
  write(write: Uint8Array): void {
    this.#cancel('deferred');
    this.#pending = {write, issuedMs: this.#ports.timers.nowMs(), actions: ['write', 'read']};
    this.#next();
  }

  read(): void {
    this.#isReadDue = true;
    this.#next();
  }

  /** Call this when the I/O process accepts rounds. */
  resume(): void {
    this.#isReady = true;
    this.#next();
  }

  /** Call this when the I/O process has ended, or does not start. */
  fail(fault: string): void {
    const issuedMs = this.#round?.issuedMs ?? this.#ports.timers.nowMs();
    [this.#isReady, this.#round] = [false, null];
    this.#cancel('stuck');
    for (const action of ['write', 'read'] as const)
      this.#ports.onResult({action, issuedMs, fault});
  }

  close(): void {
    [this.#isClosed, this.#round] = [true, null];
    for (const timer of this.#timers.keys()) this.#cancel(timer);
  }

  /** Takes a report about the round that is running. */
  take(report: RoundReport): void {
    const round = this.#round;
    if (round === null) return;
    this.#watch(round);
    switch (report.type) {
      case 'progress':
        return;
      case 'deferred':
        return this.#defer(round, report.forMs);
      case 'wrote': {
        const asked = report.isAsked && ({isAsked: true} as const);
        return this.#tell(round, {
          action: 'write',
          fault: null,
          sequence: sequenceOf(round.write!),
          ...asked,
        });
      }
      case 'failed': {
        const {action, text: fault, isRolledBack} = report;
        return this.#tell(round, {action, fault, ...(isRolledBack && {isRolledBack})});
      }
      case 'slot':
        return this.#ports.onSlot(report.node, report.bytes, round.issuedMs);
      case 'done':
        this.#cancel('stuck');
        this.#round = null;
        this.#tell(round, {action: 'read', fault: null});
        return this.#next();
    }
  }

  #next(): void {
    if (this.#round !== null || !this.#isReady || this.#isClosed) return;
    if (this.#pending === null && !this.#isReadDue) return;
    const {timers, renewMs, rate: {burst, everyMs} = {burst: 1, everyMs: 0}} = this.#ports;
    const pauseMs = this.#paidMs - (burst - 1) * everyMs - timers.nowMs();
    if (pauseMs > 0) return this.#set('paced', Math.ceil(pauseMs), () => this.#next());
    this.#paidMs = Math.max(this.#paidMs, timers.nowMs()) + everyMs;
    const round = this.#pending ?? {write: null, issuedMs: timers.nowMs(), actions: ['read']};
    [this.#round, this.#pending, this.#isReadDue] = [round, null, false];
    this.#watch(round);
    this.#set('read', renewMs, () => this.read());
    this.#ports.begin(round.write);
  }

  /**
   * A deferred write is no fault. It is issued again later, with a new time, because the engine
   * assumes that a read which was issued after a write has also followed it on the store.
   */
  #defer(round: Round, forMs: number): void {
    round.actions = ['read'];
    if (this.#pending === null) this.#set('deferred', forMs, () => this.write(round.write!));
  }

  /** Reports each result once. A timeout is no result, so an access that ends late still counts. */
  #tell(round: Round, result: Omit<AccessResult, 'issuedMs'>): void {
    if (!round.actions.includes(result.action)) return;
    round.actions = round.actions.filter((other) => other !== result.action);
    this.#ports.onResult({...result, issuedMs: round.issuedMs});
  }

  #watch(round: Round): void {
    const {ioMs} = this.#ports;
    this.#set('stuck', ioMs, () => {
      const {actions, issuedMs} = round;
      const fault = `a ${actions[0]} timed out after ${ioMs} ms`;
      for (const action of actions) this.#ports.onResult({action, issuedMs, fault});
    });
  }

  #set(timer: Timer, ms: number, run: () => void): void {
    this.#cancel(timer);
    this.#timers.set(timer, this.#ports.timers.later(ms, run));
  }

  #cancel(timer: Timer): void {
    this.#timers.get(timer)?.();
    this.#timers.delete(timer);
  }
}

function sequenceOf(slot: Uint8Array): number {
  return slot.subarray(at.sequence, at.sequence + 6).reduce((sum, byte) => sum * 256 + byte, 0);
}
