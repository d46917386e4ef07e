/**
 * Shortens the fencing delay if the silent node has no power. When two nodes lose contact, one of
 * them delays its fencing so that they do not fence each other. During the delay, the waiting node
 * asks the fence device whether the silent node has power. A node without power can not fence
 * anyone, so the delay can end early. The silent node is still fenced, because a status query alone
 * is no proof.
 *
 * The answer "off" counts only if the same device reported "on" while that node was alive. Without
 * this check, a device that controls a different machine could end the delay. fence-test.ts asks
 * the devices of living nodes.
 */

import {powerDeviceOf} from '../../config/times/fence-time.ts';
import {deviceMark} from '../../config/cluster/fence-seen.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {PowerLook, PeerRuntime} from '../state/peer.ts';
import {onTested} from './fence-test.ts';
import {bootLookMs, isMissing} from './missing-node.ts';
import type {Engine} from '../state/state.ts';

/** How often the power state of a silent node is polled, ms. */
const waitingMs = 3_000;
const vainMax = 10;

export function createPowerLook(known: string | null): PowerLook {
  return {
    tests: [],
    testing: null,
    known,
    asked: null,
    attempt: 0,
    dueMs: 0,
    vain: 0,
    freeMs: Infinity,
    off: false,
  };
}

/**
 * Restarts the polling of a node's power state when a fencing delay begins. If a poll shows that
 * the node has no power, the delay is cut short, but it never ends before the time `freeMs`.
 */
export function beginWait(look: PowerLook, nowMs: number, freeMs: number): void {
  look.attempt += 1;
  look.vain = 0;
  look.dueMs = nowMs;
  look.freeMs = freeMs;
  look.off = false;
}

/**
 * Called once per turn. During a fencing delay, which the answer "off" can shorten, it asks the
 * first fence device whether the peer has power. That ends a test which is still running.
 */
export function lookAtPower(engine: Engine, peer: PeerRuntime): void {
  const {look} = peer.fence;
  if (look.asked !== null || engine.nowMs < look.dueMs || !isWaiting(peer)) return;
  const device = powerDeviceOf(engine.config, peer.name);
  const isDue = isMissing(engine, peer) || (isTrusted(peer) && look.vain < vainMax);
  if (device === null || !isDue) return;
  look.testing = null;
  look.asked = look.attempt;
  engine.out.push({
    type: 'look-power',
    node: peer.name,
    attempt: look.attempt,
    level: device.level,
  });
}

export function onPower(
  engine: Engine,
  answer: PowerReport & {readonly node: NodeName; readonly attempt: number},
): void {
  const peer = engine.peers.get(answer.node);
  if (peer === undefined) return;
  const {fence} = peer;
  const {look} = fence;
  if (answer.attempt === look.testing?.attempt) return onTested(engine, peer, answer);
  if (answer.attempt !== look.asked) return;
  look.asked = null;
  if (answer.attempt !== look.attempt) return;
  const isUnheard = isMissing(engine, peer);
  look.vain += 1;
  look.dueMs = engine.nowMs + (isUnheard ? bootLookMs : waitingMs);
  if (answer.state !== 'off' || !isWaiting(peer) || !(isUnheard || isTrusted(peer))) return;
  look.off = true;
  fence.dueMs = Math.max(engine.nowMs, look.freeMs);
}

/** True if the first fence device has told this daemon "on" while the peer was alive. */
export function isTrusted({fence}: PeerRuntime): boolean {
  return fence.look.tests[0]?.hasSaidOn === true;
}

/**
 * True if the peer's fence device has reported "on" while the peer was alive. A report from before
 * the device's configuration changed does not count.
 */
export function hasSaidOn({config}: Engine, {name, fence}: PeerRuntime): boolean {
  const device = powerDeviceOf(config, name);
  return device !== null && fence.look.known === deviceMark(device);
}

/**
 * True if the peer is silent and this node is waiting for the fence delay to pass. The delay keeps
 * two nodes from fencing each other at the same time.
 */
function isWaiting({state, fence}: PeerRuntime): boolean {
  return state === 'silent' && fence.dueMs !== Infinity && fence.look.freeMs < fence.dueMs;
}
