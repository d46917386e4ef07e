/**
 * Forecasts when, after a fault, another node decides to take over, and what it decides. That node
 * is called the "contender": it is the one that would start the service next. The forecast runs the
 * daemon's real decision function (`judge`) for each point in time at which the
 * verdict can change.
 */

import {hasAddress, searchMsMax} from '../../config/times/address-search.ts';
import {judge} from '../../judge/judge.ts';
import type {Verdict} from '../../judge/types.ts';
import {seenOffMs, shotOf} from './fencing.ts';
import {againMs, heardMs, questionAt, seenMs} from '../../config/times/silence.ts';
import type {Phase, Silence} from '../../config/times/silence.ts';
import {staysShort} from './owner.ts';
import type {Ground, Moment, Signs, Span} from './types.ts';
import {reasons} from '../../base/common/reasons.ts';
import {mainNodes} from '../../config/times/sites.ts';
import {holdOf} from '../../config/times/guard-hold.ts';
import {storesOf} from '../../lease/groups.ts';

/** A takeover verdict, and the time after the fault at which it is reached. */
interface Look {
  readonly atMs: number;
  readonly verdict: Verdict;
}

export interface ContenderForecast {
  readonly moments: readonly Moment[];
  /** The final verdict in the worst case, when every step takes as long as possible. */
  readonly verdict: Verdict;
  readonly start: Span | null;
  /** The start that the moments lead to. Only a short lease has an earlier one. */
  readonly longStart: Span | null;
}

/**
 * The maximum number of calls to `judge` for one forecast; it only guards against an endless loop.
 * `judge` is called once for each timeout that expires, and a link or disk has only a few timeouts.
 */
const looksMax = 512;

export function forecastContender(ground: Ground, signs: Signs): ContenderForecast {
  const early = looksOf(ground, signs, 'early');
  const late = looksOf(ground, signs, 'late');
  const last = late.at(-1)!;
  const moments = late.map((look): Moment => {
    const {reason} = look.verdict.cause;
    const same = early.find(({verdict}) => verdict.cause.reason === reason);
    const fromMs = same === undefined ? look.atMs : Math.min(same.atMs, look.atMs);
    return {...spanOf(ground, fromMs, look.atMs), node: ground.contender, ...wordsOf(look)};
  });
  const longStart = startOf(ground, early.at(-1)!, last);
  const short = longStart && shortStartOf(ground, signs);
  if (short === null) return {moments, verdict: last.verdict, start: longStart, longStart};
  const text =
    `starts ${ground.service.name} if ${ground.owner} had the short lease, which is usual. ` +
    'Its other steps are for the long lease';
  return {
    moments: [{...short, node: ground.contender, text, reason: null}, ...moments],
    verdict: last.verdict,
    start: {...longStart!, fromMs: Math.min(short.fromMs, longStart!.fromMs)},
    longStart,
  };
}

function shortStartOf(ground: Ground, signs: Signs): Span | null {
  if (!staysShort(ground, signs)) return null;
  const lastOf = (phase: Phase): Look => looksOf(ground, {...signs, isShort: true}, phase).at(-1)!;
  return startOf(ground, lastOf('early'), lastOf('late'));
}

function wordsOf({verdict}: Look): Pick<Moment, 'text' | 'reason'> {
  const {reason} = verdict.cause;
  return {text: `${verdict.decision}: ${reasons[reason]}`, reason};
}

/** Widens a time span by the maximum allowed clock drift (rule I5 in docs/reference/rules.md). */
function spanOf({config}: Ground, fromMs: number, untilMs: number): Span & {untilMs: number} {
  const ratio = config.timing.clockErrorRatio;
  return {
    fromMs: Math.max(0, Math.floor(fromMs * (1 - ratio))),
    untilMs: Math.ceil(untilMs * (1 + ratio)),
  };
}

/**
 * Returns the earliest and the latest time at which the contender begins to start the service, or
 * null if it does not take over. The latest time includes the delays after the verdict. First the
 * verdict is written to the journal. Then, if the service has more than two nodes, the contender
 * waits for the acknowledgements of the other living nodes. Last, it searches for other hosts with
 * an address of the service.
 */
function startOf(ground: Ground, early: Look, late: Look): Span | null {
  if (late.verdict.decision !== 'take') return null;
  const {timing} = ground.config;
  const graceMs = mainNodes(ground.service).length > 2 ? timing.graceMs : 0;
  const searchMs = hasAddress(ground.service) ? searchMsMax(ground.config) : 0;
  return spanOf(ground, early.atMs, late.atMs + timing.stallMs + graceMs + searchMs);
}

function silenceOf(ground: Ground, signs: Signs, phase: Phase): Silence {
  const {config, service, owner, weak} = ground;
  const isUnguarded = holdOf(config, service, owner, weak).way === 'unguarded';
  const timeoutMs = weak.has(owner) ? 0 : (config.watchdogs.get(owner)?.timeoutMs ?? 0);
  // A service of class `data` always arms the watchdog. If this service has another class, a
  // different service on the same node may have armed it. The takeover must then also wait for the
  // watchdog timeout. The `late` case is the slowest takeover, so it always assumes an armed
  // watchdog, except for an unguarded service, which is not taken over at all without one.
  const isArmed = service.serviceClass === 'data' || (phase === 'late' && !isUnguarded);
  const isShort = signs.isShort === true;
  return {...ground, isUnguarded, isShort, watchdogMs: isArmed ? timeoutMs : 0};
}

function looksOf(ground: Ground, signs: Signs, phase: Phase): readonly Look[] {
  const offMs = phase === 'early' ? seenOffMs(ground, signs) : null;
  if (offMs !== null) {
    const asked = questionAt(silenceOf(ground, signs, phase), signs, {
      phase,
      ms: offMs,
      fence: 'confirmed',
    });
    const verdict = judge({...asked, peer: {...asked.peer, wentOff: true}});
    if (verdict.decision === 'take') return [{atMs: offMs, verdict}];
  }
  const looks: Look[] = [];
  const instants = [...instantsOf(ground, signs, phase)];
  const shot = shotOf(ground, phase);
  let firedMs = Infinity;
  let atMs = 0;
  for (let asked = 0; asked < looksMax; asked += 1) {
    const fence = shot === null ? null : fenceAt(atMs - firedMs, shot.agentMs);
    const verdict = judge(
      questionAt(silenceOf(ground, signs, phase), signs, {phase, ms: atMs, fence}),
    );
    const last = looks.at(-1)?.verdict;
    const isNews =
      last?.cause.reason !== verdict.cause.reason || last.decision !== verdict.decision;
    if (isNews) looks.push({atMs, verdict});
    if (verdict.decision === 'take') break;
    if (verdict.decision === 'fence' && shot !== null && firedMs === Infinity) {
      firedMs = atMs + shot.turnMs;
      instants.push(firedMs, firedMs + shot.agentMs);
      if (firedMs + shot.agentMs <= atMs) continue;
    }
    const {waitMs} = verdict;
    const dueMs = waitMs === null || waitMs <= 0 ? Infinity : atMs + waitMs;
    const nextMs = Math.min(dueMs, ...instants.filter((instant) => instant > atMs));
    if (nextMs === Infinity) break;
    atMs = nextMs;
  }
  return looks;
}

/**
 * Returns the fencing state at a given time. `sinceMs` is the time since the fence agent was
 * called, and is negative before the call.
 */
function fenceAt(sinceMs: number, agentMs: number): 'none' | 'pending' | 'confirmed' {
  if (sinceMs < 0) return 'none';
  return sinceMs < agentMs ? 'pending' : 'confirmed';
}

/**
 * Returns the times after the fault at which the verdict can change. At each of them a timeout
 * expires, such as a dead time or a lease.
 */
function instantsOf(ground: Ground, signs: Signs, phase: Phase): readonly number[] {
  const {config} = ground;
  const silent = signs.links ? [] : config.links.map(({deadMs}) => heardMs(config, phase) + deadMs);
  const {peer} = questionAt(silenceOf(ground, signs, phase), signs, {phase, ms: 0, fence: null});
  const changed = storesOf(config).flatMap((disk, index) => {
    if (disk === config.witness ? signs.witness : signs.disk) return [];
    const {waitMs, deadMs, stopMs} = peer.disks[index]!;
    const changeMs = seenMs(disk, phase);
    const ends = [changeMs + deadMs, changeMs + waitMs, ...silent.map((ms) => ms + stopMs)];
    // The contender (the node that wants to take over) notices an expired disk timeout only at its
    // next read of the disk. So return two times for each timeout: when it expires, and when that
    // read happens.
    return ends.flatMap((ms) => [ms, ms + againMs(disk, phase)]);
  });
  return [...silent, ...changed];
}
