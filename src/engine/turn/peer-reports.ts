/**
 * Stores what a peer's newest heartbeat (a *frame*) says about that node and its services.
 *
 * A heartbeat may have room for only some of the peer's reports on its services. It therefore also
 * carries their total number and a checksum of all of them. The content is applied in these steps:
 * 1. `applyNodeFlags` stores what concerns the whole node, such as a freeze, a drain, a shutdown
 *    and its configuration digest.
 * 2. For each report, `applyServiceReports` updates `holders`, which remembers where the service
 *    may still run, and whether it would *outlive* the peer's lease, that is, keep running after
 *    the lease has expired. The report's optional parts go to the modules that use them.
 * 3. If the report differs from the previous one, it is stored, and the service is queued for
 *    evaluation (`markDirty`).
 * 4. The checksum of the stored reports is compared with the peer's. If they match, this node knows
 *    the state of every service on the peer (`peer.complete`).
 *
 * For example, node2 has taken `web` over and reports it as STARTED in epoch 8, while node1 knows
 * only epoch 7. The *epoch* grows with each start of a service, so in step 3 node1 stops regarding
 * itself as the owner, and saves the new epoch.
 *
 * A heartbeat is *current* if it was certainly sent after this daemon started. The *guard* is the
 * process that suspends or stops a node's services when its lease expires.
 */

import type {Frame, ServiceReport} from '../../heartbeat/types.ts';
import {activeStates} from '../../base/common/words.ts';
import {digestPart, forgetReport, isSameReport, storePeerReport} from '../../state/reports.ts';
import {onPeerReplicaReport} from '../replication/adopt-records.ts';
import {persistChanged} from '../../state/emit.ts';
import {hearProbeRequests} from '../service/probe-freshness.ts';
import {keepingMsMax} from './peer-memory.ts';
import {storePeerReach} from '../placement/client-reach.ts';
import {wakeRelated} from '../placement/relations.ts';
import {digestOf} from '../../state/peer-release.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Report} from '../../state/holders.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {unguardedOn} from '../../state/guard.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {cedeOwnership} from '../../ownership/epoch.ts';
import {noteCleanShutdown} from '../../ownership/endings.ts';
import {hearConfig} from '../change/change.ts';
import {hearStarts} from '../readiness/start-times.ts';
import {hearReady} from '../readiness/report.ts';
import {storePeerBid} from '../readiness/bid.ts';
import {type ReceivedFrame, isCurrentFrame} from './received-frame.ts';

/** Stores what a heartbeat says about the peer as a whole, such as a freeze or a shutdown. */
export function applyNodeFlags(engine: Engine, peer: PeerRuntime, received: ReceivedFrame): void {
  const {frame} = received;
  const {flags} = frame;
  const leaving = flags.leaving || flags.keeping;
  const hasFreezeChanged = peer.frozen !== flags.frozen;
  peer.frozen = flags.frozen;
  peer.drained = flags.drained;
  peer.unfit = flags.unfit;
  peer.leaving = leaving;
  // `wantAll` asks us to send the states of all our services at once.
  engine.isResendRequested ||= flags.wantAll;
  peer.lacksReports = flags.wantAll;
  peer.decisionAgeMs = frame.decisionAgeMs;
  peer.configDigest = digestOf(frame);
  hearConfig(engine, peer, frame);
  // With `keeping` (`ha daemon stop --keep`), `leaseMs` carries the length of the maintenance
  // instead.
  if (!flags.keeping) peer.leaseMs = frame.leaseMs;
  peer.watchdogMs = frame.watchdogMs;
  peer.guard = frame.guard ?? null;
  peer.lease = frame.lease ?? null;
  peer.usesWitnessSlots = frame.usesWitnessSlots === true;
  // `guarded` lists the services that the peer's guard can stop, if it cannot stop all of them.
  if (peer.guard !== 'partial') peer.guarded.clear();
  // A freeze changes whether a service would keep running on the peer after the peer's lease has
  // expired (`outlives`). Update all services now, because this heartbeat may not list them all.
  for (const service of hasFreezeChanged ? engine.services : []) {
    const outlives = unguardedOn(peer, service.config.name);
    if (service.holders.hearOutlives(peer.name, outlives, isCurrentFrame(received)))
      persistChanged(engine, service);
  }
  peer.peerPort = frame.peerPort;
  peer.load = frame.load;
  // Only the heartbeats on network links carry forecasts, so one from a disk does not erase them.
  if (engine.media.some(({kind, hash}) => kind === 'link' && hash === frame.medium))
    peer.forecasts = frame.forecasts ?? [];
  hearStarts(engine, peer.name, frame.starts ?? []);
  if (flags.leaving && isCurrentFrame(received)) noteCleanShutdown(engine, peer);
  if (flags.keeping && peer.keepingUntilMs === null) {
    peer.keepingUntilMs = engine.nowMs + Math.min(frame.leaseMs, keepingMsMax);
  }
}

/** Stores the peer's reports on its services, and queues those that changed for re-evaluation. */
export function applyServiceReports(
  engine: Engine,
  peer: PeerRuntime,
  received: ReceivedFrame,
): void {
  const {frame, heard} = received;
  const node = peer.name;
  const isCurrent = isCurrentFrame(received);
  for (const reported of frame.reports) {
    const service = engine.byHash.get(reported.service);
    if (service === undefined) continue;
    // Update `holders`, which remembers where the service may still be running. That is the peer
    // that last ran it, and any peer that has it frozen or failed to stop it (a *latch*). Each
    // method returns true if it has changed something that must be saved.
    const {holders, config} = service;
    const report = {node, isCurrent, state: reported.state, isClone: config.flex !== undefined};
    if (holders.hearLatch(report)) persistChanged(engine, service);
    const isNewHolder = holders.hearHolder(report);
    passOnOptionalParts(engine, service, {peer, report: reported, heard, isCurrent});
    const hasOutlivingChanged = noteWhetherOutlivesLease(service, peer, reported, report);
    // `isUnseen` means that this node began without saved state, and has not seen the service run.
    const isFirstSeen = service.isUnseen && isCurrent && activeStates.includes(reported.state);
    if (isFirstSeen) service.isUnseen = false;
    const mustSave = isNewHolder || hasOutlivingChanged || isFirstSeen;
    // Have `holds`, the resources that one service here still holds for another, checked again.
    engine.areHoldsStale ||= isNewHolder && engine.holds.length > 0;
    // The remaining steps are needed only if the report differs from the peer's previous one.
    const known = peer.reports.get(service.config.name);
    const hasSameFlags = known?.unable === reported.unable && known.unseen === reported.unseen;
    if (hasSameFlags && isSameReport(known, reported)) {
      if (mustSave) persistChanged(engine, service);
      continue;
    }
    const {state, epoch, owner, handTo, unable, unseen} = reported;
    const sinceMs = known?.state === state ? known.sinceMs : engine.nowMs;
    storePeerReport(peer, service, {
      state,
      epoch,
      owner,
      handTo,
      unable,
      sinceMs,
      ...(unseen && {unseen}),
    });
    // The new state may affect the guard's deadlines, so have them follow the lease renewals again.
    engine.guard.followsLeases = true;
    // A higher epoch means that the service was started elsewhere, so this node is not its owner.
    const isNewEpoch = epoch > service.epoch;
    if (isNewEpoch) {
      cedeOwnership(service, epoch);
      engine.reportsDigest = null;
    }
    if (isNewEpoch || mustSave) persistChanged(engine, service);
    // A node that is about to start a service waits for our acknowledgement, so send a heartbeat at
    // once.
    if (state === 'START_READY') engine.announce = true;
    if (known?.state !== state) wakeRelated(engine, service.config.name);
    markDirty(engine, service);
  }
  if (peer.reports.size > frame.reportsTotal) forgetRemovedServices(engine, peer, frame);
  peer.reportsTotal = frame.reportsTotal;
  peer.reportsDigest = frame.reportsDigest;
  // We have all of the peer's reports if our checksum of them matches the one that it sent.
  peer.complete = peer.knownDigest === frame.reportsDigest;
}

/**
 * Passes the optional parts of a report to the modules that use them. They concern probe requests,
 * replication, dependent services, client reachability, readiness, and the candidacy for primary.
 */
function passOnOptionalParts(
  engine: Engine,
  service: ServiceRuntime,
  arrived: {
    readonly peer: PeerRuntime;
    readonly report: ServiceReport;
    readonly heard: ReceivedFrame['heard'];
    readonly isCurrent: boolean;
  },
): void {
  const {peer, report, heard, isCurrent} = arrived;
  hearProbeRequests(engine, service, {peer, report, heard});
  onPeerReplicaReport(engine, service, {peer, report, isCurrent});
  storePeerReach(engine, service, {peer, word: report.reach});
  hearReady(engine, service, {node: peer.name, report: report.ready});
  if (report.bid !== undefined) storePeerBid(engine, service, peer.name, report.bid);
}

/**
 * Notes whether the service would outlive the peer's lease, because the peer is frozen or its guard
 * cannot end the service. Returns true if that has changed something that must be saved.
 */
function noteWhetherOutlivesLease(
  {holders, config}: ServiceRuntime,
  peer: PeerRuntime,
  reported: ServiceReport,
  report: Report,
): boolean {
  if (reported.unguarded === true) peer.guarded.delete(config.name);
  else if (peer.guard === 'partial') peer.guarded.add(config.name);
  const reason = unguardedOn(peer, config.name);
  // `hearOutlasting` tracks each instance of a service that runs on several nodes (a clone), and
  // `hearOutlives` tracks the peer that last ran the service.
  const hasCloneChanged = holders.hearOutlasting(report, reason);
  const hasHolderChanged = holders.hearOutlives(peer.name, reason, report.isCurrent);
  return hasCloneChanged || hasHolderChanged;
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
      peer.reports.has(config.name) &&
      !frame.reports.some(({service}) => service === hash),
  );
  const parts = dropped.map(({config, hash}) => digestPart(hash, peer.reports.get(config.name)!));
  const rest = parts.reduce((sum, part) => (sum - part) >>> 0, peer.knownDigest);
  if (rest !== frame.reportsDigest) return;
  for (const service of dropped) {
    forgetReport(peer, service.config.name, service.hash);
    markDirty(engine, service);
  }
}
