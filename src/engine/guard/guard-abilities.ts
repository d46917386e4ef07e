/**
 * Determines what the guard could do to a service if this node's lease expired now. The guard is a
 * separate process that suspends or kills a service at a deadline, even if the daemon hangs, so
 * that no service outlives this node's lease (docs/safety.md).
 *
 * There are four possibilities, from the mildest to the worst:
 * 1. The guard suspends the service: it pauses the processes and removes the IP addresses. This can
 *    be undone.
 * 2. It kills the processes and removes the addresses.
 * 3. It resets (reboots) the node, because a resource such as a mounted disk cannot be killed.
 * 4. It can do none of these. The service is then `unguarded`, and our heartbeats say so.
 *
 * For example, node1 runs `db` on a mounted disk and has `guard_reset = no`. node1 announces `db`
 * as unguarded, so node2 does not take it over merely because node1's lease has expired.
 *
 * `guard.measured` holds what the resource drivers have found in each running service, including
 * the resources that a kill would miss (`loose`). A service is `doomed` once the guard has begun to
 * end it. The state `holding` means that the guard is running, and `mayAttestP3` that other nodes
 * may rely on our hardware watchdog.
 */

import {
  leasedResources,
  reachOf,
  resetBarrier,
  sharesMachine,
  suspendLimitMs,
} from '../../config/times/guard.ts';
import type {Frame} from '../../heartbeat/types.ts';
import {isLeased, mayAttestP3} from '../../ownership/needs-lease.ts';
import {announceService} from '../../state/reports.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** Returns why the guard would not reset this node, or null if it would. */
export function whyGuardCannotReset({config, node, guard}: Engine): string | null {
  return resetBarrier(config, node) ?? guard.resetFault;
}

/**
 * Returns the heartbeat field that tells the peers whether the guard can end all our services. It
 * is omitted if the nodes share one machine, as in `ha demo`, where a reset would end them all.
 */
export function guardFlags({guard, config}: Engine): Pick<Frame, 'guard'> {
  if (guard.state === 'off' || sharesMachine(config)) return {};
  return {guard: guard.unguarded.size === 0 ? 'whole' : 'partial'};
}

/**
 * Returns the resources that the guard cannot kill, so that only their own stop command or a reset
 * of the node ends them. Until the running service has been examined, every resource that might be
 * of that kind is included.
 */
export function unkillableResources({guard}: Engine, {config}: ServiceRuntime): readonly string[] {
  const possiblyUnkillable = () =>
    leasedResources(config).filter((one) => reachOf(one) !== 'always');
  return guard.measured.get(config.name)?.loose ?? possiblyUnkillable().map(({rid}) => rid);
}

/**
 * Returns for how many ms the guard may keep the service suspended after its deadline. Returns 0 if
 * the service must be stopped instead.
 */
export function suspendMsOf(engine: Engine, service: ServiceRuntime): number {
  const {state, plan, owner, failed, interrupted, config} = service;
  const runs = state === 'STARTED' || state === 'FROZEN_START' || state === 'UNKNOWN';
  const isBusyOrFailed = (plan ?? failed ?? interrupted) !== null;
  if (!runs || !owner || !isLeased(engine, service) || isBusyOrFailed) return 0;
  if (engine.guard.doomed.has(config.name)) return 0;
  return suspendLimitMs(engine.config, config, mayAttestP3(engine));
}

/**
 * Returns true if the guard will suspend the service, rather than stop it, when the lease expires.
 */
export function willSuspend(engine: Engine, service: ServiceRuntime): boolean {
  const {state, measured, deadlines} = engine.guard;
  const {name} = service.config;
  const isGuardAble =
    state === 'holding' && measured.get(name)?.canSuspend === true && deadlines.has(name);
  return isGuardAble && suspendMsOf(engine, service) > 0;
}

/**
 * Tracks whether the service could outlive its lease because the guard can neither end it nor reset
 * the node. The peers are told, so that they do not take over on an expired lease. `isBound` is
 * true if the service may run only with a lease.
 */
export function noteWhetherUnguarded(
  engine: Engine,
  service: ServiceRuntime,
  isBound: boolean,
): void {
  const {guard} = engine;
  const {name} = service.config;
  const mayOutlive = (): boolean =>
    whyGuardCannotReset(engine) !== null && unkillableResources(engine, service).length > 0;
  const isUnguarded =
    isBound && !sharesMachine(engine.config) && (guard.state === 'failed' || mayOutlive());
  if (isUnguarded === guard.unguarded.has(name)) return;
  if (isUnguarded) guard.unguarded.add(name);
  else guard.unguarded.delete(name);
  announceService(engine, service);
}
