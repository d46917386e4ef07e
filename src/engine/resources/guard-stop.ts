/**
 * Completes a stop that the guard has begun. The guard is the process that stops a service whose
 * lease ends while the daemon is dead or hangs.
 *
 * For example, the guard has stopped the application of `web`, but has not yet removed its address,
 * when a new daemon probes the service. The application has not failed, so the daemon must not use
 * up a restart, run `monitor_action` or mark the service as failed here. It finishes the stop
 * instead, and then starts the service again under the normal rules.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {sendEvent} from '../service/machine.ts';
import {isUnderFreeze} from '../service/moved-by-hand.ts';
import {wasStartedHere} from '../service/owed-stop.ts';
import {isDead} from './dead-resources.ts';

/**
 * Stops a service in the state UNKNOWN if the guard has begun to stop or kill it, and the probe
 * does not show that it is already down. Returns true if a stop was requested. Nothing is stopped
 * during a freeze, or after a failed stop.
 */
export function finishGuardStop(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const isDown = probe.state === 'down' && !probe.resources.some(({broken}) => broken === true);
  if (isDown || service.failed === 'stop' || isUnderFreeze(engine, service)) return false;
  if (!wasHitByGuard(engine, service, probe)) return false;
  const why = cause(
    'lease-lost',
    'stopping the rest of the service, because the guard began to stop it when its lease ran out',
  );
  notice(engine, 'alarm', service, why);
  service.resumes = true;
  return sendEvent(engine, service, {type: 'stop', failed: service.failed === 'start', cause: why});
}

/**
 * Returns true if the guard is ending the service (`doomed`), or if an earlier guard has left its
 * work unfinished. Such a guard leaves a note, from which a new daemon sets `resumes`.
 */
function wasHitByGuard(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): boolean {
  const {config, resumes, guardStopSinceMs = -Infinity} = service;
  if (engine.guard.doomed.has(config.name)) return true;
  if (resumes !== true || !wasStartedHere(engine, service)) return false;
  // The stop script of a guard that was killed may still take down a resource that is up now.
  const stopMs = config.resources.reduce((sum, one) => sum + one.stopMs, 0);
  const mayStillStop = engine.nowMs < guardStopSinceMs + stopMs;
  return mayStillStop || probe.partial || probe.resources.some(isDead);
}
