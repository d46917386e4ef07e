/**
 * Makes the one forecast of how long the takeover of a service would take if its owner failed now.
 * The `owner` is the node that last started the service.
 *
 * Only the node that would take over, the *successor*, knows which of its means of proof work, how
 * fast the owner's fence device answers, and whether damping would delay it. Each passive node
 * therefore forecasts its own takeover and announces the result in its heartbeats, and all nodes
 * display the forecast of the successor. No decision depends on a forecast.
 */

import {hashName} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isDisasterNode, mainNodes} from '../../config/times/sites.ts';
import type {FenceTimes, Means, Takeover} from '../../config/times/takeover.ts';
import {usualSilenceMs} from '../../config/times/usual-time.ts';
import {forecastsMax} from '../../heartbeat/layout.ts';
import type {ForecastReport} from '../../heartbeat/types.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {reportsRunning} from '../../state/reports.ts';
import {fenceCooldownMs} from '../../state/fences.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {isCandidate} from '../placement/candidates.ts';
import {readiest} from '../placement/ready-nodes.ts';
import {withClients} from '../placement/with-clients.ts';
import {typicalFenceCallTimes} from '../fencing/call-times.ts';
import {turnsOf} from '../fencing/fence-turn.ts';
import {isDamped} from '../service/propose-start.ts';
import {forecastTakeover, isUnguarded, meansAgainst} from './proofs.ts';
import {isActiveHere, isOnlyTakeoverHindered} from './report.ts';
import {startReports} from './start-times.ts';
import {isUnnamedStandby} from '../replication/status.ts';

/**
 * The times from a failure until the start begins. They include `dampedMs`, the time for which
 * damping still applies. The start itself is measured separately (start-times.ts).
 */
export type Forecast = Omit<ForecastReport, 'subject'>;

/** What this node has measured about a peer. The forecasts of all services share it. */
export type Measured = ReadonlyMap<
  PeerRuntime,
  {readonly means: Means; readonly fencing: FenceTimes}
>;

/** The announced forecasts are recomputed after this many ms. */
const refreshMs = 1_000;

export function measure(engine: Engine): Measured {
  // `turns` is the number of fencing attempts for which this node waits before its own, so that
  // two nodes do not fence each other at once.
  const fencingOf = (peer: PeerRuntime): FenceTimes => ({
    ...typicalFenceCallTimes(engine, peer),
    node: peer.name,
    by: engine.node,
    turns: turnsOf(engine, peer),
  });
  return new Map(
    [...engine.peers.values()].map((peer) => [
      peer,
      {
        means: meansAgainst(engine, peer),
        fencing: engine.config.fences.length === 0 ? {} : fencingOf(peer),
      },
    ]),
  );
}

/**
 * Returns false if the service never moves automatically, because `orchestrate` is not `ha`, the
 * main site has no second node for it, or it last ran at the disaster site. It also returns false
 * for a clone that may have several instances, which survives a failure without a takeover.
 */
export function movesByItself(engine: Engine, service: ServiceRuntime): boolean {
  const {config} = service;
  if (config.orchestrate !== 'ha' || mainNodes(config).length < 2) return false;
  if ((config.flex?.max ?? 1) > 1) return false;
  const last = lastOwner(engine, service);
  return last === null || !isDisasterNode(config, last);
}

/** Returns the times of a takeover that no damping delays. */
export function undamped({source, proof, usualMs = 0, worstMs}: Takeover): Forecast {
  return {source, proof, usualMs, worstMs: worstMs ?? 0, dampedMs: 0};
}

/** Forecasts this node's takeover of the service from `owner`. Returns null if there is none. */
export function ownForecast(
  engine: Engine,
  service: ServiceRuntime,
  {owner, measured}: {readonly owner: PeerRuntime; readonly measured: Measured},
): Forecast | null {
  const {config, facts, nowMs} = engine;
  if ((facts.frozen ?? facts.drained) !== null || isOnlyTakeoverHindered(engine, service))
    return null;
  const {means, fencing} = measured.get(owner)!;
  const conditions = {
    unguarded: isUnguarded(owner, service),
    unwatched: reportsRunning(service, owner) && owner.watchdogMs === 0,
    isShort: owner.lease === 'short',
  };
  const best = forecastTakeover(engine, service.config, {...conditions, means, fencing});
  if (best === null) return null;
  // Fencing and the wait for a lease have separate damping, so compute both and keep the faster.
  // Damping runs out while this node waits for heartbeats and for the lease, but a fencing begins
  // only after it.
  const silenceMs = usualSilenceMs(config);
  const byFence = delayed(undamped(best), fenceCooldownMs(engine, owner), silenceMs);
  const noFence = {...conditions, means: {...means, hasFence: false}};
  const lease = forecastTakeover(engine, service.config, noFence);
  if (lease === null) return byFence;
  const takenOverAtMs = isDamped(lease.proof) ? service.takenOverAtMs : null;
  const leftMs = (takenOverAtMs ?? -Infinity) + config.timing.dampingMs - nowMs;
  const byLease = delayed(undamped(lease), leftMs, lease.usualMs ?? 0);
  if (best.source === 'fencing' && byFence.worstMs <= byLease.worstMs) return byFence;
  // While neither is damped, the usual time is that of whichever proof usually comes first.
  return byFence.dampedMs + byLease.dampedMs === 0 ? byFence : byLease;
}

/** Adds the damping that is left. The takeover would wait for `overlapMs` of that time anyway. */
function delayed(forecast: Forecast, leftMs: number, overlapMs: number): Forecast {
  if (leftMs <= 0) return forecast;
  const dampedMs = Math.ceil(leftMs);
  const usualMs = forecast.usualMs + Math.max(0, dampedMs - overlapMs);
  return {...forecast, usualMs, worstMs: forecast.worstMs + dampedMs, dampedMs};
}

/**
 * Returns the subject under which services with the same forecast are announced together, so that
 * a heartbeat needs only a few entries even for hundreds of services.
 */
function groupOf(engine: Engine, service: ServiceRuntime, owner: NodeName): number {
  const {name, serviceClass, nodes} = service.config;
  const peer = engine.peers.get(owner);
  const unguarded =
    peer === undefined ? engine.guard.unguarded.has(name) : isUnguarded(peer, service);
  return hashName(`${owner} ${serviceClass} ${Number(unguarded)} ${nodes.join(' ')}`);
}

/** Recomputes the forecasts that this node announces, if they are due. Called at each heartbeat. */
export function refreshForecasts(engine: Engine): void {
  if (engine.nowMs < engine.forecasts.madeMs + refreshMs) return;
  const reports = new Map<number, ForecastReport>();
  const {dampingMs} = engine.config.timing;
  let measured: Measured | undefined;
  for (const service of engine.services) {
    const last = lastOwner(engine, service);
    const owner = last === null ? undefined : engine.peers.get(last);
    if (owner === undefined || !movesByItself(engine, service)) continue;
    // The damping of takeovers applies to a single service, which then needs its own entry.
    const isSingle = engine.nowMs - (service.takenOverAtMs ?? -Infinity) < dampingMs;
    const group = groupOf(engine, service, owner.name);
    if (!isSingle && reports.has(group)) continue;
    measured ??= measure(engine);
    const forecast = ownForecast(engine, service, {owner, measured});
    if (forecast === null) continue;
    const subject = isSingle && forecast.dampedMs > 0 ? service.hash : group;
    reports.set(subject, {subject, ...forecast});
  }
  // If there is no room for all forecasts, the slowest ones matter most.
  const slowest = [...reports.values()].sort((left, right) => right.usualMs - left.usualMs);
  const {round} = engine.forecasts;
  const fields = {forecasts: slowest.slice(0, forecastsMax), starts: startReports(engine, round)};
  engine.forecasts = {madeMs: engine.nowMs, round: round + 1, fields};
}

/**
 * Returns the node that would take the service over from `owner`, chosen by the rules of placement,
 * and its forecast. `own` is this node's forecast, if it has one. Returns null if the successor has
 * announced no forecast.
 */
export function successorForecast(
  engine: Engine,
  service: ServiceRuntime,
  {owner, own}: {readonly owner: NodeName; readonly own: Forecast | null},
): (Forecast & {readonly by: NodeName}) | null {
  const able = mainNodes(service.config).filter((node) => {
    const peer = engine.peers.get(node);
    if (node === owner || isUnnamedStandby(service, node)) return false;
    if (peer === undefined) return own !== null && !isActiveHere(service);
    const isUnproved = service.ready.heard.get(node)?.report.isUnproved === true;
    return !isUnproved && isCandidate(engine, service, peer);
  });
  // An election among standbys begins only after the failure, so it cannot be considered here.
  const [by] = readiest(engine, service, withClients(engine, service, able));
  if (by === undefined) return null;
  const reports = engine.peers.get(by)?.forecasts;
  if (reports === undefined) return own && {...own, by};
  const group = groupOf(engine, service, owner);
  const report =
    reports.find(({subject}) => subject === service.hash) ??
    reports.find(({subject}) => subject === group);
  if (report === undefined) return null;
  const {subject: _, ...forecast} = report;
  return {...forecast, by};
}
