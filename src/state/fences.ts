/** Looks up a node's fence devices, what they have reported, and when it may be fenced again. */

import type {Engine} from './state.ts';
import type {FenceConfig} from '../config/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {PeerRuntime} from './peer.ts';

/** Returns a node's fence devices, in the order in which they are tried. */
export function fencesOf({config}: Engine, node: NodeName): readonly FenceConfig[] {
  return config.fences.filter((fence) => fence.node === node);
}

/**
 * Returns true if the peer was fenced automatically so recently that it may not be fenced again
 * yet.
 */
export function isInFenceCooldown(engine: Engine, peer: PeerRuntime): boolean {
  return fenceCooldownMs(engine, peer) > 0;
}

/**
 * Returns how many ms remain until the peer may be fenced automatically again, or 0. This cooldown
 * lasts for the time in the key `damping`, and keeps a node from being fenced over and over.
 */
export function fenceCooldownMs(engine: Engine, {name, fence}: PeerRuntime): number {
  const {config, nowMs} = engine;
  if (fence.autoAtMs === null) return 0;
  // `action = reboot` has its own protection against such a loop: a node that keeps failing is
  // left off (engine/fencing/switch-on.ts). The cooldown is then not needed.
  if (fencesOf(engine, name)[0]?.action === 'reboot') return 0;
  return Math.max(0, fence.autoAtMs + config.timing.dampingMs - nowMs);
}

/**
 * Allows the node to be fenced again at once, because an operator has moved a service to it. The
 * operator evidently trusts the node again, and the service needs protection there. A loop of
 * fencings cannot result, because each round would need another command.
 */
export function endFenceCooldown({peers}: Engine, node: NodeName): void {
  const peer = peers.get(node);
  if (peer !== undefined) peer.fence.autoAtMs = null;
}

/**
 * Returns true if a fence device has reported the peer as powered off, and no heartbeat has arrived
 * since. The heartbeat timeout then need not be waited for. Each working shared disk
 * must have been read since that report, or the peer's last disk heartbeat could still be mistaken
 * for a sign of life.
 */
export function isReportedOffAndSilent(
  engine: Engine,
  {fence, oldWitnessEntry}: PeerRuntime,
): boolean {
  // The renewals of a peer of release 0.6 are invisible, so its lease of etcd must have ended.
  if (oldWitnessEntry?.holdsLease === true) return false;
  return (
    fence.state === 'confirmed' &&
    fence.isSilentSincePowerOff &&
    areDisksRead(engine, fence.sinceMs)
  );
}

/** Returns true if every working shared disk has been read since `sinceMs`. */
export function areDisksRead({media}: Engine, sinceMs: number): boolean {
  return media.every(
    ({kind, fault, readMs}) =>
      kind !== 'disk' || fault !== null || (readMs ?? -Infinity) >= sinceMs,
  );
}
