/**
 * Exchanges readiness between the nodes, that is, whether each node could start a service. It
 * reduces this node's checks of a service to one result (the `word`, such as `ready` or
 * `not-ready`), announces that in the heartbeats together with some flags, and stores the reports
 * of the other nodes.
 *
 * Some faults hinder only a takeover. For example, a switchover needs no fence device, and it
 * brings an outdated rsync replica up to date. Such faults do not affect the `word`, and set the
 * flag `isUnproved` instead.
 */

import {isPlain} from '../../config/options/placement.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {saidBy} from '../../base/common/said-by.ts';
import {
  canBlockSwitchover,
  readyBitsOf,
  readinessReportOf,
  weakestOf,
} from '../../base/common/readiness.ts';
import type {AgedCheck, Check, ReadinessReport} from '../../base/common/readiness.ts';
import {announceService} from '../../state/reports.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {wakeFailbacksWith} from '../placement/relations.ts';
import {asksPeersToRecheck, failsSinceStart} from '../service/ailing.ts';
import {isUnwell} from '../service/failing.ts';
import {beginReadinessRoundIfDue, clearObsoleteFailureMark} from './rounds.ts';
import {readinessChecksOf} from './checks.ts';
import {announceLikelyStart} from './likely-start.ts';
import {lacksProof} from './proofs.ts';
import {updateOwnBid} from './bid.ts';

/** True if the service runs on this node, or is being started or stopped here. */
export function isActiveHere({state}: Pick<ServiceRuntime, 'state'>): boolean {
  return ['STARTING', 'STARTED', 'FROZEN_START', 'STOPPING'].includes(state);
}

/**
 * Returns true if a check has found a fault that hinders a takeover by this node but not a
 * switchover to it, such as an outdated rsync replica. Such a check has `isMendedByMove` set.
 */
export function isOnlyTakeoverHindered(engine: Engine, service: ServiceRuntime): boolean {
  const hindersOnlyTakeover = ({isMendedByMove}: Check): boolean => isMendedByMove === true;
  const {retry, ready, config} = service;
  // Avoid collecting all checks in the common case. Such a fault can only come from an earlier
  // failure on this node (`retry.failureMark`), a placement rule, or a resource's own answer.
  const mayHaveSuchCheck =
    retry.failureMark !== null ||
    !isPlain(config.placement) ||
    [...ready.answers.values()].some(({check}) => hindersOnlyTakeover(check));
  return mayHaveSuchCheck && readinessChecksOf(engine, service).some(hindersOnlyTakeover);
}

/** Runs the due checks, and announces this node's readiness for the service if it has changed. */
export function updateReadiness(engine: Engine, service: ServiceRuntime): void {
  const {ready, config} = service;
  // Forget an expired failure, notify the address drivers of a likely start, update this node's bid
  // in the election of a database primary, and start a check of the resources if one is due.
  clearObsoleteFailureMark(engine, service);
  announceLikelyStart(engine, service);
  updateOwnBid(engine, service);
  beginReadinessRoundIfDue(engine, service);
  // Only a passive node has checks. The active node always reports `ready`.
  const isCandidate = !isActiveHere(service) && config.nodes.length > 1;
  const checks = isCandidate ? readinessChecksOf(engine, service) : [];
  // The `word` is the worst result among the checks that would also block a switchover.
  const word = weakestOf(checks.filter(canBlockSwitchover))?.word ?? 'ready';
  // `isUnproved`: a fault hinders only a takeover, or the proof for one could not be obtained now,
  // for example because a fence device fails its test.
  const isUnproved =
    isCandidate && (isOnlyTakeoverHindered(engine, service) || lacksProof(engine, service));
  // `isFresh`: a peer has requested a new check (at `wantedMs`), and ours began after that request.
  const isFresh = ready.wantedMs !== null && ready.beganMs >= ready.wantedMs;
  // `hasFailed`: the service has failed here earlier, or has been failing here since its start.
  const hasFailed = isCandidate ? service.retry.failureMark !== null : failsSinceStart(service);
  // `loses`: a start here would lose something, which an operator must accept before a switchover.
  const loses = checks.some((one) => one.loses !== undefined);
  // `hasEnded`: the earlier failure was more than a failed health check of a running program.
  const hasEnded = isCandidate && service.retry.failureMark?.isHardFailure === true;
  // `asks`: this node requests a new check from the others, for example before a switchover.
  const asks = ready.asks || asksPeersToRecheck(engine, service);
  const report = {word, isUnproved, asks, isFresh, hasFailed, loses, hasEnded};
  // `isUnwell`: the service is active here, but is suspended or lacks a required resource. Equal
  // reports decode to the same object, so they can be compared by identity.
  const sent = readinessReportOf(readyBitsOf({...report, isUnwell: isUnwell(service)}));
  if (sent === ready.sent) return;
  // The result affects placement, which was already decided in this turn, so evaluate the service
  // again.
  if (sent.word !== ready.sent.word && service.state === 'STOPPED') markDirty(engine, service);
  ready.sent = sent;
  announceService(engine, service);
}

/** Stores the readiness that a peer reports in its heartbeat. */
export function hearReady(
  engine: Engine,
  service: ServiceRuntime,
  {node, report}: {readonly node: NodeName; readonly report: ReadinessReport | undefined},
): void {
  const {heard} = service.ready;
  const known = heard.get(node);
  if (known?.report === report) return;
  const keys = ['word', 'isUnproved', 'loses'] as const;
  const isSameWord = keys.every((key) => known?.report[key] === report?.[key]);
  // The detailed checks that were fetched from the peer stay valid only while its result is the
  // same.
  if (report === undefined) heard.delete(node);
  else heard.set(node, {checks: [], atMs: engine.nowMs, ...(isSameWord && known), report});
  if (!isSameWord) engine.readyNewsCount += 1;
  markDirty(engine, service);
  wakeFailbacksWith(engine, service.config.name);
}

/** Stores the detailed check results that a peer has sent over TCP. */
export function onPeerChecks(
  engine: Engine,
  report: {
    readonly node: NodeName;
    readonly service: ServiceName;
    readonly checks: readonly AgedCheck[];
  },
): void {
  const service = engine.byName.get(report.service);
  const known = service?.ready.heard.get(report.node);
  if (service === undefined || known === undefined) return;
  const checks = report.checks.map((one) => ({...one, detail: saidBy(report.node, one.detail)}));
  service.ready.heard.set(report.node, {...known, checks, atMs: engine.nowMs});
}
