/**
 * Limits the guard's deadline for a service after both the daemon and the guard have died. (The
 * guard is the process that suspends or kills a service when this node's lease expires.)
 *
 * The other nodes count the lease from the previous daemon's last renewal, so a new daemon must not
 * assume that it has a fresh lease. It keeps to the saved deadline until it has obtained a lease of
 * its own.
 */

import type {SavedDeadlines} from '../../guard/types.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import {isActiveDirective} from '../../state/directive-row.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {mayRunAndBeTakenOver} from './takeover-risk.ts';

/**
 * The time after its start in which a daemon without a usable deadline must obtain a lease, in ms.
 */
const firstLeaseMs = 1_500;

/**
 * Loads the deadlines that the previous guard saved into `guard.recovered`. `saved` is null if none
 * were found. A null entry in `guard.recovered` means that the service has no usable deadline.
 */
export function onRecovered(engine: Engine, saved: SavedDeadlines | null): void {
  const {guard, services, startedMs} = engine;
  if (saved === null) {
    if (wasKept(engine)) return;
    const running = services.filter((service) => mayRunAndBeTakenOver(engine, service));
    for (const {config} of running) guard.recovered.set(config.name, null);
    return;
  }
  for (const {service, endMs} of saved.deadlines) {
    // If all other nodes were off, an expired deadline does not mean that the lease was lost.
    const isUnusable = saved.isAlone && endMs < startedMs + firstLeaseMs;
    guard.recovered.set(service, isUnusable ? null : endMs);
    // Keep the service under the guard even if it is frozen, because the other nodes may not know
    // of the freeze.
    guard.deadlines.set(service, Infinity);
  }
}

/**
 * Returns true if the previous daemon exited with `ha daemon stop --keep`, which leaves the
 * services running without a deadline. The saved directives record such an exit.
 */
function wasKept({facts, node}: Engine): boolean {
  return (facts.orders ?? []).some(
    (row) => isActiveDirective(row) && row.kind === 'keep' && row.node === node,
  );
}

/**
 * Returns the latest deadline that the service may have, or Infinity if no limit applies. The first
 * lease that this daemon obtains itself (`proven`) removes the limit permanently. `suspends` tells
 * whether the guard would suspend the service, in which case no time is needed for a stop.
 *
 * A saved deadline that has passed, or is about to, is enforced only once the guard is known to be
 * able to end the service. Otherwise the guard would reset the node, perhaps for a service that no
 * longer runs, before the daemon could probe it, stop it or obtain a lease.
 */
export function recoveredEndMs(
  {guard, startedMs, nowMs}: Engine,
  service: ServiceRuntime,
  {proven, suspends}: {readonly proven: NodeLease; readonly suspends: () => boolean},
): number {
  const {name} = service.config;
  const savedMs = guard.recovered.get(name);
  if (savedMs === undefined) return Infinity;
  if (proven.guardDeadlineMs(service) > -Infinity) {
    guard.recovered.delete(name);
    return Infinity;
  }
  // Allow half of the time that is normally reserved for stopping the service.
  const stopMs = proven.reserveMs(service) / 2;
  // `loose` lists the resources that the guard cannot kill, and is undefined until that is known.
  // Use the saved deadline if the guard can kill everything, or if it leaves the daemon enough
  // time.
  const loose = guard.measured.get(name)?.loose;
  const neededMs = loose === undefined ? firstLeaseMs : Math.min(firstLeaseMs, stopMs);
  if (savedMs !== null && (loose?.length === 0 || savedMs >= startedMs + neededMs))
    return Math.max(savedMs, nowMs);
  // Otherwise give the daemon time to obtain a lease, and to stop the service if it gets none.
  return startedMs + firstLeaseMs + (suspends() ? 0 : stopMs);
}
