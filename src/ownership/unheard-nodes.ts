/**
 * Prevents takeovers while this daemon could be running with an outdated configuration. This
 * happens if the configuration files have errors when the daemon starts: it then falls back to the
 * last configuration that it accepted.
 *
 * Other nodes could already use newer files, with longer leases or other services. So if a peer has
 * not been heard since our start, its silence does not count as proof that it has stopped its
 * services. This restriction ends when the peer turns out to have our configuration, or when the
 * new files are loaded here.
 */

import type {Engine} from '../engine/state/state.ts';

export function doubtUnheard(engine: Engine): void {
  mark(engine, true);
}

export function trustUnheard(engine: Engine): void {
  mark(engine, false);
}

function mark({peers}: Engine, isDoubted: boolean): void {
  for (const peer of peers.values()) if (peer.configDigest === '') peer.isSkewed = isDoubted;
}
