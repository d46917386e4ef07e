/**
 * Ends STOP_FAILED without an operator: the service is probed often, and its stop is repeated.
 *
 * The state stays STOP_FAILED during such a stop. In STOPPING the other nodes would count on the
 * lease again, and the guard would have to enforce it with a reset.
 */

import type {Cause} from '../../base/common/words.ts';
import {isUnproven} from '../../failover/merge-probes.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import {cause} from '../../state/emit.ts';
import type {FailedStop, ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {firstObstacle, handOver} from './hand-over.ts';
import {sendEvent} from './machine.ts';
import {isHandsOff} from './moved-by-hand.ts';
import {isStopUnconfirmed} from './owed-stop.ts';
import {startPlan} from './plans.ts';
import {pauseAfter} from './retry-pace.ts';

/** The probe interval in STOP_FAILED, ms. It applies even if the service is not monitored. */
const probeMs = 2_000;

/** Call this with each probe of a service that is STOP_FAILED, unless a stop is running. */
export function tendFailedStop(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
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
  const stop = service.retry.stop!;
  const left = probe.resources.filter(({state}) => state !== 'down').length;
  // A resource that has ended late may have kept the others busy.
  if (left < (stop.left ?? 0)) stop.isDue = true;
  stop.left = Math.min(left, stop.left ?? left);
  stop.nextMs ??= nowMs + pauseAfter(stop.tries, service.config.retry);
  if ((!stop.isDue && nowMs < stop.nextMs) || !mayRepeat(engine, service, probe)) return;
  Object.assign(stop, {tries: stop.tries + 1, nextMs: null, isDue: false});
  const why = cause('stop-failed', `repeating the stop (try ${stop.tries + 1})`);
  startPlan(engine, service, {type: 'stop', cause: why});
}

/** A further stop would only join a process that hangs in the kernel. */
function mayRepeat(engine: Engine, service: ServiceRuntime, {resources}: ServiceProbe): boolean {
  const {config, leaving, storageFault} = engine;
  if (config.stopFailed === 'latch' || isHandsOff(engine, service)) return false;
  const isStuck = resources.some(({lingering}) => lingering === true);
  return !isStuck && service.side === null && leaving === 'no' && storageFault === null;
}

/** The service is down at last. A move or a restart that the stop was part of goes on. */
export function endFailedStop(engine: Engine, service: ServiceRuntime, why: Cause): void {
  if (!isHandsOff(engine, service)) resume(engine, service, service.retry.stop!);
  service.stopAll = false;
  sendEvent(engine, service, {type: 'probe.done', probed: 'down', cause: why});
}

function resume(engine: Engine, service: ServiceRuntime, {successor, isRestart}: FailedStop): void {
  const {nodes, flex, orchestrate} = service.config;
  const peer = successor === null || flex !== undefined ? undefined : engine.peers.get(successor);
  const isOpen = peer !== undefined && firstObstacle(engine, [service], peer) === null;
  if (isOpen && nodes.includes(peer.name)) handOver(engine, service, nodes.indexOf(peer.name));
  else if (isRestart || (peer !== undefined && orchestrate !== 'ha'))
    service.ordered.give('restart');
}
