/**
 * Switches a fenced node on again, and watches whether it comes back. A node that fails again and
 * again stays off, because each return may cost its services another takeover.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {clusterKeys} from '../../config/options/cluster-keys.ts';
import type {FenceConfig} from '../../config/types.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';

/** Failures are in a row if each comes within this time of the one before. */
const rowMs = 1_800_000;
/** At this failure in a row the node stays off. */
const rowMax = 3;

/**
 * Call this when `device` has shown the peer to be off. `hasFailed`: no operator has ordered it.
 */
export function switchOn(
  engine: Engine,
  {name: node, fence}: PeerRuntime,
  {device, hasFailed}: {readonly device: FenceConfig; readonly hasFailed: boolean},
): void {
  if (device.method.kind !== 'agent') return;
  const {nowMs} = engine;
  const before = nowMs - fence.row.lastMs < rowMs ? fence.row.count : 0;
  const staysOff = hasFailed && before + 1 >= rowMax;
  if (hasFailed) fence.row = {count: staysOff ? 0 : before + 1, lastMs: nowMs};
  fence.boot = {sinceMs: nowMs, staysOff, level: device.level};
  const why = cause('fenced', staysOff ? staysOffText(node) : `switching ${node} on again`);
  record(engine, {kind: 'peer', service: null, cause: why, data: {peer: node, on: !staysOff}});
  notice(engine, 'info', null, why);
  if (!staysOff) engine.out.push({type: 'switch-on', node, level: device.level});
}

function staysOffText(node: string): string {
  const pace = `each within ${formatDuration(rowMs)} of the one before`;
  return `${node} stays off: it has failed ${rowMax} times, ${pace}`;
}

function bootMs({config}: Engine): number {
  return config.timing.startupFencingMs || clusterKeys.startup_fencing.default;
}

/** True from the `on` until a new daemon is heard, or the time to boot has passed. */
export function isBooting(engine: Engine, peer: PeerRuntime): boolean {
  return peer.fence.boot !== null && whyStaysOff(engine, peer) === null;
}

/** Why a node that was to be rebooted needs an operator, or null. */
export function whyStaysOff(engine: Engine, {name, fence}: PeerRuntime): string | null {
  const {boot, power} = fence;
  if (boot === null) return null;
  if (boot.staysOff) return staysOffText(name);
  const error = power.tests.find(({device}) => device.level === boot.level)?.error ?? null;
  if (error !== null) return `${name} could not be switched on again: ${error}`;
  if (engine.nowMs - boot.sinceMs < bootMs(engine)) return null;
  const time = formatDuration(bootMs(engine));
  return `${name} was switched on again, but was not heard within ${time}`;
}
