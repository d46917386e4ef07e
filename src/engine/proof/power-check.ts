/**
 * Shortens the fencing delay if the silent node has no power. When two nodes lose contact, one of
 * them delays its fencing so that they do not fence each other. During the delay, the waiting node
 * asks the fence device whether the silent node has power. A node without power can not fence
 * anyone, so the delay can end early. The silent node is still fenced, because a status query alone
 * is no proof.
 *
 * The answer "off" counts only if the same device reported "on" while that node was alive. Without
 * this check, a device that controls a different machine could end the delay.
 */

import {powerDeviceOf} from '../../config/fence-time.ts';
import {deviceMark} from '../../config/fence-seen.ts';
import type {PowerState} from '../../failover/types.ts';
import type {NodeName} from '../../kernel/ids.ts';
import {cause, notice} from '../state/emit.ts';
import {isAlive, isOff, type PowerLook, type PeerRuntime} from '../state/peer.ts';
import {bootLookMs, isMissing} from './missing-node.ts';
import type {Engine} from '../state/state.ts';

/** How often the power state of a silent node is polled, ms. */
const waitingMs = 3_000;
/**
 * While a node is alive, its fence device is polled until the device reports "on". This is the
 * first polling interval, ms. The interval doubles after each response.
 */
const livingMs = 60_000;
const livingMsMax = 3_600_000;
const vainMax = 10;
/**
 * A warning is logged after this many polls in which a fence device did not report "on" for a node
 * that is alive.
 */
const vainWarned = 3;

export function createPowerLook(known: string | null): PowerLook {
  return {
    device: null,
    trusted: false,
    known,
    asked: false,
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
 * Called once per turn. Asks the fence device whether the peer has power, in two cases: during a
 * fencing delay, which the answer "off" can shorten, and to test a device that has not yet reported
 * "on" for the living peer.
 */
export function lookAtPower(engine: Engine, peer: PeerRuntime): void {
  const {look} = peer.fence;
  const device = powerDeviceOf(engine.config, peer.name);
  if (look.device !== device) {
    beginWait(look, engine.nowMs, Infinity);
    look.device = device;
    look.trusted = false;
  }
  if (device === null || look.asked || engine.nowMs < look.dueMs) return;
  if (!isDue(engine, peer)) return;
  look.asked = true;
  engine.out.push({type: 'look-power', node: peer.name, attempt: look.attempt});
}

function isDue(engine: Engine, peer: PeerRuntime): boolean {
  const {look} = peer.fence;
  if (isMissing(engine, peer)) return isWaiting(peer);
  // A fence device can be used only after it has reported "on" while its node was alive. We then
  // call it trusted. Until then, keep polling it while the node is alive. After that, poll it only
  // during the fencing delay, at most `vainMax` times.
  return look.trusted ? look.vain < vainMax && isWaiting(peer) : isNext(engine, peer);
}

export function onPower(
  engine: Engine,
  answer: {readonly node: NodeName; readonly attempt: number; readonly state: PowerState},
): void {
  const peer = engine.peers.get(answer.node);
  if (peer === undefined) return;
  const {fence} = peer;
  const {look} = fence;
  look.asked = false;
  if (answer.attempt !== look.attempt) return;
  const isUnheard = isMissing(engine, peer);
  if (!look.trusted && !isUnheard) return onLiving(engine, peer, answer.state);
  look.vain += 1;
  look.dueMs = engine.nowMs + (isUnheard ? bootLookMs : waitingMs);
  if (answer.state !== 'off' || !isWaiting(peer)) return;
  look.off = true;
  fence.dueMs = Math.max(engine.nowMs, look.freeMs);
}

function onLiving(engine: Engine, peer: PeerRuntime, state: PowerState): void {
  if (!isAlive(peer)) return;
  const {look} = peer.fence;
  look.trusted = state === 'on';
  if (look.trusted) {
    look.known = look.device === null ? null : deviceMark(look.device);
    return;
  }
  look.dueMs = engine.nowMs + Math.min(livingMs * 2 ** look.vain, livingMsMax);
  look.vain += 1;
  if (look.vain !== vainWarned) return;
  const said = state === 'off' ? 'reports "off"' : 'does not report the power state';
  const way = `check [fence#${peer.name}]`;
  const text = `${peer.name} sends heartbeats, but its fence device ${said}: ${way}`;
  notice(engine, 'warning', null, cause('fence-unsure', text));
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
 * False if the peer's fence device can not be trusted to prove that the peer is off: the device has
 * never reported "on", or it has reported a false "off" before. Always true if the peer is already
 * known to be off, or if no device reports its power state.
 */
export function canBeFenced(engine: Engine, peer: PeerRuntime): boolean {
  if (isOff(peer) || powerDeviceOf(engine.config, peer.name) === null) return true;
  return !peer.fence.lied && hasSaidOn(engine, peer);
}

/**
 * True if the peer is silent and this node is waiting for the fence delay to pass. The delay keeps
 * two nodes from fencing each other at the same time.
 */
function isWaiting({state, fence}: PeerRuntime): boolean {
  return state === 'silent' && fence.dueMs !== Infinity && fence.look.freeMs < fence.dueMs;
}

/**
 * True if the peer's fence device may be polled now. Devices are polled one at a time, to avoid a
 * burst of requests when many nodes start together.
 */
function isNext(engine: Engine, peer: PeerRuntime): boolean {
  return isAlive(peer) && [...engine.peers.values()].every(({fence}) => !fence.look.asked);
}
