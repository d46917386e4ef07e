/** Which fence devices a node has, what they have shown, and when it may be fenced again. */

import type {Engine} from './state.ts';
import type {FenceConfig} from '../config/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {PeerRuntime} from './peer.ts';

/** The fence devices of a node, in the order in which they are tried. */
export function fencesOf({config}: Engine, node: NodeName): readonly FenceConfig[] {
  return config.fences.filter((fence) => fence.node === node);
}

/** True if the other node has recently been fenced automatically. */
export function isSpent(engine: Engine, peer: PeerRuntime): boolean {
  return spentMs(engine, peer) > 0;
}

/**
 * Returns how many ms remain until the peer may be fenced automatically again, or 0. A node that is
 * rebooted stays off at last (switch-on.ts), so only a written `damping` delays its fencing.
 */
export function spentMs(engine: Engine, {name, fence}: PeerRuntime): number {
  const {config, nowMs} = engine;
  if (fence.autoAtMs === null) return 0;
  const isRebooted = fencesOf(engine, name)[0]?.action === 'reboot';
  if (isRebooted && config.timing.dampsLeases !== true) return 0;
  return Math.max(0, fence.autoAtMs + config.timing.dampingMs - nowMs);
}

/**
 * True if a reading of "off" has ended the dead time. Each working disk must have been read since,
 * or the node's last slot could still be taken for a sign of life.
 */
export function wentOff(engine: Engine, {fence}: PeerRuntime): boolean {
  return fence.state === 'confirmed' && fence.isUnheard && areDisksRead(engine, fence.sinceMs);
}

export function areDisksRead({media}: Engine, sinceMs: number): boolean {
  return media.every(
    ({kind, fault, readMs}) =>
      kind !== 'disk' || fault !== null || (readMs ?? -Infinity) >= sinceMs,
  );
}
