/**
 * Computes until when the HTTP health endpoint may report each service as healthy to load
 * balancers. The endpoint runs in its own process and outlives the daemon, so each report needs an
 * expiry time. A report always expires before another node is allowed to start the service.
 *
 * The expiry time is normally the moment at which the *guard*, the process that enforces this
 * node's lease, would begin to stop or suspend (pause) the service.
 */

import type {ClusterConfig} from '../config/types.ts';
import {failsHealthRoute} from '../base/common/outage.ts';
import type {Serving} from '../base/common/serving.ts';
import {deadlineOf, type BothLeases} from '../ownership/deadline.ts';
import {NodeLease} from '../ownership/node-lease.ts';
import {willSuspend} from './guard/guard-abilities.ts';
import {peerRunningService} from './service/whereabouts.ts';
import {directivesAbout} from '../state/directive-record.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {keepingMsMax} from './turn/peer-memory.ts';
import {hasStalled} from './turn/stall.ts';
import {isShort} from '../lease/terms.ts';

/**
 * Returns the shortest time after our last heartbeat at which a peer can consider us unreachable.
 */
export function shortestDeadMs({timing, links}: ClusterConfig): number {
  return Math.min(timing.deadMs, ...links.map(({deadMs}) => deadMs));
}

/**
 * Returns when the maintenance period of `ha daemon stop --keep` ends, or null if this daemon is
 * not shutting down in that way.
 */
export function keepEndMs({leaving, standing, node, keepMs}: Engine): number | null {
  if (leaving !== 'keeping') return null;
  // The maintenance is stored among the operator's directives, with the kind `keep`.
  const directives = directivesAbout(standing.record, null);
  const untilMs = directives.find((one) => one.kind === 'keep' && one.node === node)?.info.untilMs;
  // Peers respect a maintenance for at most `keepingMsMax`, so cut off the excess.
  return untilMs == null ? null : untilMs - Math.max(0, keepMs - keepingMsMax);
}

/**
 * Returns the services that may be reported as healthy, each with its expiry time. `before` is the
 * previous result, which may come from the previous daemon.
 *
 * A daemon that has just started or has stalled cannot be sure of its state. It therefore only
 * extends entries that have not expired, since no node can have taken those services over.
 */
export function servingNow(
  engine: Engine,
  before: readonly Serving[],
  nowMs: number,
): readonly Serving[] {
  const unexpired = before.filter(({untilMs}) => untilMs > nowMs);
  const previousStates = new Map(unexpired.map(({service, word}) => [service, word]));
  const isStalled = hasStalled(engine, nowMs);
  const nodeLease = {presumed: new NodeLease(engine), proven: new NodeLease(engine, 'proven')};
  const {config, nextBeatMs} = engine;
  // Without a deadline from the guard, a report lasts until the announced maintenance ends, or else
  // until a peer could consider this node unreachable.
  const defaultExpiryMs =
    keepEndMs(engine) ?? nextBeatMs - config.timing.beatMs + shortestDeadMs(config);
  return engine.services.flatMap((service) => {
    if (!seemsWell(engine, service)) return [];
    const {name} = service.config;
    // `word` is the service state that the endpoint reports.
    const word =
      isStalled || service.state === 'UNKNOWN' ? previousStates.get(name) : service.state;
    if (word === undefined) return [];
    const untilMs = guardActsMs(engine, service, nodeLease) ?? defaultExpiryMs;
    // With `lease = short`, the guard may request the long lease, and the endpoint then extends the
    // report. `shortMs` is when the lease last became short, and only a request since then counts.
    const {shortMs} = engine.ownLease;
    const mayBeExtended = isShort(engine.grants.terms) && willSuspend(engine, service);
    return [{service: name, word, untilMs, ...(mayBeExtended && {shortMs})}];
  });
}

/** Returns true if the service appears to be running here without a serious fault. */
function seemsWell(engine: Engine, service: ServiceRuntime): boolean {
  const {state, probe, faults, config} = service;
  // In the state UNKNOWN, as after a daemon restart, the service counts as well unless its probe
  // was inconclusive, a start or stop was interrupted, it is suspended, or a peer runs it.
  if (state === 'UNKNOWN') {
    if (probe?.state === 'unknown' || (service.interrupted ?? service.lease.suspension) !== null)
      return false;
    if (peerRunningService(engine, service, ['STARTING', 'STARTED', 'FROZEN_START']) !== null)
      return false;
  } else if (state !== 'STARTED' && state !== 'FROZEN_START') return false;
  // The guard process has begun to stop the service (`doomed`), or has already acted on its
  // deadline (`expiredDeadlines`).
  if (engine.guard.doomed.has(config.name) || engine.guard.expiredDeadlines.has(config.name))
    return false;
  const isDown = probe?.partial === true || probe?.state === 'down';
  return !isDown && !faults.some(failsHealthRoute);
}

/**
 * Returns when the guard, the process that enforces the lease, would begin to stop or suspend the
 * service or remove its addresses. Returns null if the guard has no deadline for it.
 */
function guardActsMs(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: BothLeases,
): number | null {
  // `lastMs` is the deadline that the guard was last given. A suspension happens at that time,
  // whereas a normal stop begins earlier, at `stopMs`.
  const lastMs = engine.guard.deadlines.get(service.config.name);
  if (lastMs === undefined) return null;
  if (!nodeLease.presumed.appliesTo(service) || willSuspend(engine, service)) return lastMs;
  return Math.min(lastMs, deadlineOf(engine, service, {nodeLease, lastMs}).stopMs);
}
