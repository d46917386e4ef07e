/**
 * Gives the last running node an extended lease after all other nodes have shut down cleanly
 * (docs/reference/rules.md). The extended lease lets that node's services survive an outage of the
 * heartbeat disk or of the witness, or a pause of the machine.
 *
 * The node announces the extended lease in its slots, which another node must read before it takes
 * over. So safety does not depend on whether the other nodes are really off.
 *
 * The extension is added to the ordinary lease, and can last up to a minute. It is unrelated to the
 * choice between the short and the long lease that `lease = short` introduces.
 *
 * A node that shuts down has a part in this too. It saves how far the other nodes' slots had
 * advanced (`rememberSlots`), so that a restored disk cannot hide an extended lease from it later.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {isLeased} from '../../ownership/needs-lease.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {remember} from '../../ownership/epoch.ts';
import {isDown} from '../../state/reports.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {hasStores} from '../../lease/groups.ts';
import {longestStoreLeaseMs} from '../../config/times/terms.ts';
import {announceTerms} from './grants.ts';

/**
 * Begins or ends the extended lease. The engine calls this in each step, before anything reads this
 * node's lease.
 */
export function updateLastNodeLease(engine: Engine): void {
  const isExtended = hasExtendedLease(engine);
  if (!needsExtendedLease(engine)) {
    if (isExtended && !reliesOnExtension(engine)) endLastLease(engine);
    return;
  }
  if (isExtended || !hasStores(engine.config)) return;
  announceTerms(engine, {isExtended: true});
  const detail = `this node's lease now lasts ${formatDuration(announcedLeaseMs(engine))}`;
  notify(engine, `all other nodes have shut down, so ${detail}`);
}

function hasExtendedLease({grants}: Engine): boolean {
  return grants.terms.extendedMs > 0;
}

/**
 * Returns true if a running service has no ordinary lease. This happens if a peer returns during an
 * outage of the stores, and has not acknowledged our heartbeats yet.
 */
function reliesOnExtension(engine: Engine): boolean {
  const grants = engine.grants.copy();
  grants.announce({...grants.terms, extendedMs: 0}, {sequence: Infinity, atMs: Infinity});
  const ordinary = new NodeLease({...engine, grants}, 'proven');
  return engine.services.some((one) => !isDown(one.state) && ordinary.mustBeginStop(one));
}

/** Returns to the ordinary lease. */
export function endLastLease(engine: Engine): void {
  if (!hasExtendedLease(engine)) return;
  announceTerms(engine, {isExtended: false});
  notify(engine, "this node's lease has its normal length again");
}

/** Logs and records a change of the lease's length. */
function notify(engine: Engine, detail: string): void {
  const why = cause('last-node', detail);
  const data = {isLong: hasExtendedLease(engine)};
  record(engine, {kind: 'daemon', service: null, cause: why, data});
  notice(engine, 'info', null, why);
}

/** Returns true if all peers have shut down and a service that needs a lease runs here. */
function needsExtendedLease(engine: Engine): boolean {
  for (const peer of engine.peers.values()) if (!hasShutDown(peer)) return false;
  if (engine.leaving === 'stopping' || engine.leaving === 'gone') return false;
  return engine.services.some(
    (one) => (one.state === 'STARTED' || one.state === 'STARTING') && isLeased(engine, one),
  );
}

/**
 * Returns true if the peer's last known action was a clean shutdown. Unlike the proof for a
 * takeover, this may rest on an old shutdown message in a slot.
 */
function hasShutDown(peer: PeerRuntime): boolean {
  if (isAlive(peer)) return false;
  // The peer's announcement (`leaving`) counts only if it comes from its newest run of the daemon
  // (incarnation), and if that daemon did not leave its services running with `--keep`.
  const isLastReport = peer.incarnation >= peer.latestIncarnation && peer.keepingUntilMs === null;
  return peer.leaving && isLastReport;
}

/**
 * Returns the duration of the lease that our heartbeats announce. Peers of every release wait
 * for the announced duration before they take over (rule I5 in docs/reference/rules.md).
 */
export function announcedLeaseMs({config, grants}: Engine): number {
  return Math.max(longestStoreLeaseMs(config), grants.terms.extendedMs);
}

/**
 * Saves the sequence number of each peer's disk slot, so that our next daemon ignores any older
 * heartbeat there. Call this on two occasions:
 * - When this node announces its clean shutdown. The remaining node may then take an extended
 *   lease, which an older disk image would hide.
 * - When a peer becomes unreachable. The storage may later repeat the peer's old writes, which
 *   would make the peer look alive to a daemon that has not seen the newer ones.
 */
export function rememberSlots(engine: Engine): void {
  const {facts, config, peerView} = engine;
  if (!hasStores(config)) return;
  const peers = facts.peers.map((known) => {
    const {node, incarnation} = known;
    if (!engine.peers.has(node) || peerView.incarnationOf(node).incarnation !== incarnation)
      return known;
    const slots = peerView.tracksOf(node).filter(({medium}) => medium.kind === 'disk');
    const sequence = Math.min(...slots.map((slot) => slot.sequence));
    return {...known, sequence: Math.max(known.sequence, sequence)};
  });
  remember(engine, {peers});
}
