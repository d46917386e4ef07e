/**
 * Manages the report that each node sends about each of its services in its heartbeats, and the
 * checksum of these reports. The checksum tells a peer whether it has all current reports. It is a
 * sum over all services, so it is cheap to update when one service changes. All nodes compute it in
 * the same way.
 *
 * A report's `epoch` grows with each start of the service, like a term in Raft, and `owner` is true
 * on the node that made that start. `handTo` is the target of a switchover, or 0 if there is none.
 */

import type {ServiceReport} from '../heartbeat/types.ts';
import {mix32} from '../base/common/hash.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {Reach} from '../base/common/reach.ts';
import {serviceStates, type ServiceState} from '../base/common/words.ts';
import {trackFault} from './tracking.ts';
import type {PeerReport, PeerRuntime} from './peer.ts';
import type {ServiceRuntime} from './service.ts';
import {announceRepeats, reportOf, type Engine} from './state.ts';

/** The parts of a report that the checksum covers. */
export type ChecksummedReport = Pick<ServiceReport, 'state' | 'epoch' | 'owner' | 'handTo'>;

const stateNumber = new Map<ServiceState, number>(
  serviceStates.map((state, index) => [state, index]),
);

/**
 * Returns the hash of one service's report. The checksum of a node is the sum of these hashes, so
 * it does not depend on the order in which a peer receives the reports.
 */
export function digestPart(hash: number, sent: ChecksummedReport): number {
  // Pack three fields into one number: `handTo` in the lowest four bits, `owner` in the fifth, and
  // the state above them.
  const state = stateNumber.get(sent.state)! * 32 + (sent.owner ? 16 : 0) + sent.handTo;
  return mix32(mix32(hash, sent.epoch), state);
}

/** Returns true if two reports agree in all fields that the checksum covers. */
export function isSameReport(left: ChecksummedReport, right: ChecksummedReport): boolean {
  return (
    left.state === right.state &&
    left.epoch === right.epoch &&
    left.owner === right.owner &&
    left.handTo === right.handTo
  );
}

/**
 * Returns what this node reports about a service. The result is the same object until the report
 * changes.
 */
export function ownReport(engine: Engine, service: ServiceRuntime): ServiceReport {
  const {lastReport} = service;
  // Collect the fields that the checksum does not cover (see `ServiceReport`):
  // - `looks`: the probe requests and answers.
  // - `reach`: whether clients can reach this node.
  // - `ready`: whether this node could take the service over.
  // - `bid`: this node's score for a promotion.
  // - `replica`: this node's replication report.
  // - `confirmed`: the confirmed positions of the service's databases.
  // - `keeps`: the service has parents. Without this flag, a peer of release 0.6 would change
  //   its default of `parents_down` to `stop`, permanently.
  // - `unseen`: this node began without a saved state, and has not seen the service run since.
  const unable = isUnable(engine, service);
  const looks = service.reprobe.sent;
  const reach = reachToSend(service);
  const ready = service.ready.sent;
  const bid = service.ready.election?.bids.get(engine.node);
  const replica = service.replication.sent?.word;
  const confirmed = service.replication.positions.sent;
  const keeps = service.config.placement.parents.length > 0;
  const isSame =
    lastReport?.unable === unable &&
    (lastReport.keeps ?? false) === keeps &&
    (lastReport.unseen ?? false) === service.isUnseen &&
    lastReport.looks === looks &&
    lastReport.reach === reach &&
    lastReport.ready === ready &&
    lastReport.replica === replica &&
    lastReport.confirmed === confirmed &&
    lastReport.bid === bid;
  // A service is unguarded if it might keep running here after this node's lease has expired.
  const unguarded = engine.guard.unguarded.has(service.config.name);
  if (isSame && isSameReport(lastReport, service) && (lastReport.unguarded ?? false) === unguarded)
    return lastReport;
  const {hash, state, epoch, owner, handTo} = service;
  service.lastReport = {
    service: hash,
    state,
    epoch,
    owner,
    handTo,
    unable,
    looks,
    reach,
    ready,
    ...(unguarded && {unguarded}),
    ...(keeps && {keeps}),
    ...(service.isUnseen && {unseen: true as const}),
    ...(bid && {bid}),
    ...(replica && {replica}),
    ...(confirmed && {confirmed}),
  };
  return service.lastReport;
}

/**
 * Returns what to report about whether clients can reach the service on this node. `left` means
 * that the service is being switched over because they cannot.
 */
function reachToSend({reach, handTo}: ServiceRuntime): Reach {
  return reach.isMovingAway && handTo !== 0 ? 'left' : reach.reported;
}

/**
 * Returns a service's `unable` flag for our heartbeats. For a stopped service, the flag says that a
 * local problem prevents a start on this node. Such problems are normal just after the daemon has
 * started, so the flag is only set once the problem has outlasted the grace period.
 */
function isUnable({nowMs, config}: Engine, service: ServiceRuntime): boolean {
  const {state, unableSinceMs} = service;

  if (state !== 'STOPPED') return false;
  if (trackFault(service, 'required') !== null) return true;
  if (unableSinceMs === null) return false;
  return nowMs - unableSinceMs >= config.timing.graceMs;
}

/** Returns the checksum of everything that this node reports. */
export function ownDigest(engine: Engine): number {
  if (engine.reportsDigest !== null) return engine.reportsDigest;
  let digest = 0;
  for (const service of engine.services)
    digest = (digest + digestPart(service.hash, service)) >>> 0;
  engine.reportsDigest = digest;
  return digest;
}

/**
 * Schedules heartbeats that send our report to all nodes at once. Call this when our report about a
 * service has changed.
 */
export function announceService(engine: Engine, service: ServiceRuntime): void {
  service.announceLeft = announceRepeats;
  engine.guard.changed.add(service.config.name);
  engine.reportsDigest = null;
  engine.announce = true;
}

/** True if a service in this state certainly does not run. */
export function isDown(state: ServiceState | undefined): boolean {
  return state === 'STOPPED' || state === 'FROZEN_STOP' || state === 'START_FAILED';
}

/**
 * Returns true if the peer reports that it runs the service, even if its last probe is old. Always
 * false for a clone, which may run on several nodes, so that a peer's instance is no conflict.
 */
export function reportsRunning(service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (service.config.flex !== undefined) return false;
  const state = reportOf(service, peer)?.state;
  return state === 'STARTED' || state === 'STARTING' || state === 'FROZEN_START';
}

/** Stores a peer's report about a service, and updates the checksum of that peer's reports. */
export function storePeerReport(
  peer: PeerRuntime,
  service: ServiceRuntime,
  report: PeerReport,
): void {
  forgetReport(peer, service.config.name, service.hash);
  peer.reports.set(service.config.name, report);
  peer.knownDigest = (peer.knownDigest + digestPart(service.hash, report)) >>> 0;
}

/** Removes a peer's report about one service, and subtracts it from that peer's checksum. */
export function forgetReport(peer: PeerRuntime, name: ServiceName, hash: number): void {
  const known = peer.reports.get(name);
  if (known === undefined) return;
  peer.reports.delete(name);
  peer.knownDigest = (peer.knownDigest - digestPart(hash, known)) >>> 0;
}

/** Removes all reports of a peer. */
export function forgetReports(peer: PeerRuntime): void {
  peer.reports.clear();
  peer.knownDigest = 0;
}

/**
 * True if the peer knows the service states that we sent in heartbeat number `sequence`. The peer
 * must have acknowledged that heartbeat or a later one. If our states are spread over several
 * heartbeats, one acknowledgement is not enough: the peer must also report that it is missing no
 * states. False if `sequence` is 0, which means "not sent yet".
 */
export function hasReceivedStates(engine: Engine, peer: PeerRuntime, sequence: number): boolean {
  if (engine.isPartial && peer.lacksReports) return false;
  return sequence > 0 && peer.ackSequence >= sequence;
}
