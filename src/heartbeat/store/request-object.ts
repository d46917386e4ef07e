/**
 * The object `NODE.request`, in which the guard asks for the long lease. The daemon cannot erase a
 * request as it does on a disk, because a late erasure would remove the next request too. Instead,
 * its slot names the request that it has dealt with.
 *
 * A proxy may deliver an old request again. If that copy replaced a newer request, the other nodes
 * would see only one that has been dealt with. A slot therefore names only a request that was
 * stored with a precondition (If-Match), which fails for a copy. A store that obeys no
 * preconditions (`matching` is `none`) lacks this protection.
 */

import type {Work} from '../../base/common/work.ts';
import {decodeObject} from './slot-object.ts';
import {attemptsMax, type Objects} from './objects.ts';
import {StoreFault, type Matching, type Stored} from './object-port.ts';
import type {WriteSteps} from './round.ts';
import {together} from './together.ts';

/** The prefix of a request that is written without If-Match, which a store may accept twice. */
const repeatable = 'new_';
/** A request that was written with If-Match is a bare id. It lacks the underscore of the prefix. */
const unrepeatable = /^[a-z\d-]+$/i;

/** Returns the name under which a slot refers to this request. It is empty if there is none. */
export function nameOf(request: Pick<Stored, 'text'> | null): string {
  return request === null ? '' : request.text.replaceAll(/\W/g, '').slice(0, 40) || 'empty';
}

export class RequestObject {
  readonly #objects: Objects;
  readonly #node: string;

  constructor(objects: Objects, node: string) {
    this.#objects = objects;
    this.#node = node;
  }

  read(): Work<Stored | null> {
    return this.#objects.get(`${this.#node}.request`);
  }

  /**
   * Stores a new request, and returns its text. The daemon has tested which form of If-Match the
   * store obeys, and its slot says so. The guard has no time to repeat that test.
   */
  *store(id: string, steps: WriteSteps): Work<string> {
    const objects = this.#objects;
    const reads = [objects.get(`${this.#node}.slot`), this.read()] as const;
    const [slot, first] = yield* together(objects.timers, reads);
    // The request extends the daemon's last write, so it is worthless in a store that lacks it.
    if (slot === null) throw new StoreFault("the store has lost this node's slot");
    const matching = decodeObject(slot.text)?.matching ?? 'none';
    const how = {matching, untilMs: steps.untilMs, beforeSending: () => steps.sending()};
    let replaces = first;
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      const text = replaces === null || matching === 'none' ? repeatable + id : id;
      const put = yield* objects.replace(`${this.#node}.request`, {...how, text, replaces});
      const isStored = typeof put !== 'string';
      if (isStored) return text;
      replaces = yield* this.read();
      if (replaces?.text === text) return text;
    }
    throw new StoreFault('the store has refused the precondition of the request');
  }

  /**
   * Returns the name with which the daemon's slot can end this request, or null if that has to be
   * tried again. A request that could be repeated is first replaced by one with the text `id`.
   */
  *settle(request: Stored, matching: Matching, id: string): Work<string | null> {
    if (matching === 'none' || unrepeatable.test(request.text)) return nameOf(request);
    const replacement = {text: id, matching, replaces: request, untilMs: 0};
    try {
      const put = yield* this.#objects.replace(`${this.#node}.request`, replacement);
      return typeof put === 'string' ? null : nameOf({text: id});
    } catch (error) {
      if (error instanceof StoreFault) return null; // The slot must be written all the same.
      throw error;
    }
  }
}
