/**
 * Restarts the failed resources of a service that runs on this node.
 *
 * A restart starts resources, so it could cause a split brain just like any other start. It
 * therefore needs a *permit*, which is issued only if the start conditions for a repair hold.
 * `restart` asks for one, and then takes the first of these steps that applies:
 * 1. It stops the service if this daemon only found it running, it is now completely down, and a
 *    start would depend on an unreachable node being off.
 * 2. It stops the service if a *rival*, another service that is configured with the same resource,
 *    is up on another node, and one of the failed resources is required.
 * 3. With a permit, it counts the restart and begins it.
 * 4. Otherwise it records why the service waits, and schedules another probe.
 *
 * For example, the program of `web` crashes on node1 just after a restart, so `restart_delay` has
 * not passed. Step 4 schedules a probe for the end of that delay, and that probe leads to step 3.
 *
 * A `rid` is the id of a resource. A restart is `patient`, and waits rather than fails, if no other
 * node could run the service.
 */

import {isClusterWide, rivalriesOf} from '../../config/service/rivals.ts';
import {upNode} from '../placement/relations.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {cause, notice} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {sendEvent} from '../service/machine.ts';
import {askPermit} from '../service/permits.ts';
import {startPlan} from '../service/plans.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {isNew, policyFor} from './dead-resources.ts';
import {StartRequest} from '../../ownership/start-request.ts';
import {no} from '../../ownership/refusal.ts';
import {followersOf} from '../../failover/plan.ts';
import {type FailedResource, type Failure, isRequired, countRestart} from './restart-limits.ts';
import {blockedProbeMs, failoverTargetOf, noteWaiting} from './repair-obstacles.ts';

/**
 * Restarts the failed resources if a permit is granted. Otherwise it stops the service or makes it
 * wait, as the steps at the top of this file describe.
 */
export function restart(engine: Engine, service: ServiceRuntime, failure: Failure): void {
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
  const dependsOnAbsentNode = mayRunElsewhere || request.stoppedPeers.length > 0;
  if (isUnproven && dependsOnAbsentNode) {
    const why = cause('resource-failed', `${detail}; ${foundRunningText}`);
    sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  } else if (isTakenByRival(engine, request) && toRestart.some(({policy}) => isRequired(policy))) {
    const why = cause('claimed-twice', `${detail}; ${request.refusal!.cause.detail}`);
    sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  } else if (answered.ok) {
    service.waiting = null;
    const restartScope = restartScopeOf(service, toRestart);
    // The first start of a resource that was added to the running service is not a restart.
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

/**
 * Returns the scope of a restart. `followers` are the resources that must be restarted together
 * with the failed ones. A restart also starts anything else that it finds down, except for the
 * `spared` resources, which are left to their own policy. Those are the ones whose check is slow,
 * the ones without a check, and the ones that have failed but are not to be restarted now.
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
  const spared = (service.probe?.resources ?? []).filter(({rid, code, verifiable}) => {
    if (rids.includes(rid) || followers.includes(rid)) return false;
    if (!verifiable) return !isNew(service, rid);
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
  'this daemon found the service already running, and cannot rule out that it also runs on ' +
  'another node';
