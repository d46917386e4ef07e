/**
 * Decides whether this node is the only one left, so that its services may keep running when its
 * daemon exits (docs/reference/rules.md).
 *
 * Normally the daemon renews the node's lease, and a separate process, the guard, suspends or stops
 * the services when that lease expires. While all other nodes are off, nobody can take over. The
 * guard's lease watcher then postpones the deadlines in place of the daemon, for as long as it sees
 * no other node return on the lease media, that is, on the shared disks or on the witness.
 *
 * `ownLease.unaware` lists the peers and media that may still believe that this node has the short
 * lease (`lease = short`), because they have not confirmed its request for the long one.
 */

import {hasShortLease} from '../config/times/short-lease.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {Engine, MediumRuntime} from '../state/state.ts';
import {isMajority} from '../lease/majority.ts';
import {peerWitnessLease} from './witness.ts';
import {isExcludedAsDead} from './quorum.ts';
import {slotDoubt} from './slot-trust.ts';

/** Returns true if a majority of the shared disks works, or if the witness works. */
export function hasStore({media, config, witness}: Engine): boolean {
  const working = media.filter(({kind, fault}) => kind === 'disk' && fault === null);
  return (
    isMajority(working.length, config.disks.length) ||
    (config.witness !== null && witness.fault === null)
  );
}

/**
 * Returns true if no other node shows a sign of life, and the lease watcher would notice a node
 * that returns. This result extends no deadline by itself, because only the lease watcher's own
 * reads do that.
 */
export function isAlone(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!isSeenOff(engine, peer)) return false;
  if (mayAppearToHaveShortLease(engine)) return false;
  // Shortly after a stall of the daemon, a fault of a medium is ignored: an access that was in
  // progress during the stall has timed out, even if the medium works.
  return hasStore(engine) || engine.nowMs < engine.guard.stallGraceUntilMs;
}

/**
 * Returns true if a returning node might believe that this node has the short lease, which ends
 * within the heartbeat timeout. That node would take over without waiting for the long lease. Until
 * this daemon has written its slot (its heartbeat area on a disk), the slot may still announce the
 * short lease of an earlier daemon.
 */
function mayAppearToHaveShortLease({config, media, ownLease}: Engine): boolean {
  const isUnwritten = ({kind, writeMs}: MediumRuntime): boolean =>
    kind === 'disk' && writeMs === null;
  const written = config.disks.length - media.filter(isUnwritten).length;
  const mayShowOldLease =
    hasShortLease(config) && config.disks.length > 0 && !isMajority(written, config.disks.length);
  return mayShowOldLease || storeMayShowShortLease({config, ownLease});
}

/**
 * Returns true if a shared disk or the witness may still show this node's lease as short, because
 * it has not confirmed a request for the long lease.
 */
export function storeMayShowShortLease({
  config,
  ownLease,
}: Pick<Engine, 'config' | 'ownLease'>): boolean {
  const media = [...config.disks, ...(config.witness === null ? [] : [config.witness])];
  return media.some(({id}) => ownLease.unaware.has(id));
}

/**
 * Returns true if the peer has shut down (`left`), is powered off (`dead`) or is unreachable
 * (`silent`), its slots on all shared disks can be trusted, and it holds no lease on the witness.
 */
function isSeenOff(engine: Engine, peer: PeerRuntime): boolean {
  const {config, peerView, nowMs} = engine;
  if (peer.state !== 'left' && peer.state !== 'dead' && peer.state !== 'silent') return false;
  const isTrusted = config.disks.every(
    ({id}) => (peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id)) === null,
  );
  return isTrusted && peerWitnessLease(engine, peer) === null;
}

/**
 * Returns true if the services need no lease at all: an operator has confirmed that all other nodes
 * are dead, and no disk or witness works on which their return could be seen. The confirmations
 * then replace the lease, both for the guard and for the daemon.
 */
export function confirmationsReplaceLease(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!isExcludedAsDead(engine, peer)) return false;
  return !hasStore(engine);
}
