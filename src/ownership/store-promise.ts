/**
 * Implements a node's promise to store its replication record before it confirms writes without a
 * peer (docs/reference/rules.md). This promise lets a node start alone after a blackout.
 *
 * A new daemon knows only the record that it has saved and those on the *store*, that is, on the
 * heartbeat disks and the witness. A peer that could not reach the store may have outlived this
 * node and continued alone, and the store would look exactly as it does after a blackout. So the
 * store is evidence only about a peer that was obliged to write to it. For example:
 * 1. node1 can use the store, and announces the promise in its heartbeats (`storesFirst`).
 * 2. node2 saves that it relies on the promise, and announces that too (`reliesOnStore`).
 * 3. If both lose power, node2's next daemon trusts the store to show node1's last record.
 *
 * A node that cannot use the store must still be able to continue alone after fencing its peer:
 * 4. node1 withdraws the promise, but remains bound by it.
 * 5. node2 saves that it no longer relies on the promise. Only when that is on its disk does it
 *    stop announcing `reliesOnStore`, which releases node1.
 *
 * A new daemon is bound to every peer until it is released, because its predecessor may have
 * promised. engine/replication/store-promises.ts carries out these steps, and read-promise.ts has
 * the opposite promise, with which a standby undertakes to read the record.
 */

import {isLeasedByMajority, leavesByStore} from '../config/times/inequalities.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {mediumOf, type Engine} from '../state/state.ts';
import {inEveryGroup} from '../lease/groups.ts';
import {schemeOf} from '../state/service.ts';

/** Returns true if the service replicates synchronously, and stores its records on a store. */
export function usesStorePromise({config}: Engine, service: ServiceRuntime): boolean {
  const isAwaited = schemeOf(service)?.kind === 'awaited';
  return isAwaited && leavesByStore(config, service.config) && !isLeasedByMajority(config);
}

/** Returns true if this node can currently write to a majority of every group of stores. */
export function canStoreRecord(engine: Engine): boolean {
  return inEveryGroup(engine.config, ({id}) => mediumOf(engine, id).fault === null);
}

/**
 * Returns a peer for whose sake this node must store its present report before it starts the
 * service or stops waiting for a standby. Returns null if the report is stored, or if no peer
 * relies on the store.
 */
export function peerAwaitingStore(engine: Engine, service: ServiceRuntime): PeerRuntime | null {
  const {replication, config} = service;
  if (replication.sent?.stored !== 'no' || !usesStorePromise(engine, service)) return null;
  const {releasedBy, excluded} = replication.storePromise;
  const mayRely = (peer: PeerRuntime): boolean => {
    // An operator's confirmation is meant to work without the store.
    if (peer.confirmedDead !== null) return false;
    return !releasedBy.has(peer.name) && !excluded.nodes.includes(peer.name);
  };
  const peers = [...engine.peers.values()];
  return peers.find((peer) => config.nodes.includes(peer.name) && mayRely(peer)) ?? null;
}

/** Returns the message for a start or a commit that waits because of `peerAwaitingStore`. */
export function unstoredText({name}: PeerRuntime): string {
  return (
    `this node must record on the heartbeat disk or the witness that it continues without ${name}` +
    `, because ${name} could otherwise start on older data when it boots`
  );
}
