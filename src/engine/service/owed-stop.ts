/**
 * Decides when a service's stop commands must be run even though a probe reports it as down. A
 * program that fails its check has not necessarily exited. So if this node has started or adopted
 * such a program, the node *owes* it a real stop before it may report the service as stopped.
 */

import {mayLiveUnseen} from '../../failover/plan.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * True if this node has started or adopted the service since the last boot, and has not stopped it.
 * Another node may have started it later.
 */
export function wasStartedHere({bootId}: Engine, service: ServiceRuntime): boolean {
  return service.lastAction === 'started' && service.bootId === bootId;
}

/**
 * Returns true if a probe result of "down" is not enough for the service to count as stopped. That
 * is the case if it was started here and has a program that can outlive a failed check.
 */
export function owesStop(engine: Engine, service: ServiceRuntime): boolean {
  const mayLive = service.config.resources.some(
    (one) => !one.disabled && !one.standby && mayLiveUnseen(one),
  );
  return mayLive && wasStartedHere(engine, service);
}

/**
 * For a service in STOP_FAILED: true if its stop ended without a result, so that only another stop
 * or an operator can confirm that it has ended.
 */
export function isStopUnconfirmed(engine: Engine, service: ServiceRuntime): boolean {
  return service.cause.reason === 'outcome-unknown' && owesStop(engine, service);
}
