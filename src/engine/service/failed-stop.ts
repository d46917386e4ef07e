/**
 * Recovers a service from STOP_FAILED without an operator, by probing it frequently and repeating
 * its stop.
 *
 * The state remains STOP_FAILED while the stop is repeated. If it changed to STOPPING, the other
 * nodes would again assume that the service ends when this node's lease expires, and the guard (the
 * process that enforces the lease) might have to reset the node to make that true.
 */

import {repairDelaysOf} from '../../config/service/repair-policy.ts';
import type {Cause} from '../../base/common/words.ts';
import {isUnproven} from '../../failover/merge-probes.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {cause} from '../../state/emit.ts';
import type {FailedStop} from '../../state/retries.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {firstObstacle, beginHandOver} from './hand-over.ts';
import {sendEvent} from './machine.ts';
import {isUnderFreeze} from './moved-by-hand.ts';
import {isStopUnconfirmed} from './owed-stop.ts';
import {startPlan} from './plans.ts';
import {pauseAfter} from './retry-pace.ts';

/** The probe interval in STOP_FAILED, ms. It applies even if the service is not monitored. */
const probeMs = 2_000;

/**
 * Handles a probe result for a service that is STOP_FAILED and has no stop running. If the service
 * is down, it leaves STOP_FAILED. Otherwise the stop is repeated when its backoff has passed.
 */
export function tendFailedStop(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  // `isUnproven` is true if a resource may still be running although its check says "down".
  const isDown = probe.verifiable && probe.state === 'down' && !isUnproven(probe);
  if (isDown && !isStopUnconfirmed(engine, service)) {
    return endFailedStop(
      engine,
      service,
      cause('found-stopped', 'a check found the service stopped'),
    );
  }
  const {nowMs} = engine;
  service.probes.planBy(nowMs + probeMs);
  // `stop` tracks the repetitions. `stop.left` is the lowest number of resources that any probe has
  // found still running.
  const stop = service.retry.stop!;
  const left = probe.resources.filter(({state}) => state !== 'down').length;
  // If another resource has gone down since the last probe, retry at once, because that resource
  // may have been what kept the others from stopping.
  if (left < (stop.left ?? 0)) stop.isDue = true;
  stop.left = Math.min(left, stop.left ?? left);
  stop.nextMs ??= nowMs + pauseAfter(stop.tries, repairDelaysOf(service.config));
  if ((!stop.isDue && nowMs < stop.nextMs) || !mayRepeat(engine, service, probe)) return;
  Object.assign(stop, {tries: stop.tries + 1, nextMs: null, isDue: false});
  const why = cause('stop-failed', `repeating the stop (try ${stop.tries + 1})`);
  startPlan(engine, service, {type: 'stop', cause: why});
}

/**
 * Returns true if the stop may be repeated automatically. It is not repeated while a process is
 * stuck in the kernel, for example, because another stop would only hang as well.
 */
function mayRepeat(engine: Engine, service: ServiceRuntime, {resources}: ServiceProbe): boolean {
  const {config, leaving, storageFault} = engine;
  // With `stop_failed = latch`, and during a freeze, a failed stop is left to the operator.
  if (config.stopFailed === 'latch' || isUnderFreeze(engine, service)) return false;
  const isStuck = resources.some(({lingering}) => lingering === true);
  // `sidePlan` is a running action on individual resources.
  return !isStuck && service.sidePlan === null && leaving === 'no' && storageFault === null;
}

/**
 * Ends STOP_FAILED, because the service is finally down. If the failed stop was part of a
 * switchover or a restart, that operation continues.
 */
export function endFailedStop(engine: Engine, service: ServiceRuntime, why: Cause): void {
  if (!isUnderFreeze(engine, service)) continueOperation(engine, service, service.retry.stop!);
  // `stopAll` made the stop include the standby resources, which run on every node.
  service.stopAll = false;
  sendEvent(engine, service, {type: 'probe.done', probed: 'down', cause: why});
}

/**
 * Continues the switchover or restart that a failed stop had interrupted. A service that the daemon
 * had stopped by itself, for example for lack of a lease, is again marked to start when it can.
 */
function continueOperation(
  engine: Engine,
  service: ServiceRuntime,
  {successor, isRestart, resumes}: FailedStop,
): void {
  if (resumes) service.resumes = true;
  const {nodes, flex, orchestrate} = service.config;
  // `successor` is the target of the switchover. The move of a clone's instance (`flex`) is not
  // continued.
  const peer = successor === null || flex !== undefined ? undefined : engine.peers.get(successor);
  const canTakeService = peer !== undefined && firstObstacle(engine, [service], peer) === null;
  if (canTakeService && nodes.includes(peer.name))
    beginHandOver(engine, service, nodes.indexOf(peer.name));
  // Start the service here again if this was a restart, or if the switchover has become impossible
  // and no node would start the service automatically.
  else if (isRestart || (peer !== undefined && orchestrate !== 'ha'))
    service.pendingStart.give('restart');
}
