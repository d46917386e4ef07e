/**
 * Reads the power state of each silent node. That harms nobody, so it needs no delay, no majority
 * and no damping, and it goes on for as long as the node is silent. The answer "off" is a proof.
 *
 * Only a device that has reported "on" while the node was alive is asked, because another one might
 * control a different machine. fence-test.ts asks the devices of living nodes.
 *
 * A node that is switched on right afterwards gets no such proof against this one, whose power has
 * been on since before its own start.
 */

import {powerDeviceOf} from '../../config/times/fence-time.ts';
import {deviceMark} from '../../config/times/fence-seen.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isCountedOut} from '../../ownership/quorum.ts';
import {cause, notice, record} from '../../state/emit.ts';
import type {FenceTest, PowerLook, PeerRuntime} from '../../state/peer.ts';
import {errorOf, onTested} from './fence-test.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';

/** The pause between two readings, ms: short for the first `eagerMax` of them. */
const eagerMs = 3_000;
const eagerMax = 10;
const patientMs = 15_000;

export function createPowerLook(known: string | null): PowerLook {
  return {
    tests: [],
    testing: null,
    known,
    asked: null,
    attempt: 0,
    dueMs: 0,
    vain: 0,
    isDark: false,
    unknownCount: 0,
  };
}

/** Called once per turn. Asks the trusted devices in turn. That ends a test which still runs. */
export function lookAtPower(engine: Engine, peer: PeerRuntime): void {
  const {look} = peer.fence;
  if (!lacksProof(engine, peer)) {
    look.vain = look.dueMs = 0;
    look.isDark = false;
    return;
  }
  if (look.asked !== null || engine.nowMs < look.dueMs) return;
  const trusted = trustedDevices(engine, peer);
  const test = trusted[look.vain % trusted.length];
  if (test === undefined) return;
  look.testing = null;
  look.attempt += 1;
  const {attempt} = look;
  look.asked = {attempt, test, atMs: engine.nowMs, latestIncarnation: peer.latestIncarnation};
  engine.out.push({type: 'look-power', node: peer.name, attempt, level: test.device.level});
}

export function onPower(
  engine: Engine,
  answer: PowerReport & {readonly node: NodeName; readonly attempt: number},
): void {
  const peer = engine.peers.get(answer.node);
  if (peer === undefined) return;
  const {fence} = peer;
  const {look} = fence;
  const {asked} = look;
  if (answer.attempt === look.testing?.attempt) return onTested(engine, peer, answer);
  if (answer.attempt !== asked?.attempt) return;
  look.asked = null;
  const changedMs = Math.max(peer.stateSinceMs, engine.stall.history.lastMs ?? -Infinity);
  const isSame = changedMs <= asked.atMs && peer.latestIncarnation === asked.latestIncarnation;
  if (!isSame || !lacksProof(engine, peer) || !look.tests.includes(asked.test)) return;
  asked.test.error = errorOf(answer);
  look.vain += 1;
  look.dueMs = engine.nowMs + (look.vain < eagerMax ? eagerMs : patientMs);
  if (mayLackNodes(engine, peer)) return;
  if (answer.state !== 'off') return;
  const {level, action} = asked.test.device;
  const isAwaited = fence.state === 'none' && fence.dueMs !== Infinity && peer.heardThisLife;
  // A fencing would also switch the node on again. It need not wait for a node without power.
  if (action === 'reboot' && isAwaited) {
    fence.dueMs = engine.nowMs;
    look.isDark = true;
    return;
  }
  const detail = `level ${level}: ${answer.detail ?? 'status'}: off`;
  noteOff(engine, peer, {begunMs: asked.atMs, detail, toldBy: null});
  const why = cause('fenced', `${peer.name} already has no power: ${detail}`);
  const data = {over: peer.name, off: true, level, found: true};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, 'warning', null, why);
}

/**
 * A node that has been off may have missed a change of `nodes`. If it hears a daemon of its cluster
 * that it does not know, that one may run the services, although all known nodes are off.
 */
function mayLackNodes({peerView}: Engine, {fence: {look}, heardThisLife}: PeerRuntime): boolean {
  const before = look.unknownCount;
  look.unknownCount = peerView.drops['unknown-sender'];
  return !heardThisLife && look.unknownCount > before;
}

/** Keeps a proof that needed no fencing by this node. */
export function noteOff(
  engine: Engine,
  {fence, incarnation, latestIncarnation}: PeerRuntime,
  proof: Pick<PeerRuntime['fence'], 'begunMs' | 'detail' | 'toldBy'>,
): void {
  Object.assign(fence, proof, {incarnation, latestIncarnation, secondLook: null, failures: 0});
  fence.state = 'confirmed';
  fence.sinceMs = proof.toldBy === null ? engine.nowMs : proof.begunMs;
  engine.peerDueMs = engine.nowMs;
  markAllDirty(engine);
}

/** An operator's confirmation from before a reboot may be outdated, so it is not enough. */
export function lacksProof(engine: Engine, peer: PeerRuntime): boolean {
  const {state, fence} = peer;
  const isAway = state === 'silent' || (state === 'dead' && !isCountedOut(engine, peer));
  return isAway && !fence.lied && (fence.state === 'none' || fence.state === 'failed');
}

/** The devices whose "off" is a proof by itself. */
export function trustedDevices(engine: Engine, peer: PeerRuntime): readonly FenceTest[] {
  return peer.fence.look.tests.filter(
    (test, index) => test.hasSaidOn || (index === 0 && hasSaidOn(engine, peer)),
  );
}

/**
 * True if the peer's first fence device has reported "on" while the peer was alive, also to an
 * earlier daemon. A report from before the device's configuration changed does not count.
 */
export function hasSaidOn({config}: Engine, {name, fence}: PeerRuntime): boolean {
  const device = powerDeviceOf(config, name);
  return device !== null && fence.look.known === deviceMark(device);
}
