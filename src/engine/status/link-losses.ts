/**
 * Tells a failed link from a failed node. When a node loses its power, its acknowledgements and its
 * links time out one after the other. A link is to blame only if the node was heard after that.
 */

import type {LinkHealth} from '../../heartbeat/link-track.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';

export function healthOf({media, peerView, nowMs}: Engine, {name}: PeerRuntime): LinkHealth[] {
  return media.map(({id}) => peerView.health(name, id, nowMs));
}

/** True if the link has failed, and a heartbeat has arrived on one of `all` since. */
export function isToBlame({lostMs}: LinkHealth, all: readonly LinkHealth[]): boolean {
  return lostMs !== null && all.some(({lastMs}) => lastMs !== null && lastMs > lostMs);
}

/** True if a link has timed out, and the next heartbeat will show whether the node lives. */
export function isInDoubt(engine: Engine, peer: PeerRuntime): boolean {
  if (peer.state !== 'degraded') return false;
  const all = healthOf(engine, peer);
  return all.some((one) => one.lostMs !== null && !isToBlame(one, all));
}

/** True if that heartbeat should have come by now. */
export function isOverdue(engine: Engine, peer: PeerRuntime): boolean {
  const {beatMs, delayMs} = engine.config.timing;
  return isInDoubt(engine, peer) && (heardAgeMs(engine, peer) ?? 0) > beatMs + delayMs;
}
