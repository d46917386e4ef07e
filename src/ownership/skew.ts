/**
 * Tracks which peers may use a different configuration than this node, which the code calls being
 * skewed. A skewed peer's missing heartbeats and expired leases prove nothing, because it may use
 * other links, disks, timeouts or service classes (rule D18 in docs/reference/rules.md).
 *
 * The nodes compare a *digest*, a hash of the settings on which they must agree. A peer reports its
 * digest in its heartbeats (`configReport`). `engine.facts` is this node's saved state.
 */

import type {PeerRuntime} from '../state/peer.ts';
import type {Engine} from '../state/state.ts';
import type {NodeName} from '../base/common/ids.ts';
import {remember} from './epoch.ts';
import {isTooOldOnWitness} from '../state/peer-release.ts';

/**
 * Returns true if this node has never had any sign of the peer, for example because the peer is not
 * installed yet. For such a peer, a changed configuration on this node is no different from a new
 * installation.
 */
export function isUnmet({facts}: Engine, {name, configReport}: PeerRuntime): boolean {
  const isSaved = facts.peers.some(({node}) => node === name);
  return configReport === null && !isSaved;
}

/**
 * Recomputes which peers are skewed. Call this when our configuration, or a peer's report of its
 * configuration, has changed. The result is saved, because a peer that has announced a change may
 * rely on this node to remember it. The nodes in `unheard` count as skewed until they report.
 */
export function refreshSkew(engine: Engine, unheard: readonly NodeName[] = []): void {
  const {change, facts, peers} = engine;
  const skewed: NodeName[] = [];
  for (const peer of peers.values()) {
    const differs = mayDiffer(engine, peer, unheard);
    if (differs) skewed.push(peer.name);
    // `assumesSkewUntilReport` (see `doubtUnheard`) lasts only until the next reload, so it is not
    // saved.
    const isSkewed = differs || (peer.configReport === null && change.assumesSkewUntilReport);
    peer.isSkewed = isSkewed || isTooOldOnWitness(peer);
  }
  if (skewed.join() !== (facts.skewed ?? []).join()) remember(engine, {skewed});
}

/**
 * Returns true if the peer has reported a different configuration or has committed to a new one.
 * Without a report, the saved state and `unheard` decide.
 */
function mayDiffer(engine: Engine, peer: PeerRuntime, unheard: readonly NodeName[]): boolean {
  const {name, configReport: report} = peer;
  if (report !== null) return report.digest !== engine.config.digest || report.hasDecided;
  if (engine.facts.skewed?.includes(name) === true) return true;
  return unheard.includes(name) && !isUnmet(engine, peer);
}

/**
 * Treats every peer that has not reported its configuration as skewed, until the next reload. Call
 * this if the daemon has fallen back to its last accepted configuration because the newer files
 * have an error. A peer that has booted with the newer files may be using them.
 */
export function doubtUnheard(engine: Engine): void {
  engine.change.assumesSkewUntilReport = true;
  for (const peer of engine.peers.values()) peer.isSkewed ||= peer.configReport === null;
}
