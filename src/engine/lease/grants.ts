/** Keeps the table of grants (lease/grants.ts) in step with the engine's inputs and choices. */

import {termsOf, type LeaseChoice} from '../../config/times/terms.ts';
import {storesOf} from '../../lease/groups.ts';
import {isShort} from '../../lease/terms.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import type {DiskAccess} from '../../state/store-trust.ts';

/**
 * Lists the configured peers and stores in the table. Call this at the start and after a reload.
 */
export function enrolGrantors({grants, peers, config, nowMs}: Engine): void {
  grants.enrol([...peers.keys(), ...storesOf(config).map(({id}) => id)], nowMs);
}

/**
 * Announces the terms that follow from the active configuration and from `change`. The guard gets
 * its new deadlines in this step, before the first heartbeat with these terms is sent.
 */
export function announceTerms(engine: Engine, change: Partial<LeaseChoice>): void {
  const {grants, config, sequence, nowMs} = engine;
  const choice = {isShort: isShort(grants.terms), isExtended: grants.terms.extendedMs > 0};
  grants.announce(termsOf(config, {...choice, ...change}), {sequence: sequence + 1, atMs: nowMs});
  engine.guard.needsFullUpdate = engine.announce = true;
}

/** Enters the newest heartbeat that the peer has acknowledged. Call this for each of its frames. */
export function notePeerGrant({grants, peerView, guard}: Engine, {name}: PeerRuntime): void {
  const sentMs = peerView.echoSentMs(name);
  if (sentMs !== null && grants.acknowledge(name, sentMs)) guard.needsFullUpdate = true;
}

/** Enters a successful write of this node's slot. */
export function noteStoreGrant({grants, guard, nowMs}: Engine, write: DiskAccess): void {
  const {disk, issuedMs, sequence = 0} = write;
  if (grants.store(disk, {sequence, atMs: issuedMs}, nowMs)) guard.needsFullUpdate = true;
}

/**
 * Exempts the peers that an operator has confirmed as dead from confirming new terms. The engine
 * calls this in each step, before anything reads this node's lease.
 */
export function waiveDeadPeers(engine: Engine): void {
  for (const peer of engine.peers.values()) {
    if (isExcludedAsDead(engine, peer) && engine.grants.waive(peer.name))
      engine.guard.needsFullUpdate = true;
  }
}
