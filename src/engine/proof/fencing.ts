/**
 * Fences other nodes, and decides what the result proves (docs/reference/rules.md). For each node
 * there is only one attempt at a time. An attempt against a silent node checks again before each
 * `off`, and a sign of life ends it. Only a verified `off` is a proof. If the node is heard after
 * that, there are two cases:
 * - A new daemon sends the heartbeat. The node has started again, so the proof is not valid any
 * more.
 * - The same daemon as before sends it. The node was never off, and the fence device has given a
 * false answer. The device is not trusted until an operator has checked it.
 */

import {powerDeviceOf, promptMs, secondLookMs} from '../../config/times/fence-time.ts';
import type {FenceReport} from '../../failover/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Cause} from '../../base/common/words.ts';
import {ordersMax} from '../../base/common/limits.ts';
import {answer, cause, notice, record, reply} from '../../state/emit.ts';
import {isAlive, type FenceRuntime, type PeerRuntime} from '../../state/peer.ts';
import {lastCalls} from './call-times.ts';
import {planTests, sectionOf} from './fence-test.ts';
import {createPowerCheck, wasSeenOn, trustedDevices} from './power-check.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';
import type {FenceFact} from '../../state/saved-state.ts';
import type {Asked, Input} from '../../state/types.ts';
import type {FenceView} from '../../state/view.ts';
import {fencesOf, spentMs} from '../../state/fences.ts';
import {peerEvidence} from '../../ownership/evidence.ts';
import {lacksMedium} from '../../judge/judge.ts';
import {judgeLeases} from '../../judge/leases.ts';
import {isBooting, switchOn} from './switch-on.ts';
import {signOfLife} from '../../judge/signs-of-life.ts';
import {remember} from '../../ownership/epoch.ts';

/**
 * Creates the fencing state for a peer from the data that the previous daemon saved (`known`).
 * After a node was fenced automatically, there is a cooldown before it can be fenced automatically
 * again. A restart of this daemon restarts the cooldown, because the elapsed time is not saved.
 */
export function createFence(known: FenceFact | undefined, nowMs: number): FenceRuntime {
  const lied = known?.lied ?? false;
  return {
    state: lied ? 'failed' : 'none',
    attempt: 0,
    incarnation: 0,
    latestIncarnation: 0,
    sinceMs: nowMs,
    begunMs: nowMs,
    reportedBy: null,
    detail: lied ? 'its fence device reported "off", but the node kept sending heartbeats' : '',
    lied,
    strayMs: null,
    automatic: false,
    recheck: null,
    dueMs: Infinity,
    aimed: {atMs: nowMs, turns: 0},
    isUnheard: false,
    boot: null,
    row: {count: 0, lastMs: -Infinity},
    failures: 0,
    autoAtMs: known?.spent === true ? nowMs : null,
    power: createPowerCheck(known?.saidOn ?? null),
    asked: [],
  };
}

/** Saves what the next daemon must know about the fence devices and earlier fencing. */
export function rememberFences(engine: Engine): void {
  const fences: FenceFact[] = [];
  for (const {name, fence} of engine.peers.values()) {
    const spent = fence.autoAtMs !== null;
    const {known} = fence.power;
    const reported = known === null ? {} : {saidOn: known};
    const lied = fence.lied && fence.strayMs === null;
    if (lied || spent || known !== null) fences.push({node: name, lied, spent, ...reported});
  }
  if (isSameFences(fences, engine.facts.fences)) return;
  remember(engine, {fences});
}

function isSameFences(left: readonly FenceFact[], right: readonly FenceFact[]): boolean {
  if (left.length !== right.length) return false;
  return left.every(({node, lied, spent, saidOn}, index) => {
    const other = right[index]!;
    const isSame = node === other.node && saidOn === other.saidOn;
    return isSame && lied === other.lied && spent === other.spent;
  });
}

export function orderFence(engine: Engine, node: NodeName, asked: Asked): void {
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
    const text = `cluster.conf has no section [fence#${node}], so this node can not fence ${node}`;
    reply(engine, asked.id, answer(exitCodes.failed, text));
    return;
  }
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
  // `lied` is set if the fence device once reported "off" for a node that was still running. Clear
  // it, because an operator's request to fence counts as confirmation that the device works.
  peer.fence.lied = false;
  peer.fence.strayMs = null;
  rememberFences(engine);
  peer.fence.automatic = false;
  peer.fence.failures = 0;
  beginFence(engine, peer, cause('fencing', `fencing ${node} at the request of ${asked.actor}`));
}

/** Begins to fence a node. This is recorded BEFORE the fence agent is called. */
export function beginFence(engine: Engine, peer: PeerRuntime, why: Cause): void {
  const {fence} = peer;
  fence.dueMs = Infinity;
  fence.power.testing = null;
  fence.state = 'pending';
  fence.attempt += 1;
  const rechecks = fence.automatic && peer.state === 'silent';
  fence.recheck = rechecks ? {goMs: Infinity, isSent: false, isRecalled: false} : null;
  fence.incarnation = peer.incarnation;
  fence.latestIncarnation = peer.latestIncarnation;
  fence.sinceMs = engine.nowMs;
  fence.begunMs = engine.nowMs;
  fence.reportedBy = null;
  fence.isUnheard = false;
  fence.detail = why.detail;
  const {attempt} = fence;
  const levels = fencesOf(engine, peer.name).length;
  const {automatic} = fence;
  const data = {over: peer.name, attempt, levels, automatic, incarnation: peer.incarnation};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, 'warning', null, why);
  const known = wasSeenOn(engine, peer) ? {known: true as const} : {};
  const trusted = trustedDevices(engine, peer).map(({device}) => device.level);
  const second = rechecks ? {rechecks: {trusted}} : {};
  engine.out.push({type: 'fence', node: peer.name, attempt, ...known, ...second});
  markAllDirty(engine);
}

export function onFenceNews(
  engine: Engine,
  news: Input & {readonly type: 'fence-ready' | 'fence-tried' | 'fence-result'},
): void {
  if (news.type === 'fence-ready') onFenceReady(engine, news);
  else if (news.type === 'fence-tried') noteError(engine, news, news.detail);
  else onFenceResult(engine, news);
}

function noteError(
  {peers}: Engine,
  {node, level}: {readonly node: NodeName; readonly level: number | null},
  error: string | null,
): void {
  const test = peers.get(node)?.fence.power.tests.find(({device}) => device.level === level);
  if (test !== undefined) test.error = error;
}

/**
 * If the device was hard to reach, the network may have come back just now. The heartbeats then get
 * the time to arrive, but at most a third of the try.
 */
function onFenceReady(engine: Engine, ready: Input & {readonly type: 'fence-ready'}): void {
  const {node, attempt, level} = ready;
  const fence = engine.peers.get(node)?.fence;
  if (fence?.state !== 'pending' || fence.attempt !== attempt || fence.recheck === null) {
    engine.out.push({type: 'fence-word', node, attempt, word: 'stop'});
    return;
  }
  noteError(engine, ready, null);
  const recheckMs = secondLookMs(engine.config.timing);
  const tryMs = fencesOf(engine, node).find((one) => one.level === level)?.timeoutMs ?? 0;
  const isLate = engine.nowMs - fence.sinceMs > promptMs;
  fence.recheck.goMs = engine.nowMs + (isLate ? Math.min(recheckMs, tryMs / 3) : 0);
}

/** Called once per turn. Ends an attempt at a sign of life, or lets its agent send `off`. */
export function recheckPeer(engine: Engine, peer: PeerRuntime): void {
  const {name: node, fence} = peer;
  const {recheck, attempt} = fence;
  if (fence.state !== 'pending' || recheck === null) return;
  const sign = fence.asked.length > 0 ? null : whyNotSilent(engine, peer);
  if (sign !== null) return recall(engine, peer, sign);
  // After a stall the heartbeats of the peer may still be missing.
  recheck.goMs = Math.max(recheck.goMs, engine.stall.graceEndsMs);
  if (engine.nowMs < recheck.goMs) return;
  // A node that has lost its lease meanwhile may be the one that is cut off.
  if (peer.heardThisLife && lacksMedium(judgeLeases(peerEvidence(engine, peer)))) {
    recheck.goMs = engine.nowMs + engine.config.timing.beatMs;
    return;
  }
  recheck.goMs = Infinity;
  recheck.isSent = true;
  engine.out.push({type: 'fence-word', node, attempt, word: 'go'});
}

/** The sign of life of a node that was silent, or null. */
export function whyNotSilent(engine: Engine, peer: PeerRuntime): string | null {
  if (peer.left) return `${peer.name} has shut down cleanly`;
  return signOfLife(peerEvidence(engine, peer))?.detail ?? null;
}

export function recall(engine: Engine, {name: node, fence}: PeerRuntime, sign: string): void {
  const {attempt} = fence;
  const recheck = Object.assign(fence.recheck!, {isRecalled: true, goMs: Infinity});
  const {isSent} = recheck;
  fence.state = 'none';
  fence.failures = 0;
  engine.out.push({type: 'fence-word', node, attempt, word: 'stop'});
  const rest = isSent
    ? 'an off may already be on its way, so this node waits for the answer of the device'
    : 'no off was sent';
  const why = cause('peer-alive', `the fencing of ${node} is called off: ${sign}; ${rest}`);
  const data = {over: node, attempt, recalled: true, sent: isSent};
  record(engine, {kind: 'fence', service: null, cause: why, data});
  notice(engine, isSent ? 'warning' : 'info', null, why);
  markAllDirty(engine);
}

function onFenceResult(
  engine: Engine,
  result: {readonly node: NodeName; readonly attempt: number; readonly report: FenceReport},
): void {
  const peer = engine.peers.get(result.node);
  if (peer === undefined) return;
  const {fence} = peer;
  const {isRecalled = false, isSent = false} = fence.recheck ?? {};
  if ((fence.state !== 'pending' && !isRecalled) || fence.attempt !== result.attempt) return;
  fence.recheck = null;
  const {off, detail, level, durationMs, before} = result.report;
  if (off) noteError(engine, {node: peer.name, level}, null);
  if (isRecalled && !off) {
    const why = cause('peer-alive', `${peer.name} was not seen to go off: ${detail}`);
    if (isSent) notice(engine, 'info', null, why);
    return;
  }
  if (!off) for (const test of fence.power.tests) test.error ??= detail;
  const isBack = off && hasStartedSince(peer, fence.begunMs + (result.report.offAfterMs ?? 0));
  fence.state = isBack ? 'none' : off ? 'confirmed' : 'failed';
  if (fence.state === 'confirmed') {
    fence.incarnation = peer.incarnation;
    if (fence.automatic) fence.autoAtMs = engine.nowMs;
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
  // An `off` that has hit a node which was heard again is always taken back.
  if (device !== undefined && (device.action === 'reboot' || isRecalled)) {
    switchOn(engine, peer, {device, hasFailed: fence.automatic && !isRecalled});
  }
  const exit = fence.state === 'confirmed' ? exitCodes.done : exitCodes.failed;
  for (const id of fence.asked.splice(0)) reply(engine, id, answer(exit, why.detail));
  engine.peerDueMs = engine.nowMs;
  markAllDirty(engine);
}

/**
 * True if a daemon of the peer may have started after the moment at which it was off. One that was
 * heard before has ended with the power, even if it is not the one at which the fencing was aimed.
 */
function hasStartedSince(peer: PeerRuntime, offMs: number): boolean {
  const {fence, incarnation, latestIncarnation, daemonSinceMs} = peer;
  if (latestIncarnation > Math.max(fence.latestIncarnation, incarnation)) return true;
  return incarnation !== fence.incarnation && daemonSinceMs >= offMs;
}

/**
 * Forgets the result of fencing a node. Call this when a new daemon of that node is heard, because
 * the result was only valid for the old daemon. A fence device that has given a false answer stays
 * untrusted, unless only stray heartbeats of the old daemon have spoken against it.
 */
export function forgetFence({fence, incarnation}: PeerRuntime): void {
  fence.failures = 0;
  fence.boot = null;
  if (fence.strayMs !== null && fence.incarnation !== incarnation) {
    fence.lied = false;
    fence.strayMs = null;
  }
  if (fence.state !== 'pending') fence.state = fence.lied ? 'failed' : 'none';
}

/**
 * Detects a fence device that has reported a false "off". Called when a heartbeat of the peer
 * arrives. If the fenced daemon is still sending, the device is no longer trusted and an alarm is
 * raised. Heartbeats in the first `pathMs` after the fencing are ignored, because they may have
 * been sent before the power was cut.
 */
export function doubtFence(engine: Engine, peer: PeerRuntime, pathMs: number): void {
  const {fence} = peer;
  fence.isUnheard = false;
  if (fence.power.asked !== null) fence.power.asked.isVoid = true;
  if (fence.boot !== null && engine.nowMs > fence.boot.sinceMs + pathMs) fence.boot = null;
  // The node is sending heartbeats again, so the failed attempts to fence it are forgotten.
  if (fence.state === 'failed' && fence.automatic && !fence.lied) forgetFence(peer);
  // Whether the device has lied is for the node that asked it to say.
  if (fence.state === 'confirmed' && fence.reportedBy !== null) forgetFence(peer);
  weighStrays(engine, peer);
  const isSame = fence.state === 'confirmed' && fence.incarnation === peer.incarnation;
  if (!isSame || engine.nowMs <= fence.sinceMs + pathMs) return;
  fence.state = 'failed';
  if (!fence.lied && !hasAnswered(engine, peer)) fence.strayMs = engine.nowMs;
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
  markAllDirty(engine);
}

/**
 * A heartbeat that was delayed or replayed looks like one of a node that does not hear us. The lie
 * is certain, and is kept for good, once the node answers or is heard for a whole dead time.
 */
function weighStrays(engine: Engine, peer: PeerRuntime): void {
  const {fence} = peer;
  if (fence.strayMs === null) return;
  if (!isAlive(peer)) fence.strayMs = engine.nowMs;
  const isLasting = engine.nowMs - fence.strayMs >= engine.config.timing.deadMs;
  if (!isLasting && !hasAnswered(engine, peer)) return;
  fence.strayMs = null;
  rememberFences(engine);
}

/** True if the peer has acknowledged a heartbeat that was sent after the device said "off". */
function hasAnswered({peerView}: Engine, {name, fence}: PeerRuntime): boolean {
  return (peerView.echoSentMs(name) ?? -Infinity) > fence.sinceMs;
}

export function fenceView(engine: Engine, peer: PeerRuntime): FenceView | null {
  const {state, sinceMs, detail, lied, dueMs, power} = peer.fence;
  const levels = fencesOf(engine, peer.name).length;
  if (levels === 0 && state === 'none') return null;
  const isTested = power.tests[0]?.wasSeenOn === true;
  const seenOn = powerDeviceOf(engine.config, peer.name) === null ? null : isTested;
  const ageMs = state === 'none' ? null : engine.nowMs - sinceMs;
  const errors = power.tests.flatMap(({device, error}) =>
    error === null ? [] : `[${sectionOf(device)}] ${error}`,
  );
  const dampedMs = spentMs(engine, peer);
  const coming = {
    ...(errors.length > 0 && {errors}),
    ...(dueMs !== Infinity && {leftMs: Math.max(0, dueMs - engine.nowMs)}),
    ...(dampedMs > 0 && {dampedMs}),
    ...(isBooting(engine, peer) && {isBooting: true as const}),
  };
  const {callMs, isTimed} = lastCalls(engine, peer);
  const timed = callMs !== undefined && {callMs, isTimed};
  return {state, levels, detail, lied, seenOn, ageMs, ...coming, ...timed};
}
