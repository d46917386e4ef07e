/**
 * Tells the address drivers that a service is likely to start on this node soon. Before a driver
 * adds an IP address, it probes the network for another host that uses it (the "search"). The early
 * notice, called an expectation, lets that search overlap with the dead time, which is how long a
 * peer must be unreachable before a takeover. An expectation neither permits nor delays a start.
 *
 * A start is expected when the *owner*, the peer that runs the service, prepares a switchover, when
 * the owner's heartbeats are overdue, and when this daemon has just started and no node runs the
 * service.
 */

import {hasAddress, probeCount, searchTimes} from '../../config/times/address-search.ts';
import {lateBeats} from '../../config/times/fence-time.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Expectation} from '../../failover/types.ts';
import {handedBy} from '../../ownership/epoch.ts';
import {reportsRunning} from '../../state/reports.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * A start is no longer expected this long after the owner's heartbeats stopped or this daemon
 * started.
 */
const expectsForMsMax = 60_000;

/**
 * Returns for how long a driver may rely on one expectation, in ms. Expectations are repeated at
 * each heartbeat interval, and this time covers one late repetition.
 */
export function expectationLifetimeMs(config: ClusterConfig): number {
  return 2 * config.timing.beatMs + searchLeadMs(config);
}

const leadCache = new WeakMap<ClusterConfig, number>();

/** Returns how long the search takes, with a margin. It begins this long before a takeover. */
function searchLeadMs(config: ClusterConfig): number {
  if (!leadCache.has(config))
    leadCache.set(config, Math.ceil((probeCount + 0.5) * searchTimes(config).gapMs));
  return leadCache.get(config)!;
}

/**
 * Sends the expectations that have become due, and repeats those that still apply. Call this at
 * each heartbeat, and at `expectDueMs`.
 */
export function repeatLikelyStarts(engine: Engine): void {
  for (const service of engine.services) announceLikelyStart(engine, service, true);
}

/**
 * Sends an expectation to the service's drivers if a start here has become likely. With `repeats`,
 * an unchanged expectation is sent again. An expectation is never withdrawn, but expires after
 * `expectationLifetimeMs`.
 */
export function announceLikelyStart(
  engine: Engine,
  service: ServiceRuntime,
  repeats = false,
): void {
  const {ready, config} = service;
  const found = hasAddress(config) ? expectationOf(engine, service) : null;
  const last = ready.expected;
  // Skip the message if the same expectation was sent recently. `againMs` is when it is due again.
  const isSame = last !== null && last.holder === found?.holder;
  const isSent = isSame && (!repeats || engine.nowMs < last.againMs);
  if (found === null) ready.expected = null;
  if (found === null || isSent) return;
  ready.expected = {...found, againMs: engine.nowMs + engine.config.timing.beatMs / 2};
  const forMs = expectationLifetimeMs(engine.config);
  engine.out.push({type: 'expect-start', service: config.name, forMs, ...found});
}

/**
 * Returns the next time at which a peer's missing heartbeats would cause an expectation, so that
 * the engine can wake up then. Returns Infinity if there is none, or if no service has an address.
 */
export function expectDueMs(engine: Engine): number {
  if (!hasAddresses(engine.config)) return Infinity;
  let dueMs = Infinity;
  for (const peer of engine.peers.values()) {
    const atMs = searchBeginsMs(engine, peer);
    if (atMs > engine.nowMs) dueMs = Math.min(dueMs, atMs);
  }
  return dueMs;
}

/**
 * Returns whether a start of the service on this node is likely:
 * - null: No start is expected.
 * - `{holder}`: The reachable node `holder` has the service, and is about to hand it over.
 * - `{}`: A start is expected without a handover, as in a takeover.
 */
function expectationOf(engine: Engine, service: ServiceRuntime): Omit<Expectation, 'forMs'> | null {
  const {state, ready, config} = service;
  const {nowMs, startedMs} = engine;
  // Keep the expectation during the start, because other resources may start before the address.
  if (state === 'STARTING') return ready.expected === null ? null : {};
  if (state !== 'UNKNOWN' && state !== 'STOPPED' && state !== 'START_READY') return null;
  const ownerPeer = [...engine.peers.values()].find((peer) => reportsRunning(service, peer));
  // An owner that prepares a switchover `asks` the other nodes for a fresh readiness check. Once it
  // has named this node as the target, `handedBy` returns it.
  const asks = ownerPeer !== undefined && ready.heard.get(ownerPeer.name)?.report.asks === true;
  const holder = asks && isAlive(ownerPeer) ? ownerPeer : handedBy(engine, service);
  if (holder !== null) return {holder: holder.name};
  // Without a switchover, only an automatic start or takeover can be expected.
  if (config.orchestrate === 'no') return null;
  const sinceMs = ownerPeer === undefined ? startedMs : searchBeginsMs(engine, ownerPeer);
  return nowMs >= sinceMs && nowMs < sinceMs + expectsForMsMax ? {} : null;
}

/**
 * Returns when the search should begin if the peer sends no further heartbeat. Normally that is
 * shortly before the dead time ends. If a fence device can report the peer as powered off, the
 * takeover may come sooner, so the search begins as soon as the heartbeats are late.
 */
function searchBeginsMs({peerView, config}: Engine, {name, fence, lease}: PeerRuntime): number {
  const mayEndEarly = fence.power.known !== null && config.links.length > 0;
  let atMs = -Infinity;
  // There is one track for each network link or disk that carries the peer's heartbeats. The latest
  // time counts, because all of them must have gone quiet.
  for (const track of peerView.tracksOf(name)) {
    // If the peer has the short lease, a takeover from it does not wait for the disks' dead time.
    if (lease === 'short' && track.medium.kind === 'disk') continue;
    if (!mayEndEarly)
      atMs = Math.max(atMs, track.lastMs + track.medium.deadMs - searchLeadMs(config));
    atMs = Math.max(atMs, track.freshUntilMs(lateBeats));
  }
  return atMs;
}

const hasAddressesCache = new WeakMap<ClusterConfig, boolean>();

/** Returns true if any service has an address that needs a search. */
function hasAddresses(config: ClusterConfig): boolean {
  if (!hasAddressesCache.has(config))
    hasAddressesCache.set(config, config.services.some(hasAddress));
  return hasAddressesCache.get(config)!;
}
