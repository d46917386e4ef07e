/**
 * Carries out an attempt to fence another node (docs/reference/rules.md). There is only one attempt
 * at a time for each node.
 *
 * Powering off a node that has just come back would cause a needless outage. An automatic attempt
 * against an unreachable (`silent`) node therefore checks the node again just before the power is
 * cut. For example, node2 fences node1:
 * 1. `beginFence` records the attempt in the journal and starts the fence agent. The state of
 *    node1's `fence` is now `pending`.
 * 2. The agent queries the device, unless that has just answered (`levelJustOn`). It then reports
 *    `fence-ready`, and waits (`onFenceReady`).
 * 3. `recheckPeer` sends the agent the instruction (`fence-word`) `go` if node1 is still
 *    unreachable. Any sign of life cancels the attempt with `stop` instead, which the code calls a
 *    recall.
 * 4. The agent powers node1 off, and reports `fence-result` (`onFenceResult`). Only a verified
 *    "off" is a proof that permits a takeover. The state becomes `confirmed`, or `failed` without
 *    such a proof, or `none` if node1 has already booted again.
 * 5. If the device has `action = reboot`, or the `off` took effect despite a recall, node1 is
 *    powered on again.
 *
 * An attempt that an operator has begun with `ha fence` skips steps 2 and 3.
 *
 * A node can have several fence devices, which are identified by their `level`. An `incarnation` is
 * the number of one run of a node's daemon, and grows with each start.
 */

import {promptMs, secondLookMs} from '../../config/times/fence-time.ts';
import type {FenceReport} from '../../failover/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {ordersMax} from '../../base/common/limits.ts';
import {answer, cause, notice, record, reply} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {levelJustOn} from './call-times.ts';
import {wasSeenOn, trustedDevices} from './power-check.ts';
import type {Engine} from '../../state/state.ts';
import type {CommandSender} from '../../state/commands.ts';
import type {Input} from '../../state/inputs.ts';
import {fencesOf} from '../../state/fences.ts';
import {peerEvidence} from '../../ownership/evidence.ts';
import {lacksStore} from '../../judge/when-to-fence.ts';
import {judgeLeases} from '../../judge/leases.ts';
import {switchOn} from './switch-on.ts';
import {signOfLife} from '../../judge/signs-of-life.ts';
import {rememberFences} from './fence-state.ts';
import {takeDrillExemption} from '../../state/drill.ts';

/** Handles `ha fence NODE`. The reply is sent when the attempt has finished. */
export function onFenceCommand(engine: Engine, node: NodeName, asked: CommandSender): void {
  const peer = engine.peers.get(node);
  if (peer === undefined) {
    const text =
      node === engine.node
        ? `${node} is this node, and a node does not fence itself: run the command on another node`
        : `${node} is not one of the other nodes`;
    reply(engine, asked.id, answer(exitCodes.noSuch, text));
    return;
  }
  if (fencesOf(engine, node).length === 0) {
    const text = `cluster.conf has no section [fence#${node}], so this node cannot fence ${node}`;
    reply(engine, asked.id, answer(exitCodes.failed, text));
    return;
  }
  // `fence.asked` lists the `ha fence` commands that are waiting for the result.
  if (peer.fence.asked.length >= ordersMax) {
    reply(
      engine,
      asked.id,
      answer(exitCodes.busy, `too many commands are already waiting for ${node} to be fenced`),
    );
    return;
  }
  peer.fence.asked.push(asked.id);
  if (peer.fence.state === 'pending') return;
  // `lied` is set if the fence device once reported "off" for a node that was still running, and
  // `strayMs` while that is only a suspicion. Clear both, because an operator's request to fence
  // counts as confirmation that the device works.
  peer.fence.lied = false;
  peer.fence.strayMs = null;
  rememberFences(engine);
  peer.fence.automatic = false;
  peer.fence.failures = 0;
  beginFence(engine, peer, cause('fencing', `fencing ${node} at the request of ${asked.actor}`));
}

/**
 * Begins to fence a node. The attempt is recorded in the journal BEFORE the fence agent is called.
 */
export function beginFence(engine: Engine, peer: PeerRuntime, why: Cause): void {
  const {fence} = peer;
  fence.dueMs = Infinity;
  fence.power.testing = null;
  fence.state = 'pending';
  fence.attempt += 1;
  // `recheck` is set for an attempt with two phases. `goMs` is when the agent may send `off`,
  // `isSent` means that it was told to, and `isRecalled` that the attempt was cancelled.
  const rechecks = fence.automatic && peer.state === 'silent';
  fence.recheck = rechecks ? {goMs: Infinity, isSent: false, isRecalled: false} : null;
  fence.incarnation = peer.incarnation;
  fence.latestIncarnation = peer.latestIncarnation;
  fence.sinceMs = engine.nowMs;
  fence.begunMs = engine.nowMs;
  fence.reportedBy = null;
  fence.isSilentSincePowerOff = false;
  fence.detail = why.detail;
  const {attempt} = fence;
  const levels = fencesOf(engine, peer.name).length;
  const {automatic} = fence;
  const data = {over: peer.name, attempt, levels, automatic, incarnation: peer.incarnation};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, 'warning', null, why);
  // Tell the agent which devices have reported "on" before, so that their answer "off" is credible.
  const known = wasSeenOn(engine, peer) ? {known: true as const} : {};
  const trusted = trustedDevices(engine, peer).map(({device}) => device.level);
  const justOn = levelJustOn(engine, peer);
  const twoPhases = rechecks ? {rechecks: {trusted, ...(justOn !== null && {justOn})}} : {};
  engine.out.push({type: 'fence', node: peer.name, attempt, ...known, ...twoPhases});
}

/**
 * Dispatches a report on a fencing attempt. `fence-ready` means that the device has answered and
 * the agent is waiting for permission to send `off`. `fence-tried` means that one call to a device
 * has failed, and `fence-result` that the attempt has ended.
 */
export function onFenceReport(
  engine: Engine,
  news: Input & {readonly type: 'fence-ready' | 'fence-tried' | 'fence-result'},
): void {
  if (news.type === 'fence-ready') onFenceReady(engine, news);
  else if (news.type === 'fence-tried') noteDeviceError(engine, news, news.detail);
  else onFenceResult(engine, news);
}

/** Stores or clears the last error of one of the node's fence devices, for `ha status`. */
function noteDeviceError(
  {peers}: Engine,
  {node, level}: {readonly node: NodeName; readonly level: number | null},
  error: string | null,
): void {
  const test = peers.get(node)?.fence.power.tests.find(({device}) => device.level === level);
  if (test !== undefined) test.error = error;
}

/**
 * Handles the agent's report that the device has answered, and sets when the agent may send `off`.
 *
 * If the device was slow to answer, the network may have come back just now. The `off` is then
 * delayed so that the peer's heartbeats can arrive, but by at most a third of the device's timeout.
 */
function onFenceReady(engine: Engine, ready: Input & {readonly type: 'fence-ready'}): void {
  const {node, attempt, level} = ready;
  const fence = engine.peers.get(node)?.fence;
  if (fence?.state !== 'pending' || fence.attempt !== attempt || fence.recheck === null) {
    engine.out.push({type: 'fence-word', node, attempt, word: 'stop'});
    return;
  }
  noteDeviceError(engine, ready, null);
  const recheckMs = secondLookMs(engine.config.timing);
  const deviceTimeoutMs = fencesOf(engine, node).find((one) => one.level === level)?.timeoutMs ?? 0;
  const wasDeviceSlow = engine.nowMs - fence.sinceMs > promptMs;
  fence.recheck.goMs =
    engine.nowMs + (wasDeviceSlow ? Math.min(recheckMs, deviceTimeoutMs / 3) : 0);
}

/**
 * Cancels a pending attempt if the peer shows a sign of life, and otherwise lets the agent send
 * `off` when that is due. The engine calls this once per step.
 */
export function recheckPeer(engine: Engine, peer: PeerRuntime): void {
  const {name: node, fence} = peer;
  const {recheck, attempt} = fence;
  if (fence.state !== 'pending' || recheck === null) return;
  // A sign of life does not cancel an attempt that an operator has also requested.
  const sign = fence.asked.length > 0 ? null : whyNotSilent(engine, peer);
  if (sign !== null) return cancelFencing(engine, peer, sign);
  // Wait for the grace time after a stall of this daemon, because the peer's heartbeats may not
  // have arrived yet.
  recheck.goMs = Math.max(recheck.goMs, engine.stall.graceEndsMs);
  if (engine.nowMs < recheck.goMs) return;
  // Hold back the `off` while this node cannot reach its heartbeat disk or witness, because this
  // node may be the one that is cut off.
  if (peer.wasEverConnected && lacksStore(judgeLeases(peerEvidence(engine, peer)))) {
    recheck.goMs = engine.nowMs + engine.config.timing.beatMs;
    return;
  }
  recheck.goMs = Infinity;
  recheck.isSent = true;
  engine.out.push({type: 'fence-word', node, attempt, word: 'go'});
}

/**
 * Returns a description of the sign of life that an unreachable peer has shown, or null if none.
 */
export function whyNotSilent(engine: Engine, peer: PeerRuntime): string | null {
  if (peer.left) return `${peer.name} has shut down cleanly`;
  return signOfLife(peerEvidence(engine, peer))?.detail ?? null;
}

/** Cancels the pending attempt to fence a peer. `sign` is the reason, for the log. */
export function cancelFencing(
  engine: Engine,
  {name: node, fence}: PeerRuntime,
  sign: string,
): void {
  const {attempt} = fence;
  const recheck = Object.assign(fence.recheck!, {isRecalled: true, goMs: Infinity});
  const {isSent} = recheck;
  fence.state = 'none';
  fence.failures = 0;
  engine.out.push({type: 'fence-word', node, attempt, word: 'stop'});
  const rest = isSent
    ? "a power-off may already be under way, so this node waits for the device's answer"
    : 'no power-off was sent';
  const why = cause('peer-alive', `the fencing of ${node} is cancelled: ${sign}; ${rest}`);
  const data = {over: node, attempt, recalled: true, sent: isSent};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, isSent ? 'warning' : 'info', null, why);
}

/** Handles the result of an attempt, and replies to the commands that are waiting for it. */
function onFenceResult(
  engine: Engine,
  result: {readonly node: NodeName; readonly attempt: number; readonly report: FenceReport},
): void {
  const peer = engine.peers.get(result.node);
  if (peer === undefined) return;
  const {fence} = peer;
  const {isRecalled = false, isSent = false} = fence.recheck ?? {};
  const isResultAwaited = fence.state === 'pending' || isRecalled;
  if (!isResultAwaited || fence.attempt !== result.attempt) return;
  fence.recheck = null;
  const {off, detail, level, durationMs, before} = result.report;
  if (off) noteDeviceError(engine, {node: peer.name, level}, null);
  // A cancelled attempt that did not power the node off is not a failure, and changes nothing.
  if (isRecalled && !off) {
    const why = cause('peer-alive', `${peer.name} was not seen to go off: ${detail}`);
    if (isSent) notice(engine, 'info', null, why);
    return;
  }
  if (!off) for (const test of fence.power.tests) test.error ??= detail;
  // An "off" is no proof if the peer has already booted again.
  const isBack = off && mayHaveBootedSince(peer, fence.begunMs + (result.report.offAfterMs ?? 0));
  fence.state = isBack ? 'none' : off ? 'confirmed' : 'failed';
  if (fence.state === 'confirmed') {
    fence.incarnation = peer.incarnation;
    if (fence.automatic && !takeDrillExemption(engine, `fence ${peer.name}`))
      fence.autoAtMs = engine.nowMs;
  }
  fence.sinceMs = engine.nowMs;
  fence.failures = off ? 0 : fence.failures + 1;
  fence.detail = isBack ? `${peer.name} has since restarted; ${detail}` : detail;
  const why = isBack
    ? cause('peer-alive', `${peer.name} was off, but has since restarted; ${detail}`)
    : off
      ? cause('fenced', `${peer.name} is off, verified: ${detail}`)
      : cause('fence-failed', `${peer.name} could not be fenced: ${detail}`);
  const data = {
    over: peer.name,
    attempt: fence.attempt,
    off,
    level,
    durationMs,
    ...(before && {before}),
  };
  record(engine, {kind: 'fence', service: null, cause: why, data});
  rememberFences(engine);
  notice(engine, off ? 'warning' : 'alarm', null, why);
  const device = off ? fencesOf(engine, peer.name).find((one) => one.level === level) : undefined;
  // If the `off` took effect although the attempt had been cancelled, the node is always powered on
  // again, whatever the device's `action`.
  if (device !== undefined && (device.action === 'reboot' || isRecalled)) {
    switchOn(engine, peer, {device, hasFailed: fence.automatic && !isRecalled});
  }
  const exit = fence.state === 'confirmed' ? exitCodes.done : exitCodes.failed;
  for (const id of fence.asked.splice(0)) reply(engine, id, answer(exit, why.detail));
  engine.peerDueMs = engine.nowMs;
}

/**
 * Returns true if a daemon on the peer may have started after `offMs`, when the peer was powered
 * off. Any daemon that was seen before that time ended with the power, even if it is newer than the
 * one that was running when the attempt began.
 */
function mayHaveBootedSince(peer: PeerRuntime, offMs: number): boolean {
  const {fence, incarnation, latestIncarnation, daemonSinceMs} = peer;
  // A daemon has appeared that is newer than both the peer's current one and any that was known
  // when the attempt began.
  if (latestIncarnation > Math.max(fence.latestIncarnation, incarnation)) return true;
  return incarnation !== fence.incarnation && daemonSinceMs >= offMs;
}
