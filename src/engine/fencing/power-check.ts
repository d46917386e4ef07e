/**
 * Detects that an unreachable peer is already powered off, by reading its power state from its
 * fence devices.
 *
 * The readings begin when the peer has missed one heartbeat on every link and disk, and continue
 * for as long as it is unreachable. A reading is harmless, so it needs no delay, quorum or rate
 * limit. The answer "off" is as good a proof as fencing, and it ends the dead time (the heartbeat
 * timeout) early, unless a heartbeat has arrived since the request.
 *
 * Only a device that has reported "on" while the peer was alive is asked, because any other might
 * control a different machine. fence-test.ts establishes that trust.
 *
 * If the peer is powered on right after the reading, it cannot obtain the same proof against this
 * node, because this node has had power since before the peer booted.
 *
 * A missed heartbeat also has the heartbeat disks read again at once, because they may show that
 * the peer is alive. If a reading makes a fencing with the action `reboot` unnecessary, the device
 * is noted, so that automatic-fencing.ts can power the peer on again.
 *
 * In a peer's state `fence.power`, `asked` is the reading in progress, and `readingCount` counts
 * the readings that have brought no proof. `tests` has one entry for each device, and `testing` is
 * a routine device test in progress. `known` is a checksum of the first device's settings, and is
 * set once that device is trusted.
 */

import {lateBeats, powerDeviceOf} from '../../config/times/fence-time.ts';
import {deviceMark} from '../../config/times/fence-seen.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {areDisksRead} from '../../state/fences.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {FenceTest, PowerCheck} from '../../state/peer-fencing.ts';
import {noteCall, onOwnPower, timeOwnDevice} from './call-times.ts';
import {errorOf, onTested} from './fence-test.ts';
import type {Engine} from '../../state/state.ts';

/**
 * The intervals between two readings, in ms. `earlyMs` applies within the dead time, `eagerMs` to
 * the next `eagerMax` readings, and `patientMs` after that.
 */
const earlyMs = 1_000;
const eagerMs = 3_000;
const eagerMax = 10;
const patientMs = 15_000;

/** Returns the initial state for a peer. `known` is the value that the previous daemon saved. */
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
    readingCount: 0,
    deviceThatFoundOff: null,
    unknownCount: 0,
  };
}

/**
 * Starts a reading of the peer's power state if one is due. The trusted devices are asked in
 * rotation, and a running device test is abandoned. After a missed heartbeat, this function also
 * has the heartbeat disks read again. The engine calls it once per step.
 */
export function checkPower(engine: Engine, peer: PeerRuntime): void {
  const {power} = peer.fence;
  rereadDisksIfMissed(engine, peer);
  if (!lacksProof(engine, peer)) {
    power.readingCount = 0;
    return;
  }
  if (power.asked !== null || engine.nowMs < nextReadingMs(peer)) return;
  const trusted = trustedDevices(engine, peer);
  const test = trusted[power.readingCount % trusted.length];
  if (test === undefined) return;
  // Within the dead time, wait for a read of the disks, which may still show a heartbeat.
  if (isAlive(peer) && !areDisksRead(engine, missedMs(engine, peer))) return;
  power.testing = null;
  power.attempt += 1;
  const {attempt} = power;
  const {latestIncarnation} = peer;
  power.asked = {attempt, test, atMs: engine.nowMs, latestIncarnation, isVoid: false};
  engine.out.push({type: 'look-power', node: peer.name, attempt, level: test.device.level});
}

/**
 * Has the heartbeat disks read as soon as a network heartbeat is missed, and once more when the
 * heartbeat counts as missed on the disks too. The peer's heartbeat on a disk is noticed only by a
 * read, so an early read also shows sooner that it has stopped changing.
 */
function rereadDisksIfMissed(engine: Engine, peer: PeerRuntime): void {
  const {power} = peer.fence;
  const rereadMs = Math.max(
    ...[missedMs(engine, peer, 'link'), missedMs(engine, peer)].filter((ms) => ms <= engine.nowMs),
  );
  if (isHeartbeatOverdue(engine, peer, 'link') && power.rereadMs < rereadMs) {
    engine.readsAgain = true;
    power.rereadMs = engine.nowMs;
  }
}

/** Returns the earliest time for the next reading, counted from the end of the last one. */
function nextReadingMs(peer: PeerRuntime): number {
  const {endedMs, readingCount} = peer.fence.power;
  if (isAlive(peer)) return endedMs + earlyMs;
  return readingCount === 0 ? 0 : endedMs + (readingCount < eagerMax ? eagerMs : patientMs);
}

/**
 * Returns when the peer's next heartbeat counts as missed on all links and disks. With `only`, the
 * disks are ignored.
 */
function missedMs({peerView}: Engine, {name}: PeerRuntime, only?: 'link'): number {
  const tracks = peerView
    .tracksOf(name)
    .filter(({medium}) => medium.kind === (only ?? medium.kind));
  return Math.max(...tracks.map(({lastMs, medium}) => lastMs + lateBeats * medium.beatMs));
}

/** Returns when to check a peer that still counts as alive, unless a heartbeat arrives first. */
export function powerDueMs(engine: Engine, peer: PeerRuntime): number {
  if (!isAlive(peer) || peer.fence.power.tests.length === 0) return Infinity;
  const readingMs = Math.max(missedMs(engine, peer), nextReadingMs(peer));
  return Math.min(...[missedMs(engine, peer, 'link'), readingMs].filter((ms) => ms > engine.nowMs));
}

/**
 * Returns true from the peer's first missed heartbeat until the dead time of the links has passed.
 */
function isHeartbeatOverdue(engine: Engine, peer: PeerRuntime, only?: 'link'): boolean {
  const {peerView, nowMs} = engine;
  if (!isAlive(peer) || !peer.wasEverConnected || peer.leaving) return false;
  if (nowMs < missedMs(engine, peer, only)) return false;
  return peerView
    .tracksOf(peer.name)
    .some((one) => one.medium.kind === 'link' && one.isFresh(nowMs));
}

/**
 * Handles a fence device's response. A response from our own device only measures its speed
 * (call-times.ts), and one to a routine test goes to fence-test.ts. Any other is a reading, which
 * is recorded as a proof if it is still valid and says "off".
 */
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
  // Discard the answer if, since the request, a heartbeat has arrived (`isVoid`), this daemon has
  // stalled, or a new daemon has started on the peer.
  const isStale = asked.isVoid || (engine.stall.history.lastMs ?? -Infinity) > asked.atMs;
  const isSame = !isStale && peer.latestIncarnation === asked.latestIncarnation;
  if (!isSame || !acceptsReading(engine, peer) || !power.tests.includes(asked.test)) return;
  asked.test.error = errorOf(answer);
  if (asked.test === power.tests[0]) {
    noteCall(engine, power.calls, {askedMs: asked.atMs, isGood: answer.state === 'on'});
  }
  // A fencing may still follow if the dead time is running, or if the fencing is scheduled. Its
  // delay depends on the speed of our own device, so measure that (call-times.ts).
  const mayFencingFollow = isAlive(peer) || fence.dueMs !== Infinity;
  if (mayFencingFollow && fence.state === 'none' && answer.state === 'on') timeOwnDevice(engine);
  // `readingCount` selects the next device. Within the dead time, move on only if this one gave no
  // answer.
  if (!isAlive(peer) || answer.state === 'unknown') power.readingCount += 1;
  if (mayLackNodes(engine, peer)) return;
  if (answer.state !== 'off') return;
  const {device} = asked.test;
  // Fencing would have rebooted the peer, so note the device in `deviceThatFoundOff` to have the
  // peer powered on.
  if (device.action === 'reboot' && mayFencingFollow && peer.wasEverConnected)
    power.deviceThatFoundOff = device;
  recordFoundOff(engine, peer, {level: device.level, askedMs: asked.atMs, answer});
}

/** Records the proof from a reading that has found the peer off, and tells the operator. */
function recordFoundOff(
  engine: Engine,
  peer: PeerRuntime,
  reading: {readonly level: number; readonly askedMs: number; readonly answer: PowerReport},
): void {
  const {level, askedMs, answer} = reading;
  const detail = `level ${level}: ${answer.detail ?? 'status'}: off`;
  noteOff(engine, peer, {begunMs: askedMs, detail, reportedBy: null});
  // `isSilentSincePowerOff` lets the proof end the dead time early. The next heartbeat clears it.
  peer.fence.isSilentSincePowerOff = peer.wasEverConnected;
  engine.readsAgain = true;
  const why = cause('fenced', `${peer.name} already has no power: ${detail}`);
  const data = {over: peer.name, off: true, level, found: true};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, 'warning', null, why);
}

/**
 * Returns true if this node's configuration may be missing some nodes, so that "off" is not enough
 * for a takeover. A node that was off may have missed a change of `nodes`. If it receives
 * heartbeats from an unknown member of its cluster, that member may be running the services even
 * though all known nodes are off. Each call saves the count of such heartbeats in `unknownCount`,
 * so only those since the previous call matter.
 */
function mayLackNodes(
  {peerView}: Engine,
  {fence: {power}, wasEverConnected}: PeerRuntime,
): boolean {
  const before = power.unknownCount;
  power.unknownCount = peerView.drops['unknown-sender'];
  return !wasEverConnected && power.unknownCount > before;
}

/** Records that a peer is powered off, as shown by a reading or by another node's report. */
export function noteOff(
  engine: Engine,
  {fence, incarnation, latestIncarnation}: PeerRuntime,
  proof: Pick<PeerRuntime['fence'], 'begunMs' | 'detail' | 'reportedBy'>,
): void {
  Object.assign(fence, proof, {incarnation, latestIncarnation, recheck: null, failures: 0});
  fence.state = 'confirmed';
  fence.isSilentSincePowerOff = false;
  fence.sinceMs = proof.reportedBy === null ? engine.nowMs : proof.begunMs;
  engine.peerDueMs = engine.nowMs;
}

/**
 * Returns true if the peer has stopped sending heartbeats, and nothing proves yet that it is off.
 */
export function lacksProof(engine: Engine, peer: PeerRuntime): boolean {
  return acceptsReading(engine, peer) && (!isAlive(peer) || isHeartbeatOverdue(engine, peer));
}

/**
 * Returns true if there is no proof yet that the peer is off, and a reading could provide one. An
 * operator's `ha confirm-dead` from before this node's reboot does not count, because it may be
 * outdated.
 */
function acceptsReading(engine: Engine, peer: PeerRuntime): boolean {
  const {state, fence} = peer;
  // A peer that is unreachable is `silent`, and one that is known to be off is `dead`.
  const mayBeRunning =
    isAlive(peer) || state === 'silent' || (state === 'dead' && !isExcludedAsDead(engine, peer));
  // `lied` means that a heartbeat has arrived after the device had reported the peer as off.
  return mayBeRunning && !fence.lied && (fence.state === 'none' || fence.state === 'failed');
}

/** Returns the devices whose answer "off" is a proof by itself, without an `off` command. */
export function trustedDevices(engine: Engine, peer: PeerRuntime): readonly FenceTest[] {
  return peer.fence.power.tests.filter(
    (test, index) => test.wasSeenOn || (index === 0 && wasSeenOn(engine, peer)),
  );
}

/**
 * Returns true if the peer's first fence device has reported "on" while the peer was alive, to this
 * daemon or to an earlier one. A report from before the device's configuration changed does not
 * count.
 */
export function wasSeenOn({config}: Engine, {name, fence}: PeerRuntime): boolean {
  const device = powerDeviceOf(config, name);
  return device !== null && fence.power.known === deviceMark(device);
}
