/**
 * Records and cancels the evidence that a peer's daemon has ended for good. Such an "ending" lets
 * this node take over without waiting for a lease, and is one of these:
 * - The peer has sent a clean-shutdown message (`peer.left`).
 * - The peer was fenced, or an operator has confirmed with `ha confirm-dead` that it is dead.
 *   `isOff` is true in both cases.
 *
 * An ending applies to one `incarnation`, which is the number of one run of the peer's daemon. It
 * must be cancelled as soon as any source shows that the peer is running again. For example:
 * 1. node1 fails in incarnation 7, and an operator confirms on node2 that it is dead. node2 saves
 *    the confirmation, so that it survives a restart of its own daemon.
 * 2. node2 takes over node1's services.
 * 3. node1 boots, and its daemon runs as incarnation 8.
 * 4. node2 learns of that from a heartbeat, from a store or from a third node (`hearsay`), and
 *    cancels the confirmation.
 *
 * Whether step 4 could have been missed is decided in outdated-endings.ts.
 *
 * A confirmation has a second effect, which lasts only until this machine reboots: the peer no
 * longer counts for quorum, and this node may run services without the peer's acknowledgements
 * (`isExcludedAsDead`). After the reboot, the confirmation is only an ending like the others.
 */

import {writable, type Engine} from '../state/state.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isOff, type PeerRuntime} from '../state/peer.ts';
import {hearsayOf, isExcludedAsDead} from './quorum.ts';
import {leasesOf} from '../config/times/inequalities.ts';
import {remember} from './epoch.ts';
import type {Confirmation} from '../state/saved-state.ts';
import {byAddition} from '../base/common/proof.ts';
import {leaseOf} from './node-lease.ts';

/**
 * Returns the initial state of a peer when this daemon starts. The peer begins as dead if a saved
 * confirmation says so.
 */
export function savedEnding(
  {facts}: Engine,
  node: NodeName,
): Pick<PeerRuntime, 'state' | 'confirmedDead' | 'latestIncarnation'> {
  const saved = facts.confirmed?.find((one) => one.node === node);
  if (saved === undefined) return {state: 'joining', confirmedDead: null, latestIncarnation: 0};
  return {state: 'dead', confirmedDead: saved, latestIncarnation: saved.incarnation};
}

/** Returns the peer's latest incarnation that this node knows of. */
export function lastIncarnation(
  {facts}: Engine,
  {name, latestIncarnation, wasEverConnected}: PeerRuntime,
): number {
  // If this daemon has never been in contact with the peer, the previous daemon may have saved a
  // later incarnation.
  const known = facts.peers.find(({node}) => node === name)?.incarnation ?? 0;
  return wasEverConnected ? latestIncarnation : Math.max(latestIncarnation, known);
}

/**
 * Saves an operator's confirmation that the peer is powered off. The caller must have checked that
 * the peer shows no sign of life.
 */
export function recordDeathConfirmation(
  engine: Engine,
  peer: PeerRuntime,
  confirmation: Confirmation,
): void {
  writable(peer).latestIncarnation = confirmation.incarnation;
  writable(peer).confirmedDead = confirmation;
  peer.state = 'dead';
  peer.stateSinceMs = engine.nowMs;
  saveConfirmations(engine);
}

/**
 * Treats a node that a configuration change has just added as confirmed dead, until any source
 * shows a daemon on it. This is safe because the node had a different configuration until now, and
 * so cannot have started a service.
 *
 * An operator's confirmation carries this machine's boot id, and until the next boot it lets this
 * node run services even without a lease. If the cluster uses leases, this automatic confirmation
 * gets no boot id, so it counts only while this node can see the leases (see `isEndingOutdated`).
 */
export function confirmDeadUntilJoined(engine: Engine, peer: PeerRuntime): void {
  const bootId = leasesOf(engine.config).length === 0 ? engine.bootId : '';
  recordDeathConfirmation(engine, peer, {node: peer.name, by: byAddition, incarnation: 0, bootId});
}

/** Saves the confirmations of the nodes that belong to the cluster. */
export function saveConfirmations(engine: Engine): void {
  const confirmed = [...engine.peers.values()].flatMap(({confirmedDead}) => confirmedDead ?? []);
  if (confirmed.length + (engine.facts.confirmed?.length ?? 0) > 0) remember(engine, {confirmed});
}

/**
 * Records the peer's incarnation and cancels its confirmation. Call this for each fresh heartbeat
 * from the peer.
 */
export function noteHeartbeat(engine: Engine, peer: PeerRuntime): void {
  writable(peer).latestIncarnation = peer.incarnation;
  cancelDeathConfirmation(engine, peer);
}

/**
 * Records that the peer has shut down cleanly. Call this for a clean-shutdown message that is known
 * to be recent.
 */
export function noteCleanShutdown(engine: Engine, peer: PeerRuntime): void {
  if (peer.left || !isShutdownLastReport(engine, peer)) return;
  writable(peer).left = true;
}

/**
 * Discards the peer's clean-shutdown message if it may no longer be the peer's last report. It is
 * always discarded when a new daemon has started on the peer.
 */
export function discardStaleShutdown(
  engine: Engine,
  peer: PeerRuntime,
  {isNewDaemon = false} = {},
): void {
  writable(peer).left &&= !isNewDaemon && isShutdownLastReport(engine, peer);
}

/**
 * Cancels an operator's confirmation that the peer is dead. Call this for each sign of life from
 * the peer. If the confirmation has been replacing this node's lease, this node may keep running
 * its services a little longer (`graceAfterReturn`), so that the peer has time to acknowledge our
 * heartbeats.
 */
export function cancelDeathConfirmation(engine: Engine, peer: PeerRuntime): void {
  if (peer.confirmedDead === null) return;
  if (isExcludedAsDead(engine, peer)) {
    const quorumMs = leaseOf(engine, 'proven').quorumEndMs;
    writable(peer).graceAfterReturn = {sinceMs: engine.nowMs, quorumMs};
  }
  writable(peer).confirmedDead = null;
  saveConfirmations(engine);
}

/**
 * Records an incarnation of the peer that any source has shown. A new incarnation cancels the
 * peer's clean shutdown, fencing or confirmation.
 */
export function noteIncarnation(engine: Engine, peer: PeerRuntime, incarnation: number): void {
  if (incarnation <= peer.latestIncarnation) return;
  writable(peer).latestIncarnation = incarnation;
  cancelEnding(engine, peer);
}

/** Discards the peer's clean-shutdown message, fencing result and confirmation, if it has any. */
function cancelEnding(engine: Engine, peer: PeerRuntime): void {
  if (!peer.left && !isOff(peer)) return;
  writable(peer).left = false;
  cancelDeathConfirmation(engine, peer);
  if (peer.fence.state === 'confirmed') peer.fence.state = 'none';
  engine.peerDueMs = engine.nowMs;
}

/**
 * Cancels the peer's confirmation, or a fencing that this node knows only from another node's
 * report. Call this when a third node reports a new heartbeat from the peer.
 */
export function noteHeardByOther(engine: Engine, peer: PeerRuntime): void {
  if (!isOff(peer) || hearsayOf(engine, peer) === null) return;
  if (peer.fence.reportedBy !== null && peer.fence.state === 'confirmed')
    cancelEnding(engine, peer);
  else cancelDeathConfirmation(engine, peer);
}

/**
 * Returns true if the peer's clean-shutdown message is the last report from any machine with that
 * name. That is not certain if a later daemon exists, or if a second machine used the name while
 * the daemon that sent the message was running.
 */
function isShutdownLastReport({peerView}: Engine, peer: PeerRuntime): boolean {
  return peer.incarnation >= peer.latestIncarnation && !peerView.hadStranger(peer.name);
}

/**
 * Returns true if the peer's last known report is a clean-shutdown message. Unlike with `left`, the
 * message may be of any age, because a new daemon can find it on a shared disk. The caller must
 * make sure that no later daemon can have gone unnoticed.
 */
export function endsWithCleanShutdown(engine: Engine, peer: PeerRuntime): boolean {
  return peer.leaving && peer.keepingUntilMs === null && isShutdownLastReport(engine, peer);
}
