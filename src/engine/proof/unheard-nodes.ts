/**
 * Prevents takeovers while this daemon could be running with an outdated configuration. That is the
 * case if the configuration files had errors at its start, so that it fell back to the last
 * configuration that it had accepted.
 * Other nodes could already use newer files, with longer leases or other services. So the silence
 * of a peer that has not been heard since our start is not accepted as proof. It is accepted again
 * once that peer turns out to have our configuration, or once the new files are loaded here.
 */

import type {Engine} from '../state/state.ts';

export function doubtUnheard(engine: Engine): void {
  mark(engine, true);
}

export function trustUnheard(engine: Engine): void {
  mark(engine, false);
}

function mark({peers}: Engine, isDoubted: boolean): void {
  for (const peer of peers.values()) if (peer.configDigest === '') peer.isSkewed = isDoubted;
}
