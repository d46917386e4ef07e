/**
 * Tells the addresses of a service that a start here is likely, so that their search for other
 * hosts runs during a wait that is due anyway. This permits nothing and delays nothing.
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

/** A start that has not come so long after the dead time or the daemon's start is not expected. */
const patienceMs = 60_000;

/** An expectation is repeated at each beat, and outlasts one that is late. */
export function expectedMs(config: ClusterConfig): number {
  return 2 * config.timing.beatMs + leadMs(config);
}

const leads = new WeakMap<ClusterConfig, number>();

/** The search begins so long before the dead time ends. */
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

/** When the heartbeat of a node will next be overdue. Infinity if no service cares. */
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
  // Other resources may start before the address.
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
 * The search only begins when a heartbeat is missing. A fence device may end the dead time then.
 */
function overdueMs({peerView, config}: Engine, {name, fence, lease}: PeerRuntime): number {
  const mayEndEarly = fence.power.known !== null && config.links.length > 0;
  let atMs = -Infinity;
  for (const track of peerView.tracksOf(name)) {
    // The short lease ends the dead time of the disks.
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
