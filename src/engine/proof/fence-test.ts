/**
 * Tests the fence devices of each living peer, by asking them for its power state: when the daemon
 * starts, and then on a schedule. A failed test changes what the status says. Only "off" for a node
 * that lives takes back the trust. A test that is running gives way to a real fencing.
 */

import {backoff} from '../../base/common/backoff.ts';
import {deviceMark, deviceSettings, isBlind} from '../../config/times/fence-seen.ts';
import {powerDeviceOf} from '../../config/times/fence-time.ts';
import type {FenceConfig} from '../../config/types.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {Check} from '../../base/common/readiness.ts';
import {fencesOf} from '../../state/fences.ts';
import {isAlive, type FenceTest, type PeerRuntime} from '../../state/peer.ts';
import {answered} from '../../state/readiness.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';
import {noteCall, timeOwnDevice} from './call-times.ts';

/** The pause between two tests of a device without the key `test_interval`. */
const usualMs = 300_000;
/** Without that key, the first pause after a failure. It doubles with each further one. */
const againMs = 60_000;

export function sectionOf({node, level}: FenceConfig): string {
  return level === 1 ? `fence#${node}` : `fence#${node}.${level}`;
}

/** Called once per turn. Only one device is tested at a time. */
export function testDevices(engine: Engine, peer: PeerRuntime): void {
  const {fence} = peer;
  const {power} = fence;
  for (const test of power.tests) confirm(engine, peer, test);
  if (!isAlive(peer) || fence.state === 'pending' || fence.dueMs !== Infinity) return;
  const test = power.tests.find(({dueMs}) => dueMs <= engine.nowMs);
  if (test === undefined || power.asked !== null) return;
  if ([...engine.peers.values()].some((other) => other.fence.power.testing !== null)) return;
  const {level, testIntervalMs = 0} = test.device;
  test.dueMs = engine.nowMs + testIntervalMs;
  power.attempt += 1;
  power.testing = {attempt: power.attempt, test, atMs: engine.nowMs};
  engine.out.push({type: 'look-power', node: peer.name, attempt: power.attempt, level});
}

/** Makes a test for each device, which is due at once: a reload may bring another password file. */
export function planTests(engine: Engine, {name, fence: {power}}: PeerRuntime): void {
  const before = power.tests;
  power.testing = null;
  power.tests = fencesOf(engine, name).map((device): FenceTest => {
    const old = before.find((one) => deviceSettings(one.device) === deviceSettings(device));
    const last = old?.last ?? null;
    const {wasSeenOn = false, error = null} = old ?? {};
    const test = {device, last, wasSeenOn, error, failures: 0, doubted: null};
    return {...test, dueMs: isBlind(device) ? Infinity : 0};
  });
}

function pauseMs({device, failures}: Pick<FenceTest, 'device' | 'failures'>): number {
  const defaultMs = failures === 0 ? usualMs : backoff(againMs, failures - 1, usualMs);
  return device.testIntervalMs ?? defaultMs;
}

export function errorOf({state, detail = 'no answer'}: PowerReport): string | null {
  return state === 'unknown' ? detail : null;
}

export function onTested(engine: Engine, peer: PeerRuntime, report: PowerReport): void {
  const {power} = peer.fence;
  const {test, atMs: askedMs} = power.testing!;
  power.testing = null;
  test.error = errorOf(report);
  if (!isAlive(peer)) return;
  if (test === power.tests[0]) {
    noteCall(engine, power.calls, {askedMs, isGood: report.state === 'on'});
    if (report.state === 'on') timeOwnDevice(engine);
  }
  const check = checkOf(test.device, report);
  test.failures = report.state === 'on' ? 0 : test.failures + 1;
  test.dueMs = engine.nowMs + pauseMs(test);
  const reportedOff = report.state === 'off';
  test.doubted = report.state === 'on' ? null : {check, atMs: engine.nowMs, reportedOff};
  if (report.state !== 'on') return;
  test.last = answered(test.last, check, engine.nowMs);
  test.wasSeenOn = true;
  // The node lives and its device answers, so a fencing that has failed is over.
  if (peer.fence.state === 'failed' && !peer.fence.lied) peer.fence.state = 'none';
  if (test.device === powerDeviceOf(engine.config, peer.name))
    power.known = deviceMark(test.device);
}

/**
 * A node still counts as alive for a while after its power is cut. So a failure only counts when
 * the node is heard after it. The device of a node that has died may well be right.
 */
function confirm(engine: Engine, peer: PeerRuntime, test: FenceTest): void {
  if (test.doubted === null) return;
  const {check, atMs, reportedOff} = test.doubted;
  const heardMs = engine.nowMs - (heardAgeMs(engine, peer) ?? Infinity);
  const isHeard = heardMs > atMs + engine.config.timing.delayMs;
  if (isHeard && isAlive(peer)) test.last = answered(test.last, check, atMs);
  if (isHeard && reportedOff) {
    test.wasSeenOn = false;
    if (test === peer.fence.power.tests[0]) peer.fence.power.known = null;
  }
  if (isHeard || !isAlive(peer)) test.doubted = null;
}

function checkOf(device: FenceConfig, {state, detail = '', isLate}: PowerReport): Check {
  const about = sectionOf(device);
  const own = `the fence device of ${device.node}`;
  if (state === 'on') return {about, word: 'ready', detail: `${own} reports "on"`};
  const failed = {about, word: 'not-ready', remedy: 'ha check'} as const;
  if (state === 'off') {
    return {...failed, detail: `${own} reports "off", although ${device.node} is alive`};
  }
  if (isLate === true) return {...failed, word: 'unknown', detail: `${own} hangs: ${detail}`};
  return {...failed, detail: `${own} fails: ${detail}`};
}
