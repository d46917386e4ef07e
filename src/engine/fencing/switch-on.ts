/**
 * Powers a fenced node on again, and watches whether it comes back. A node that keeps failing is
 * left off, because each time it returns, its services may suffer another failover.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {clusterKeys} from '../../config/options/cluster-keys.ts';
import type {FenceConfig} from '../../config/types.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {fencesOf} from '../../state/fences.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {takeDrillExemption} from '../../state/drill.ts';

/** Failures count as consecutive if each occurs within this time of the previous one. */
const streakWindowMs = 1_800_000;
/** The node is left off when it reaches this number of consecutive failures. */
const streakMax = 3;

/**
 * Powers the peer on after `device` has shown it to be off, unless it has failed too often.
 * `hasFailed` is true if the peer is off because of a failure, and not at an operator's request.
 * The decision is kept in `fence.boot` until the peer sends a heartbeat again.
 */
export function switchOn(
  engine: Engine,
  {name: node, fence}: PeerRuntime,
  {device, hasFailed}: {readonly device: FenceConfig; readonly hasFailed: boolean},
): void {
  // Only a fence agent can power a node on.
  if (device.method.kind !== 'agent') return;
  const {nowMs} = engine;
  // `fence.failureStreak` counts the peer's consecutive failures, and holds the time of the last
  // one.
  const before =
    nowMs - fence.failureStreak.lastMs < streakWindowMs ? fence.failureStreak.count : 0;
  const counts = hasFailed && !takeDrillExemption(engine, `boot ${node}`);
  const staysOff = counts && before + 1 >= streakMax;
  if (counts) fence.failureStreak = {count: staysOff ? 0 : before + 1, lastMs: nowMs};
  fence.boot = {sinceMs: nowMs, staysOff, level: device.level};
  const why = cause('fenced', staysOff ? staysOffText(node) : `powering ${node} on again`);
  record(engine, {kind: 'peer', service: null, cause: why, data: {peer: node, on: !staysOff}});
  notice(engine, 'info', null, why);
  if (!staysOff) engine.out.push({type: 'switch-on', node, level: device.level});
}

function staysOffText(node: string): string {
  const pace = `each within ${formatDuration(streakWindowMs)} of the one before`;
  return `${node} stays powered off, because it has failed ${streakMax} times, ${pace}`;
}

/** Returns the longest time that a node may need to boot. */
function bootMs({config}: Engine): number {
  return config.timing.startupFencingMs || clusterKeys.startup_fencing.default;
}

/**
 * Returns true from the power-on until the peer's new daemon sends a heartbeat or the boot times
 * out.
 */
export function isBooting(engine: Engine, peer: PeerRuntime): boolean {
  return peer.fence.boot !== null && whyStaysOff(engine, peer) === null;
}

/** Returns why a peer that is known to be off is deliberately not powered on, or null. */
export function whyLeftOff(engine: Engine, {name, fence, drained}: PeerRuntime): string | null {
  if (fence.state !== 'confirmed' || fence.boot !== null || fence.reportedBy !== null) return null;
  const devices = fencesOf(engine, name);
  if (devices.length === 0) return null;
  if (devices.every(({method}) => method.kind !== 'agent'))
    return 'only a fence agent can power a node on';
  if (devices.every(({action}) => action !== 'reboot')) return 'its fence device has action = off';
  if (engine.config.takeover === 'manual') return 'the cluster has takeover = manual';
  if (drained || fence.expected === 'off') return 'an operator had taken it out of service';
  return null;
}

/** Returns why a node that should have been rebooted needs an operator's attention, or null. */
export function whyStaysOff(engine: Engine, {name, fence}: PeerRuntime): string | null {
  const {boot, power} = fence;
  if (boot === null) return null;
  if (boot.staysOff) return staysOffText(name);
  // `level` identifies one of the node's fence devices. Look up the last error of the device that
  // was used.
  const error = power.tests.find(({device}) => device.level === boot.level)?.error ?? null;
  if (error !== null) return `${name} could not be powered on again: ${error}`;
  if (engine.nowMs - boot.sinceMs < bootMs(engine)) return null;
  const time = formatDuration(bootMs(engine));
  return `${name} was powered on again, but sent no heartbeat within ${time}`;
}
