/**
 * Evaluates one service: decides what must be done in its current state. A service is only
 * evaluated if something about it has changed. The evaluation is repeated until it causes no
 * further change.
 */

import {keepQuestion} from '../../arbitration/question.ts';
import {isAcross} from '../../config/sites.ts';
import type {Grounds} from '../../failover/grounds.ts';
import type {Cause, ServiceState} from '../../kernel/words.ts';
import {hasHeard} from '../state/claims.ts';
import {keepAffinity} from '../service/affinity.ts';
import {resolveConflict} from '../service/conflict.ts';
import {cause, notice, persistChanged, record} from '../state/emit.ts';
import type {Reading} from '../../ownership/evidence.ts';
import {waitsForLeftover} from '../service/leftovers.ts';
import {followClients} from '../service/follow-clients.ts';
import {endHandOver, withdrawHandOver} from '../service/hand-over.ts';
import {keepHolders} from '../service/former-nodes.ts';
import {lookDueMs, noteLift, tendLook} from '../service/probe-freshness.ts';
import {sendEvent} from '../service/machine.ts';
import {epochsUnheard} from '../../ownership/other-site.ts';
import {isCandidate} from '../placement/candidates.ts';
import {hasOlderCopy, mayStart, weakest} from '../service/may-start.ts';
import type {Over} from '../../ownership/refusal.ts';
import {runnerOf, settleOrders} from '../service/orders.ts';
import {leaveMoved} from '../service/moved-by-hand.ts';
import {abortPlan, requestProbe} from '../service/plans.ts';
import {probeDue, unclearDetail} from './probes.ts';
import {fallBack} from '../resources/repair.ts';
import {keepRest} from '../resources/passive-copies.ts';
import {hiddenByRemoved} from '../service/removed.ts';
import {tendRetry} from '../service/retry.ts';
import type {Rights} from '../../ownership/rights.ts';
import {claimOf, dateOf, markDirty} from '../state/state.ts';
import {keepStandby} from '../resources/standby.ts';
import type {Engine} from '../state/state.ts';
import {awaitsWatchdog} from '../proof/watchdog.ts';
import {isAlive, isShut, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {markOf} from '../../ownership/arbiter-right.ts';
import {handedBy, setFreeze, takeTitle} from '../../ownership/title.ts';

/**
 * A takeover may use an etcd revision as the new epoch of the service. Revisions above this limit
 * are ignored, because a heartbeat has only 32 bits for the epoch.
 */
const epochMax = 0xffff_fff0;

export function lookAt(engine: Engine, service: ServiceRuntime, reading: Reading): void {
  const {rightLost} = service;
  service.rightLost = false;
  keepHolders(engine, service);
  tendLook(engine, service);
  leaveMoved(engine, service);
  if (resolveConflict(engine, service)) return;
  expireFreeze(engine, service);
  expireHandOver(engine, service);
  switch (service.state) {
    case 'UNKNOWN':
      lookAtUnknown(engine, service);
      break;
    case 'STOPPED':
      lookAtStopped(engine, service, reading);
      if (isAtRest(service)) keepStandby(engine, service);
      if (isAtRest(service)) keepRest(engine, service);
      break;
    case 'START_READY':
      lookAtReady(engine, service, reading);
      break;
    case 'STARTING':
      // Undo the running start if this node has lost the right to run the service. A start that was
      // already aborted needs nothing more.
      if (service.plan?.aborted === true) break;
      if (rightLost || reading.rights.isOver(service))
        giveUp(engine, service, {rightLost, reading});
      break;
    case 'STARTED':
      if (rightLost || reading.rights.isOver(service))
        giveUp(engine, service, {rightLost, reading});
      else freezeOnceStarted(engine, service);
      keepAffinity(engine, service);
      followClients(engine, service);
      break;
    case 'START_FAILED':
      tendRetry(engine, service);
      keepStandby(engine, service);
      if (isAtRest(service)) keepRest(engine, service);
      break;
    case 'STOP_FAILED':
      fallBack(engine, service);
      break;
    case 'STOPPING':
    case 'FROZEN_STOP':
    case 'FROZEN_START':
      break;
  }
  if (service.state !== 'UNKNOWN') probeDue(engine, service);
  settleOrders(engine, service);
}

/** True if the service is down here and is not about to start. */
function isAtRest({state}: ServiceRuntime): boolean {
  return state === 'STOPPED' || state === 'START_FAILED';
}

function lookAtUnknown(engine: Engine, service: ServiceRuntime): void {
  if (service.probe === null) requestProbe(engine, service);
  else probeDue(engine, service);
  const {interrupted, probe} = service;
  const hidden = probe === null ? null : hiddenByRemoved(engine, service, probe);
  const left = waitsForLeftover(service) ?? hidden;
  if (left !== null) return wait(service, left, null);
  const detail =
    interrupted !== null
      ? `a ${interrupted.kind} action of the previous daemon may still be running`
      : probe === null
        ? 'its resources have not been probed yet'
        : unclearDetail(probe);
  wait(service, cause('waiting-for-probe', detail), null);
}

function lookAtStopped(engine: Engine, service: ServiceRuntime, reading: Reading): void {
  // With `orchestrate = start`, a service is started automatically only once. That one start is
  // used up if another node already runs the service.
  if (!service.autostarted) service.autostarted = runnerOf(engine, service) !== null;
  const answer = mayStart(engine, service, reading);
  if (answer.ok || answer.isOurs !== true) service.unableSinceMs = null;
  else service.unableSinceMs ??= engine.nowMs;
  if (!answer.ok) {
    // Another node runs the service, so the wait for a preferred node is over. Reset its timer for
    // the next time.
    if (answer.cause.reason === 'peer-runs-it') service.deferredMs = null;
    const untilMs = answer.waitMs === null ? null : engine.nowMs + answer.waitMs;
    const isOver = untilMs === null && service.waitUntilMs !== null;
    if (isOver && answer.cause.reason === 'disk-wait') engine.readsAgain = true;
    wait(service, answer.cause, untilMs);
    return;
  }
  sendEvent(engine, service, {type: 'ready', cause: answer.cause});
}

/**
 * Handles a service in START_READY, the state in which this node announces that it is about to
 * start the service. The start begins when every living peer has acknowledged the announcement.
 * There is no timeout: without these acknowledgements, the service does not start.
 */
function lookAtReady(engine: Engine, service: ServiceRuntime, reading: Reading): void {
  const answer = mayStart(engine, service, reading);
  if (!answer.ok) {
    sendEvent(engine, service, {type: 'yield', cause: answer.cause});
    return;
  }
  const agreed = agreement(engine, service);
  if (!agreed.ok) {
    wait(service, agreed.cause, null);
    return;
  }
  const unguarded = awaitsWatchdog(engine, service);
  if (unguarded !== null) {
    wait(service, unguarded, null);
    return;
  }
  const why = answer.over.length === 0 && service.ordered === null ? agreed.cause : answer.cause;
  go(engine, service, {why, over: answer.over});
}

/**
 * Checks that every living node has acknowledged that this node is about to start the service.
 * Frozen nodes must acknowledge too, because they could be unfrozen at any moment. Silent nodes are
 * not asked: for them, `mayStart` requires proof that they do not run the service.
 */
function agreement(
  engine: Engine,
  service: ServiceRuntime,
): {readonly ok: boolean; readonly cause: Cause} {
  const alive = [...engine.peers.values()].filter(
    (peer) => service.config.nodes.includes(peer.name) && isAlive(peer),
  );
  const yes = (why: Cause): {ok: true; cause: Cause} => ({ok: true, cause: why});
  if (alive.length === 0) {
    return yes(cause('no-other-candidate', 'no other node that could run the service is alive'));
  }
  const sequence = service.readySequence;
  const late = alive.filter((peer) => !hasHeard(engine, peer, sequence));
  if (late.length > 0) {
    const who = `${names(late)} ${late.length === 1 ? 'has' : 'have'}`;
    const detail = `${who} not yet acknowledged that this node will start the service`;
    return {ok: false, cause: cause('unacknowledged', detail)};
  }
  if (handedBy(engine, service) !== null)
    return yes(
      cause('handed-over', 'the previous node stopped the service and handed it over to this node'),
    );
  if (!alive.some((peer) => isCandidate(engine, service, peer))) {
    return yes(cause('no-other-candidate', `${names(alive)} can not run the service`));
  }
  return yes(
    cause('acknowledged', `${names(alive)} acknowledged that this node will start the service`),
  );
}

function names(peers: readonly PeerRuntime[]): string {
  return peers.map((peer) => peer.name).join(', ');
}

/**
 * Begins the start. The new epoch and all verdicts are on disk BEFORE the first resource is
 * started.
 */
function go(
  engine: Engine,
  service: ServiceRuntime,
  decision: {readonly why: Cause; readonly over: readonly Over[]},
): void {
  // The new epoch must be higher than any that a silent node has used. That node may have started
  // the service once more after its last heartbeat, so add 2 instead of 1.
  const unheard = decision.over.some(({peer}) => !peer.left);
  const mayBeBehind = hasOlderCopy(engine, service);
  const leap = epochsUnheard(engine, service, decision.over) + (unheard ? 2 : 1);
  takeTitle(service, Math.max(service.epoch + leap, revisionOf(engine, decision.over)));
  const behind = mayBeBehind ? {behind: true} : {};
  service.startGrounds = {...groundsFor(decision.over), ...behind};
  service.rightlessMs = service.deferredMs = null;
  for (const {peer, verdict, question} of decision.over) {
    record(engine, {
      kind: 'verdict',
      service: service.config.name,
      cause: verdict.cause,
      data: {
        decision: verdict.decision,
        over: peer.name,
        epoch: service.epoch,
        proof: verdict.proof,
        class: service.config.serviceClass,
        clauses: verdict.clauses,
        evidence: verdict.evidence,
        question: keepQuestion({...question, service: service.config.name}),
      },
    });
  }
  sendEvent(engine, service, {type: 'go', epoch: service.epoch, cause: decision.why});
}

/**
 * Returns the proof on which the start is based. `over` lists the peers that are silent or have
 * shut down, each with its proof, and the weakest of these proofs counts. If `over` is empty, the
 * peers themselves have reported that they do not run the service. That counts as P4, the strongest
 * proof.
 */
function groundsFor(over: readonly Over[]): Grounds {
  return {proof: weakest(over)?.proof ?? 'P4', gone: over.map(({peer}) => peer.name)};
}

/**
 * Second half of the command `freeze-start`: freezes the service once it has started. The caller
 * must first check that this node may still run the service, because a frozen service is not
 * stopped even if the lease is lost.
 */
function freezeOnceStarted(engine: Engine, service: ServiceRuntime): void {
  const freeze = service.freezeAfterStart;
  if (freeze === null) return;
  setFreeze(service, freeze);
  service.freezeAfterStart = null;
  const why = cause('frozen-by-operator', `frozen by ${freeze.by}`);
  sendEvent(engine, service, {type: 'freeze', cause: why});
}

/**
 * Returns a lower bound for the service's new epoch after a takeover. Before a takeover with an
 * arbiter, we write a mark to etcd for each silent node (`over`), which declares that node dead.
 * The bound is the highest etcd revision of these marks, because that revision is higher than the
 * epoch of every earlier start on those nodes. Returns 0 if there is no mark.
 */
function revisionOf(engine: Engine, over: readonly Over[]): number {
  const revisions = over.map(({peer}) => markOf(engine, peer.name)?.revision ?? 0);
  return Math.max(0, ...revisions.filter((revision) => revision <= epochMax));
}

/**
 * Stops a service because this node has lost both its lease and its contact with the peers. Before
 * the service starts here again, the lease or the contact must be stable for some time. There is no
 * such wait if the cause was a stall of this daemon (`rightLost`).
 */
function giveUp(
  engine: Engine,
  service: ServiceRuntime,
  {rightLost, reading}: {readonly rightLost: boolean; readonly reading: Reading},
): void {
  const leftMs = Math.round(reading.rights.untilMs(service) - engine.nowMs);
  const why = cause(
    'lease-lost',
    'stopping the service, because this node has no valid lease and the other nodes do not ' +
      `acknowledge its heartbeats (${leftMs} ms left for the stop)`,
  );
  notice(engine, 'alarm', service, why);
  if (!rightLost) service.rightlessMs = service.unableSinceMs = engine.nowMs;
  abortPlan(engine, service);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

function expireFreeze(engine: Engine, service: ServiceRuntime): void {
  const untilMs = service.freeze?.untilMs ?? null;
  if (untilMs === null || engine.nowMs < untilMs) return;
  noteLift(engine, service);
  setFreeze(service, null);
  service.probe = null;
  const why = cause('unfrozen', `the freeze expired at ${dateOf(engine, engine.nowMs)}`);
  sendEvent(engine, service, {type: 'unfreeze', probed: 'unknown', cause: why});
  persistChanged(engine, service);
}

/**
 * Ends a planned move of the service to another node. The move is over once the target node runs
 * the service, turns out to be unable to run it, or has not started it in time. It is also over if
 * the stop on this node has failed.
 */
function expireHandOver(engine: Engine, service: ServiceRuntime): void {
  if (service.handTo === 0 || service.state === 'STOPPING' || service.state === 'STARTED') return;
  const node = service.config.nodes[service.handTo - 1];
  const peer = node === undefined ? undefined : engine.peers.get(node);
  const claim = peer === undefined ? undefined : claimOf(service, peer);
  const ends: readonly (ServiceState | undefined)[] = ['START_FAILED', 'FROZEN_STOP'];
  const arrived = ends.includes(claim?.state) || runnerOf(engine, service) !== null;
  const gone = peer === undefined || !isAlive(peer) || (claim?.state === 'STOPPED' && isShut(peer));
  const late = service.handUntilMs !== null && engine.nowMs >= service.handUntilMs;
  const failed = service.state === 'STOP_FAILED';
  if (!arrived && !gone && !late && !failed) return;
  // The move may have failed because the service did not start on a target node at the other site.
  // This node would not take the service back from there automatically, so `withdrawHandOver`
  // requests a local start.
  const isRefused = claim?.state === 'START_FAILED' && isAcross(service.config, engine.node, node!);
  if (isRefused && !failed) withdrawHandOver(engine, service);
  else endHandOver(engine, service);
  markDirty(engine, service);
}

function wait(service: ServiceRuntime, why: Cause, untilMs: number | null): void {
  service.waiting = why;
  service.waitUntilMs = untilMs;
}

/**
 * Returns when this service must next be evaluated, even if no event arrives. Infinity if never.
 */
export function serviceDueMs(service: ServiceRuntime, rights: Rights): number {
  const due = Math.min(
    service.waitUntilMs ?? Infinity,
    service.nextProbeMs ?? Infinity,
    service.handUntilMs ?? Infinity,
    service.reach.dueMs ?? Infinity,
    service.freeze?.untilMs ?? Infinity,
    lookDueMs(service),
  );
  const holds = service.state === 'STARTED' || service.state === 'STARTING';
  if (!holds || service.plan?.aborted === true || !rights.bind(service)) return due;
  return Math.min(due, rights.stopBeginsMs(service));
}
