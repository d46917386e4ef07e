/**
 * Decides which heartbeats (*frames*) this node sends, and when. It sends one per interval on every
 * link, and three in quick succession after a change. It also decides when this node writes its
 * *slot*, its own area on each store, which renews its lease.
 *
 * A heartbeat carries this node's report on each service. If there is no room for all services,
 * those that have changed come first, and `isPartial` is set.
 *
 * Besides the regular heartbeat, there are three reasons to send:
 * - A change (*news*). Another module sets `engine.announce`, and the change is sent at once unless
 *   it exceeds a rate limit.
 * - A repetition of the last change, in case its packet was lost. `engine.burst` holds the times.
 * - A *full report*, which is a series of heartbeats that covers all services. A node asks for one
 *   with the flag `wantAll` in its heartbeats, for example because it lacks some of a peer's
 *   service states. On the peer, that sets `engine.isResendRequested`.
 *
 * Heartbeats also distribute the operators' cluster-wide directives, such as freezes. Each
 * heartbeat has their checksum. Changed directives are packed into a *parcel*, which is sent one
 * *piece* per heartbeat (directives/exchange.ts).
 */

import {encodeFrame} from '../../heartbeat/encode-frame.ts';
import {reportsMax, recordBytes} from '../../heartbeat/layout.ts';
import {encodeSlot} from '../../heartbeat/slot.ts';
import type {
  Frame,
  DirectivesPiece,
  DirectivesReport,
  ServiceReport,
} from '../../heartbeat/types.ts';
import type {DiskId, LinkId} from '../../base/common/ids.ts';
import {frameBytesMax} from '../../base/common/limits.ts';
import {ownReport, ownDigest} from '../../state/reports.ts';
import {isInGrace} from './stall.ts';
import type {Engine, MediumRuntime, NewsRuntime} from '../../state/state.ts';
import {guardFlags} from '../guard/guard-abilities.ts';
import {announcedLeaseMs} from '../lease/last-node.ts';
import {awaitsReports} from '../lease/check-for-request.ts';
import {leaseFlags} from '../lease/own-lease.ts';
import {requestBlocks, requestBytes} from '../../base/common/lease-request.ts';
import {hasShortLease} from '../../config/times/short-lease.ts';
import {offReports} from '../fencing/reported-off.ts';
import {announcedWatchdogMs} from '../guard/watchdog.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isDiskless} from '../../ownership/slot-trust.ts';
import {proposalReport} from '../change/change.ts';
import {hashName} from '../../base/common/hash.ts';
import {nextPiece, notePieceSent, parcelDue} from '../directives/exchange.ts';
import {disqualifiedStores, takeReceipts} from '../stores/receipts.ts';
import {heldReport} from '../inventory/hold-reports.ts';
import {storesOf} from '../../lease/groups.ts';

/**
 * After a change, the heartbeat is repeated at these offsets (in ms). If the first packet is lost,
 * the peers need not wait for the next regular heartbeat.
 */
const burstOffsetsMs = [5, 20];
/**
 * The shortest time between two full reports of our service states, in ms. A node that is missing
 * some of our states asks for a full report. Without this pause, two nodes could keep triggering
 * each other's reports.
 */
const fullReportGapMs = 50;
/**
 * A full report of our service states is split into at most this many heartbeat packets. That is
 * enough for the maximum number of services.
 */
const fullFramesMax = 16;
/** The number of service states per packet that is assumed when a full report is planned. */
const servicesPerFrameEstimate = 70;

/** This many changes are sent without a delay. Further changes are collected first. */
const unbatchedChangesMax = 16;
/**
 * Returns for how many ms changes are batched. The time grows with the number of services, because
 * each of them makes a heartbeat more expensive to build.
 */
const changeBatchMs = ({services}: Engine): number => Math.max(5, services.length / 25);

/**
 * Sends a heartbeat if one is due: the regular one, one that announces or repeats a change, or a
 * full report that a peer has asked for. It also writes the disk slots that are due. Returns true
 * if a heartbeat was due.
 */
export function sendDue(engine: Engine): boolean {
  const {nowMs} = engine;
  const isBeatDue = nowMs >= engine.nextBeatMs;
  const isRepeatDue = engine.burst.length > 0 && nowMs >= engine.burst[0]!;
  const isFullReportDue = takeFullReportRequest(engine);
  const hasChanges = takePendingChanges(engine);
  if (hasChanges) engine.burst = burstOffsetsMs.map((offsetMs) => nowMs + offsetMs);
  else if (isRepeatDue) engine.burst.shift();
  const sends = isBeatDue || isRepeatDue || isFullReportDue || hasChanges;
  // `readsAgain` means that the shared disks must be read again. We trigger a write for that,
  // because the disk process has no separate read request: it reads all slots after every write.
  const needsDiskRead = engine.readsAgain || (isBeatDue && needsStatesToResume(engine));
  const writesAllSlots = hasChanges || isFullReportDue || needsDiskRead;
  // Write a routine slot update before the network heartbeat, so that it has the lower sequence
  // number. A peer that reads the slot late then does not take it for a more recent sign of life.
  if (isBeatDue && !writesAllSlots && hasShortLease(engine.config))
    writeSlots(engine, nextBeat(engine));
  if (sends) {
    sendOnProposedLinks(engine);
    sendOnLinks(engine, isFullReportDue);
  }
  writeSlots(engine, writesAllSlots ? Infinity : nowMs);
  engine.readsAgain = false;
  if (isBeatDue) engine.nextBeatMs = nextBeat(engine);
  return sends;
}

/**
 * Returns true if a peer's request for a full report is to be answered now, and if so clears the
 * request and starts the pause before the next full report.
 */
function takeFullReportRequest(engine: Engine): boolean {
  if (!engine.isResendRequested || engine.nowMs < engine.answerFromMs) return false;
  engine.isResendRequested = false;
  engine.answerFromMs = engine.nowMs + fullReportGapMs;
  return true;
}

/**
 * Returns the rate limit for sending changes, a token bucket in which `credit` is the number of
 * changes that may be sent at once.
 */
export function createNews(nowMs: number): NewsRuntime {
  return {credit: unbatchedChangesMax, creditMs: nowMs};
}

/** Returns when the batched changes will be sent, or Infinity if there are none. */
export function newsDueMs(engine: Engine): number {
  const {announce, news} = engine;
  return announce ? news.creditMs + (1 - news.credit) * changeBatchMs(engine) : Infinity;
}

/**
 * Returns true if pending changes are to be sent now, and if so counts them against the rate limit.
 * One heartbeat per change would cost too much if a thousand services change in a row. So the first
 * few changes are sent at once, and later ones are batched for a few ms.
 */
function takePendingChanges(engine: Engine): boolean {
  const {news, nowMs} = engine;
  if (!engine.announce || nowMs < newsDueMs(engine)) return false;
  const earned = (nowMs - news.creditMs) / changeBatchMs(engine);
  news.credit = Math.min(unbatchedChangesMax, news.credit + earned) - 1;
  news.creditMs = nowMs;
  engine.announce = false;
  return true;
}

/**
 * Returns the time of the next regular heartbeat. A late heartbeat does not delay the next one, and
 * missed heartbeats are not repeated.
 */
function nextBeat(engine: Engine): number {
  const {beatMs} = engine.config.timing;
  const next = engine.nextBeatMs + beatMs;
  return next > engine.nowMs ? next : engine.nowMs + beatMs;
}

/**
 * Sends heartbeats on the links that only a proposed configuration has. A peer that has already
 * activated that configuration receives them as ordinary heartbeats.
 */
function sendOnProposedLinks(engine: Engine): void {
  // `extraLinks` lists those links.
  for (const link of engine.change.extraLinks) {
    const services = selectServices(engine, reportsMax(frameBytesMax));
    const reports = services.map((service) => ownReport(engine, service));
    const frame = nextFrame(engine, {hash: hashName(link.id)}, reports);
    const {bytes} = encodeFrame(frame, {budgetBytes: frameBytesMax, auth: engine.auth});
    engine.out.push({type: 'send-beside', link, bytes});
  }
}

/**
 * Sends a heartbeat on every network link. For a full report, it sends as many rounds of heartbeats
 * as are needed for all service states, and for the rest of an urgent parcel.
 */
function sendOnLinks(engine: Engine, isFullReport: boolean): void {
  const fullReportFrames = Math.ceil(engine.services.length / servicesPerFrameEstimate) + 1;
  const stateRounds = isFullReport ? Math.min(fullFramesMax, fullReportFrames) : 1;
  const due = engine.config.links.length === 0 ? null : parcelDue(engine);
  const parcel = due?.isUrgent === true ? due.parcel : null;
  // A receipt identifies our last write to a store, so that the
  // peers can check that they read the same data.
  const receipts = takeReceipts(engine);
  for (let round = 1; round <= stateRounds + fullFramesMax; round += 1) {
    const directives = directivesReport(
      engine,
      parcel === null ? null : nextPiece(parcel, 'links'),
    );
    // Extra heartbeats that are sent only for the parcel can omit the services. This is safe once
    // our heartbeats are partial anyway, because the peers then expect services to be missing.
    const omitsServices = round > stateRounds && engine.isPartial;
    const services = omitsServices ? [] : selectServices(engine, reportsMax(frameBytesMax));
    const {reportsWritten, pieceWritten} = sendRound(engine, services, {directives, receipts});
    noteReportsSent(engine, services, reportsWritten);
    const hasMorePieces = parcel !== null && notePieceSent(parcel, 'links', pieceWritten);
    const areStatesSent = round >= stateRounds || reportsWritten >= engine.services.length;
    if (areStatesSent && !(isFullReport && hasMorePieces)) break;
  }
}

/**
 * Sends one heartbeat with the states of `services` on each network link. Returns how many of these
 * states, and how much of the parcel's piece, have fitted into it.
 */
function sendRound(
  engine: Engine,
  services: readonly ServiceRuntime[],
  extras: Pick<Frame, 'directives' | 'receipts'>,
): {readonly reportsWritten: number; readonly pieceWritten: number} {
  const reports = services.map((service) => ownReport(engine, service));
  let fitted = {reportsWritten: 0, pieceWritten: 0};
  for (const medium of engine.media) {
    if (medium.kind !== 'link') continue;
    const frame = nextFrame(engine, medium, reports);
    Object.assign(frame, extras, offReports(engine), engine.forecasts.fields);
    const encoded = encodeFrame(frame, {budgetBytes: frameBytesMax, auth: engine.auth});
    fitted = encoded;
    engine.isPartial ||= encoded.reportsWritten < engine.services.length;
    engine.out.push({type: 'send', link: medium.id as LinkId, bytes: encoded.bytes});
    medium.sentMs = engine.nowMs;
  }
  return fitted;
}

/**
 * Returns the heartbeat field with the checksum of our directives, and optionally a piece of them.
 */
function directivesReport({standing}: Engine, piece: DirectivesPiece | null): DirectivesReport {
  return {digest: standing.record.digest, ...(piece !== null && {piece})};
}

/**
 * Writes our slot on each store whose next write is due by `untilMs`.
 *
 * Normally, a service state is marked as sent only by a network heartbeat. In a cluster without
 * network links, writing the state to a disk marks it as sent.
 */
function writeSlots(engine: Engine, untilMs: number): void {
  const hasNoLinks = engine.config.links.length === 0;
  for (const medium of engine.media) {
    if (medium.kind !== 'disk' || untilMs < medium.nextWriteMs) continue;
    const disk = storesOf(engine.config).find((entry) => entry.id === medium.id);
    if (disk === undefined) continue;
    medium.nextWriteMs = engine.nowMs + disk.renewMs;
    // With `lease = short`, the end of the slot is reserved (see `padToEraseGuardRequest`).
    const slotBlocks = disk.slotBlocks - (hasShortLease(engine.config) ? requestBlocks : 0);
    const services = selectServices(engine, slotBlocks * reportsMax(recordBytes));
    const reports = services.map((service) => ownReport(engine, service));
    const frame = nextFrame(engine, medium, reports);
    const due = parcelDue(engine);
    const parcel = due && {piece: nextPiece(due.parcel, medium.id), isUrgent: due.isUrgent};
    const slot = encodeSlot(frame, {slotBlocks, auth: engine.auth, ...parcel});
    if (due !== null) notePieceSent(due.parcel, medium.id, slot.pieceWritten);
    // `reportsAtOnce` states fit into the slot's first record, and `reportsWritten` into the slot.
    const {reportsWritten, reportsAtOnce} = slot;
    const bytes = padToEraseGuardRequest(engine, medium, slot.bytes);
    engine.isPartial ||= reportsAtOnce < engine.services.length;
    medium.isCramped = reportsWritten < engine.services.length;
    if (hasNoLinks) noteReportsSent(engine, services, reportsWritten);
    const {sequence} = frame;
    engine.out.push({type: 'write-slot', disk: medium.id as DiskId, bytes, sequence});
  }
}

/**
 * Returns the bytes to write to our slot. While the daemon hangs, the guard process may write a
 * request for a longer lease at the end of the slot (lease/own-lease.ts). Once the slot carries the
 * daemon's own request, the bytes are padded with zeros to erase the guard's.
 */
function padToEraseGuardRequest(
  engine: Engine,
  medium: MediumRuntime,
  bytes: Uint8Array,
): Uint8Array {
  const {ownLease, grants, config} = engine;
  // `isAsked` means that the guard's request is in the slot.
  if (medium.isAsked !== true || grants.isShortFor(medium.id) || !hasShortLease(config))
    return bytes;
  ownLease.clearedSequence = engine.sequence;
  const whole = new Uint8Array(bytes.length + requestBytes);
  whole.set(bytes);
  return whole;
}

/** Creates the next heartbeat, with a new sequence number. */
function nextFrame(
  engine: Engine,
  medium: Pick<MediumRuntime, 'hash'>,
  reports: readonly ServiceReport[],
): Frame {
  const {facts, config} = engine;
  engine.sequence += 1;
  engine.peerView.noteSent(engine.sequence, engine.nowMs);
  return {
    sender: engine.hash,
    medium: medium.hash,
    incarnation: engine.incarnation,
    nonce: engine.nonce,
    sequence: engine.sequence,
    flags: {
      leaving: engine.leaving === 'gone',
      keeping: engine.leaving === 'keeping',
      frozen: facts.frozen !== null || facts.clusterFrozen !== null,
      drained: facts.drained !== null,
      // This asks the peers for a full report. `isInGrace` is true just after this daemon stalled.
      wantAll:
        lacksPeerStates(engine) ||
        isInGrace(engine) ||
        needsStatesToResume(engine) ||
        awaitsReports(engine),
      unfit:
        engine.leaving === 'stopping' || engine.stall.isDraining || engine.storageFault !== null,
      diskless: isDiskless(engine),
    },
    // This is how late the engine is running, limited to the 16 bits of the field.
    decisionAgeMs: Math.min(65_535, Math.max(0, Math.round(engine.nowMs - engine.dueMs))),
    configDigest: config.digest,
    reportsDigest: ownDigest(engine),
    reportsTotal: engine.services.length,
    // When the daemon exits for maintenance (`keeping`), it has no lease to announce. The field
    // then carries the duration of the maintenance instead.
    leaseMs: engine.leaving === 'keeping' ? engine.keepMs : announcedLeaseMs(engine),
    watchdogMs: announcedWatchdogMs(engine),
    // A peer of release 0.6 refuses a node without `storesClaims`, and this release refuses one
    // without `receipts` (state/peer-release.ts).
    storesClaims: true,
    receipts: disqualifiedStores(engine),
    directives: directivesReport(engine, null),
    peerPort: config.peerPort.get(engine.node) ?? 0,
    load: engine.load,
    heard: engine.peerView.heardList(engine.nowMs),
    reports,
    ...(config.witness !== null && {usesWitnessSlots: true}),
    ...guardFlags(engine),
    ...leaseFlags(engine),
    ...proposalReport(engine),
    ...heldReport(engine),
  };
}

/**
 * True if this node is still missing some service states of a peer, and should ask for them. Peers
 * with a different configuration are ignored. They may have services that are unknown here, so this
 * node would never get a complete set and would keep asking.
 */
function lacksPeerStates(engine: Engine): boolean {
  for (const peer of engine.peers.values()) {
    const isHeard = peer.incarnation !== 0 && peer.state !== 'silent';
    if (isHeard && !peer.complete && peer.configDigest === engine.config.digest) return true;
  }
  return false;
}

/**
 * Returns true if the peers and the disks should be asked for their state now, because a service
 * that was suspended (paused) when our lease expired may be able to resume. They are asked right
 * after the suspension and at each heartbeat.
 */
function needsStatesToResume({services, nowMs, config, nextBeatMs}: Engine): boolean {
  const isQueryDue = ({lease, sinceMs}: ServiceRuntime): boolean =>
    lease.suspension !== null && (nowMs >= nextBeatMs || nowMs - sinceMs < config.timing.beatMs);
  return services.some(isQueryDue);
}

/**
 * Selects at most `count` services whose states go into the next heartbeat. Changed services come
 * first, beginning with the changes that were sent least often. The remaining room is filled with
 * unchanged services, round-robin.
 */
function selectServices(engine: Engine, count: number): readonly ServiceRuntime[] {
  const {services, rotation} = engine;
  const changed = services.filter((service) => service.announceLeft > 0);
  changed.sort((left, right) => right.announceLeft - left.announceLeft);
  const next = changed.slice(0, count);
  for (let step = 0; step < services.length && next.length < count; step += 1) {
    const service = services[(rotation + step) % services.length]!;
    if (service.announceLeft === 0) next.push(service);
  }
  return next;
}

/**
 * Records that the first `written` of `services` were sent, and schedules further heartbeats if
 * some changes still have to be repeated.
 */
function noteReportsSent(
  engine: Engine,
  services: readonly ServiceRuntime[],
  written: number,
): void {
  for (let index = 0; index < written; index += 1) {
    const service = services[index]!;
    // `announceLeft` counts the heartbeats in which a change still has priority. `rotation` is
    // where the round-robin over the unchanged services continues.
    if (service.announceLeft > 0) service.announceLeft -= 1;
    else engine.rotation = (service.index + 1) % engine.services.length;
    // Remember which heartbeat has carried the state and the report on the local replica, so that a
    // peer's acknowledgement of that heartbeat shows that it knows them.
    service.announcement.noteSent(engine.sequence);
    if (service.replication.sent !== null) service.replication.sent.sequence ||= engine.sequence;
  }
  if (engine.services.some((service) => service.announceLeft > 0) && engine.burst.length === 0) {
    engine.burst = burstOffsetsMs.map((offsetMs) => engine.nowMs + offsetMs);
  }
}
