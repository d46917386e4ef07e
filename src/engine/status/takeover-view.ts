/**
 * Shows, for the status, what would happen if the node that runs a service failed now: whether a
 * takeover is possible, on which proof (such as fencing or an expired lease) it would rest, and how
 * long it would take. The node that would take over forecasts the times (readiness/forecast.ts).
 *
 * The `owner` is the node that last started the service.
 */

import {proofNeeded, proofRank} from '../../judge/types.ts';
import {mainNodes} from '../../config/times/sites.ts';
import {isAsyncReplica, lacksCurrentReplica} from '../replication/status.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {unprovenPeers} from '../../ownership/peers-stopped.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isUnguarded, forecastTakeover} from '../readiness/proofs.ts';
import {
  measure,
  movesByItself,
  ownForecast,
  successorForecast,
  undamped,
} from '../readiness/forecast.ts';
import type {Forecast, Measured} from '../readiness/forecast.ts';
import {isActiveHere} from '../readiness/report.ts';
import {usualStartMs} from '../readiness/start-times.ts';
import {reportsRunning} from '../../state/reports.ts';
import {isAlive, acceptsNoServices, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {TakeoverView} from '../../state/view.ts';
import {needsOrder} from '../../drivers/traits.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {allMeans, type Means} from '../../config/times/takeover.ts';
import {isShort} from '../../lease/terms.ts';

/** The forecast when no takeover is possible. The proof `P0` is the weakest on the scale. */
const impossible: TakeoverView = {possible: false, source: 'none', proof: 'P0', worstMs: null};

/** A forecast, and the node that has made it. `by` is absent from an estimate. */
type Shown = Forecast & {readonly by?: NodeName};

/** The forecast of each service that moves automatically, or null if no node could take it over. */
export type Forecasts = ReadonlyMap<ServiceRuntime, Shown | null>;

export function forecastsOf(engine: Engine): Forecasts {
  if (engine.facts.clusterFrozen !== null || engine.leaving !== 'no') return new Map();
  const [reading, measured] = [new TurnEvidence(engine), measure(engine)];
  const isBlocked = (service: ServiceRuntime): boolean =>
    lacksSuccessor(engine, service) ||
    needsOrder(service.config.resources) ||
    isBlockedByThirdNode(engine, service, reading);
  return new Map(
    engine.services
      .filter((service) => movesByItself(engine, service))
      .map((service) => [
        service,
        isBlocked(service) ? null : forecastOf(engine, service, measured),
      ]),
  );
}

/** Returns the forecast for the cluster as a whole, which is the worst case over all services. */
export function takeoverView(engine: Engine, forecasts = forecastsOf(engine)): TakeoverView {
  const able = [...forecasts].flatMap(([service, one]) => (one === null ? [] : {...one, service}));
  if (able.length === 0) return impossible;
  // If the services have different classes, show the proof for the most demanding one.
  const {source, proof} = maxBy(able, ({service}) =>
    proofRank(proofNeeded[service.config.serviceClass]),
  );
  const damped = maxBy(able, ({dampedMs}) => dampedMs);
  const delayed =
    damped.source === 'fencing'
      ? ({delays: 'fencing', of: lastOwner(engine, damped.service)!} as const)
      : ({delays: 'takeover', of: damped.service.config.name} as const);
  return {
    possible: true,
    source,
    proof,
    worstMs: maxBy(able, ({worstMs}) => worstMs).worstMs,
    usualMs: maxBy(able, ({usualMs}) => usualMs).usualMs,
    except: [...forecasts].filter(([, one]) => one === null).map(([{config}]) => config.name),
    ...(damped.dampedMs > 0 && {damping: {...delayed, leftMs: damped.dampedMs}}),
  };
}

/** Returns the successor's forecast for one service, or `{}` if there is none. */
export function forecastView(
  engine: Engine,
  service: ServiceRuntime,
  shown: Shown | null | undefined,
): Pick<ServiceView, 'forecast'> {
  if (shown?.by === undefined) return {};
  const {by, source, usualMs, worstMs, dampedMs} = shown;
  const startMs = usualStartMs(engine, service, [by, lastOwner(engine, service)]);
  return {forecast: {by, source, usualMs, worstMs, dampedMs, startMs}};
}

/**
 * Returns why a service that normally fails over would not do so now, or `{}` if it would. The
 * reason is `manual` if the configuration says so, `old-copy` if a takeover would lose the latest
 * writes, and `no-copy` if no replica is up to date.
 */
export function noTakeoverView(
  engine: Engine,
  service: ServiceRuntime,
): Pick<ServiceView, 'noTakeover'> {
  if (!movesByItself(engine, service)) return {};
  if (engine.config.takeover === 'manual') return {noTakeover: 'manual'};
  if (needsOrder(service.config.resources)) return {noTakeover: 'old-copy'};
  return lacksSuccessor(engine, service) ? {noTakeover: 'no-copy'} : {};
}

/**
 * Returns true if no replica could take over without losing data. On a node whose own replica
 * is not meant to be synchronous, the answer is about the other replicas.
 */
function lacksSuccessor({node}: Engine, service: ServiceRuntime): boolean {
  return isAsyncReplica(service, node)
    ? service.replica.record?.acks === 0
    : lacksCurrentReplica(service);
}

/** Returns the forecast with the largest `size`. */
function maxBy<T>(forecasts: readonly T[], size: (one: T) => number): T {
  return forecasts.reduce((left, right) => (size(right) > size(left) ? right : left));
}

/**
 * Returns true if a takeover is blocked by an unreachable third node, and waiting will not produce
 * a proof that this third node does not run the service.
 */
function isBlockedByThirdNode(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): boolean {
  const {nodes} = service.config;
  if (nodes.length < 3) return false;
  return unprovenPeers(engine, service, {reading, target: engine.node}).some(
    ({peer, judged}) => peer.state === 'silent' && judged.verdict.decision === 'refuse',
  );
}

/** Returns the forecast for one service, or null if no node could take it over. */
function forecastOf(engine: Engine, service: ServiceRuntime, measured: Measured): Shown | null {
  const last = lastOwner(engine, service);
  // `owner` is undefined if this node is the owner, or if there is none.
  const owner = last === null ? undefined : engine.peers.get(last);
  const peers = mainNodes(service.config)
    .filter((node) => !isAsyncReplica(service, node))
    .flatMap((node) => engine.peers.get(node) ?? []);
  const reported = reportedUnproved(service, peers);
  const isFrozenOrDrained = (engine.facts.frozen ?? engine.facts.drained) !== null;
  // If every passive peer reports that it lacks a proof, no takeover is possible. The active node's
  // own means do not help, because it is the one that would have failed.
  const isUnproved = reported.length > 0 && reported.every(Boolean);
  if (isActiveHere(service) && (isFrozenOrDrained || isUnproved)) return null;
  const own = owner === undefined ? null : ownForecast(engine, service, {owner, measured});
  const announced = last === null ? null : successorForecast(engine, service, {owner: last, own});
  const known = announced ?? own;
  if (known !== null) return known;
  // No forecast has been announced while the service has no owner or has just moved, or if there
  // is no network link. If a passive peer reports that it has a proof, assume that its means work.
  // Otherwise assume that it has the same means as this node.
  const ownMeans =
    owner === undefined && !isFrozenOrDrained
      ? estimate(engine, service, {
          measured,
          means: common(peers.map((peer) => measured.get(peer)!.means)),
        })
      : null;
  if (ownMeans !== null || !reported.includes(false)) return ownMeans;
  return estimate(engine, service, {measured, means: allMeans});
}

/** Estimates a peer's takeover from the configuration, for want of that peer's own forecast. */
function estimate(
  engine: Engine,
  service: ServiceRuntime,
  {measured, means}: {readonly measured: Measured; readonly means: Means},
): Forecast | null {
  const {config} = service;
  const last = lastOwner(engine, service);
  const owner = last === null ? undefined : engine.peers.get(last);
  const peer = owner ?? mainNodes(config).flatMap((node) => engine.peers.get(node) ?? [])[0]!;
  // If this node is the owner, the peer would fence it, and their turns are reversed.
  const ofPeer = measured.get(peer)!.fencing;
  const reversed = {node: engine.node, by: peer.name, turns: ofPeer.turns === 0 ? 1 : 0};
  const takeover = forecastTakeover(engine, config, {
    means,
    fencing: owner === undefined ? {...ofPeer, ...reversed} : ofPeer,
    unguarded:
      owner === undefined
        ? last !== null && engine.guard.unguarded.has(config.name)
        : isUnguarded(owner, service),
    isShort: owner === undefined ? isShort(engine.grants.terms) : owner.lease === 'short',
  });
  return takeover && undamped(takeover);
}

/** Returns the means that are available against all of the peers. */
function common(all: readonly Means[]): Means {
  return {
    isConnected: all.every(({isConnected}) => isConnected),
    badDiskCount: Math.max(0, ...all.map(({badDiskCount}) => badDiskCount)),
    hasWitness: all.every(({hasWitness}) => hasWitness),
    isMember: all.every(({isMember}) => isMember),
    hasFence: all.every(({hasFence}) => hasFence),
  };
}

/**
 * Returns, for each passive peer, whether it reports that it lacks a proof for a takeover. The list
 * is empty while the service runs nowhere, because the peers do not report that then.
 */
function reportedUnproved(
  service: ServiceRuntime,
  peers: readonly PeerRuntime[],
): readonly boolean[] {
  const passive = peers.filter((peer) => !reportsRunning(service, peer));
  if (!isActiveHere(service) && passive.length === peers.length) return [];
  return passive
    .filter((peer) => isAlive(peer) && !acceptsNoServices(peer))
    .flatMap(({name}) => service.ready.heard.get(name)?.report.isUnproved ?? []);
}
