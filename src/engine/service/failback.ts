/**
 * Decides when a running service fails back, that is, returns to a node that its placement prefers.
 * commands/failback.ts then performs the move as an ordinary switchover. This file only proposes
 * moves, and changes none of the conditions for a start or a stop.
 *
 * For example, web prefers node1 but runs on node2 after a failover. Once node1 has been ready for
 * the failback delay, node2 moves web back. If web then fails on node1 and returns to node2 within
 * a day, the failback has *not lasted*, and the delay before the next attempt doubles.
 *
 * In `service.failback`, `tries` counts the failbacks that have not lasted, and `isChosen` is true
 * if an operator has put the service on this node, which disables failback. A node is *ready* if
 * its own checks show that it could take the service over.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {FailbackConfig} from '../../config/options/failback.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {plural} from '../../base/common/plural.ts';
import {nextRun} from '../../base/common/schedule/next-run.ts';
import type {WallClock} from '../../base/common/schedule/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {lacksCurrentReplica} from '../replication/status.ts';
import {handedBy} from '../../ownership/epoch.ts';
import {preferredPeers, whyUnfit, whyUnready} from '../placement/preferred.ts';
import {reachOn} from '../placement/client-reach.ts';
import {companionsOf, isUpState, whyParentForbidsNode, stateOn} from '../placement/relations.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {createFailback, type FailbackStatus} from '../../state/failback.ts';
import {isAlive, acceptsNoServices, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine, writable} from '../../state/state.ts';
import {firstObstacle} from './hand-over.ts';
import {whyNoAutomaticMove, isBusy} from './automatic-move.ts';

/** After this many consecutive failbacks that did not last, the service stays where it is. */
export const failbackTriesMax = 3;
const dayMs = 86_400_000;
/** A failback has lasted if the service has not returned to this node for this long. */
const lastingMs = dayMs;
/** The upper limit for the exponential backoff of the failback delay. */
const backoffMsMax = 3_600_000;
/**
 * The maximum number of failback records that are written to the journal between two arrivals of
 * the service on this node. The record of the move itself is not counted.
 */
const recordsMax = 16;

/**
 * Decides whether and when the service fails back, and stores that decision in
 * `service.failback.status`. It also journals the decision, and sets the time of the next review.
 * Call this whenever the service is evaluated.
 */
export function decideFailback(engine: Engine, service: ServiceRuntime): void {
  const {config, state} = service;
  const failback = writable(service.failback);
  // Failback is not configured, so discard any state that an earlier configuration has left.
  if (config.failback === undefined) {
    if (failback.status === null && failback.tries === 0 && !failback.isChosen) return;
    Object.assign(failback, createFailback());
    return persistChanged(engine, service);
  }
  // Decide afresh. Only `candidate` is carried over: the previous target, and since when it has
  // been ready without interruption.
  const {candidate} = failback;
  failback.candidate = failback.status = failback.reviewMs = null;
  // Note since when the service has been away, so that `noteArrival` can tell whether a failback
  // has lasted.
  if (!isUpState(state)) {
    if (state === 'STOPPED') failback.stoppedSinceMs ??= engine.nowMs;
    return;
  }
  failback.stoppedSinceMs = null;
  // A start by hand counts as an operator's choice of this node.
  if (service.isStartedByHand) noteOperatorChoseThisNode(engine, service);
  const peers = preferredPeers(engine, service);
  const isMoving = engine.moves.some(({first}) => first === config.name);
  if (peers.length === 0 || isMoving) return;
  const targetOrReason =
    blockUntilOperatorActs(service, peers[0]!.name) ?? targetAmong(engine, service, peers);
  // A result with a `cause` is the decision not to move now. Anything else is the target peer.
  if ('cause' in targetOrReason) failback.status = targetOrReason;
  else {
    failback.candidate = candidateFor(engine, targetOrReason, candidate);
    failback.status = scheduleFailback(engine, service, targetOrReason);
  }
  failback.reviewMs = nextReviewMs(engine, failback.status, peers);
  logDecision(engine, service, failback.status);
}

type Candidate = ServiceRuntime['failback']['candidate'];

/**
 * Returns the target together with the time from which the failback delay counts. The delay starts
 * over if the target has changed, or if its daemon has restarted.
 */
function candidateFor({nowMs}: Engine, target: PeerRuntime, previous: Candidate): Candidate {
  const sinceMs = previous?.node === target.name ? previous.sinceMs : nowMs;
  return {node: target.name, sinceMs: Math.max(sinceMs, target.daemonSinceMs)};
}

/**
 * Returns when to decide again, or null if no timer is needed. Some conditions for a failback can
 * change without any event that would trigger a new evaluation of the service.
 */
function nextReviewMs(
  {nowMs, config}: Engine,
  {cause: {reason}, dueMs}: FailbackStatus,
  preferred: readonly PeerRuntime[],
): number | null {
  const waitsForReachablePeer = reason === 'failback-waits' && preferred.some(isAlive);
  if (reason !== 'failback-due' && !waitsForReachablePeer) return null;
  const againMs = nowMs + config.timing.deadMs;
  return dueMs !== null && dueMs > nowMs ? Math.min(dueMs, againMs) : againMs;
}

/**
 * Returns a reason against a failback that only an operator can remove, or null if there is none.
 */
function blockUntilOperatorActs(
  {failback, config}: ServiceRuntime,
  to: NodeName,
): FailbackStatus | null {
  const {name} = config;
  const blockedBy = (why: Cause): FailbackStatus => ({cause: why, to, dueMs: null});
  if (failback.isChosen) {
    return blockedBy(cause('failback-off', `${name} stays, because an operator has put it here`));
  }
  if (failback.tries < failbackTriesMax) return null;
  const detail = `${name} stays, because it came back after each of ${failback.tries} failbacks`;
  return blockedBy(cause('failback-given-up', detail));
}

/** Builds the decision that the failback to `to` is postponed for the reason `why`. */
function postponed({config}: ServiceRuntime, to: NodeName, why: string): FailbackStatus {
  const detail = `${config.name} does not return to ${to} now: ${why}`;
  return {cause: cause('failback-waits', detail), to, dueMs: null};
}

/**
 * Returns the peer to fail back to, or the reason to wait. Only the best peer that is up and ready
 * is considered, so that the service does not have to move twice.
 */
function targetAmong(
  engine: Engine,
  service: ServiceRuntime,
  peers: readonly PeerRuntime[],
): PeerRuntime | FailbackStatus {
  const reasons = peers.map((peer) => whyUnfit(engine, service, peer));
  const peer = peers[reasons.indexOf(null)];
  if (peer === undefined) return postponed(service, peers[0]!.name, reasons.join('; '));
  const why = whyGroupMustStay(engine, service, peer);
  return why === null ? peer : postponed(service, peer.name, why);
}

/**
 * Returns why the service or one of its colocated services must stay here although `peer` is ready.
 * Returns null if the whole group can move.
 */
function whyGroupMustStay(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): string | null {
  if (engine.isPatching) return 'ha patch is under way';
  // A drained node would not take the service back if the start on the peer failed.
  if (engine.facts.drained !== null) return `${engine.node} is drained`;
  // If the peer failed again, this node could not fence it yet, and so could not take over.
  if (peer.fence.autoAtMs !== null) {
    return `${peer.name} was fenced, and damping forbids to fence it again so soon`;
  }
  if (lacksCurrentReplica(service)) return `the replica on ${peer.name} is catching up`;
  const group = [service, ...companionsOf(engine, service)];
  for (const one of group) {
    const why =
      whyNoAutomaticMove(engine, one) ??
      whyUnready(engine, one, peer.name) ??
      whyParentForbidsNode(one.config.placement, peer.name) ??
      whyWouldEvict(engine, one, peer.name);
    if (why !== null) return one === service ? why : `for ${one.config.name}, ${why}`;
  }
  return firstObstacle(engine, group, peer);
}

/**
 * Returns a reason to wait if the move would force another service off `node` through
 * `hard_anti_affinity`. A mere placement preference does not justify stopping another service.
 */
function whyWouldEvict(engine: Engine, {config}: ServiceRuntime, node: NodeName): string | null {
  const other = engine.services.find(
    ({config: {name, placement}}) =>
      placement.hardAntiAffinity.includes(config.name) && isUpState(stateOn(engine, name, node)),
  );
  return other === undefined ? null : `hard_anti_affinity would stop ${other.config.name} there`;
}

/** Returns the decision for a failback that has a target, including the time when it is due. */
function scheduleFailback(
  engine: Engine,
  service: ServiceRuntime,
  {name: to}: PeerRuntime,
): FailbackStatus {
  const {nowMs} = engine;
  const {failback, config} = service;
  const {tries, refused, candidate} = failback;
  // The target must have been ready for the whole delay. The delay doubles with each failback that
  // has not lasted (`tries`), and with each one that the target's final readiness check has
  // `refused`. The move then waits for `failback_window`.
  const baseDelayMs = Math.max(config.failback!.delayMs, engine.config.timing.deadMs);
  const delayMs = Math.max(
    baseDelayMs,
    backoff(baseDelayMs, tries + (refused?.count ?? 0), backoffMsMax),
  );
  const readyMs = candidate!.sinceMs + delayMs;
  const earliestMs = Math.max(nowMs, readyMs);
  const opensMs = windowOpensMs(engine, config.failback!, earliestMs);
  if (opensMs === null) return postponed(service, to, 'its failback_window never opens');
  // An overdue failback keeps the end of its delay, so that no evaluation moves the time.
  const dueMs = opensMs > earliestMs ? opensMs : readyMs;
  const isActive = (one: ServiceRuntime): boolean => one.plan !== null || isBusy(engine, one);
  if (dueMs <= nowMs && [service, ...companionsOf(engine, service)].some(isActive)) {
    return postponed(service, to, 'another action is running');
  }
  const when =
    dueMs > readyMs
      ? 'when its failback_window opens'
      : `when that has been ready for ${formatDuration(delayMs)}`;
  const notes = [
    ...(tries === 0 ? [] : [`${plural(tries, 'failback')} did not last`]),
    ...(refused === null ? [] : [`the last check has refused it: ${refused.why}`]),
  ];
  const detail = [`${config.name} returns to ${to} ${when}`, ...notes].join('; ');
  return {cause: cause('failback-due', detail), to, dueMs};
}

/**
 * A calendar without time zones, because the engine represents local time as ms since 1970 in UTC.
 */
const plainClock: WallClock = {
  dayOf: (ms) => Math.floor(ms / dayMs),
  momentOf: (day, second) => day * dayMs + second * 1_000,
};

/**
 * Returns the first time at or after `atMs` that lies in `failback_window`, or null if the window
 * never opens.
 */
function windowOpensMs(
  {localOffsetMs}: Engine,
  {window}: FailbackConfig,
  atMs: number,
): number | null {
  if (window === undefined) return atMs;
  const fromMs = Math.floor(atMs + localOffsetMs);
  const openMs = nextRun(window, {clock: plainClock, fromMs, lastMs: null, spread: ''});
  if (openMs === null) return null;
  return openMs > fromMs ? Math.ceil(openMs - localOffsetMs) : atMs;
}

/** Writes the failback decision to the journal and the log, if its reason has changed. */
function logDecision(engine: Engine, service: ServiceRuntime, decision: FailbackStatus): void {
  const {failback, config} = service;
  const {cause: why, to, dueMs} = decision;
  // `lastRecorded` holds the reason in the last journal record, and the number of records so far.
  const count = failback.lastRecorded?.count ?? 0;
  if (failback.lastRecorded?.reason === why.reason || count >= recordsMax) return;
  writable(failback).lastRecorded = {reason: why.reason, count: count + 1};
  const leftMs = dueMs === null ? null : Math.max(0, Math.round(dueMs - engine.nowMs));
  const data = {to, leftMs, tries: failback.tries};
  record(engine, {kind: 'failback', service: config.name, cause: why, data});
  notice(engine, why.reason === 'failback-given-up' ? 'warning' : 'info', service, why);
}

/**
 * Counts a failback attempt, and makes the failback delay start over. `refusal` is null if the move
 * has begun, and otherwise says why the target's final readiness check refused it. A move counts as
 * not having lasted until `noteArrival` finds otherwise.
 */
export function noteFailback(service: ServiceRuntime, refusal: string | null): void {
  const failback = writable(service.failback);
  if (refusal === null) failback.tries += 1;
  else failback.refused = {count: (failback.refused?.count ?? 0) + 1, why: refusal};
  failback.candidate = failback.status = null;
}

/**
 * Records that an operator has chosen this node for the service, which disables failback. A service
 * with `hard_affinity` is skipped, because it only ever moves with the service that it needs.
 */
export function noteOperatorChoseThisNode(engine: Engine, service: ServiceRuntime): void {
  const {failback, config} = service;
  if (failback.isChosen || config.placement.hardAffinity.length > 0) return;
  writable(failback).isChosen = preferredPeers(engine, service).length > 0;
  persistChanged(engine, service);
}

/**
 * Forgets the unsuccessful failbacks, because an operator has dealt with their cause. If there were
 * any, the failback delay starts over.
 */
export function forgetFailbacks(service: ServiceRuntime): void {
  const failback = writable(service.failback);
  if (failback.tries > 0) failback.candidate = null;
  failback.tries = 0;
  failback.refused = null;
}

/**
 * Updates the failback state when this node begins to start a service that last ran on another
 * node. `from` is that node, or null if it is unknown.
 */
export function noteArrival(engine: Engine, service: ServiceRuntime, from: NodeName | null): void {
  const failback = writable(service.failback);
  const last = from === null ? undefined : engine.peers.get(from);
  const isChosen = isOperatorsChoice(engine, service);
  const hasLasted = engine.nowMs - (failback.stoppedSinceMs ?? engine.nowMs) >= lastingMs;
  // The service's return says nothing against the preferred node if an operator caused it, if the
  // last failback has lasted, or if that node was drained or shut down.
  if (isChosen || hasLasted || (last !== undefined && hasLeftOnPurpose(service, last))) {
    forgetFailbacks(service);
  }
  failback.isChosen = false;
  failback.refused = failback.lastRecorded = null;
  if (isChosen) noteOperatorChoseThisNode(engine, service);
  persistChanged(engine, service);
}

/** Returns true if the service left `peer` because of a drain or a shutdown, and not a failure. */
function hasLeftOnPurpose(service: ServiceRuntime, peer: PeerRuntime): boolean {
  const hasFailed = service.ready.heard.get(peer.name)?.report.hasFailed === true;
  return !hasFailed && (peer.left || (isAlive(peer) && (peer.leaving || peer.drained)));
}

/**
 * Returns true if an operator has sent the service to this node although a preferred node is
 * available. Heartbeats do not say who requested a move, but they reveal every other cause of one,
 * so the answer is found by elimination. This also works if the peer runs an older release.
 */
function isOperatorsChoice(engine: Engine, service: ServiceRuntime): boolean {
  const preferred = preferredPeers(engine, service);
  // The operator has run `ha start` or `ha takeover` for this node.
  if (service.pendingStart.isExplicit) {
    return preferred.some(
      (peer) =>
        isAlive(peer) &&
        !acceptsNoServices(peer) &&
        reportOf(service, peer)?.state !== 'START_FAILED',
    );
  }
  // Otherwise it must be a switchover that was not caused by a drain, by a shutdown, or by clients
  // being unable to reach the previous node, for which `reachOn` returns `left`.
  const previousNode = handedBy(engine, service);
  if (previousNode === null || previousNode.drained || previousNode.leaving) return false;
  if (reachOn(engine, service, previousNode.name) === 'left') return false;
  // What remains is an operator's `ha switch` or a failback to this node. It was not a failback if
  // the service came from a more preferred node. Nor was it one if a more preferred node is ready,
  // because a failback would have chosen that node.
  return (
    preferred.includes(previousNode) ||
    preferred.some((peer) => whyUnfit(engine, service, peer) === null)
  );
}
