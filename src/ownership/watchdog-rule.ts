/**
 * Makes the start of a service of class `data` wait for the watchdog. Other nodes take such a
 * service over only with proof that its node was powered off or reset (proof level P3 or higher),
 * so the watchdog should be armed before the service runs.
 */

import type {Cause} from '../base/common/words.ts';
import type {Engine} from '../state/state.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {WatchdogConfig} from '../config/types.ts';
import {cause} from '../state/emit.ts';
import {proofNeeded, proofRank} from '../base/common/proof.ts';

/**
 * Returns the reason why the start of the service must wait for the watchdog, or null if it need
 * not wait. A service of class `data` waits until the watchdog is either armed or has failed.
 */
export function whyAwaitWatchdog(engine: Engine, service: ServiceRuntime): Cause | null {
  if (!needsP3(service) || watchdogOf(engine) === null) return null;
  const {state} = engine.watchdog;
  if (state === 'armed' || state === 'failed') return null;
  return cause('watchdog-arming', 'the watchdog of this node is not armed yet');
}

/**
 * Returns the reason to refuse the start of a service of class `data` if the watchdog has `mode =
 * required` but is not armed. Returns null if the start is allowed.
 */
export function whyWatchdogMissing(engine: Engine, service: ServiceRuntime): Cause | null {
  if (!needsP3(service) || watchdogOf(engine)?.mode !== 'required') return null;
  if (engine.watchdog.state === 'armed') return null;
  return cause('watchdog-required', `the watchdog is not armed: ${engine.watchdog.detail}`);
}

/** Returns this node's watchdog configuration, or null if it has none. */
export function watchdogOf(engine: Engine): WatchdogConfig | null {
  return engine.config.watchdogs.get(engine.node) ?? null;
}

/** Returns true if another node could take the service over, but only with proof of a reset. */
export function needsP3(service: ServiceRuntime): boolean {
  const {serviceClass, nodes} = service.config;
  return nodes.length > 1 && proofRank(proofNeeded[serviceClass]) >= proofRank('P3');
}
