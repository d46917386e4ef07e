/**
 * Which nodes may use another configuration than this one. Their silence and their leases prove
 * nothing, because they may have other links, disks, times or classes (rule D18).
 */

import type {PeerRuntime} from '../state/peer.ts';
import {markAllDirty, type Engine} from '../state/state.ts';
import type {NodeName} from '../base/common/ids.ts';
import {remember} from './epoch.ts';

/**
 * True if the peer may use another configuration, by its heartbeats or by its entry in etcd. An
 * entry without a digest is of a release that is too old.
 */
export function hasOtherConfig({arbiter, config}: Engine, peer: PeerRuntime): boolean {
  const member = arbiter.rows.get(peer.name)?.member ?? null;
  return peer.isSkewed || (member !== null && member.config !== config.digest);
}

/**
 * True if this node has never had a sign of the peer, as before the peer is installed. To such a
 * peer, other files here are the same as a new installation.
 */
export function isUnmet({facts, arbiter}: Engine, {name, configReport}: PeerRuntime): boolean {
  const isSaved = facts.peers.some(({node}) => node === name);
  return configReport === null && !isSaved && (arbiter.rows.get(name)?.member ?? null) === null;
}

/**
 * Call this when a configuration or a node's report of it has changed. The result is saved,
 * because the node may rely on our knowing it. `unheard`: nodes that are skewed until they speak.
 */
export function refreshSkew(engine: Engine, unheard: readonly NodeName[] = []): void {
  const {change, facts, peers} = engine;
  const skewed: NodeName[] = [];
  for (const peer of peers.values()) {
    const differs = mayDiffer(engine, peer, unheard);
    if (differs) skewed.push(peer.name);
    const isSkewed = differs || (peer.configReport === null && change.doubtsUnheard);
    if (isSkewed !== peer.isSkewed) markAllDirty(engine);
    peer.isSkewed = isSkewed;
  }
  if (skewed.join() !== (facts.skewed ?? []).join()) remember(engine, {skewed});
}

function mayDiffer(engine: Engine, peer: PeerRuntime, unheard: readonly NodeName[]): boolean {
  const {name, configReport: report} = peer;
  if (report !== null) return report.digest !== engine.config.digest || report.hasDecided;
  if (engine.facts.skewed?.includes(name) === true) return true;
  return unheard.includes(name) && !isUnmet(engine, peer);
}

/**
 * Call this if the daemon has fallen back to its last accepted files, because newer ones have an
 * error. A node that has booted with those may use them. The doubt ends with the next reload.
 */
export function doubtUnheard(engine: Engine): void {
  engine.change.doubtsUnheard = true;
  for (const peer of engine.peers.values()) peer.isSkewed ||= peer.configReport === null;
}
