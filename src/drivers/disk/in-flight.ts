/** Says what a takeover loses if DRBD or HAST confirms a write before the replica has stored it. */

import type {Readiness} from '../../base/common/readiness.ts';

export interface Asynchrony {
  /** The program's own name for the mode, such as `protocol A`. */
  readonly mode: string;
  /** When the primary confirms a write: before it is sent, or once it is in the peer's memory. */
  readonly confirms: 'before-sending' | 'when-received';
}

/** Replaces the claim of a ready replica that it has all writes. Only the primary has the amount. */
export function withWritesInFlight(found: Readiness, {mode, confirms}: Asynchrony): Readiness {
  const {word, copy} = found;
  if (word !== 'ready' || copy === undefined) return found;
  if (confirms === 'when-received') {
    const loss = 'the last writes are lost only if both nodes fail at once';
    return {...found, detail: `${found.detail}; with ${mode}, ${loss}`};
  }
  const detail =
    `with ${mode}, a takeover would lose the writes that ${copy.writer ?? 'the primary'} has ` +
    'not sent yet, and their amount is unknown';
  return {...found, detail, copy: {...copy, lacks: null}};
}
