/**
 * Times the fence devices, for the delay of a cluster without a lease. The other node would call
 * the device of this node, so that is the one to ask. Only what was measured since that node was
 * last heard shortens a delay, because a device may have become slow.
 */

import {powerDeviceOf} from '../../config/times/fence-time.ts';
import {leasesOf} from '../../config/times/inequalities.ts';
import type {FenceTimes} from '../../config/times/takeover.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {Call, PeerRuntime} from '../../state/peer.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';

/** So many calls of a device are kept, and so many recent ones are needed. */
const callsMax = 32;
const callsMin = 2;

/**
 * A device that once took `bestMs` has become slow, or is erratic, if it takes longer than this.
 */
const slowMs = (bestMs: number): number => 3 * bestMs + 500;

/** Asks the device of this node for its power state, unless it is being asked. */
export function timeOwnDevice(engine: Engine): void {
  const {config, node, ownDevice, nowMs} = engine;
  const device = powerDeviceOf(config, node);
  if (device === null || ownDevice.askedMs !== null || leasesOf(config).length > 0) return;
  if (config.fences.every((one) => one.node === node || one.delayMs !== null)) return;
  ownDevice.attempt += 1;
  ownDevice.askedMs = nowMs;
  engine.out.push({type: 'look-power', node, attempt: ownDevice.attempt, level: device.level});
}

export function onOwnPower(engine: Engine, answer: PowerReport & {readonly attempt: number}): void {
  const {ownDevice} = engine;
  if (answer.attempt !== ownDevice.attempt || ownDevice.askedMs === null) return;
  noteCall(engine, ownDevice.calls, {askedMs: ownDevice.askedMs, isGood: answer.state === 'on'});
  ownDevice.askedMs = null;
}

export function noteCall(
  {nowMs}: Engine,
  calls: Call[],
  {askedMs, isGood}: {readonly askedMs: number; readonly isGood: boolean},
): void {
  calls.push({askedMs, tookMs: isGood ? nowMs - askedMs : Infinity});
  if (calls.length > callsMax) calls.shift();
}

/**
 * The longest call since the peer was last heard, of this node's device and of the peer's. Infinity
 * if there were too few, or one has failed or was slow.
 */
export function callsSince(engine: Engine, peer: PeerRuntime): {ownMs: number; peerMs: number} {
  const {ownDevice, nowMs} = engine;
  const heardMs = nowMs - (heardAgeMs(engine, peer) ?? Infinity);
  const longestMs = (calls: readonly Call[], openMs = 0): number => {
    const recent = calls.filter(({askedMs}) => askedMs >= heardMs).map(({tookMs}) => tookMs);
    const worstMs = recent.length < callsMin ? Infinity : Math.max(openMs, ...recent);
    return worstMs > slowMs(Math.min(...calls.map(({tookMs}) => tookMs))) ? Infinity : worstMs;
  };
  const ownMs = longestMs(ownDevice.calls, nowMs - (ownDevice.askedMs ?? nowMs));
  return {ownMs, peerMs: longestMs(peer.fence.power.calls)};
}

/** Infinity if the last call has failed. One slow call must not change a forecast. */
function usualMs(calls: readonly Call[]): number {
  const timesMs = calls.map(({tookMs}) => tookMs).filter((ms) => ms < Infinity);
  if (calls.at(-1)?.tookMs === Infinity) return Infinity;
  return timesMs.toSorted((left, right) => left - right)[(timesMs.length - 1) >> 1] ?? Infinity;
}

/** The usual call of the two devices, for forecasts. */
export function lastCalls(
  engine: Engine,
  {fence, storesClaims, incarnation}: PeerRuntime,
): FenceTimes & {readonly isTimed: boolean} {
  const [ownMs, peerMs] = [usualMs(engine.ownDevice.calls), usualMs(fence.power.calls)];
  // Forecasts are kept for each value, so there must be few.
  const callMs = Math.ceil((peerMs < Infinity ? peerMs : ownMs) / 50) * 50;
  const isTimed = storesClaims && ownMs < Infinity;
  return {...(callMs < Infinity && {callMs}), isTimed, isOld: incarnation > 0 && !storesClaims};
}
