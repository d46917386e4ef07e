/**
 * Predicts whether this node could take over if a peer failed now, given which of its means of
 * proof (fence devices, heartbeat disks, the witness and ping targets) currently pass their tests.
 * The readiness report and the status's "takeover possible" come from here. Real takeover decisions
 * never do.
 *
 * A proof is evidence that a failed node no longer runs a service. Each service class needs a
 * certain level (docs/reference/rules.md): P0 is no proof, P1 is that this node is itself still
 * connected, and P2 and above rest on an expired lease or on fencing. The guard is the process that
 * stops a node's services when its lease expires.
 */

import {hasAddress} from '../../config/times/address-search.ts';
import {proofNeeded, proofRank} from '../../judge/types.ts';
import {resetBarrier} from '../../config/times/guard.ts';
import {isAcross} from '../../config/times/sites.ts';
import {
  takeoverOf,
  allMeans,
  type FenceTimes,
  type Means,
  type Takeover,
} from '../../config/times/takeover.ts';
import type {ClusterConfig, DiskConfig, FenceConfig, ServiceConfig} from '../../config/types.ts';
import type {AgedCheck} from '../../base/common/readiness.ts';
import {reportsRunning} from '../../state/reports.ts';
import {unguardedOn} from '../../state/guard.ts';
import {isOff, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {heardAgeMs, markDirty, type Engine} from '../../state/state.ts';
import {isBlind} from '../../config/times/fence-seen.ts';
import {disqualifiedFor} from '../../ownership/store-trust.ts';
import {hasSlot, slotDoubt} from '../../ownership/slot-trust.ts';
import {sectionOf} from '../fencing/fence-test.ts';
import {pingText} from '../placement/ping.ts';
import {fencesOf} from '../../state/fences.ts';
import {pingReachable} from '../../state/ping.ts';
import {effectiveCheckResult} from './checks.ts';
import {witnessState} from '../stores/witness-state.ts';
import {ignoresWitnessSlots} from '../../state/peer-release.ts';
import {isReadReplica} from '../replication/status.ts';

const passes = ({word}: AgedCheck): boolean => word === 'ready' || word === 'n/a';

/** Returns which means of proof this node could currently use against the peer. */
export function meansAgainst(engine: Engine, peer: PeerRuntime): Means {
  if (isOff(peer)) return allMeans;
  return {
    isConnected: pingChecks(engine).length === 0,
    badDiskCount: diskChecks(engine, peer).filter((check) => !passes(check)).length,
    hasWitness: witnessChecks(engine).every(passes),
    isMember: peerWitnessLeaseChecks(engine, peer).length === 0,
    hasFence: fenceChecks(engine, peer).some(passes),
  };
}

const keyOf = (means: Means): string => Object.values(means).join();

/** Caches the forecasts, which are equal for services with the same class and the same nodes. */
const forecasts = new WeakMap<ClusterConfig, Map<string, Takeover>>();

interface TakeoverConditions {
  readonly fencing?: FenceTimes;
  /**
   * True if the owner's lease is currently the short one, so that a takeover need not wait for the
   * dead time of the heartbeat disks.
   */
  readonly isShort?: boolean;
  readonly means: Means;
  /** True if the service may keep running on the owner after its lease expires. */
  readonly unguarded: boolean;
  /** True if the owner reports no armed watchdog, whatever its configuration says. */
  readonly unwatched?: boolean;
}

/**
 * Returns the forecast for a takeover of the service under these circumstances, or null if none
 * would be possible.
 */
export function forecastTakeover(
  {config}: Engine,
  service: ServiceConfig,
  {means, unguarded, unwatched = false, fencing = {}, isShort = false}: TakeoverConditions,
): Takeover | null {
  const {serviceClass, nodes} = service;
  // Before an address is added, the network is searched for duplicates, which takes time.
  const searches = hasAddress(service);
  // A lease could justify taking over an address too, but a disconnected node could not serve it.
  if (proofNeeded[serviceClass] === 'P1' && !means.isConnected) return null;
  const known = forecasts.get(config) ?? new Map<string, Takeover>();
  const key = [
    serviceClass,
    unguarded,
    unwatched,
    searches,
    isShort,
    keyOf(means),
    JSON.stringify(fencing),
    ...nodes,
  ].join(' ');
  if (!known.has(key)) {
    // `weak` lists the nodes whose watchdog must not be relied on.
    const weak = new Set(unwatched ? nodes : []);
    known.set(
      key,
      takeoverOf(config, serviceClass, {nodes, means, unguarded, weak, searches, fencing, isShort}),
    );
    forecasts.set(config, known);
  }
  const takeover = known.get(key)!;
  return takeover.possible ? takeover : null;
}

/**
 * Returns the peer that runs the service, if the configuration provides for an automatic takeover
 * by this node. Otherwise returns null.
 */
function ownerToTakeOverFrom(engine: Engine, service: ServiceRuntime): PeerRuntime | null {
  const {config} = service;
  if (config.orchestrate !== 'ha' || proofNeeded[config.serviceClass] === 'P0') return null;
  if (isReadReplica(service, engine.node)) return null;
  const peer = [...engine.peers.values()].find((one) => reportsRunning(service, one));
  // There is no automatic takeover between the primary site and the disaster recovery site.
  if (peer === undefined || isAcross(config, engine.node, peer.name)) return null;
  // Only the configuration matters here. So a guard that cannot stop the service counts only if the
  // configuration also forbids it to reset the node (`resetBarrier`).
  const unguarded = isUnguarded(peer, service) && resetBarrier(engine.config, peer.name) !== null;
  return forecastTakeover(engine, config, {means: allMeans, unguarded}) === null ? null : peer;
}

/** Returns true if the peer reports that its guard cannot stop this service. */
export function isUnguarded(peer: PeerRuntime, {config}: ServiceRuntime): boolean {
  return unguardedOn(peer, config.name) === 'service';
}

/**
 * Returns true if this node is configured to take over the service, but could not currently prove
 * that a failed owner has stopped it. By default this uses the means of proof that were cached at
 * the last heartbeat. The status passes in `meansOf` to use the current ones.
 */
export function lacksProof(
  engine: Engine,
  service: ServiceRuntime,
  meansOf = (peer: PeerRuntime): Means => peer.lastMeans?.means ?? meansAgainst(engine, peer),
): boolean {
  const peer = ownerToTakeOverFrom(engine, service);
  if (peer === null) return false;
  const now = {
    means: meansOf(peer),
    unguarded: isUnguarded(peer, service),
    unwatched: peer.watchdogMs === 0,
  };
  return forecastTakeover(engine, service.config, now) === null;
}

/**
 * Returns the test results of all means of proof that this node could use to take over the service.
 */
export function proofChecks(engine: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  const peer = ownerToTakeOverFrom(engine, service);
  if (peer === null) return [];
  const needsNoLeaseOrFence = proofRank(proofNeeded[service.config.serviceClass]) < proofRank('P2');
  const checks = [
    ...(needsNoLeaseOrFence ? [] : leaseAndFenceChecks(engine, service, peer)),
    ...pingChecks(engine),
  ];
  return checks.map((check) => ({...check, isProof: true}));
}

/**
 * Returns the test results of the disks, the witness and the fence devices, and of the owner's
 * guard and watchdog.
 */
function leaseAndFenceChecks(
  engine: Engine,
  service: ServiceRuntime,
  peer: PeerRuntime,
): AgedCheck[] {
  // Report the witness only once: this node's own problem with it first, otherwise the peer's.
  const [witness, member] = [witnessChecks(engine), peerWitnessLeaseChecks(engine, peer)];
  return [
    ...diskChecks(engine, peer),
    ...(member.length > 0 && witness.every(passes) ? member : witness),
    ...fenceChecks(engine, peer),
    ...guardChecks(engine, service, peer),
    ...watchdogChecks(engine, service, peer),
  ];
}

/**
 * Reports whether the owner's guard can stop the service. Each daemon watches its own guard, and
 * reports that in its heartbeats.
 */
function guardChecks(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): AgedCheck[] {
  // The guard matters only if an expired lease, without fencing, would allow a takeover.
  const byLease = {means: {...allMeans, hasFence: false}, unguarded: false};
  if (peer.guard === null || forecastTakeover(engine, service.config, byLease) === null) return [];
  const found = {about: 'guard', ageMs: heardAgeMs(engine, peer) ?? 0};
  const {name} = service.config;
  return isUnguarded(peer, service)
    ? [{...found, word: 'not-ready', detail: `no guard can end ${name} on ${peer.name}`}]
    : [{...found, word: 'ready', detail: `the guard of ${peer.name} holds ${name}`}];
}

/**
 * Reports the owner's watchdog, but only if an expired lease would be a sufficient proof with the
 * watchdog and not without it.
 */
function watchdogChecks(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): AgedCheck[] {
  const byLease = {means: {...allMeans, hasFence: false}, unguarded: isUnguarded(peer, service)};
  const isProof = (unwatched: boolean): boolean =>
    forecastTakeover(engine, service.config, {...byLease, unwatched}) !== null;
  if (!isProof(false) || isProof(true)) return [];
  const found = {about: 'watchdog', ageMs: heardAgeMs(engine, peer) ?? 0};
  if (peer.watchdogMs > 0)
    return [{...found, word: 'ready', detail: `the watchdog of ${peer.name} is armed`}];
  const detail = `${peer.name} has no watchdog that is sure to reset it`;
  return [{...found, word: 'not-ready', detail, remedy: `ha status --node ${peer.name}`}];
}

/**
 * Caches each peer's means of proof in `lastMeans`, and re-evaluates the readiness of the affected
 * services if one has become available or unavailable. Called at each heartbeat.
 */
export function refreshMeansOfProof(engine: Engine): void {
  let isChanged = false;
  for (const peer of engine.peers.values()) {
    const means = meansAgainst(engine, peer);
    const key = keyOf(means);
    isChanged ||= key !== peer.lastMeans?.key;
    peer.lastMeans = {means, key};
  }
  if (!isChanged) return;
  for (const service of engine.services) {
    if (lacksProof(engine, service) !== service.ready.sent.isUnproved) markDirty(engine, service);
  }
}

// The following functions report the last test result of each means of proof.

/**
 * Returns one check for each fencing level. A device without a `status` action cannot be tested,
 * and is reported as `n/a`.
 */
function fenceChecks(engine: Engine, peer: PeerRuntime): readonly AgedCheck[] {
  return fencesOf(engine, peer.name).map((device) => fenceCheck(engine, peer, device));
}

/** Returns the last test result of one of the peer's fence devices. */
function fenceCheck({nowMs}: Engine, {name, fence}: PeerRuntime, device: FenceConfig): AgedCheck {
  const found = {about: sectionOf(device), ageMs: 0};
  const own = `the fence device of ${name}`;
  if (fence.lied) {
    const detail = `${own} has reported "off" while ${name} kept running`;
    return {...found, word: 'not-ready', detail, remedy: 'ha check', ageMs: nowMs - fence.sinceMs};
  }
  if (isBlind(device)) return {...found, word: 'n/a', detail: `${own} has no status to test`};
  const last = fence.power.tests.find((test) => test.device === device)?.last ?? null;
  if (last === null) return {...found, word: 'unknown', detail: `${own} has not answered yet`};
  return {...effectiveCheckResult(last, false), ageMs: nowMs - last.atMs};
}

/**
 * Reports whether this node can use the witness. A single lost response is ignored while the lease
 * is still valid.
 */
export function witnessChecks(engine: Engine): readonly AgedCheck[] {
  const state = witnessState(engine);
  if (state === null) return [];
  const {fault, writeFault, isLasting, leftMs, answeredAgeMs} = state;
  const found = {about: engine.config.witness!.id, ageMs: answeredAgeMs ?? 0};
  const failed = {...found, remedy: 'ha witness check'};
  if (isLasting) {
    const detail =
      fault === null
        ? `the witness takes no writes: ${writeFault}`
        : `the witness cannot be used: ${fault}`;
    return [{...failed, word: 'not-ready', detail}];
  }
  return leftMs === null
    ? [{...failed, word: 'unknown', detail: 'it has no lease on the witness yet'}]
    : [{...found, word: 'ready', detail: 'the witness takes writes'}];
}

/**
 * Reports why the witness could not prove that the peer has stopped, or nothing if it could. For
 * example, a lease that the peer never had cannot expire.
 */
function peerWitnessLeaseChecks(engine: Engine, peer: PeerRuntime): readonly AgedCheck[] {
  const state = witnessState(engine);
  // `witnessChecks` reports a witness that this node cannot use at all.
  if (state === null || state.fault !== null || state.leftMs === null) return [];
  const {config, peerView, nowMs} = engine;
  const {id} = config.witness!;
  const found = {about: id, ageMs: state.answeredAgeMs ?? 0};
  if (ignoresWitnessSlots(config, peer)) {
    const detail = `${peer.name} runs release 0.6, so the witness proves nothing until it is upgraded`;
    return [{...found, word: 'not-ready', detail}];
  }
  if (!hasSlot(engine, peer, id)) {
    const detail = `${peer.name} has not had a lease on the witness yet`;
    return [{...found, word: 'unknown', detail}];
  }
  const doubt = peerView.health(peer.name, id, nowMs).fault ?? slotDoubt(engine, peer, id);
  if (doubt === null) return [];
  const word = disqualifiedFor(engine, id, peer) === null ? 'unknown' : 'not-ready';
  return [{...found, word, detail: `the witness proves nothing: ${doubt}`}];
}

/** Returns one check for each heartbeat disk or bucket. */
function diskChecks(engine: Engine, peer: PeerRuntime): readonly AgedCheck[] {
  return engine.config.disks.map((disk) => diskCheck(engine, peer, disk));
}

/**
 * Reports whether a heartbeat disk or bucket could prove that the peer's lease has expired. The
 * peer writes its heartbeats to its own area there, called its slot.
 */
function diskCheck(engine: Engine, peer: PeerRuntime, disk: DiskConfig): AgedCheck {
  const {id, deadMs} = disk;
  const it = disk.bucket === undefined ? 'the shared disk' : 'the bucket';
  const {nowMs} = engine;
  const {fault, readMs, writeMs, bornMs} = engine.media.find((medium) => medium.id === id)!;
  const found = {about: id, ageMs: nowMs - Math.min(readMs ?? bornMs, writeMs ?? bornMs)};
  const slot = engine.peerView.health(peer.name, id, nowMs);
  const trust = peer.slots.get(id);
  const doubt = slotDoubt(engine, peer, id);
  // `doubt` says why the slot cannot be trusted. It is a definite fault only if the slot has
  // stopped changing although the peer is alive (`isStill`), or if the disk is disqualified.
  const isDefiniteFault = trust?.isStill === true || disqualifiedFor(engine, id, peer) !== null;
  const why = fault ?? slot.fault ?? (isDefiniteFault ? doubt : null);
  if (why !== null) {
    const detail = `${it} proves nothing: ${why}`;
    return {...found, word: 'not-ready', detail, remedy: 'ha hb'};
  }
  if (readMs === null || writeMs === null || found.ageMs >= deadMs) {
    return {...found, word: 'unknown', detail: `${it} has not answered yet`};
  }
  // `hasSeenWrite` means that a heartbeat of the peer has arrived through this disk.
  if (trust?.hasSeenWrite !== true && (doubt !== null || slot.watchedMs === 0)) {
    return {...found, word: 'unknown', detail: `no heartbeat of ${peer.name} has come by it yet`};
  }
  if (doubt !== null) return {...found, word: 'unknown', detail: `${it} proves nothing: ${doubt}`};
  return {...found, word: 'ready', detail: `${it} carries the heartbeats`};
}

/**
 * Reports unanswered ping targets, which suggest that this node is the one that is cut off. Returns
 * nothing while they answer.
 */
function pingChecks(engine: Engine): readonly AgedCheck[] {
  const targets = engine.config.pings.get(engine.node);
  if (targets === undefined || pingReachable(engine) !== false) return [];
  const detail = pingText(engine, targets);
  return [{about: 'ping', word: 'not-ready', detail, remedy: 'ha hb', ageMs: 0}];
}
