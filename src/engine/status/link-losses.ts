/**
 * Distinguishes a failed link from a failed node, for the status and the alarms. When a node loses
 * power, its acknowledgements and its links time out one after the other, which at first looks like
 * a link failure. A link is therefore blamed only if a heartbeat has arrived from the node since.
 */

import type {LinkHealth} from '../../heartbeat/link-track.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {heardAgeMs, type Engine, type MediumRuntime} from '../../state/state.ts';

/** Returns the links and heartbeat disks. The status describes the witness separately. */
export function listedMedia({media, config}: Engine): readonly MediumRuntime[] {
  return media.filter(({id}) => id !== config.witness?.id);
}

/** Returns the health of each link and heartbeat disk with respect to one peer. */
export function healthOf(engine: Engine, {name}: PeerRuntime): LinkHealth[] {
  return listedMedia(engine).map(({id}) => engine.peerView.health(name, id, engine.nowMs));
}

/** Returns the links and heartbeat disks that have failed, and those that may have. */
export function lossesOf(
  engine: Engine,
  peer: PeerRuntime,
): Record<'blamed' | 'doubtful', readonly LinkHealth[]> {
  // A heartbeat on the witness shows that the peer is alive, although the witness is not listed.
  const all = engine.media.map(({id}) => engine.peerView.health(peer.name, id, engine.nowMs));
  const lost = healthOf(engine, peer).filter(({lostMs}) => lostMs !== null);
  const blamed = lost.filter((one) => isToBlame(peer, one, all));
  return {blamed, doubtful: lost.filter((one) => !blamed.includes(one))};
}

/**
 * Returns true if the link has failed while the peer is still alive: since the link timed out
 * (`lostMs`), a heartbeat has arrived on one of the peer's links, which `all` lists. The links
 * alone cannot tell, because a stall of this daemon restarts their timers without any heartbeat.
 */
export function isToBlame(
  {lastSignOfLifeMs}: PeerRuntime,
  {lostMs}: LinkHealth,
  all: readonly LinkHealth[],
): boolean {
  if (lostMs === null || lastSignOfLifeMs <= lostMs) return false;
  return all.some(({lastMs}) => lastMs !== null && lastMs > lostMs);
}

/**
 * Returns true if a link has timed out, and only the next heartbeat will show whether the peer is
 * still alive. A `degraded` peer is one that counts as reachable although not all links work.
 */
export function isInDoubt(engine: Engine, peer: PeerRuntime): boolean {
  if (peer.state !== 'degraded') return false;
  return lossesOf(engine, peer).doubtful.length > 0;
}

/** Returns true if the peer is in doubt, and its next heartbeat should have arrived by now. */
export function isOverdue(engine: Engine, peer: PeerRuntime): boolean {
  const {beatMs, delayMs} = engine.config.timing;
  return isInDoubt(engine, peer) && (heardAgeMs(engine, peer) ?? 0) > beatMs + delayMs;
}
