/**
 * Prevents takeovers while this daemon may have an outdated configuration. If the configuration
 * files have errors, the daemon starts with the last configuration that it accepted. Other nodes
 * may already use newer files, with longer leases or other services. So if a node has not been
 * heard since this start, its silence proves nothing. This ends when the node turns out to have our
 * configuration, or when the new files are loaded here.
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
