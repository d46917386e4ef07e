/**
 * Forecasts, for the status, what would happen if the node that runs a service failed now: whether
 * a takeover is possible, on which proof (such as fencing or an expired lease) it would rest, and
 * how long it would take.
 *
 * A passive node knows this from its own tests of its `Means`, that is, of its disks, witness and
 * fence devices. The active node relies on what the passive nodes report.
 *
 * *Damping* is a minimum pause after a previous takeover or fencing, which adds to the forecast
 * time. The `owner` is the node that last started the service.
 */

import {proofRank} from '../../judge/types.ts';
import {isDisasterNode, mainNodes} from '../../config/times/sites.ts';
import {isOffSiteAsyncReplica, lacksCurrentReplica} from '../service/replication-status.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {unprovenPeers} from '../../ownership/peers-stopped.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {isUnguarded, meansAgainst, forecastTakeover} from '../readiness/proofs.ts';
import {isActiveHere, isOnlyTakeoverHindered} from '../readiness/report.ts';
import {isDamped} from '../service/propose-start.ts';
import {claimsToRun} from '../../state/claims.ts';
import {fenceCooldownMs} from '../../state/fences.ts';
import {isAlive, acceptsNoServices, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceView} from '../../state/view-services.ts';
import type {TakeoverView} from '../../state/view.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {typicalFenceCallTimes} from '../proof/call-times.ts';
import {turnsOf} from '../service/fence-turn.ts';
import {allMeans, type FenceTimes, type Means, type Takeover} from '../../config/times/takeover.ts';

/** The forecast when no takeover is possible. The proof `P0` is the weakest on the scale. */
const impossible: TakeoverView = {possible: false, source: 'none', proof: 'P0', worstMs: null};

type Damping = NonNullable<TakeoverView['damping']>;

interface Forecast {
  readonly takeover: Takeover;
  readonly damping: Damping | null;
}

/** Returns the forecast for the cluster as a whole, which is the worst case over all services. */
export function takeoverView(engine: Engine): TakeoverView {
  if (engine.facts.clusterFrozen !== null || engine.leaving !== 'no') return impossible;
  const fencing = new Map(
    [...engine.peers.values()].map((peer) => [peer, fencingWith(engine, peer)]),
  );
  const wanted = engine.services.filter((service) => movesByItself(engine, service));
  const reading = new TurnEvidence(engine);
  const means = new Map(
    [...engine.peers.values()].map((peer) => [peer, meansAgainst(engine, peer)]),
  );
  const forecasts = wanted.map((service) =>
    lacksSuccessor(engine, service) ||
    needsOrder(service) ||
    isBlockedByThirdNode(engine, service, reading)
      ? null
      : forecastOf(engine, service, {means, fencing}),
  );
  const able = forecasts.filter((one) => one !== null);
  if (able.length === 0) return impossible;
  // If the services have different classes, show the proof for the most demanding one.
  const {source, proof} = maxBy(able, ({takeover}) => proofRank(takeover.proofNeeded)).takeover;
  const {damping} = maxBy(able, (one) => one.damping?.leftMs ?? 0);
  return {
    possible: true,
    source,
    proof,
    worstMs: worstMs(maxBy(able, worstMs)),
    usualMs: usualMs(maxBy(able, usualMs)),
    except: wanted.filter((_, at) => forecasts[at] === null).map(({config}) => config.name),
    ...(damping !== null && {damping}),
  };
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
  if (needsOrder(service)) return {noTakeover: 'old-copy'};
  return lacksSuccessor(engine, service) ? {noTakeover: 'no-copy'} : {};
}

/**
 * Returns true if no replica could take over without losing data. On a node at the other site,
 * whose own replica is never synchronous, the answer is about the replicas at the primary's site.
 */
function lacksSuccessor({node}: Engine, service: ServiceRuntime): boolean {
  return isOffSiteAsyncReplica(service, node)
    ? service.replica.record!.acks === 0
    : lacksCurrentReplica(service);
}

/** Returns the forecast with the largest `size`. */
function maxBy(forecasts: readonly Forecast[], size: (one: Forecast) => number): Forecast {
  return forecasts.reduce((left, right) => (size(right) > size(left) ? right : left));
}

function worstMs({takeover, damping}: Forecast): number {
  return (takeover.worstMs ?? 0) + (damping?.leftMs ?? 0);
}

function usualMs({takeover, damping}: Forecast): number {
  return (takeover.usualMs ?? 0) + (damping?.leftMs ?? 0);
}

/** The times for fencing in both directions: the peer by this node, and this node by the peer. */
type Fencings = readonly [FenceTimes, FenceTimes];

/**
 * Returns the inputs for estimating the fencing time in each direction. `turns` is the number of
 * fencing attempts for which a node waits before its own, so that the two do not fence each other
 * at once.
 */
function fencingWith(engine: Engine, peer: PeerRuntime): Fencings {
  if (engine.config.fences.length === 0) return [{}, {}];
  const [calls, turns] = [typicalFenceCallTimes(engine, peer), turnsOf(engine, peer)];
  return [
    {...calls, node: peer.name, by: engine.node, turns},
    {...calls, node: engine.node, by: peer.name, turns: turns === 0 ? 1 : 0},
  ];
}

/** What is computed once for each peer, and shared by the forecasts of all services. */
interface Known {
  readonly means: ReadonlyMap<PeerRuntime, Means>;
  readonly fencing: ReadonlyMap<PeerRuntime, Fencings>;
}

/**
 * Returns true if a takeover would lose the writes since the last transfer, and therefore needs an
 * operator's command.
 */
function needsOrder({config}: ServiceRuntime): boolean {
  return config.resources.some(
    (one) => traitsOf(one).needsOrder?.(one) === true && !one.disabled && !one.optional,
  );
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
function forecastOf(engine: Engine, service: ServiceRuntime, known: Known): Forecast | null {
  const {config} = service;
  const last = lastOwner(engine, service);
  // `owner` is undefined if this node is the owner, or if there is none. The forecast is then for a
  // takeover from this node by a peer.
  const owner = last === null ? undefined : engine.peers.get(last);
  const peers = mainNodes(config).flatMap((node) => engine.peers.get(node) ?? []);
  // An `unguarded` service may outlive its node's lease, so that only a watchdog makes the lease a
  // proof. `unwatched`, below, means that the owner has no watchdog.
  const unguarded =
    owner === undefined
      ? last !== null && engine.guard.unguarded.has(config.name)
      : isUnguarded(owner, service);
  const means = common(
    (owner === undefined ? peers : [owner]).map((peer) => known.means.get(peer)!),
  );
  const [ofPeer, ofThisNode] = known.fencing.get(owner ?? peers[0]!) ?? [];
  const fencing = (owner === undefined ? ofThisNode : ofPeer) ?? {};
  const unwatched = owner !== undefined && claimsToRun(service, owner) && owner.watchdogMs === 0;
  // A frozen or drained node takes nothing over, but a third node may.
  const isFrozenOrDrained = (engine.facts.frozen ?? engine.facts.drained) !== null;
  if (isFrozenOrDrained && isActiveHere(service)) return null;
  // `own` is the takeover that this node's own means allow, given the owner's short or long lease.
  const isShort = owner === undefined ? engine.ownLease.isShort : owner.lease === 'short';
  const own = isFrozenOrDrained
    ? null
    : forecastTakeover(engine, config, {means, unguarded, unwatched, fencing, isShort});
  const reported = reportedUnproved(service, peers);
  // If every passive peer reports that it lacks a proof, no takeover is possible. The active node's
  // own means do not help, because it is the one that would have failed.
  if (isActiveHere(service) && reported.length > 0 && reported.every(Boolean)) return null;
  // If this node could not take over, because it lacks the means or a readiness check forbids it,
  // another one still may. Assume working means, provided that some passive peer reports that it
  // has a proof.
  if (own === null || (owner !== undefined && isOnlyTakeoverHindered(engine, service))) {
    const takeover = forecastTakeover(engine, config, {
      means: allMeans,
      unguarded,
      fencing,
      isShort,
    });
    return takeover !== null && reported.includes(false) ? {takeover, damping: null} : null;
  }
  if (owner === undefined) return {takeover: own, damping: null};
  // This node would take over. Fencing and waiting for the lease have separate damping, so compute
  // both and show the faster one.
  const byFence = {
    takeover: own,
    damping: dampingOf('fencing', owner.name, fenceCooldownMs(engine, owner)),
  };
  const lease = forecastTakeover(engine, config, {
    means: {...means, hasFence: false},
    unguarded,
    unwatched,
    isShort,
  });
  if (lease === null) return byFence;
  const takenOverAtMs = isDamped(engine, lease.proof) ? service.takenOverAtMs : null;
  const leftMs = (takenOverAtMs ?? -Infinity) + engine.config.timing.dampingMs - engine.nowMs;
  const byLease = {takeover: lease, damping: dampingOf('takeover', config.name, leftMs)};
  return own.source === 'fencing' && worstMs(byFence) <= worstMs(byLease) ? byFence : byLease;
}

/** Describes a damping delay, or returns null if it has already passed. */
function dampingOf(delays: Damping['delays'], of: string, leftMs: number): Damping | null {
  return leftMs > 0 ? {delays, of, leftMs} : null;
}

/** Returns the means that are available against all of the peers. */
function common(all: readonly Means[]): Means {
  return {
    isConnected: all.every(({isConnected}) => isConnected),
    badDiskCount: Math.max(0, ...all.map(({badDiskCount}) => badDiskCount)),
    hasArbiter: all.every(({hasArbiter}) => hasArbiter),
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
  const passive = peers.filter((peer) => !claimsToRun(service, peer));
  if (!isActiveHere(service) && passive.length === peers.length) return [];
  return passive
    .filter((peer) => isAlive(peer) && !acceptsNoServices(peer))
    .flatMap(({name}) => service.ready.heard.get(name)?.claim.isUnproved ?? []);
}

/**
 * Returns false if the service never moves automatically, because `orchestrate` is not `ha`, the
 * main site has no second node for it, or it last ran at the disaster site. It also returns false
 * for a clone that may have several instances, which survives a failure without a takeover.
 */
function movesByItself(engine: Engine, service: ServiceRuntime): boolean {
  const {config} = service;
  if (config.orchestrate !== 'ha' || mainNodes(config).length < 2) return false;
  if ((config.flex?.max ?? 1) > 1) return false;
  const last = lastOwner(engine, service);
  return last === null || !isDisasterNode(config, last);
}
