/**
 * Tells the address drivers that a service is likely to start on this node soon. Before a driver
 * adds an IP address, it probes the network for another host that uses it (the "search"). The early
 * notice lets that search overlap with the dead time, which must pass anyway. It neither permits
 * nor delays a start.
 */

import {hasAddress, probeCount, searchTimes} from '../../config/times/address-search.ts';
import {lateBeats} from '../../config/times/fence-time.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Expectation} from '../../failover/types.ts';
import {handedBy} from '../../ownership/epoch.ts';
import {claimsToRun} from '../../state/claims.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * A start is no longer expected this long after the owner's heartbeats stopped or this daemon
 * started.
 */
const patienceMs = 60_000;

/**
 * Returns for how long a notice is valid. Notices are repeated at each beat, and this time covers
 * one late repetition.
 */
export function expectedMs(config: ClusterConfig): number {
  return 2 * config.timing.beatMs + leadMs(config);
}

const leads = new WeakMap<ClusterConfig, number>();

/** Returns how long before the end of the dead time the search begins. */
function leadMs(config: ClusterConfig): number {
  if (!leads.has(config))
    leads.set(config, Math.ceil((probeCount + 0.5) * searchTimes(config).gapMs));
  return leads.get(config)!;
}

export function tendExpectation(engine: Engine, service: ServiceRuntime): void {
  const {ready, config} = service;
  const found = hasAddress(config) ? expectationOf(engine, service) : null;
  const last = ready.expected;
  const isSent = last !== null && last.holder === found?.holder && engine.nowMs < last.againMs;
  if (found === null) ready.expected = null;
  if (found === null || isSent) return;
  ready.expected = {...found, againMs: engine.nowMs + engine.config.timing.beatMs / 2};
  const forMs = expectedMs(engine.config);
  engine.out.push({type: 'expect-start', service: config.name, forMs, ...found});
}

/**
 * Returns when a peer's heartbeat will next be overdue, or Infinity if no service has an address.
 */
export function expectDueMs(engine: Engine): number {
  if (!hasAddresses(engine.config)) return Infinity;
  let dueMs = Infinity;
  for (const peer of engine.peers.values()) {
    const atMs = overdueMs(engine, peer);
    if (atMs > engine.nowMs) dueMs = Math.min(dueMs, atMs);
  }
  return dueMs;
}

function expectationOf(engine: Engine, service: ServiceRuntime): Omit<Expectation, 'forMs'> | null {
  const {state, ready, config} = service;
  const {nowMs, startedMs} = engine;
  // Keep the expectation during the start, because other resources may start before the address.
  if (state === 'STARTING') return ready.expected === null ? null : {};
  if (state !== 'UNKNOWN' && state !== 'STOPPED' && state !== 'START_READY') return null;
  const runner = [...engine.peers.values()].find((peer) => claimsToRun(service, peer));
  const asks = runner !== undefined && ready.heard.get(runner.name)?.claim.asks === true;
  const holder = asks && isAlive(runner) ? runner : handedBy(engine, service);
  if (holder !== null) return {holder: holder.name};
  if (config.orchestrate === 'no') return null;
  const sinceMs = runner === undefined ? startedMs : overdueMs(engine, runner);
  return nowMs >= sinceMs && nowMs < sinceMs + patienceMs ? {} : null;
}

/**
 * Returns when the search should begin if the peer sends no further heartbeat. That is shortly
 * before the dead time ends, or at the first missed heartbeat if a fence device could end the dead
 * time early.
 */
function overdueMs({peerView, config}: Engine, {name, fence, lease}: PeerRuntime): number {
  const mayEndEarly = fence.power.known !== null && config.links.length > 0;
  let atMs = -Infinity;
  for (const track of peerView.tracksOf(name)) {
    // With the short lease, a takeover does not wait for the disks' dead time.
    if (lease === 'short' && track.medium.kind === 'disk') continue;
    if (!mayEndEarly) atMs = Math.max(atMs, track.lastMs + track.medium.deadMs - leadMs(config));
    atMs = Math.max(atMs, track.freshUntilMs(lateBeats));
  }
  return atMs;
}

const known = new WeakMap<ClusterConfig, boolean>();

function hasAddresses(config: ClusterConfig): boolean {
  if (!known.has(config)) known.set(config, config.services.some(hasAddress));
  return known.get(config)!;
}
