/**
 * Creates, saves and resets what this node knows about fencing each peer.
 *
 * The result of fencing applies to one run of the peer's daemon (an `incarnation`). For example,
 * node2 fences node1, and the state becomes `confirmed`. When node1 has booted and its new daemon
 * sends a heartbeat, the state returns to `none`.
 *
 * Four facts about each peer survive a restart of this daemon:
 * - `lied`: its fence device has reported "off" while the peer kept running, so the device is not
 *   trusted (false-off.ts). While `strayMs` is set, that is only a suspicion.
 * - `spent`: the peer has been fenced automatically, which starts a cooldown.
 * - `saidOn`: its device has reported "on" while the peer was alive, which makes a later "off"
 *   credible.
 * - `expected`: the peer is supposed to be running, so it may be powered on after a blackout.
 */

import type {FenceRuntime} from '../../state/peer-fencing.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {createPowerCheck} from './power-check.ts';
import type {Engine} from '../../state/state.ts';
import type {FenceFact} from '../../state/saved-state.ts';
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
    isSilentSincePowerOff: false,
    boot: null,
    failureStreak: {count: 0, lastMs: -Infinity},
    expected: known?.expected ?? 'off',
    failures: 0,
    autoAtMs: known?.spent === true ? nowMs : null,
    power: createPowerCheck(known?.saidOn ?? null),
    asked: [],
  };
}

/**
 * Saves what the next daemon must know about each peer: whether its fence device has given a false
 * answer for certain (`lied`), whether it has been fenced automatically (`spent`), and whether its
 * device has reported "on" (`saidOn`).
 */
export function rememberFences(engine: Engine): void {
  const fences: FenceFact[] = [];
  for (const {name, fence} of engine.peers.values()) {
    const spent = fence.autoAtMs !== null;
    const {known} = fence.power;
    // If this node is shut down on purpose, the peer may follow without this node's knowledge.
    const isLeaving = engine.leaving === 'stopping' || engine.leaving === 'gone';
    const expected = isLeaving ? 'unknown' : fence.expected;
    const isExpected = fence.expected !== 'off' && expected !== 'off';
    const reported = known === null ? {} : {saidOn: known, ...(isExpected && {expected})};
    // While `strayMs` is set, the false answer is only a suspicion, and is not saved.
    const lied = fence.lied && fence.strayMs === null;
    if (lied || spent || known !== null) fences.push({node: name, lied, spent, ...reported});
  }
  if (isSameFences(fences, engine.facts.fences)) return;
  remember(engine, {fences});
}

/** Returns true if the two lists of saved fencing data are equal. */
function isSameFences(left: readonly FenceFact[], right: readonly FenceFact[]): boolean {
  if (left.length !== right.length) return false;
  return left.every(({node, lied, spent, saidOn, expected}, index) => {
    const other = right[index]!;
    const isSame = node === other.node && saidOn === other.saidOn && expected === other.expected;
    return isSame && lied === other.lied && spent === other.spent;
  });
}

/**
 * Forgets the result of fencing a node. Call this when a new daemon of that node sends a heartbeat,
 * because the result was valid only for the old daemon.
 *
 * A fence device that has certainly given a false answer stays untrusted. A mere suspicion
 * (`strayMs`) is dropped, because the heartbeats that caused it may have been delayed packets of
 * the old daemon.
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
