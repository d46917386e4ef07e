/**
 * Detects a fence device that has reported "off" for a node that is still running
 * (docs/reference/rules.md).
 *
 * For example, `[fence#node1]` names the outlet of another machine. node2 fences node1, the device
 * reports "off", and the state of node1's `fence` becomes `confirmed`. But heartbeats keep arriving
 * from the same run of node1's daemon (the same `incarnation`):
 * 1. At first node2 ignores them, because they may have been sent before the power was cut.
 * 2. A later heartbeat withdraws the proof and raises an alarm. The state becomes `failed`, and
 *    `lied` marks the device as untrusted. Because that heartbeat could still be a delayed packet,
 *    `strayMs` marks the false answer as only suspected.
 * 3. The false answer is certain once node1 acknowledges a heartbeat that node2 sent after the
 *    "off", or keeps sending for a whole dead time (the heartbeat timeout). It is then saved, and
 *    the device stays untrusted until an operator runs `ha fence`.
 *
 * A heartbeat from a new daemon does not disprove the device, because the node has simply booted
 * again.
 */

import {cause, notice, record} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import {planTests} from './fence-test.ts';
import type {Engine} from '../../state/state.ts';
import {rememberFences, forgetFence} from './fence-state.ts';

/**
 * Updates the peer's fencing state for a heartbeat that has just arrived from it. It discards the
 * results that the heartbeat makes obsolete. If the fenced daemon is still sending, the device has
 * reported a false "off", so it is no longer trusted and an alarm is raised. Heartbeats in the
 * first `pathMs` after the fencing do not show that, because they may predate the power cut.
 */
export function checkFenceAgainstHeartbeat(
  engine: Engine,
  peer: PeerRuntime,
  pathMs: number,
): void {
  const {fence} = peer;
  fence.isSilentSincePowerOff = false;
  // The heartbeat invalidates a power query that is in progress, and ends the wait for a boot.
  if (fence.power.asked !== null) fence.power.asked.isVoid = true;
  if (fence.boot !== null && engine.nowMs > fence.boot.sinceMs + pathMs) fence.boot = null;
  // The node is sending heartbeats again, so the failed attempts to fence it are forgotten.
  if (fence.state === 'failed' && fence.automatic && !fence.lied) forgetFence(peer);
  // If another node reported the fencing, simply drop the proof. Only the node that used the device
  // can decide whether the device gave a false answer.
  if (fence.state === 'confirmed' && fence.reportedBy !== null) forgetFence(peer);
  confirmFalseOff(engine, peer);
  // The device is wrong if the very daemon that it reported as off is still sending.
  const isFencedDaemon = fence.state === 'confirmed' && fence.incarnation === peer.incarnation;
  if (!isFencedDaemon || engine.nowMs <= fence.sinceMs + pathMs) return;
  fence.state = 'failed';
  // Without a new acknowledgement from the node, this heartbeat could be a delayed packet.
  // `strayMs` then marks the false answer as only suspected.
  if (!fence.lied && !hasAcknowledgedSinceOff(engine, peer)) fence.strayMs = engine.nowMs;
  fence.lied = true;
  // Forget that the fence device has ever reported "on". Before it is trusted again, it must once
  // more report "on" while the node is alive.
  fence.power.tests = [];
  fence.power.known = null;
  planTests(engine, peer);
  fence.sinceMs = engine.nowMs;
  fence.detail =
    'its fence device reported "off", ' +
    `but the node still sends heartbeats: check [fence#${peer.name}]`;
  const why = cause('fence-lied', `${peer.name}: ${fence.detail}`);
  record(engine, {kind: 'fence', service: null, cause: why, data: {over: peer.name}});
  rememberFences(engine);
  notice(engine, 'alarm', null, why);
}

/**
 * Decides whether heartbeats that arrived after an "off" really disprove the fence device. They
 * could be delayed or replayed packets. The false answer is certain, and is saved permanently, once
 * the node acknowledges a new heartbeat of ours or keeps sending for a whole dead time.
 */
function confirmFalseOff(engine: Engine, peer: PeerRuntime): void {
  const {fence} = peer;
  if (fence.strayMs === null) return;
  // If the heartbeats had stopped in between, the time for which they have kept coming restarts.
  if (!isAlive(peer)) fence.strayMs = engine.nowMs;
  const hasKeptSending = engine.nowMs - fence.strayMs >= engine.config.timing.deadMs;
  if (!hasKeptSending && !hasAcknowledgedSinceOff(engine, peer)) return;
  fence.strayMs = null;
  rememberFences(engine);
}

/** True if the peer has acknowledged a heartbeat that was sent after the device said "off". */
function hasAcknowledgedSinceOff({peerView}: Engine, {name, fence}: PeerRuntime): boolean {
  return (peerView.echoSentMs(name) ?? -Infinity) > fence.sinceMs;
}
