/**
 * Tracks in which heartbeat this node first announced the current state of a service. A peer that
 * acknowledges that heartbeat, or a later one, is known to have received the state.
 */

import {assert} from '../base/common/assert.ts';

/** The announcement of one service's current state. */
export class Announcement {
  /** Never higher than the sequence number of the last heartbeat that was sent. */
  #sequence = 0;
  #isFound = false;

  /** The sequence number of our first heartbeat with the current state. 0 if none was sent yet. */
  get sequence(): number {
    return this.#sequence;
  }

  /**
   * True if a probe found the service already running, so that its start was never announced to the
   * peers. Another node may then be running it too.
   */
  get isFound(): boolean {
    return this.#isFound;
  }

  /**
   * Resets the announcement, so that no earlier acknowledgement counts. Call this when the state
   * changes.
   */
  begin(): void {
    this.#sequence = 0;
  }

  /**
   * Records the first heartbeat with the state. Call this for each heartbeat that reports the
   * service.
   */
  noteSent(sequence: number): void {
    this.#sequence ||= sequence;
  }

  /** Sets `isFound`. */
  noteFound(isFound: boolean): void {
    this.#isFound = isFound;
  }

  /** Asserts the invariant, given the sequence number of the last heartbeat that was sent. */
  check(sentSequence: number): void {
    assert(this.#sequence <= sentSequence, 'a state is told by no heartbeat');
  }

  /** Returns an independent copy of this object. */
  copy(): Announcement {
    const copy = new Announcement();
    copy.#sequence = this.#sequence;
    copy.#isFound = this.#isFound;
    return copy;
  }
}
