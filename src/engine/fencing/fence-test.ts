/**
 * Tests the fence devices of each reachable peer, by asking them for the peer's power state. The
 * tests run when the daemon starts, and then on a schedule.
 *
 * A device becomes trusted when it reports "on" for a node that is alive. A failed test normally
 * only changes what `ha status` shows. The trust is revoked only if the device reports "off" for a
 * node that is alive. A running test is abandoned if a real fencing begins.
 *
 * A failed test does not count at once, because the peer may really have lost power a moment ago.
 * The result waits in `doubted`. It counts when a later heartbeat shows that the peer was alive,
 * and is dropped if the peer becomes unreachable instead.
 *
 * In a peer's state `fence.power`, `tests` has one entry for each device, in the order of the
 * fencing levels. `testing` is the running test, and `asked` is a running query of an unreachable
 * peer's power (power-check.ts). A device's `wasSeenOn` means that it is trusted. For the first
 * device, that trust is also saved across restarts, in `known`.
 */

import {backoff} from '../../base/common/backoff.ts';
import {deviceMark, deviceSettings, isBlind} from '../../config/times/fence-seen.ts';
import {powerDeviceOf} from '../../config/times/fence-time.ts';
import type {FenceConfig} from '../../config/types.ts';
import type {PowerReport} from '../../failover/types.ts';
import type {Check} from '../../base/common/readiness.ts';
import {fencesOf} from '../../state/fences.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {FenceTest} from '../../state/peer-fencing.ts';
import {withCheckResult} from '../../state/readiness.ts';
import {heardAgeMs, type Engine} from '../../state/state.ts';
import {noteCall, timeOwnDevice} from './call-times.ts';

/** The interval between two tests of a device that has no `test_interval` setting. */
const usualMs = 300_000;
/**
 * The first retry delay after a failed test, unless `test_interval` is set. It doubles each time.
 */
const firstRetryMs = 60_000;

/** Returns the name of the section in cluster.conf that defines the device. */
export function sectionOf({node, level}: FenceConfig): string {
  return level === 1 ? `fence#${node}` : `fence#${node}.${level}`;
}

/**
 * Starts the next due test of the peer's devices. Only one device in the cluster is tested by this
 * node at a time. The engine calls this once per step.
 */
export function testDevices(engine: Engine, peer: PeerRuntime): void {
  const {fence} = peer;
  const {power} = fence;
  for (const test of power.tests) confirmFailure(engine, peer, test);
  // Test nothing while the peer is unreachable, is being fenced, or is scheduled to be fenced.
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

/**
 * Creates a test for each of the peer's devices. The tests are due at once, because a reload may
 * have changed something that the settings do not show, such as a password file.
 */
export function planTests(engine: Engine, {name, fence: {power}}: PeerRuntime): void {
  const before = power.tests;
  power.testing = null;
  power.tests = fencesOf(engine, name).map((device): FenceTest => {
    const old = before.find((one) => deviceSettings(one.device) === deviceSettings(device));
    const last = old?.last ?? null;
    const {wasSeenOn = false, error = null} = old ?? {};
    const test = {device, last, wasSeenOn, error, failures: 0, doubted: null};
    // A device that cannot report the power state (`isBlind`) is never tested.
    return {...test, dueMs: isBlind(device) ? Infinity : 0};
  });
}

/** Returns the time until the device's next test, given its number of consecutive failures. */
function pauseMs({device, failures}: Pick<FenceTest, 'device' | 'failures'>): number {
  const defaultMs = failures === 0 ? usualMs : backoff(firstRetryMs, failures - 1, usualMs);
  return device.testIntervalMs ?? defaultMs;
}

/** Returns the error message if the device gave no power state, and otherwise null. */
export function errorOf({state, detail = 'no answer'}: PowerReport): string | null {
  return state === 'unknown' ? detail : null;
}

/** Handles the result of a test. */
export function onTested(engine: Engine, peer: PeerRuntime, report: PowerReport): void {
  const {power} = peer.fence;
  const {test, atMs: askedMs} = power.testing!;
  power.testing = null;
  test.error = errorOf(report);
  if (!isAlive(peer)) return;
  // Measure the response time of the peer's first device, and then that of our own. The fencing
  // delay can depend on these times (call-times.ts).
  if (test === power.tests[0]) {
    noteCall(engine, power.calls, {askedMs, isGood: report.state === 'on'});
    if (report.state === 'on') timeOwnDevice(engine);
  }
  const check = checkOf(test.device, report);
  test.failures = report.state === 'on' ? 0 : test.failures + 1;
  test.dueMs = engine.nowMs + pauseMs(test);
  const reportedOff = report.state === 'off';
  // A failure does not count yet. It is kept in `doubted` until `confirmFailure` decides.
  test.doubted = report.state === 'on' ? null : {check, atMs: engine.nowMs, reportedOff};
  if (report.state !== 'on') return;
  test.last = withCheckResult(test.last, check, engine.nowMs);
  test.wasSeenOn = true;
  // The node is alive and its device answers, so an earlier failed fencing no longer matters,
  // unless the device has reported "off" while the node kept running (`lied`).
  if (peer.fence.state === 'failed' && !peer.fence.lied) peer.fence.state = 'none';
  // Tie the trust to the device's settings (`deviceMark`), so that it ends if they are changed.
  if (test.device === powerDeviceOf(engine.config, peer.name))
    power.known = deviceMark(test.device);
}

/**
 * Counts a failed test once a later heartbeat has shown that the peer was alive during the test.
 * This wait is needed because a node still counts as alive for a while after it has lost power, and
 * its device is then right to report "off".
 */
function confirmFailure(engine: Engine, peer: PeerRuntime, test: FenceTest): void {
  if (test.doubted === null) return;
  const {check, atMs, reportedOff} = test.doubted;
  const heardMs = engine.nowMs - (heardAgeMs(engine, peer) ?? Infinity);
  const isHeard = heardMs > atMs + engine.config.timing.delayMs;
  if (isHeard && isAlive(peer)) test.last = withCheckResult(test.last, check, atMs);
  if (isHeard && reportedOff) {
    test.wasSeenOn = false;
    if (test === peer.fence.power.tests[0]) peer.fence.power.known = null;
  }
  if (isHeard || !isAlive(peer)) test.doubted = null;
}

/** Converts a device's response into a readiness check result for `ha status`. */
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
