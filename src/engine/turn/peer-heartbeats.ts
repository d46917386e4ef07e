/**
 * Processes the heartbeats of the other nodes (the *peers*).
 *
 * A heartbeat (a *frame*) arrives as a network packet, or is read from the peer's *slot*, the area
 * of a heartbeat disk to which only that peer writes. The same heartbeat can arrive several times,
 * late or out of order, so an old one must neither count as a sign of life nor replace newer
 * information. `onPacket` and `onSlot` take the same steps:
 * 1. The receiver (`engine.peerView`) checks the sender and the signature. A rejected heartbeat
 *    goes no further.
 * 2. If this is the first heartbeat of a new *incarnation*, that is, of a new run of the peer's
 *    daemon, the previous daemon's reports are forgotten.
 * 3. If the receiver finds the heartbeat `fresh`, it counts as a sign of life. Its list `heard`
 *    then tells us which heartbeats the peer has received from this node and from third nodes.
 * 4. Unless a later heartbeat has already been applied, its content is stored. The imported
 *    functions named `hear...` and `apply...` each handle one part of it.
 * 5. The peer's state, such as reachable or unreachable, is computed again.
 *
 * For example, node1 announces in its heartbeat 40 that it is about to start `web` (START_READY).
 * node2 answers with its heartbeat 17, which lists 40 in `heard`. In step 3, node1 stores that
 * acknowledgement and queues `web` for evaluation (affected.ts), so that the start can proceed.
 * When node2's heartbeat 16 later arrives over a slower link, step 4 ignores it.
 *
 * A heartbeat is *current* if it acknowledges a heartbeat of this daemon, which proves that it was
 * sent after this daemon started.
 */

import type {Frame, Heard} from '../../heartbeat/types.ts';
import type {DiskId, LinkId} from '../../base/common/ids.ts';
import {mayHoldRequest} from '../../base/common/lease-request.ts';
import {forgetReports} from '../../state/reports.ts';
import {cause, record} from '../../state/emit.ts';
import {checkFenceAgainstHeartbeat} from '../fencing/false-off.ts';
import {forgetFence} from '../fencing/fence-state.ts';
import {hearOff} from '../fencing/reported-off.ts';
import {keptUntilMs, rememberPeer} from './peer-memory.ts';
import {forgetReach} from '../placement/client-reach.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {expectSlots, forgetPeerWritesSeen, notePeerWriteSeen} from '../../ownership/slot-trust.ts';
import {
  noteHeardByOther,
  noteIncarnation,
  discardStaleShutdown,
  noteHeartbeat,
} from '../../ownership/endings.ts';
import {hearDirectives} from '../directives/exchange.ts';
import {outSince} from '../../ownership/late-write.ts';
import {noteSlotVersion} from '../stores/disk-access.ts';
import {hearReceipts} from '../stores/receipts.ts';
import {hearHolds} from '../inventory/hold-reports.ts';
import {
  type ReceivedFrame,
  acknowledgedSequence,
  isCurrentFrame,
  isNewest,
} from './received-frame.ts';
import {applyNodeFlags, applyServiceReports} from './peer-reports.ts';
import {refreshPeer} from './peer-state.ts';
import {storesOf} from '../../lease/groups.ts';
import type {Input} from '../../state/inputs.ts';
import type {OldWitnessEntry} from '../../arbitration/witness.ts';
import {noteVersion} from '../stores/history.ts';
import {adoptOldEntry} from '../replication/old-witness-entry.ts';
import {notePeerGrant} from '../lease/grants.ts';
import {isTooOldOnWitness} from '../../state/peer-release.ts';
import {refreshSkew} from '../../ownership/skew.ts';

/** Handles a packet that has arrived on a network link. */
export function onPacket(
  engine: Engine,
  packet: {readonly link: LinkId; readonly bytes: Uint8Array; readonly from: string},
): void {
  if (!isConfigured(engine, packet.link)) return;
  const options = {draining: engine.stall.isDraining};
  const result = engine.peerView.receive(packet.link, packet.bytes, engine.nowMs, options);
  refreshDuplicate(engine);
  if (result.kind !== 'accepted') return;
  const peer = engine.peers.get(result.node);
  if (peer === undefined) return;
  notePeerGrant(engine, peer);
  if (peer.addresses.get(packet.link) !== packet.from) {
    const {link, from: address} = packet;
    peer.addresses.set(link, address);
    engine.out.push({type: 'learn-address', link, node: peer.name, address});
  }
  if (result.isFirstFrame) beginIncarnation(engine, peer, result.frame.incarnation);
  const {delayMs, stallMs} = engine.config.timing;
  if (result.fresh) noteSignOfLife(engine, peer, {frame: result.frame, pathMs: delayMs + stallMs});
  const received = {frame: result.frame, heard: acknowledgedSequence(engine, result.frame)};
  // The peer is alive, so its slots should keep changing too, unless it reports failed disks.
  if (result.fresh && isCurrentFrame(received)) expectSlots(engine, peer, result.frame);
  applyFrame(engine, peer, received);
  // Receipts give the peer's last writes to the disks and the witness, which our reads must show.
  if (isNewest(peer, result.frame))
    hearReceipts(engine, peer, {
      frame: result.frame,
      isOnLink: result.fresh && isCurrentFrame(received),
    });
  // The peer's reports on third nodes are newer than the heartbeat of ours that it acknowledges. So
  // the time at which we sent that heartbeat is a safe lower bound for their date.
  if (result.fresh && result.frame.sequence === peer.appliedSequence)
    peer.reportedMs = engine.peerView.echoSentMs(peer.name) ?? -Infinity;
  refreshPeer(engine, peer);
}

/** Handles a peer's slot that was just read from a store. */
export function onSlot(engine: Engine, slot: Omit<Input & {readonly type: 'slot'}, 'type'>): void {
  const peer = engine.peers.get(slot.node);
  if (!isConfigured(engine, slot.disk) || peer === undefined) return;
  const {oldEntry = null} = slot;
  if (slot.disk === engine.config.witness?.id) {
    const wasTooOld = isTooOldOnWitness(peer);
    peer.oldWitnessEntry = oldEntry;
    if (isTooOldOnWitness(peer) !== wasTooOld) refreshSkew(engine);
  }
  if (oldEntry !== null) return onOldWitnessEntry(engine, peer, oldEntry);
  const options = {draining: engine.stall.isDraining, ...outSince(engine, peer)};
  const result = engine.peerView.receiveSlot(slot, slot.bytes, engine.nowMs, options);
  refreshDuplicate(engine);
  notePeerGrant(engine, peer);
  noteSlotVersion(engine, peer, {disk: slot.disk, bytes: slot.bytes, got: result});
  // If the peer's daemon hangs, its guard process writes a request for a longer lease into the slot
  // (lease/own-lease.ts). Note whether this slot has one.
  if (mayHoldRequest(slot.bytes)) peer.askedOn.add(slot.disk);
  else peer.askedOn.delete(slot.disk);
  if (result.kind !== 'accepted') return;
  const liveness = result.frames[0];
  if (liveness === undefined) return;
  if (result.isFirstFrame) beginIncarnation(engine, peer, liveness.incarnation);
  if (result.fresh)
    noteSignOfLife(engine, peer, {frame: liveness, pathMs: slotDelayMs(engine, slot.disk)});
  // A slot holds several records, but only the first one says which of our heartbeats the peer has
  // received. Use that value for all records of the slot.
  const heard = acknowledgedSequence(engine, liveness);
  if (result.fresh || heard > 0) notePeerWriteSeen(engine, peer, slot.disk);
  for (const frame of result.frames) applyFrame(engine, peer, {frame, heard});
  if (isNewest(peer, liveness)) hearReceipts(engine, peer, {frame: liveness, isOnLink: false});
  refreshPeer(engine, peer);
}

/**
 * Handles the entry of a peer that runs release 0.6. Any slot of that peer on the witness is
 * outdated. The entry's revision stands in for the slot's version, so that a restore is noticed.
 */
function onOldWitnessEntry(engine: Engine, peer: PeerRuntime, entry: OldWitnessEntry): void {
  const trust = engine.trust.get(engine.config.witness!.id)!;
  // After a downgrade, the slot's last version must not make the entry look old.
  if ((trust.seen.get(peer.name)?.incarnation ?? 0) > 0) trust.seen.delete(peer.name);
  const version = {incarnation: 0, sequence: entry.revision};
  noteVersion(engine, trust, {writer: peer.name, version});
  noteIncarnation(engine, peer, entry.incarnation);
  adoptOldEntry(engine, peer, entry);
}

/** Notes whether another machine uses this node's name. */
export function refreshDuplicate(engine: Engine): void {
  engine.duplicateNode = engine.peerView.isDuplicate(engine.nowMs);
}

/**
 * False if a reload has removed the link. Heartbeats may still arrive on such a link if closing it
 * failed.
 */
function isConfigured({media}: Engine, id: LinkId | DiskId): boolean {
  return media.some((medium) => medium.id === id);
}

/**
 * Handles a sign of life from a peer. This also cancels an operator's confirmation that the peer is
 * dead. `pathMs` is the longest time that the heartbeat can have been under way.
 */
function noteSignOfLife(
  engine: Engine,
  peer: PeerRuntime,
  sign: {readonly frame: Frame; readonly pathMs: number},
): void {
  noteHeartbeat(engine, peer);
  checkFenceAgainstHeartbeat(engine, peer, sign.pathMs);
  noteAcknowledgement(engine, peer, sign.frame);
  noteThirdNodeReports(engine, peer, sign.frame.heard);
}

/**
 * Returns the maximum delay until this node sees what a peer has written to the shared disk, in ms.
 */
function slotDelayMs(engine: Engine, disk: DiskId): number {
  const found = storesOf(engine.config).find((one) => one.id === disk);
  const {delayMs, stallMs} = engine.config.timing;
  // A disk adds the interval between two writes of the slot, and the time for a write and a read.
  return delayMs + stallMs + (found === undefined ? 0 : found.renewMs + 2 * found.ioMs);
}

/** Uses a heartbeat, unless a newer one has already arrived over another link. */
function applyFrame(engine: Engine, peer: PeerRuntime, received: ReceivedFrame): void {
  const {frame} = received;
  if (!isNewest(peer, frame)) return;
  if (frame.sequence > peer.appliedSequence) peer.lastSignOfLifeMs = engine.nowMs;
  peer.appliedSequence = frame.sequence;
  rememberPeer(engine, peer, {frame, isCurrent: isCurrentFrame(received)});
  hearDirectives(engine, peer, {frame, isCurrent: isCurrentFrame(received)});
  // `off` lists the third nodes that the peer knows to have been fenced.
  if (frame.off !== undefined && isCurrentFrame(received)) hearOff(engine, peer, frame);
  applyNodeFlags(engine, peer, received);
  applyServiceReports(engine, peer, received);
  hearHolds(engine, peer, received);
}

/** Resets the data about a peer when the first heartbeat of a new daemon arrives from it. */
function beginIncarnation(engine: Engine, peer: PeerRuntime, incarnation: number): void {
  peer.incarnation = incarnation;
  peer.appliedSequence = 0;
  peer.ackSequence = 0;
  discardStaleShutdown(engine, peer, {isNewDaemon: true});
  // The peer's daemon may have announced maintenance earlier, so restore the end time of that
  // maintenance from our saved data. The heartbeat being handled is not enough: it can be a record
  // on a shared disk that was written before the announcement.
  peer.keepingUntilMs = keptUntilMs(engine, peer.name, incarnation);
  noteIncarnation(engine, peer, incarnation);
  forgetFence(peer);
  forgetPeerWritesSeen(peer);
  peer.complete = false;
  forgetReports(peer);
  forgetReach(engine, peer.name);
  peer.thirdNodeReports.clear();
  peer.guarded.clear();
  peer.daemonSinceMs = engine.nowMs;
  for (const {verdicts, reprobe} of engine.services) {
    verdicts.delete(peer.name);
    reprobe.forget(peer.name);
  }
  // The other daemon was restarted and knows nothing about our services. So our states are sent at
  // once.
  engine.announce = true;
  record(engine, {
    kind: 'peer',
    service: null,
    cause: cause(
      'peer-alive',
      `received the first heartbeat from a newly started daemon on ${peer.name}`,
    ),
    data: {peer: peer.name, incarnation},
  });
}

/** Stores the newest heartbeats that `peer` reports to have received from third nodes. */
function noteThirdNodeReports(engine: Engine, peer: PeerRuntime, heard: readonly Heard[]): void {
  const {nowMs} = engine;
  for (const {peer: hash, incarnation, sequence} of heard) {
    const third = engine.peersByHash.get(hash);
    if (third === undefined || third === peer) continue;
    const known = peer.thirdNodeReports.get(third.name);
    const isFirst = known === undefined || incarnation > known.incarnation;
    const isStale = !isFirst && (incarnation < known.incarnation || sequence <= known.sequence);
    if (isStale) continue;
    // The first report about a daemon may be of any age, so it is no sign of life. A heartbeat has
    // one entry for each link and disk, and entries that arrive together all count as that first
    // report.
    const isHeard = !isFirst && (known.heardMs !== null || known.advancedMs < nowMs);
    const heardMs = isHeard ? nowMs : null;
    peer.thirdNodeReports.set(third.name, {incarnation, sequence, advancedMs: nowMs, heardMs});
    noteIncarnation(engine, third, incarnation);
    noteHeardByOther(engine, third);
  }
}

/** Stores the sequence number of the last heartbeat that the peer has received from us. */
function noteAcknowledgement(engine: Engine, peer: PeerRuntime, frame: Frame): void {
  for (const heard of frame.heard) {
    if (heard.peer !== engine.hash || heard.incarnation !== engine.incarnation) continue;
    if (heard.sequence <= peer.ackSequence) continue;
    peer.ackSequence = heard.sequence;
  }
}
