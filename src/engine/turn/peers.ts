/**
 * Updates what this node knows about its peers from their heartbeats (*frames*), which arrive as
 * network packets or in the peers' *slots* on a heartbeat disk. Only heartbeats that pass all
 * checks are used. When a peer's daemon restarts, and so begins a new incarnation, everything that
 * it reported before is forgotten.
 *
 * A *claim* in this file is a peer's report on one service. The peer state `silent` means
 * unreachable.
 *
 * A heartbeat is `fresh` if it counts as a new sign of life. Its list `heard` acknowledges the
 * heartbeats that its sender has received. The imported functions named `hear...` each pass one
 * part of a heartbeat to the module that is responsible for it.
 */

import type {Frame, Heard} from '../../heartbeat/types.ts';
import type {DiskId, LinkId, NodeName} from '../../base/common/ids.ts';
import {mayHoldRequest} from '../../base/common/lease-request.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {activeStates} from '../../base/common/words.ts';
import {discardTakeoverClaim} from '../proof/arbiter.ts';
import {
  digestPart,
  forgetClaim,
  forgetClaims,
  isSameReport,
  storePeerClaim,
} from '../../state/claims.ts';
import {onPeerReplicaReport} from '../proof/adopt-records.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {checkFenceAgainstHeartbeat} from '../proof/false-off.ts';
import {forgetFence} from '../proof/fence-state.ts';
import {hearOff} from '../proof/reported-off.ts';
import {forgetJudged} from '../proof/verdict-log.ts';
import {hearProbeRequests} from '../service/probe-freshness.ts';
import {keepingMsMax, keptUntilMs, rememberPeer} from './peer-memory.ts';
import {forgetReach, storePeerReach} from '../placement/client-reach.ts';
import {wakeRelated} from '../placement/relations.ts';
import {digestOf, isAlive, type PeerRuntime} from '../../state/peer.ts';
import {isReportedOffAndSilent} from '../../state/fences.ts';
import {countInstances} from '../../state/instances.ts';
import {unguardedOn} from '../../state/guard.ts';
import {hearKeeps} from '../placement/parents-down.ts';
import {heardAgeMs, markAllDirty, markDirty, type Engine} from '../../state/state.ts';
import type {NodeState} from '../../state/view.ts';
import {cedeOwnership} from '../../ownership/epoch.ts';
import {expectSlots, forgetPeerWritesSeen, notePeerWriteSeen} from '../../ownership/slot-trust.ts';
import {
  noteHeardByOther,
  noteIncarnation,
  discardStaleShutdown,
  noteCleanShutdown,
  noteHeartbeat,
} from '../../ownership/endings.ts';
import {hearConfig, notePeerConfigMatch} from '../change/change.ts';
import {hearOrders} from '../orders/exchange.ts';
import {hearReady} from '../readiness/report.ts';
import {storePeerBid} from '../readiness/bid.ts';
import {outSince} from '../../ownership/late-write.ts';
import {noteSlotVersion} from '../media/disk-access.ts';
import {hearReceipts} from '../media/receipts.ts';
import {hearHolds} from '../inventory/holds.ts';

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
  if (result.fresh && isCurrentFrame(received))
    expectSlots(engine, peer, result.frame.flags.diskless);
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

/** Handles a peer's slot that was just read from a heartbeat disk. */
export function onSlot(
  engine: Engine,
  slot: {readonly disk: DiskId; readonly node: NodeName; readonly bytes: Uint8Array},
): void {
  const peer = engine.peers.get(slot.node);
  if (!isConfigured(engine, slot.disk) || peer === undefined) return;
  const options = {draining: engine.stall.isDraining, ...outSince(engine, peer)};
  const result = engine.peerView.receiveSlot(slot, slot.bytes, engine.nowMs, options);
  refreshDuplicate(engine);
  noteSlotVersion(engine, peer, {disk: slot.disk, bytes: slot.bytes, got: result});
  // If the peer's daemon hangs, its guard process writes a request for a longer lease into the slot
  // (proof/own-lease.ts). Note whether this slot has one.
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

/** True if no later heartbeat of the peer has arrived on any link or disk. */
function isNewest({incarnation, appliedSequence}: PeerRuntime, frame: Frame): boolean {
  return frame.incarnation === incarnation && frame.sequence >= appliedSequence;
}

/** Notes whether another machine uses this node's name. A change re-evaluates every service. */
export function refreshDuplicate(engine: Engine): void {
  const isDuplicate = engine.peerView.isDuplicate(engine.nowMs);
  if (isDuplicate !== engine.duplicateNode) markAllDirty(engine);
  engine.duplicateNode = isDuplicate;
}

/**
 * False if a reload has removed the link. Heartbeats may still arrive on such a link if closing it
 * failed.
 */
function isConfigured({media}: Engine, id: LinkId | DiskId): boolean {
  return media.some((medium) => medium.id === id);
}

/**
 * Handles a sign of life from a peer. This also cancels an operator's `ha confirm-dead`. `pathMs`
 * is the longest time that the heartbeat can have been under way.
 */
function noteSignOfLife(
  engine: Engine,
  peer: PeerRuntime,
  sign: {readonly frame: Frame; readonly pathMs: number},
): void {
  noteHeartbeat(engine, peer);
  discardTakeoverClaim(engine, peer.name);
  checkFenceAgainstHeartbeat(engine, peer, sign.pathMs);
  noteAcknowledgement(engine, peer, sign.frame);
  noteThirdNodeReports(engine, peer, sign.frame.heard);
}

/**
 * Returns the maximum delay until this node sees what a peer has written to the shared disk, in ms.
 */
function slotDelayMs(engine: Engine, disk: DiskId): number {
  const found = engine.config.disks.find((one) => one.id === disk);
  const {delayMs, stallMs} = engine.config.timing;
  return delayMs + stallMs + (found === undefined ? 0 : found.renewMs + 2 * found.ioMs);
}

/** Uses a heartbeat, unless a newer one has already arrived over another link. */
function applyFrame(engine: Engine, peer: PeerRuntime, received: ReceivedFrame): void {
  const {frame} = received;
  if (!isNewest(peer, frame)) return;
  if (frame.sequence > peer.appliedSequence) peer.lastSignOfLifeMs = engine.nowMs;
  peer.appliedSequence = frame.sequence;
  rememberPeer(engine, peer, {frame, isCurrent: isCurrentFrame(received)});
  hearOrders(engine, peer, {frame, isCurrent: isCurrentFrame(received)});
  if (frame.off !== undefined && isCurrentFrame(received)) hearOff(engine, peer, frame);
  applyNodeFlags(engine, peer, received);
  applyServiceReports(engine, peer, received);
  hearHolds(engine, peer, received);
}

/**
 * A heartbeat from a peer. `heard` is the sequence number of the last heartbeat that the peer had
 * received from us, or 0 if it had received none.
 */
interface ReceivedFrame {
  readonly frame: Frame;
  readonly heard: number;
}

/**
 * True if the heartbeat was certainly sent after this daemon started, because it acknowledges one
 * of this daemon's heartbeats. Any other heartbeat may be stale. For example, it may announce the
 * shutdown of a node that has been started again since.
 */
function isCurrentFrame({heard}: ReceivedFrame): boolean {
  return heard > 0;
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
  forgetClaims(peer);
  forgetReach(engine, peer.name);
  peer.thirdNodeReports.clear();
  peer.guarded.clear();
  peer.daemonSinceMs = engine.nowMs;
  for (const {verdicts, reprobe} of engine.services) {
    verdicts.delete(peer.name);
    reprobe.forget(peer.name);
  }
  markAllDirty(engine);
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
    if (!isFirst && (incarnation < known.incarnation || sequence <= known.sequence)) continue;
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

/**
 * Stores the sequence number of the last heartbeat that the peer has received from us, and wakes
 * the services that are waiting for an acknowledgement.
 */
function noteAcknowledgement(engine: Engine, peer: PeerRuntime, frame: Frame): void {
  for (const heard of frame.heard) {
    if (heard.peer !== engine.hash || heard.incarnation !== engine.incarnation) continue;
    if (heard.sequence <= peer.ackSequence) continue;
    peer.ackSequence = heard.sequence;
    for (const service of engine.services) {
      const waits = service.state === 'START_READY' && service.announcement.sequence > 0;
      if (waits && heard.sequence >= service.announcement.sequence) markDirty(engine, service);
      const awaitsReport = service.waiting?.reason === 'quorum-wait' && frame.lease !== undefined;
      if (awaitsReport || service.lease.suspension !== null) markDirty(engine, service);
    }
  }
}

/** Stores what a heartbeat says about the peer as a whole, such as a freeze or a shutdown. */
function applyNodeFlags(engine: Engine, peer: PeerRuntime, received: ReceivedFrame): void {
  const {frame} = received;
  const {flags} = frame;
  const leaving = flags.leaving || flags.keeping;
  const same =
    peer.frozen === flags.frozen &&
    peer.drained === flags.drained &&
    peer.unfit === flags.unfit &&
    peer.leaving === leaving &&
    peer.configDigest === digestOf(peer, frame);
  if (!same) markAllDirty(engine);
  const hasFreezeChanged = peer.frozen !== flags.frozen;
  peer.frozen = flags.frozen;
  peer.drained = flags.drained;
  peer.unfit = flags.unfit;
  peer.leaving = leaving;
  // `wantAll` asks us to send the states of all our services at once.
  engine.isResendRequested ||= flags.wantAll;
  if (peer.lacksClaims && !flags.wantAll && engine.isPartial) markAllDirty(engine);
  peer.lacksClaims = flags.wantAll;
  peer.decisionAgeMs = frame.decisionAgeMs;
  peer.configDigest = digestOf(peer, frame);
  hearConfig(engine, peer, frame);
  // With `keeping` (`ha daemon stop --keep`), `leaseMs` carries the length of the maintenance
  // instead.
  if (!flags.keeping) peer.leaseMs = frame.leaseMs;
  peer.watchdogMs = frame.watchdogMs;
  peer.guard = frame.guard ?? null;
  peer.storesClaims = frame.storesClaims === true;
  peer.lease = frame.lease ?? null;
  if (peer.guard !== 'partial') peer.guarded.clear();
  // Apply a changed freeze to all services now, because this heartbeat may not list them all.
  for (const service of hasFreezeChanged ? engine.services : []) {
    const outlives = unguardedOn(peer, service.config.name);
    if (service.holders.hearOutlives(peer.name, outlives, isCurrentFrame(received)))
      persistChanged(engine, service);
  }
  peer.peerPort = frame.peerPort;
  peer.load = frame.load;
  if (flags.leaving && isCurrentFrame(received)) noteCleanShutdown(engine, peer);
  if (flags.keeping && peer.keepingUntilMs === null) {
    peer.keepingUntilMs = engine.nowMs + Math.min(frame.leaseMs, keepingMsMax);
    markAllDirty(engine);
  }
}

/**
 * Returns the highest sequence number of our own heartbeats that the sender of `frame` reports to
 * have received. 0 if it reports none from this daemon.
 */
function acknowledgedSequence(engine: Engine, frame: Frame): number {
  let most = 0;
  for (const {peer, incarnation, sequence} of frame.heard) {
    const isOurs = peer === engine.hash && incarnation === engine.incarnation;
    if (isOurs && sequence > most) most = sequence;
  }
  return most;
}

/** Stores the peer's reports on its services, and queues those that changed for re-evaluation. */
function applyServiceReports(engine: Engine, peer: PeerRuntime, received: ReceivedFrame): void {
  const {frame, heard} = received;
  const node = peer.name;
  const isCurrent = isCurrentFrame(received);
  for (const claim of frame.claims) {
    const service = engine.byHash.get(claim.service);
    if (service === undefined) continue;
    // Update `holders`, which remembers where the service may still be running. That is the peer
    // that last ran it, and any peer that has it frozen or failed to stop it (a *latch*). Each
    // method returns true if it has changed something that must be saved.
    const {holders, config} = service;
    const report = {node, isCurrent, state: claim.state, isClone: config.flex !== undefined};
    if (holders.hearLatch(report)) persistChanged(engine, service);
    const isNewHolder = holders.hearHolder(report);
    // Pass on the other parts of the report: probe requests, replication, dependent services,
    // client reachability, readiness, and the peer's candidacy for primary.
    hearProbeRequests(engine, service, {peer, claim, heard});
    onPeerReplicaReport(engine, service, {peer, claim, isCurrent});
    if (isCurrent) hearKeeps(engine, service, {peer, claim});
    storePeerReach(engine, service, {peer, word: claim.reach});
    hearReady(engine, service, {node: peer.name, claim: claim.ready});
    if (claim.bid !== undefined) storePeerBid(engine, service, peer.name, claim.bid);
    // Track whether the service would keep running on the peer after the peer's lease has expired
    // (`outlives`), because it is frozen there or the peer's guard process cannot end it.
    if (claim.unguarded === true) peer.guarded.delete(service.config.name);
    else if (peer.guard === 'partial') peer.guarded.add(service.config.name);
    const outlives = unguardedOn(peer, config.name);
    const hasOutlastingChanged = holders.hearOutlasting(report, outlives);
    // `isUnseen` means that this node began without saved state, and has not seen the service run.
    const isSeen = service.isUnseen && isCurrent && activeStates.includes(claim.state);
    service.isUnseen &&= !isSeen;
    const mustSave =
      holders.hearOutlives(node, outlives, isCurrent) ||
      isNewHolder ||
      hasOutlastingChanged ||
      isSeen;
    // The remaining steps are needed only if the report differs from the peer's previous one.
    const known = peer.claims.get(service.config.name);
    engine.areHoldsStale ||= isNewHolder && engine.holds.length > 0;
    const hasSameFlags = known?.unable === claim.unable && known.unseen === claim.unseen;
    if (hasSameFlags && isSameReport(known, claim)) {
      if (mustSave) persistChanged(engine, service);
      continue;
    }
    const {state, epoch, owner, handTo, unable, unseen} = claim;
    const sinceMs = known?.state === state ? known.sinceMs : engine.nowMs;
    storePeerClaim(peer, service, {
      state,
      epoch,
      owner,
      handTo,
      unable,
      sinceMs,
      ...(unseen && {unseen}),
    });
    engine.guard.followsLeases = true;
    // A higher epoch means that the service was started elsewhere, so this node is not its owner.
    const isNewEpoch = epoch > service.epoch;
    if (isNewEpoch) {
      cedeOwnership(service, epoch);
      engine.claimsDigest = null;
    }
    if (isNewEpoch || mustSave) persistChanged(engine, service);
    // A node that is about to start a service waits for our acknowledgement, so send a heartbeat at
    // once.
    if (state === 'START_READY') engine.announce = true;
    if (known?.state !== state) wakeRelated(engine, service.config.name);
    markDirty(engine, service);
  }
  if (peer.claims.size > frame.claimsTotal) forgetRemovedServices(engine, peer, frame);
  peer.claimsTotal = frame.claimsTotal;
  peer.claimsDigest = frame.claimsDigest;
  // We have all of the peer's reports if our checksum of them matches the one that it sent.
  peer.complete = peer.knownDigest === frame.claimsDigest;
}

/**
 * Forgets a peer's reports on removed services that it no longer has. A node stops reporting a
 * removed service once it has stopped it, so if we missed that stop, its last report would remain
 * forever. The reports are dropped only if the peer's checksum confirms that they are gone.
 */
function forgetRemovedServices(engine: Engine, peer: PeerRuntime, frame: Frame): void {
  if (peer.configDigest !== engine.config.digest) return;
  const dropped = engine.services.filter(
    ({config, hash}) =>
      config.removed === true &&
      peer.claims.has(config.name) &&
      !frame.claims.some(({service}) => service === hash),
  );
  const parts = dropped.map(({config, hash}) => digestPart(hash, peer.claims.get(config.name)!));
  const rest = parts.reduce((sum, part) => (sum - part) >>> 0, peer.knownDigest);
  if (rest !== frame.claimsDigest) return;
  for (const service of dropped) {
    forgetClaim(peer, service.config.name, service.hash);
    markDirty(engine, service);
  }
}

/**
 * Determines a peer's state from its links and disks. If the state changes, all services are
 * re-evaluated.
 */
export function refreshPeer(engine: Engine, peer: PeerRuntime): void {
  // After a stall, do not update a peer's state until all queued packets have been read.
  if (engine.stall.isDraining) return;
  discardStaleShutdown(engine, peer);
  const wasProven = peer.proven;
  const next = nodeStateOf(engine, peer);
  if (peer.proven && !peer.wasEverConnected) peer.wasEverConnected = true;
  if (next === 'alive' || next === 'degraded') notePeerConfigMatch(engine, peer);
  if (wasProven !== peer.proven) markAllDirty(engine);
  const isYoung = engine.peerView.youngMs(peer.name, engine.nowMs) > 0;
  // `isYoung` means that the peer's daemon has just restarted, and the old daemon could still be
  // running. We do not acknowledge the peer's heartbeats during that period. Once it is over, send
  // the acknowledgement at once.
  if (peer.isYoung && !isYoung) engine.announce = true;
  peer.isYoung = isYoung;
  // Always pass through `silent`, because readers of the journal date a failure by that record. A
  // fence device can report a peer as off before its dead time has passed.
  if (next === 'dead' && isAlive(peer)) enterState(engine, peer, 'silent');
  if (next !== peer.state) enterState(engine, peer, next);
}

/** Changes a peer's state, and records and logs the change. */
function enterState(engine: Engine, peer: PeerRuntime, next: NodeState): void {
  const from = peer.state;
  peer.state = next;
  peer.stateSinceMs = engine.nowMs;
  if (next === 'silent') forgetJudged(peer);
  markAllDirty(engine);
  const why = cause(stateReason(next, peer), `${peer.name} ${from} -> ${next}`);
  record(engine, {
    kind: 'peer',
    service: null,
    cause: why,
    data: {peer: peer.name, from, to: next, ...lastKnownServices(engine, peer)},
  });
  // A peer is briefly `degraded` whenever two daemons start, because heartbeats arrive in only one
  // direction at first. That is normal, so warn about `degraded` only if the peer was `alive`
  // before.
  const bad = next === 'silent' || (next === 'degraded' && from === 'alive');
  notice(engine, bad ? 'warning' : 'info', null, why);
}

/**
 * Computes a peer's state. It also sets `peer.proven`, which means that heartbeats travel in both
 * directions on at least one link or disk.
 */
function nodeStateOf(engine: Engine, peer: PeerRuntime): NodeState {
  let anyFresh = false;
  let allUp = true;
  let allSilent = true;
  peer.proven = false;
  if (isReportedOffAndSilent(engine, peer) && !peer.left) return 'dead';
  const {nowMs} = engine;
  const tracks = engine.peerView.tracksOf(peer.name);
  for (let index = 0; index < tracks.length; index += 1) {
    const track = tracks[index]!;
    const fresh = track.isFresh(nowMs);
    anyFresh ||= fresh;
    if (fresh && track.isProven(nowMs)) peer.proven = true;
    if (!track.isUp(nowMs)) allUp = false;
    const watchedMs = nowMs - engine.media[index]!.watchedSinceMs;
    if (watchedMs < track.medium.deadMs && !track.isGivenUp) allSilent = false;
  }
  if (peer.left) return 'left';
  if (anyFresh) return peer.proven && allUp ? 'alive' : 'degraded';
  if (peer.confirmedDead !== null || peer.fence.state === 'confirmed') return 'dead';
  if (peer.incarnation === 0 && !allSilent) return 'joining';
  // A peer only becomes `silent` after we have listened on every link and disk for a full dead time
  // (`allSilent`). Until then, for example just after a stall, the peer keeps its state.
  return allSilent || peer.state === 'silent' ? 'silent' : peer.state;
}

/** Returns the reason code that the journal gives for a peer's new state. */
function stateReason(state: NodeState, {proven, confirmedDead}: PeerRuntime): ReasonCode {
  switch (state) {
    case 'alive':
    case 'joining':
      return 'peer-alive';
    case 'degraded':
      return proven ? 'links-degraded' : 'one-way';
    case 'silent':
      return 'peer-not-proven-dead';
    case 'left':
      return 'clean-leave';
    case 'dead':
      return confirmedDead === null ? 'fenced' : 'operator-confirmed-dead';
  }
}

/** The maximum number of service names in one journal record, so that it fits the line limit. */
const serviceNamesMax = 300;

/**
 * Returns journal fields that say which services an unreachable peer was running, and for how long.
 * They go into our journal because the peer's own journal cannot be read.
 */
function lastKnownServices(engine: Engine, peer: PeerRuntime): Record<string, unknown> {
  if (peer.state !== 'silent' && peer.state !== 'dead') return {};
  const ageMs = heardAgeMs(engine, peer);
  if (ageMs === null) return {};
  const ran = [...peer.claims].filter(([, {state}]) =>
    ['STARTING', 'STARTED', 'FROZEN_START'].includes(state),
  );
  const heard = {heardAgeMs: Math.round(ageMs)};
  if (ran.length > serviceNamesMax) return heard;
  const ranAgesMs = ran.map(([, {state, sinceMs}]) =>
    state === 'STARTING' ? 0 : Math.round(engine.nowMs - sinceMs),
  );
  // `goOn` lists the clones (`flex`) that still have an instance running elsewhere.
  const goOn = ran.flatMap(([name]) => {
    const service = engine.byName.get(name);
    return service?.config.flex && countInstances(engine, service).up.length > 0 ? name : [];
  });
  return {...heard, ran: ran.map(([name]) => name), ranAgesMs, ...(goOn.length > 0 && {goOn})};
}
