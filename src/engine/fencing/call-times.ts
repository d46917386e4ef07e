/**
 * Measures the response times of the fence devices, so that the fencing delay can be short in a
 * cluster without leases. A *call* is one `status` request to a device.
 *
 * When node1 and node2 lose contact, node1 may have the first turn to fence. node2 then waits until
 * node1 would have powered it off (service/fence-turn.ts). That time depends on the device that
 * controls node2's power, so each node also times the device that controls its own power. Only
 * measurements made since the peer's last heartbeat can shorten the delay, because a device may
 * have become slow. After a single slow or failed call, the device is measured again. After a
 * second one it counts as erratic, and the delay covers its whole timeout.
 */

import {biasMs, powerDeviceOf, promptMs, type Recovery} from '../../config/times/fence-time.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import type {FenceTimes} from '../../config/times/takeover.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {FenceStatusCall} from '../../state/peer-fencing.ts';
import {hasSupportedRelease} from '../../state/peer-release.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';

/**
 * At most `callsMax` measurements are kept for each device. A fencing delay is shortened only with
 * at least `callsMin` recent ones.
 */
const callsMax = 32;
const callsMin = 2;
/** An answer is fresh for this many ms, which covers the pause and the next reading. */
const freshMs = 2_000;

/**
 * Returns the response time above which a device counts as slow or erratic, given its best time.
 */
const slowMs = (bestMs: number): number => 3 * bestMs + 500;

/**
 * Starts a measurement by asking this node's own fence device for its power state. Does nothing if
 * a request is pending, or if the fencing delay does not depend on measurements.
 */
export function timeOwnDevice(engine: Engine): void {
  const {config, node, ownDevice, nowMs} = engine;
  const device = powerDeviceOf(config, node);
  if (device === null || ownDevice.askedMs !== null || leasesOf(config).length > 0) return;
  // Measurements are not needed if the device of every peer has a configured delay.
  if (config.fences.every((one) => one.node === node || one.delayMs !== null)) return;
  ownDevice.attempt += 1;
  ownDevice.askedMs = nowMs;
  engine.out.push({type: 'look-power', node, attempt: ownDevice.attempt, level: device.level});
}

/** Handles the response of this node's own fence device. */
export function onOwnPower(engine: Engine, answer: PowerReport & {readonly attempt: number}): void {
  const {ownDevice} = engine;
  if (answer.attempt !== ownDevice.attempt || ownDevice.askedMs === null) return;
  noteCall(engine, ownDevice.calls, {askedMs: ownDevice.askedMs, isGood: answer.state === 'on'});
  ownDevice.askedMs = null;
  const needsMoreCalls = (peer: PeerRuntime): boolean =>
    peer.fence.state === 'none' &&
    (onlySlowCall(engine, peer, 'own')?.later ?? callsMin) < callsMin;
  if ([...engine.peers.values()].some(needsMoreCalls)) timeOwnDevice(engine);
}

/** Adds a measurement to `calls`. A failed call is recorded as having taken infinitely long. */
export function noteCall(
  {nowMs}: Engine,
  calls: FenceStatusCall[],
  {askedMs, isGood}: {readonly askedMs: number; readonly isGood: boolean},
): void {
  calls.push({askedMs, endedMs: nowMs, tookMs: isGood ? nowMs - askedMs : Infinity});
  if (calls.length > callsMax) calls.shift();
}

/** Returns the calls that began after the peer's last heartbeat. */
function sinceHeartbeat(
  engine: Engine,
  peer: PeerRuntime,
  calls: readonly FenceStatusCall[],
): readonly FenceStatusCall[] {
  const heardMs = engine.nowMs - (heardAgeMs(engine, peer) ?? Infinity);
  return calls.filter(({askedMs}) => askedMs >= heardMs);
}

/**
 * Returns the level of the peer's first device if that has just answered "on" without delay, and
 * otherwise null. Such an answer shows that the device is reachable, so a fencing need not query it
 * again before `off`. Without leases it always must, because only that query keeps a late `off`
 * from colliding with the peer's.
 */
export function levelJustOn(engine: Engine, peer: PeerRuntime): number | null {
  const {calls, tests} = peer.fence.power;
  const last = sinceHeartbeat(engine, peer, calls).at(-1);
  if (last === undefined || leasesOf(engine.config).length === 0) return null;
  const isFresh = last.tookMs <= promptMs && engine.nowMs - last.endedMs <= freshMs;
  return isFresh ? (tests[0]?.device.level ?? null) : null;
}

/**
 * Returns the longest response time since the peer's last heartbeat, both for this node's device
 * and for the peer's. A value is Infinity if there were too few calls, or one failed or was slow.
 */
export function longestCallsSinceHeartbeat(
  engine: Engine,
  peer: PeerRuntime,
): {ownMs: number; peerMs: number} {
  const {ownDevice, nowMs} = engine;
  // `openMs` is how long a call that has not been answered yet has taken so far.
  const longestMs = (calls: readonly FenceStatusCall[], openMs = 0): number => {
    const recent = sinceHeartbeat(engine, peer, calls).map(({tookMs}) => tookMs);
    const worstMs = recent.length < callsMin ? Infinity : Math.max(openMs, ...recent);
    return worstMs > slowMs(Math.min(...calls.map(({tookMs}) => tookMs))) ? Infinity : worstMs;
  };
  const ownMs = longestMs(ownDevice.calls, nowMs - (ownDevice.askedMs ?? nowMs));
  return {ownMs, peerMs: longestMs(peer.fence.power.calls)};
}

/**
 * Describes the calls to this node's device or the peer's since the peer's last heartbeat, if
 * exactly one of them was slow or has failed. `later` counts the calls that followed it. A call
 * also counts as slow if it alone would select the device's whole timeout as the delay.
 */
function onlySlowCall(
  engine: Engine,
  peer: PeerRuntime,
  device: 'own' | 'peer',
): (Recovery & {readonly later: number}) | null {
  const {config, node, ownDevice, nowMs} = engine;
  const {calls} = device === 'own' ? ownDevice : peer.fence.power;
  const caller = device === 'own' ? peer.name : node;
  const limitMs = slowMs(Math.min(...calls.map(({tookMs}) => tookMs)));
  const isSlow = (ms: number): boolean =>
    ms > limitMs || biasMs(config, caller, ms) >= biasMs(config, caller);
  // With a short timeout or a configured delay, no measurement can shorten the delay.
  if (isSlow(0)) return null;
  const recent = sinceHeartbeat(engine, peer, calls);
  const [slow, ...others] = recent.filter(({tookMs}) => isSlow(tookMs));
  const openMs = device === 'own' ? nowMs - (ownDevice.askedMs ?? nowMs) : 0;
  if (slow === undefined || others.length > 0 || isSlow(openMs)) return null;
  const later = recent.slice(recent.indexOf(slow) + 1);
  return {
    later: later.length,
    sinceMs: later[0]?.askedMs ?? nowMs,
    slowMs: slow.endedMs - slow.askedMs,
    callMs: Math.max(openMs, ...recent.filter((one) => one !== slow).map(({tookMs}) => tookMs)),
  };
}

/**
 * Returns the measurements of a device that was slow once since the peer's last heartbeat, and has
 * then answered `callsMin` calls promptly. Returns null for any other device.
 */
export function recoveryOf(
  engine: Engine,
  peer: PeerRuntime,
  device: 'own' | 'peer',
): Recovery | null {
  const found = onlySlowCall(engine, peer, device);
  return found !== null && found.later >= callsMin ? found : null;
}

/**
 * Returns the median response time, or Infinity if the last call failed. The median is used so that
 * one slow call does not change the forecast of the failover time.
 */
function usualMs(calls: readonly FenceStatusCall[]): number {
  const timesMs = calls.map(({tookMs}) => tookMs).filter((ms) => ms < Infinity);
  if (calls.at(-1)?.tookMs === Infinity) return Infinity;
  return timesMs.toSorted((left, right) => left - right)[(timesMs.length - 1) >> 1] ?? Infinity;
}

/**
 * Returns the typical response time (`callMs`) of the peer's fence device, or else of our own, for
 * forecasts of the failover time. `isTimed` is true if measurements can shorten the fencing delay.

 */
export function typicalFenceCallTimes(
  engine: Engine,
  peer: PeerRuntime,
): FenceTimes & {readonly isTimed: boolean} {
  const [ownMs, peerMs] = [usualMs(engine.ownDevice.calls), usualMs(peer.fence.power.calls)];
  // Round up to 50 ms, because forecasts are cached for each distinct value.
  const callMs = Math.ceil((peerMs < Infinity ? peerMs : ownMs) / 50) * 50;
  const isTimed = hasSupportedRelease(peer) && ownMs < Infinity;
  return {...(callMs < Infinity && {callMs}), isTimed};
}
