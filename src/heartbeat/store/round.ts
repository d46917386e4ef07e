/**
 * One round on a store: it writes this node's slot, and then reads that slot back while it
 * reads the slots of its peers. The same code serves shared disks, buckets and the witness.
 *
 * A write counts only after it has been read back, because a store may acknowledge a write that it
 * has not stored. For the same reason the peers' slots count only if the read of this node's own
 * slot shows its last write.
 */

import {messageOf} from '../../base/common/result.ts';
import {Task, type Timers, type Work} from '../../base/common/work.ts';
import {OwnHistory, type Finding} from './own-history.ts';
import {together} from './together.ts';

export type DiskAction = 'read' | 'write';

/** What a store tells the round during a write. */
export interface WriteSteps {
  readonly untilMs: number;
  /** Takes the content of the slot, which the store must check before it overwrites the slot. */
  found(slot: Uint8Array): void;
  /** Called just before the data leaves. Throws if the write must be cancelled. */
  sending(): void;
}

export interface OwnSlot {
  /** The whole slot. A slot that does not exist consists of zeros. */
  readonly bytes: Uint8Array;
  /** True if the slot may hold a request of the guard. */
  readonly isAsked: boolean;
}

/** The slots on one store, as one node sees them. Each method throws if it fails. */
export interface SlotStore {
  readonly timers: Timers;
  /** Returns when the store has acknowledged the write. */
  write(bytes: Uint8Array, steps: WriteSteps): Work<void>;
  /** Runs before the reads of a round that writes no slot. */
  beforeReading?(): Work<void>;
  /** `isAsked` of the result is needed only after a write. */
  readOwn(isAfterWrite: boolean): Work<OwnSlot>;
  readPeer(node: string): Work<Uint8Array>;
}

export interface RoundRequest {
  /** The new content of this node's slot, or the guard's request. Null if the round only reads. */
  readonly write: Uint8Array | null;
  /** The write is cancelled if it has not begun by this time, because its data would be old. */
  readonly untilMs: number;
  readonly peers: readonly string[];
}

export type RoundReport =
  /** One access has ended, so the timeout `io` begins again. */
  | {readonly type: 'progress'}
  /** Nothing was written, because the store accepts the next write only after `forMs`. */
  | {readonly type: 'deferred'; readonly forMs: number}
  /** `isAsked`: the part of the slot that was not written may hold a request of the guard. */
  | {readonly type: 'wrote'; readonly isAsked: boolean}
  | {readonly type: 'slot'; readonly node: string; readonly bytes: Uint8Array}
  | {
      readonly type: 'failed';
      readonly action: DiskAction;
      readonly text: string;
      /** Set if this node's slot has lost a write that had been read back. */
      readonly isRolledBack?: true;
    }
  /** The round has ended. Its read has succeeded unless a failure was reported. */
  | {readonly type: 'done'};

type Report = (report: RoundReport) => void;

export const staleText =
  'a read has not shown the last write, so this store proves nothing: ' +
  'use one with read-after-write consistency, and no cache before it';

export const behindText =
  'a write was acknowledged, but a read does not show it: ' +
  'check for a proxy or cache that answers in place of the storage';

const faultTexts: Readonly<Record<Exclude<Finding, 'current'>, string>> = {
  'behind': behindText,
  'rolled-back':
    "this node's slot no longer holds its last write: the storage was restored or replaced, " +
    'or another program wrote to the slot (each cluster needs its own disk or URL)',
  'damaged': 'another program wrote to the slot of this node',
  'caught-up': staleText,
};

/**
 * A store that has served one stale read may also serve a stale slot of a peer, which no read-back
 * would reveal. So it counts again only after it has been right for this long.
 */
const distrustMs = 300_000;

/** A store throws this instead of waiting, so that the reads of the round are not held up. */
export class WriteDeferred extends Error {
  readonly forMs: number;

  constructor(forMs: number) {
    super('the write was deferred');
    this.forMs = Math.ceil(forMs);
  }
}

class SlotFault extends Error {
  readonly isRolledBack: boolean;

  constructor(finding: Exclude<Finding, 'current'>) {
    super(faultTexts[finding]);
    this.isRolledBack = finding === 'rolled-back';
  }
}

/** Runs the rounds of one process. The caller starts no round before the last one is done. */
export class Rounds {
  readonly #store: SlotStore;
  readonly #history = new OwnHistory();
  #staleMs = -Infinity;

  constructor(store: SlotStore) {
    this.#store = store;
  }

  /** The peers are read even if the write fails, because a read-only disk still shows them. */
  *run({write, untilMs, peers}: RoundRequest, report: Report): Work<void> {
    const {timers} = this.#store;
    const written = write !== null && (yield* this.#write(write, untilMs, report)) ? write : null;
    try {
      if (write === null && this.#store.beforeReading !== undefined)
        yield* this.#store.beforeReading();
      const own = new Task(timers, this.#readBack(written, report));
      const reads = peers.map((node) => this.#readPeer(node, own, report));
      yield* together(timers, [own.result(), ...reads]);
    } catch (error) {
      report(failure('read', error));
    }
    report({type: 'done'});
  }

  /** Returns true if the write will count once it is read back. Otherwise it reports why not. */
  *#write(bytes: Uint8Array, untilMs: number, report: Report): Work<boolean> {
    const {timers} = this.#store;
    let hasFailed = false;
    const fail = (error: unknown): void => {
      const isDeferred = error instanceof WriteDeferred;
      if (!hasFailed)
        report(isDeferred ? {type: 'deferred', forMs: error.forMs} : failure('write', error));
      hasFailed = true;
    };
    const found = (slot: Uint8Array): void => {
      const finding = this.#compare(slot);
      // The write still goes ahead and repairs the slot, so that the next one can count.
      if (finding === 'rolled-back' || finding === 'damaged') fail(new SlotFault(finding));
      else report({type: 'progress'});
    };
    const sending = (): void => {
      // The other nodes would take the write as a sign that our daemon is alive now.
      if (timers.nowMs() > untilMs)
        throw new Error('the write was cancelled, because it could not begin in time');
      this.#history.noteSent(bytes);
    };
    try {
      yield* this.#store.write(bytes, {untilMs, found, sending});
      this.#history.noteAcknowledged(bytes);
      report({type: 'progress'});
    } catch (error) {
      fail(error);
    }
    return !hasFailed;
  }

  /** Reports the result of the write, if there was one. Throws unless the own slot is current. */
  *#readBack(written: Uint8Array | null, report: Report): Work<void> {
    try {
      const {bytes, isAsked} = yield* this.#store.readOwn(written !== null);
      const finding = this.#compare(bytes);
      const isDistrusted = this.#store.timers.nowMs() < this.#staleMs + distrustMs;
      if (isDistrusted && finding !== 'rolled-back') throw new Error(staleText);
      if (finding !== 'current') throw new SlotFault(finding);
      if (written === null) report({type: 'progress'});
      else report({type: 'wrote', isAsked: isAsked && written.length < bytes.length});
    } catch (error) {
      if (written !== null) report(failure('write', error));
      throw error;
    }
  }

  *#readPeer(node: string, own: Task<void>, report: Report): Work<void> {
    const bytes = yield* this.#store.readPeer(node);
    yield* own.result();
    report({type: 'slot', node, bytes});
  }

  #compare(slot: Uint8Array): Finding {
    const finding = this.#history.compare(slot);
    if (finding === 'caught-up') this.#staleMs = this.#store.timers.nowMs();
    return finding;
  }
}

function failure(action: DiskAction, error: unknown): RoundReport {
  const isRolledBack = error instanceof SlotFault && error.isRolledBack;
  return {type: 'failed', action, text: messageOf(error), ...(isRolledBack && {isRolledBack})};
}
