/** Which fence devices a node has, and when it may be fenced automatically again. */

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

/** Returns how many ms remain until the peer may be fenced automatically again, or 0. */
export function spentMs({config, nowMs}: Engine, {fence}: PeerRuntime): number {
  if (fence.autoAtMs === null) return 0;
  return Math.max(0, fence.autoAtMs + config.timing.dampingMs - nowMs);
}
