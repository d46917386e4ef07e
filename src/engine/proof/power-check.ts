/**
 * Reads the power state of a node, from its first missed heartbeat on each link and disk, for as
 * long as it is silent. That harms nobody, so it needs no delay, no majority and no damping. The
 * answer "off" is a proof, and ends the dead time, unless the node was heard since the question.
 *
 * Only a device that has reported "on" while the node was alive is asked, because another one might
 * control a different machine. fence-test.ts asks the devices of living nodes.
 *
 * A node that is switched on right afterwards gets no such proof against this one, whose power has
 * been on since before its own start.
 */

import {lateBeats, powerDeviceOf} from '../../config/times/fence-time.ts';
import {deviceMark} from '../../config/times/fence-seen.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isCountedOut} from '../../ownership/quorum.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {areDisksRead} from '../../state/fences.ts';
import {isAlive, type FenceTest, type PowerCheck, type PeerRuntime} from '../../state/peer.ts';
import {noteCall, onOwnPower, timeOwnDevice} from './call-times.ts';
import {errorOf, onTested} from './fence-test.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';

/** The pause between two readings, ms: within the dead time, for the next ten, and later. */
const earlyMs = 1_000;
const eagerMs = 3_000;
const eagerMax = 10;
const patientMs = 15_000;

export function createPowerCheck(known: string | null): PowerCheck {
  return {
    tests: [],
    testing: null,
    known,
    asked: null,
    attempt: 0,
    calls: [],
    endedMs: -Infinity,
    rereadMs: -Infinity,
    vain: 0,
    dark: null,
    unknownCount: 0,
  };
}

/** Called once per turn. Asks the trusted devices in turn. That ends a test which still runs. */
export function checkPower(engine: Engine, peer: PeerRuntime): void {
  const {power} = peer.fence;
  // A slot is only seen to change at a read. The sooner that is, the sooner it is missed.
  const rereadMs = Math.max(
    ...[missedMs(engine, peer, 'link'), missedMs(engine, peer)].filter((ms) => ms <= engine.nowMs),
  );
  if (isMissedOn(engine, peer, 'link') && power.rereadMs < rereadMs) {
    engine.readsAgain = true;
    power.rereadMs = engine.nowMs;
  }
  if (!lacksProof(engine, peer)) {
    power.vain = 0;
    return;
  }
  if (power.asked !== null || engine.nowMs < nextReadingMs(peer)) return;
  const trusted = trustedDevices(engine, peer);
  const test = trusted[power.vain % trusted.length];
  if (test === undefined) return;
  if (isAlive(peer) && !areDisksRead(engine, missedMs(engine, peer))) return;
  power.testing = null;
  power.attempt += 1;
  const {attempt} = power;
  const {latestIncarnation} = peer;
  power.asked = {attempt, test, atMs: engine.nowMs, latestIncarnation, isVoid: false};
  engine.out.push({type: 'look-power', node: peer.name, attempt, level: test.device.level});
}

function nextReadingMs(peer: PeerRuntime): number {
  const {endedMs, vain} = peer.fence.power;
  if (isAlive(peer)) return endedMs + earlyMs;
  return vain === 0 ? 0 : endedMs + (vain < eagerMax ? eagerMs : patientMs);
}

/** When the next heartbeat of the peer counts as missed on all links and disks, or on all links. */
function missedMs({peerView}: Engine, {name}: PeerRuntime, only?: 'link'): number {
  const tracks = peerView
    .tracksOf(name)
    .filter(({medium}) => medium.kind === (only ?? medium.kind));
  return Math.max(...tracks.map(({lastMs, medium}) => lastMs + lateBeats * medium.beatMs));
}

/** When a node that still counts as alive is next checked, unless it is heard before. */
export function powerDueMs(engine: Engine, peer: PeerRuntime): number {
  if (!isAlive(peer) || peer.fence.power.tests.length === 0) return Infinity;
  const readingMs = Math.max(missedMs(engine, peer), nextReadingMs(peer));
  return Math.min(...[missedMs(engine, peer, 'link'), readingMs].filter((ms) => ms > engine.nowMs));
}

/** True from the first missed heartbeat until the dead time of the links has passed. */
function isMissedOn(engine: Engine, peer: PeerRuntime, only?: 'link'): boolean {
  const {peerView, nowMs} = engine;
  if (!isAlive(peer) || !peer.heardThisLife || peer.leaving) return false;
  if (nowMs < missedMs(engine, peer, only)) return false;
  return peerView
    .tracksOf(peer.name)
    .some((one) => one.medium.kind === 'link' && one.isFresh(nowMs));
}

export function onPower(
  engine: Engine,
  answer: PowerReport & {readonly node: NodeName; readonly attempt: number},
): void {
  if (answer.node === engine.node) return onOwnPower(engine, answer);
  const peer = engine.peers.get(answer.node);
  if (peer === undefined) return;
  const {fence} = peer;
  const {power} = fence;
  const {asked} = power;
  if (answer.attempt === power.testing?.attempt) return onTested(engine, peer, answer);
  if (answer.attempt !== asked?.attempt) return;
  power.asked = null;
  power.endedMs = engine.nowMs;
  const isStale = asked.isVoid || (engine.stall.history.lastMs ?? -Infinity) > asked.atMs;
  const isSame = !isStale && peer.latestIncarnation === asked.latestIncarnation;
  if (!isSame || !isUnproved(engine, peer) || !power.tests.includes(asked.test)) return;
  asked.test.error = errorOf(answer);
  if (asked.test === power.tests[0]) {
    noteCall(engine, power.calls, {askedMs: asked.atMs, isGood: answer.state === 'on'});
  }
  const isAwaited = isAlive(peer) || fence.dueMs !== Infinity;
  if (isAwaited && fence.state === 'none' && answer.state === 'on') timeOwnDevice(engine);
  // Within the dead time the next device is only asked if this one does not know.
  if (!isAlive(peer) || answer.state === 'unknown') power.vain += 1;
  if (mayLackNodes(engine, peer)) return;
  if (answer.state !== 'off') return;
  const {device} = asked.test;
  const {level} = device;
  if (device.action === 'reboot' && isAwaited && peer.heardThisLife) power.dark = device;
  const detail = `level ${level}: ${answer.detail ?? 'status'}: off`;
  noteOff(engine, peer, {begunMs: asked.atMs, detail, reportedBy: null});
  fence.isUnheard = peer.heardThisLife;
  engine.readsAgain = true;
  const why = cause('fenced', `${peer.name} already has no power: ${detail}`);
  const data = {over: peer.name, off: true, level, found: true};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, 'warning', null, why);
}

/**
 * A node that has been off may have missed a change of `nodes`. If it hears a daemon of its cluster
 * that it does not know, that one may run the services, although all known nodes are off.
 */
function mayLackNodes({peerView}: Engine, {fence: {power}, heardThisLife}: PeerRuntime): boolean {
  const before = power.unknownCount;
  power.unknownCount = peerView.drops['unknown-sender'];
  return !heardThisLife && power.unknownCount > before;
}

/** Keeps a proof that needed no fencing by this node. */
export function noteOff(
  engine: Engine,
  {fence, incarnation, latestIncarnation}: PeerRuntime,
  proof: Pick<PeerRuntime['fence'], 'begunMs' | 'detail' | 'reportedBy'>,
): void {
  Object.assign(fence, proof, {incarnation, latestIncarnation, recheck: null, failures: 0});
  fence.state = 'confirmed';
  fence.isUnheard = false;
  fence.sinceMs = proof.reportedBy === null ? engine.nowMs : proof.begunMs;
  engine.peerDueMs = engine.nowMs;
  markAllDirty(engine);
}

/** True if the node seems to be away, and nothing shows yet that it is off. */
export function lacksProof(engine: Engine, peer: PeerRuntime): boolean {
  return isUnproved(engine, peer) && (!isAlive(peer) || isMissedOn(engine, peer));
}

/** An operator's confirmation from before a reboot may be outdated, so it is not enough. */
function isUnproved(engine: Engine, peer: PeerRuntime): boolean {
  const {state, fence} = peer;
  const isOpen =
    isAlive(peer) || state === 'silent' || (state === 'dead' && !isCountedOut(engine, peer));
  return isOpen && !fence.lied && (fence.state === 'none' || fence.state === 'failed');
}

/** The devices whose "off" is a proof by itself. */
export function trustedDevices(engine: Engine, peer: PeerRuntime): readonly FenceTest[] {
  return peer.fence.power.tests.filter(
    (test, index) => test.wasSeenOn || (index === 0 && wasSeenOn(engine, peer)),
  );
}

/**
 * True if the peer's first fence device has reported "on" while the peer was alive, also to an
 * earlier daemon. A report from before the device's configuration changed does not count.
 */
export function wasSeenOn({config}: Engine, {name, fence}: PeerRuntime): boolean {
  const device = powerDeviceOf(config, name);
  return device !== null && fence.power.known === deviceMark(device);
}
