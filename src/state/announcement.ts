/** What this node has sent to the others about the state of a service. */

import {assert} from '../base/common/assert.ts';

export class Announcement {
  /** Never beyond the last heartbeat that was sent. */
  #sequence = 0;
  #isFound = false;

  /** Our first heartbeat with the current state. 0 if none was sent yet. */
  get sequence(): number {
    return this.#sequence;
  }

  /**
   * True if a probe found the service running, and no start was announced for it. Another node may
   * then be running it too.
   */
  get isFound(): boolean {
    return this.#isFound;
  }

  /** Call this for a new state. No earlier acknowledgement counts for it. */
  begin(): void {
    this.#sequence = 0;
  }

  /** Call this for each heartbeat that reports the service. */
  noteSent(sequence: number): void {
    this.#sequence ||= sequence;
  }

  noteFound(isFound: boolean): void {
    this.#isFound = isFound;
  }

  check(sentSequence: number): void {
    assert(this.#sequence <= sentSequence, 'a state is told by no heartbeat');
  }

  copy(): Announcement {
    const copy = new Announcement();
    copy.#sequence = this.#sequence;
    copy.#isFound = this.#isFound;
    return copy;
  }
}
