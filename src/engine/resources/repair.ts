/**
 * Repairs a running service if one of its resources has failed. The resource's policy says how
 * often it is restarted on this node, and what happens after that, for example a move to another
 * node.
 *
 * A resource is *ailing* if its program is running but fails its check. Such a resource gets
 * special treatment, because the cause may lie outside the program (service/ailing.ts).
 *
 * In a `RepairPolicy`, `actions` says what happens when no restarts are left. If nothing is to
 * happen, `idleBy` names the configuration key that says so, such as `optional` or `on_fail`.
 * Otherwise `idleBy` is null.
 */

import {isClusterWide, rivalriesOf} from '../../config/service/rivals.ts';
import {upNode} from '../placement/relations.ts';
import type {MonitorAction} from '../../config/types.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {resourceId, type ResourceId} from '../../base/common/ids.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, notice, persistChanged} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {sendEvent} from '../service/machine.ts';
import {askPermit} from '../service/permits.ts';
import {isCandidate} from '../placement/candidates.ts';
import {isRunning} from '../service/check-times.ts';
import {awaitOtherProbes} from '../service/moved-by-hand.ts';
import {withdrawStart} from '../service/commands-in-progress.ts';
import {startPlan} from '../service/plans.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import {resetThisNode} from '../proof/feed-or-reset.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {Ailing, ServiceRuntime} from '../../state/service.ts';
import {nextRestartMs, noteAiling, decideToStay} from '../service/ailing.ts';
import {isNew, isUnfit, failedResourceProbes, policyFor} from './dead-resources.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {no} from '../../ownership/refusal.ts';
import {hasRoles} from '../../base/common/roles.ts';
import {lacksCurrentReplica} from '../service/replication-status.ts';
import {readyOn} from '../placement/ready-nodes.ts';
import {refuseIfResourceHeld} from '../../ownership/held-resources.ts';
import {idleTexts, type RepairPolicy} from '../../config/service/repair-policy.ts';
import {followersOf} from '../../failover/plan.ts';

/**
 * Returns how many times the resource may still be restarted here, and when the next restart is
 * allowed.
 */
export function restartsOf(
  engine: Engine,
  service: ServiceRuntime,
  rid: ResourceId,
): Pick<FailedResource, 'policy' | 'count' | 'left' | 'dueMs'> {
  return repairStateOf(engine, service, rid);
}

/** Counts one restart of the resource against its limit, and resets its count of failed checks. */
export function countRestart(engine: Engine, service: ServiceRuntime, rid: ResourceId): void {
  const {count} = repairStateOf(engine, service, rid);
  const known = service.checks.get(rid);
  // `hasFailed` stays false while these are only the initial starts of a standby resource.
  const hasFailed =
    isRunning(service) || known?.wasUp === true || service.restarts.get(rid)?.hasFailed === true;
  service.restarts.set(rid, {count: count + 1, atMs: engine.nowMs, hasFailed});
  if (known !== undefined) service.checks.set(rid, {...known, failures: 0, wasUp: false});
}

/**
 * A failed resource is not restarted while another node may be running the service. Meanwhile, the
 * service is probed at this interval (in ms).
 */
const blockedProbeMs = 5_000;

/** A failed resource, with its repair policy and its remaining restarts. */
interface FailedResource {
  readonly rid: ResourceId;
  readonly policy: RepairPolicy;
  /** `count` is the number of restarts so far, and `left` the number that remain. */
  readonly count: number;
  readonly left: number;
  /** The time when the resource may be restarted again. */
  readonly dueMs: number;
  /**
   * True if the resource is up but does not work, such as a file system that has become read-only.
   * Other resources depend on it, so it cannot be restarted on its own. It is therefore treated as
   * having no restarts left.
   */
  readonly unfit?: true;
  /** Set if the resource's program is running, and only its check fails. */
  readonly ailing?: Ailing;
}

/**
 * Decides what to do when a probe finds that a running service has a failed resource, or is
 * completely down. The service is repaired unless a freeze, its removal or another service prevents
 * that.
 */
export function onResourceDown(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  const detail = failedResourceProbes(service, probe)
    .map((one) => `${one.rid}: ${one.detail}`)
    .join('; ');
  const {clusterFrozen, frozen} = engine.facts;
  const freeze = clusterFrozen ?? frozen;
  if (freeze !== null) {
    const text =
      `${detail}; no repair is attempted, because ${freeze.by} has frozen ` +
      (clusterFrozen === null ? 'this node' : 'the cluster');
    noteWaiting(
      engine,
      service,
      cause(clusterFrozen === null ? 'node-frozen' : 'cluster-frozen', text),
    );
    return;
  }
  if (service.config.removed === true) {
    const why = cause('service-removed', `${detail}; a removed service is not repaired`);
    if (probe.state === 'down')
      sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
    else noteWaiting(engine, service, why);
    return;
  }
  // Leave the service as it is while another service still holds one of its resources, because it
  // could not be started again, either here or on another node.
  const held = refuseIfResourceHeld({engine, service, reading: new TurnEvidence(engine)});
  if (held !== null) {
    service.probes.planBy(engine.nowMs + blockedProbeMs);
    return noteWaiting(engine, service, cause('thing-held', `${detail}; ${held.cause.detail}`));
  }
  // An operator may have moved the service by hand, so the other nodes may have to probe it first.
  const awaited = awaitOtherProbes(engine, service, probe);
  if (awaited !== null) {
    service.probes.planBy(engine.nowMs + awaited.waitMs!);
    service.waiting = cause('waiting-for-probe', `${detail}; ${awaited.cause.detail}`);
    return;
  }
  const dead = failedResourcesOf(engine, service, probe);
  const ailing = dead.filter((one) => wouldMoveForAiling(service, one));
  if (ailing.length === 0) handleFailure(engine, service, {dead, probe, detail});
  else handleAiling(engine, service, {dead, probe, detail}, ailing);
}

/** Returns true if a start or restart has already left the resource ailing. */
const hasRestartFailed = ({ailing}: FailedResource): boolean => ailing?.triedMs != null;

/**
 * Returns true if the resource is ailing and restarts have not helped, so that the next step would
 * be to move the service away.
 */
function wouldMoveForAiling({config}: ServiceRuntime, one: FailedResource): boolean {
  const {ailing, left, policy} = one;
  const moves = policy.idleBy === null && policy.actions[0] !== 'freezestop';
  const wouldMove = left === 0 && moves && config.orchestrate === 'ha';
  return hasRestartFailed(one) || (ailing !== undefined && wouldMove);
}

/**
 * Handles ailing resources. The service moves only if another node might do better, and otherwise
 * stays here and is restarted occasionally.
 */
function handleAiling(
  engine: Engine,
  service: ServiceRuntime,
  failure: Failure,
  ailing: readonly FailedResource[],
): void {
  const {dead, detail} = failure;
  const rids = ailing.map(({rid}) => rid);
  const stay = decideToStay(engine, service, rids);
  if (stay === null) {
    if (!ailing.some(hasRestartFailed)) return handleFailure(engine, service, failure);
    const text = `the restart on this node failed: ${detail}`;
    return runMonitorAction(engine, service, {action: 'switch', fallback: null, detail: text});
  }
  // The service stays here. Grant one more restart to each ailing resource whose pause is over,
  // unless we are still asking the other nodes whether they could do better (`isProvisional`).
  service.probes.planBy(engine.nowMs + stay.probeMs);
  const due = ailing
    .filter(({rid}) => !stay.isProvisional && nextRestartMs(service, rid) <= engine.nowMs)
    .map((one) => ({...one, left: 1}));
  const others = dead.filter(
    (one) => !ailing.includes(one) && (one.left > 0 || one.policy.idleBy === null),
  );
  const why = cause(
    stay.isProvisional ? 'waiting-for-probe' : 'check-fails',
    `${detail}; ${stay.why}`,
  );
  if (due.length + others.length === 0) noteWaiting(engine, service, why);
  else handleFailure(engine, service, {...failure, dead: [...others, ...due]});
}

/** Restarts the failed resources, or takes the policy's action if one has no restarts left. */
function handleFailure(engine: Engine, service: ServiceRuntime, failure: Failure): void {
  const {dead, probe, detail} = failure;
  // If a resource has no restarts left and its policy has an action for that case, take the action.
  const exhausted = dead.filter(({left}) => left === 0);
  const needingAction = exhausted.filter(({policy}) => policy.idleBy === null);
  if (needingAction.length > 0) {
    const [action, fallback = null] = needingAction[0]!.policy.actions;
    if (
      needingAction.every(({unfit}) => unfit === true) &&
      failoverTargetOf(engine, service) === undefined
    ) {
      const text = `${detail}; the service continues to run, because no other node can run it`;
      noteWaiting(engine, service, cause('monitor-none', text));
    } else runMonitorAction(engine, service, {action, fallback, detail});
    return;
  }
  // No action applies, so restart the resources that have restarts left.
  const toRestart = dead.filter(({left}) => left > 0);
  const idleBy = exhausted.find(({policy}) => isRequired(policy))?.policy.idleBy;
  // Do not restart anything if a resource without restarts must stay failed, or if required storage
  // does not work. The restart could fail, and a failed restart would move the service.
  const mustNotRestart = exhausted.some(
    ({unfit, policy}) => policy.idleBy === 'monitor_action' || (unfit && isRequired(policy)),
  );
  if (toRestart.length > 0 && !mustNotRestart)
    restart(engine, service, {dead: toRestart, probe, detail});
  else if (idleBy != null) {
    const text = `${detail}; ${idleTexts[idleBy]}`;
    noteWaiting(engine, service, cause('monitor-none', text));
  }
}

/** The failed resources (`dead`) that a probe has found, and a description of them for the log. */
interface Failure {
  readonly dead: readonly FailedResource[];
  readonly probe: ServiceProbe;
  readonly detail: string;
}

/** Proposes the restart of the failed resources to the state machine. */
function restart(engine: Engine, service: ServiceRuntime, failure: Failure): void {
  const {dead: toRestart, probe, detail} = failure;
  // A service that this daemon merely found running was never proven to run only here. If it is
  // completely down and its start would need such a proof, it is stopped instead of restarted, and
  // the usual rules decide where it starts.
  const isUnproven = service.announcement.isFound && probe.state === 'down';
  const waitMs = Math.max(...toRestart.map((one) => one.dueMs)) - engine.nowMs;
  const early = no(
    'restarting-resource',
    'waiting for restart_delay to pass before the restart on this node',
  );
  const request = new StartRequest(engine, service, new TurnEvidence(engine), {
    due: () => (waitMs > 0 ? {...early, waitMs} : null),
  });
  const answered = askPermit('repair', request);
  // For a service that was found running, the start rule `vouched` refuses if an unreachable node
  // may also run it. The request also lists the absent nodes for which the start relies on a proof.
  const mayRunElsewhere = request.refusal?.rule === 'vouched';
  if (isUnproven && (mayRunElsewhere || request.stoppedPeers.length > 0)) {
    const why = cause('resource-failed', `${detail}; ${foundRunningText}`);
    sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  } else if (isTakenByRival(engine, request) && toRestart.some(({policy}) => isRequired(policy))) {
    const why = cause('claimed-twice', `${detail}; ${request.refusal!.cause.detail}`);
    sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  } else if (answered.ok) {
    service.waiting = null;
    const restartScope = restartScopeOf(service, toRestart);
    for (const {rid} of toRestart) if (!isNew(service, rid)) countRestart(engine, service, rid);
    const left = Math.min(...toRestart.map((one) => one.left - 1));
    const along =
      restartScope.followers.length === 0 ? '' : `; with it: ${restartScope.followers.join(', ')}`;
    const why = cause('restarting-resource', `${detail}; ${left} restarts left${along}`);
    notice(engine, 'warning', service, why);
    const patient = failoverTargetOf(engine, service) === undefined;
    const touched = new Set([...toRestart.map(({rid}) => rid), ...restartScope.followers]);
    startPlan(engine, service, {
      type: 'start',
      cause: why,
      permit: answered.permit,
      patient,
      isOptional: service.config.resources.every((one) => one.optional || !touched.has(one.rid)),
      ...restartScope,
    });
  } else {
    const doubt = mayRunElsewhere ? `${foundRunningText}; not restarted: ` : '';
    noteWaiting(
      engine,
      service,
      cause(answered.cause.reason, `${detail}; ${doubt}${answered.cause.detail}`),
    );
    const awaitsRestartDelay = request.refusal?.rule === 'due';
    const againMs = engine.nowMs + (awaitsRestartDelay ? waitMs : blockedProbeMs);
    if (awaitsRestartDelay) service.waitUntilMs = againMs;
    service.probes.planBy(againMs);
  }
}

/** Returns true unless the resource is optional. */
const isRequired = ({idleBy}: RepairPolicy): boolean => idleBy !== 'optional';

/**
 * Returns the scope of a restart. `followers` are the resources that must be restarted together
 * with the failed ones. A restart also starts anything else that it finds down, except for the
 * `spared` resources, which are left to their own policy. Those are the ones whose check is slow,
 * and the ones that have failed but are not to be restarted now.
 */
function restartScopeOf(
  service: ServiceRuntime,
  toRestart: readonly FailedResource[],
): Record<'followers' | 'spared', readonly ResourceId[]> {
  const rids = toRestart.map(({rid}) => rid);
  const followers = followersOf(
    service.config,
    rids.filter((rid) => !isNew(service, rid)),
  )
    .map(({rid}) => rid)
    .filter((rid) => !service.stoppedByOperator.has(rid));
  const spared = (service.probe?.resources ?? []).filter(({rid, code}) => {
    if (rids.includes(rid) || followers.includes(rid)) return false;
    const {failures = 0, isPending = false} = service.checks.get(rid) ?? {};
    return (
      isPending || code === 'timed-out' || (failures > 0 && isRequired(policyFor(service, rid)))
    );
  });
  return {followers, spared: spared.map(({rid}) => rid)};
}

/**
 * Returns true if the repair was refused because another service with the same resource is up on
 * another node. This service is then stopped instead of waiting, because two broken services that
 * share a resource would otherwise wait for each other.
 */
function isTakenByRival(engine: Engine, {service, refusal}: StartRequest): boolean {
  if (refusal?.rule !== 'unshared') return false;
  return [...rivalriesOf(engine.contests, service.config.name)].some(
    (one) =>
      isClusterWide(one) &&
      (upNode(engine, one.theirs.service.name) ?? engine.node) !== engine.node,
  );
}

const foundRunningText =
  'this daemon found the service already running, and can not rule out that it also runs on ' +
  'another node';

/** Returns the failed resources in a probe, each with its remaining restarts. */
function failedResourcesOf(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): readonly FailedResource[] {
  const dead = failedResourceProbes(service, probe);
  // The probe found the service down, but named no failed resource. `all` stands for the whole
  // service.
  if (dead.length === 0) return [repairStateOf(engine, service, resourceId('all'))];
  return dead.map((one) => {
    const known = repairStateOf(engine, service, one.rid);
    if (isUnfit(one)) return {...known, left: 0, unfit: true};
    if (one.ailing === true && isRequired(known.policy) && !hasRoles(service.config)) {
      return {...known, ailing: noteAiling(engine, service, one.rid)};
    }
    // With `policy.yields`, a hung resource is not restarted if another node can run the service,
    // because promoting a standby is faster.
    const yields =
      one.late === true && known.policy.yields && failoverTargetOf(engine, service) !== undefined;
    return yields ? {...known, left: 0} : known;
  });
}

/**
 * Returns the resource's policy, its restarts so far and those left, and when the next one is
 * allowed. A newly added, required resource always has one left, for its first start.
 */
function repairStateOf({nowMs}: Engine, service: ServiceRuntime, rid: ResourceId): FailedResource {
  const policy = policyFor(service, rid);
  const known = service.restarts.get(rid);
  const hasExpired = policy.expireMs > 0 && nowMs - (known?.atMs ?? 0) >= policy.expireMs;
  const count = known === undefined || hasExpired ? 0 : known.count;
  const dueMs = count === 0 ? nowMs : known!.atMs + policy.delayMs;
  const least = isRequired(policy) && isNew(service, rid) ? 1 : 0;
  return {rid, policy, count, left: Math.max(least, policy.restarts - count), dueMs};
}

/** Carries out `monitor_action` for a service whose resource has no restarts left. */
function runMonitorAction(
  engine: Engine,
  service: ServiceRuntime,
  {
    action,
    fallback,
    detail,
  }: {action: MonitorAction; fallback: MonitorAction | null; detail: string},
): void {
  const because = (reason: ReasonCode): Cause => cause(reason, detail);
  switch (action) {
    case 'none':
      return;
    case 'switch':
      service.fallback = fallback;
      sendEvent(engine, service, {type: 'stop', failed: true, cause: because('resource-failed')});
      return;
    case 'freezestop':
      service.fallback = fallback;
      freezeAndStop(engine, service, because('monitor-freezestop'));
      return;
    case 'reboot':
    case 'crash':
      resetOwnNode(engine, service, {action, detail});
  }
}

/** Carries out `monitor_action = freezestop`, which stops the service and leaves it frozen. */
function freezeAndStop(engine: Engine, service: ServiceRuntime, why: Cause): void {
  const since = dateOf(engine, engine.nowMs);
  setFreeze(service, {by: 'monitor_action', why: why.detail, since, untilMs: null, until: null});
  withdrawStart(service);
  notice(engine, 'alarm', service, why);
  sendEvent(engine, service, {type: 'freeze.stop', cause: why});
  persistChanged(engine, service);
}

/** Returns a reachable peer that could run the service, or undefined if there is none. */
function failoverTargetOf(engine: Engine, service: ServiceRuntime): PeerRuntime | undefined {
  const hasCopy = ({name}: PeerRuntime): boolean =>
    !hasRoles(service.config) ||
    (!lacksCurrentReplica(service) && readyOn(engine, service, name)?.word !== 'not-ready');
  return [...engine.peers.values()].find(
    (peer) => isAlive(peer) && isCandidate(engine, service, peer) && hasCopy(peer),
  );
}

/**
 * Resets this node if another node can run the service. Without such a node, a reset would not help
 * the service.
 */
function resetOwnNode(
  engine: Engine,
  service: ServiceRuntime,
  {action, detail}: {readonly action: 'reboot' | 'crash'; readonly detail: string},
): void {
  const successor = failoverTargetOf(engine, service);
  if (successor === undefined) {
    const text =
      `${detail}; monitor_action = ${action} is skipped, ` +
      'because no other node can run the service';
    noteWaiting(engine, service, cause('monitor-none', text));
    return;
  }
  const why = cause('monitor-reboot', `${detail}; monitor_action = ${action}`);
  notice(engine, 'alarm', service, why);
  resetThisNode(engine, service, {
    why,
    method: action === 'crash' ? 'sysrq' : 'reboot',
    data: {action, successor: successor.name},
  });
}

/**
 * Called after a stop of the service has failed. `monitor_action` can name a second action as a
 * fallback, for the case that its first action fails to stop the service. If that fallback is
 * `reboot` or `crash`, this function runs it, which resets this node.
 */
export function runFallbackAction(engine: Engine, service: ServiceRuntime): void {
  const {fallback} = service;
  service.fallback = null;
  if (fallback !== 'reboot' && fallback !== 'crash') return;
  resetOwnNode(engine, service, {action: fallback, detail: service.cause.detail});
}

/** Records why the service is not being repaired now, and logs a warning if the reason is new. */
function noteWaiting(engine: Engine, service: ServiceRuntime, why: Cause): void {
  const isKnown = service.waiting?.reason === why.reason;
  service.waiting = why;
  if (!isKnown) notice(engine, 'warning', service, why);
}
