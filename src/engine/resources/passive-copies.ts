/**
 * Handles the replicas on a passive node.
 * - After a boot, a replica may not be connected to the active node. The resource's stop action
 *   reconnects it, because that action prepares a replica for the passive role.
 * - A replica may lose its connection while another node keeps writing. The stop action then marks
 *   the replica as outdated, so that nobody starts the service on it by mistake.
 *
 * The same stop action also demotes a primary that is found on a passive node (stray-primary.ts).
 * The code calls this action `rest`, and `service.replicaBackoff` holds its backoff.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {PlanOutcome, ResourceProbe} from '../../failover/types.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, notice} from '../../state/emit.ts';
import {schemeOf, type ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import {beginSidePlan, endSidePlan} from './resource-plans.ts';
import {reportOf, heardAgeMs, type Engine} from '../../state/state.ts';
import {strayPrimary} from './stray-primary.ts';
import {hasAwaitingMirror} from '../../replica/scheme.ts';

/**
 * The pause in ms after the first attempt to repair a replica. It doubles with each attempt, up to
 * `retryMsMax`.
 */
const retryMsMin = 30_000;
const retryMsMax = 3_600_000;

/** A stop action that some replicas need. With `stale`, it marks them as outdated. */
interface NeededStop {
  readonly rids: readonly ResourceId[];
  readonly stale?: boolean;
  readonly why: Cause;
}

/**
 * Demotes a local replica that is wrongly promoted, reconnects it, or marks it as outdated, if the
 * last probe shows that this is needed. The action runs as a *side plan*, which acts on some
 * resources without changing the service's state, and is retried with growing pauses. Called for a
 * service that does not run here and is not frozen.
 */
export function maintainPassiveReplicas(engine: Engine, service: ServiceRuntime): void {
  const {probe, plan, sidePlan, probes} = service;
  if (probe === null || probes.isRunning || plan !== null || sidePlan !== null) return;
  const stray = strayPrimary(engine, service);
  const neededStop = stray ?? unconfiguredReplicas(service) ?? outdatedReplicas(engine, service);
  if (neededStop === null) {
    service.replicaBackoff = null;
    return;
  }
  if (!tryAfterBackoff(engine, service)) return;
  if (stray !== null) notice(engine, 'alarm', service, stray.why);
  const order = {kind: 'stop', purpose: 'rest', order: null, next: null, ...neededStop} as const;
  const error = beginSidePlan(engine, service, order);
  if (error !== null) notice(engine, 'alarm', service, cause('rest-failed', error.message));
}

/**
 * Returns true if the backoff after the last attempt has passed, and then counts a new attempt.
 * Otherwise schedules a probe for the end of the backoff.
 */
export function tryAfterBackoff(engine: Engine, service: ServiceRuntime): boolean {
  const {replicaBackoff} = service;
  if (replicaBackoff !== null && replicaBackoff.nextMs > engine.nowMs) {
    service.probes.planBy(replicaBackoff.nextMs);
    return false;
  }
  const tries = (replicaBackoff?.tries ?? 0) + 1;
  const pauseMs = backoff(retryMsMin, tries - 1, retryMsMax);
  service.replicaBackoff = {tries, nextMs: engine.nowMs + pauseMs};
  return true;
}

/** Handles the result of the action that `maintainPassiveReplicas` began. */
export function restEnded(
  engine: Engine,
  service: ServiceRuntime,
  {side, outcome}: {readonly side: SidePlan; readonly outcome: PlanOutcome},
): void {
  const isDone = outcome.kind === 'done';
  const why = cause(isDone ? 'rest-ordered' : 'rest-failed', outcome.detail);
  endSidePlan(engine, service, {side, outcome, why});
  if (!isDone && !side.aborted) notice(engine, 'alarm', service, why);
}

/** Finds local replicas that are not set up for the passive role, for example after a boot. */
function unconfiguredReplicas(service: ServiceRuntime): NeededStop | null {
  const rids = resourcesWhere(service, ({adrift}) => adrift === true);
  if (rids.length === 0) return null;
  const detail = `setting up ${rids.join(', ')} as a passive replica again`;
  return {rids, stale: false, why: cause('rest-ordered', detail)};
}

/**
 * Finds local replicas that are outdated, because they are disconnected while the active node keeps
 * writing. A replica also disconnects when the active node crashes, but then it misses no writes.
 * To rule out a crash, a heartbeat must have arrived from the active node at least one dead time
 * after the disconnect was found.
 */
function outdatedReplicas(engine: Engine, service: ServiceRuntime): NeededStop | null {
  // `severed` means disconnected, and `replicaDisconnectedMs` is when a probe first found that.
  const rids = resourcesWhere(service, ({severed}) => severed === true);
  // If the primary awaits the record, the record shows whether the replica has missed a write.
  if (rids.length === 0 || hasAwaitingMirror(schemeOf(service))) {
    service.replicaDisconnectedMs = null;
    return null;
  }
  service.replicaDisconnectedMs ??= engine.nowMs;
  const confirmAfterMs = service.replicaDisconnectedMs + engine.config.timing.deadMs;
  const writer = [...engine.peers.values()].find((peer) => {
    const heardMs = engine.nowMs - (heardAgeMs(engine, peer) ?? Infinity);
    return reportOf(service, peer)?.state === 'STARTED' && heardMs >= confirmAfterMs;
  });
  if (writer === undefined) {
    if (confirmAfterMs > engine.nowMs) service.probes.planBy(confirmAfterMs);
    return null;
  }
  const text =
    `the local replica is outdated, because it is disconnected while ${writer.name} still runs ` +
    'the service';
  const detail = `${rids.join(', ')}: ${text}`;
  return {rids, stale: true, why: cause('copy-outdated', detail)};
}

/** Returns the enabled resources whose last probe result satisfies `isMeant`. */
export function resourcesWhere(
  {probe, config}: ServiceRuntime,
  isMeant: (resource: ResourceProbe) => boolean,
): readonly ResourceId[] {
  const disabled = new Set(config.resources.filter((one) => one.disabled).map(({rid}) => rid));
  const meant = (probe?.resources ?? []).filter(isMeant).map(({rid}) => rid);
  return meant.filter((rid) => !disabled.has(rid));
}
