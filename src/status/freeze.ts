/** Says who set a freeze, when, why and until when. */

import type {FreezeInfo} from '../engine/state/saved-state.ts';

export function freezeSentence(freeze: FreezeInfo): string {
  const why = freeze.why === '' ? '' : `: ${freeze.why}`;
  const until =
    freeze.until === null ? 'until it is unfrozen' : `until ${shortInstant(freeze.until)}`;
  return `Frozen by ${freeze.by} at ${shortInstant(freeze.since)}, ${until}${why}.`;
}

/** Removes the fraction of a second from a time such as `2026-11-20T22:11:05.120Z`. */
function shortInstant(instant: string): string {
  return instant.replace(/\.\d+(?=Z|[+-])/, '');
}
