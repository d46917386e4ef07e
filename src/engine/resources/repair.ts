/**
 * Decides how to repair a running service when a probe finds that one of its resources has failed.
 *
 * Each resource has a `RepairPolicy`, which says how often it is restarted on this node, and what
 * happens after that (`actions`, from the key `monitor_action`). If nothing is to happen, `idleBy`
 * names the configuration key that says so, such as `optional` or `on_fail`. `onResourceDown` takes
 * these steps:
 * 1. It repairs nothing if the node or the cluster is frozen, if the service was removed from the
 *    configuration, if another service holds one of its resources, or while the other nodes check
 *    whether an operator has moved it by hand.
 * 2. It looks up how many restarts each failed resource has `left`.
 * 3. If a resource is *ailing* and restarts have not helped, the service moves only if another node
 *    might do better. Ailing means that the program runs but fails its check, so the cause may lie
 *    outside this node.
 * 4. If a resource has no restarts left and its policy has an action, that action is taken
 *    (monitor-action.ts).
 * 5. Otherwise the resources that have restarts left are restarted (repair-restart.ts).
 *
 * For example, the program of `web` is allowed one restart, and crashes twice on node1. The first
 * crash leads to step 5. The second leads to step 4, where the action `switch` stops `web` on
 * node1, so that node2 starts it.
 *
 * A resource is *unfit* if it is up but does not work, such as a file system that has become
 * read-only. The variables named `dead` list the failed resources, and a `rid` is the id of a
 * resource.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import {resourceId} from '../../base/common/ids.ts';
import {cause} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {sendEvent} from '../service/machine.ts';
import {awaitOtherProbes} from '../service/moved-by-hand.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {nextRestartMs, noteAiling, decideToStay} from '../service/ailing.ts';
import {isUnfit, failedResourceProbes} from './dead-resources.ts';
import {hasRoles} from '../../replica/roles.ts';
import {refuseIfResourceHeld} from '../../ownership/held-resources.ts';
import {idleTexts} from '../../config/service/repair-policy.ts';
import {type FailedResource, type Failure, isRequired, repairStateOf} from './restart-limits.ts';
import {restart} from './repair-restart.ts';
import {runMonitorAction} from './monitor-action.ts';
import {blockedProbeMs, failoverTargetOf, noteWaiting} from './repair-obstacles.ts';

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
    // An unfit resource cannot be restarted alone, because other resources depend on it.
    if (isUnfit(one)) return {...known, left: 0, unfit: true};
    // A service with a primary and standbys (`hasRoles`) gets no special treatment for ailing.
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
    const text = `the restart in place failed: ${detail}`;
    return runMonitorAction(engine, service, {action: 'switch', fallback: null, detail: text});
  }
  // The service stays here. Grant one more restart to each ailing resource whose pause is over,
  // unless we are still asking the other nodes whether they could do better (`isProvisional`).
  service.probes.planBy(engine.nowMs + stay.probeMs);
  const due = ailing
    .filter(({rid}) => !stay.isProvisional && nextRestartMs(service, rid) <= engine.nowMs)
    .map((one) => ({...one, left: 1}));
  // The other failed resources matter if they can be restarted, or if their policy has an action.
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
    const areAllStillUp = needingAction.every(({unfit}) => unfit === true);
    if (areAllStillUp && failoverTargetOf(engine, service) === undefined) {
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
