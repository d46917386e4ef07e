/**
 * Compares this node's slot with what this process has written to it. A slot has only one writer,
 * so a healthy store always shows the last acknowledged write, or a later one.
 */

import {sameBytes, toBase64} from '../../base/common/bytes.ts';
import {isRequest, requestBytes} from '../../base/common/lease-request.ts';
import {recordBytes} from '../layout.ts';

/**
 * - `current`: the slot holds the last acknowledged write, or a later one.
 * - `behind`: it lacks an acknowledged write that no read has shown yet.
 * - `rolled-back`: it has lost a write that a read has shown before.
 * - `damaged`: its heartbeat is current, but another program has changed a later record.
 * - `caught-up`: it holds a write that an earlier read has missed, so that read was stale.
 */
export type Finding = 'current' | 'behind' | 'rolled-back' | 'damaged' | 'caught-up';

/** The number of writes that are remembered while no read shows any of them. */
const unseenMax = 10_000;

export class OwnHistory {
  /** The numbers of the writes that the slot may hold, by their heartbeats. */
  readonly #numbers = new Map<string, number>();
  #sent = 0;
  #acknowledged = 0;
  /** The content of the last acknowledged write. */
  #bytes: Uint8Array | null = null;
  #seen = 0;
  /** The write that a read has failed to show, or 0. */
  #missed = 0;

  /** Call this before a write is sent. Even a write that then fails may reach the store. */
  noteSent(bytes: Uint8Array): void {
    this.#sent += 1;
    this.#numbers.set(heartbeatOf(bytes), this.#sent);
    if (this.#numbers.size <= unseenMax) return;
    const [, second] = this.#numbers.keys(); // The first one may be the last that was seen.
    this.#numbers.delete(second!);
  }

  noteAcknowledged(bytes: Uint8Array): void {
    this.#acknowledged = this.#sent;
    this.#bytes = bytes;
  }

  /** Call this with the result of every read of the slot. */
  compare(found: Uint8Array): Finding {
    const number = this.#numbers.get(heartbeatOf(found)) ?? 0;
    const due = Math.max(this.#seen, this.#acknowledged);
    if (number < due) this.#missed = due;
    if (number < this.#seen) return 'rolled-back';
    this.#seen = number;
    for (const [key, older] of this.#numbers) if (older < number) this.#numbers.delete(key);
    if (number < due) return 'behind';
    const missed = this.#missed;
    this.#missed = 0;
    if (missed > 0 && number === missed) return 'caught-up';
    // A write that has failed may have changed only some of the records.
    const mayBeTorn = this.#sent > this.#acknowledged;
    return mayBeTorn || this.#bytes === null || holds(found, this.#bytes) ? 'current' : 'damaged';
  }
}

/** The guard may store its request at the end of the slot at any time. */
function holds(found: Uint8Array, written: Uint8Array): boolean {
  const isShared = found.length > requestBytes && isRequest(found.subarray(-requestBytes));
  const length = Math.min(written.length, found.length - (isShared ? requestBytes : 0));
  return sameBytes(found.subarray(0, length), written.subarray(0, length));
}

/** Returns the first record, which differs in every write because it has a sequence number. */
function heartbeatOf(slot: Uint8Array): string {
  return toBase64(slot.subarray(0, recordBytes));
}
