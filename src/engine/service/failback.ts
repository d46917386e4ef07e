/**
 * Decides when a running service returns to a node that it prefers. commands/failback.ts then makes
 * the move, like `ha switch`. This file only proposes: it changes no condition of a stop or start.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {FailbackConfig} from '../../config/options/failback.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {plural} from '../../base/common/plural.ts';
import {nextRun} from '../../base/common/schedule/next-run.ts';
import type {WallClock} from '../../base/common/schedule/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {lacksCopy} from './copy-record.ts';
import {handedBy} from '../../ownership/epoch.ts';
import {preferredPeers, whyUnfit, whyUnready} from '../placement/preferred.ts';
import {reachOn} from '../placement/reach.ts';
import {companionsOf, isUpState, parentElsewhere, stateOn} from '../placement/relations.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import {createFailback, type FailbackWord} from '../../state/failback.ts';
import {isAlive, isShut, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, type Engine, writable} from '../../state/state.ts';
import {firstObstacle} from './hand-over.ts';
import {heldBy, isBusy} from './held.ts';

/** After so many failbacks in a row that did not last, the service stays. */
export const failbackTriesMax = 3;
const dayMs = 86_400_000;
/** A failback has lasted if the service stays away for so long. */
const lastedMs = dayMs;
/** The longest that doubling makes a delay. */
const patienceMsMax = 3_600_000;
/** The most records that one stay on this node adds to the journal, apart from the move. */
const recordsMax = 16;

/** Says in `service.failback.word` whether and when the service moves. Call it at each review. */
export function tendFailback(engine: Engine, service: ServiceRuntime): void {
  const {config, state} = service;
  const failback = writable(service.failback);
  if (config.failback === undefined) {
    if (failback.word === null && failback.tries === 0 && !failback.isChosen) return;
    Object.assign(failback, createFailback());
    return persistChanged(engine, service);
  }
  const {fit} = failback;
  failback.fit = failback.word = failback.reviewMs = null;
  if (!isUpState(state)) {
    if (state === 'STOPPED') failback.awayMs ??= engine.nowMs;
    return;
  }
  failback.awayMs = null;
  if (service.byHand) chooseHere(engine, service);
  const peers = preferredPeers(engine, service);
  const isMoving = engine.moves.some(({first}) => first === config.name);
  if (peers.length === 0 || isMoving) return;
  const found = stays(service, peers[0]!.name) ?? targetAmong(engine, service, peers);
  if ('cause' in found) failback.word = found;
  else {
    const sinceMs = fit?.node === found.name ? fit.sinceMs : engine.nowMs;
    failback.fit = {node: found.name, sinceMs: Math.max(sinceMs, found.daemonSinceMs)};
    failback.word = timed(engine, service, found);
  }
  // Not all that counts here is a change of this service, which would wake it.
  const {cause: why, dueMs} = failback.word;
  if (why.reason === 'failback-due' || (why.reason === 'failback-waits' && peers.some(isAlive))) {
    const againMs = engine.nowMs + engine.config.timing.deadMs;
    failback.reviewMs = dueMs !== null && dueMs > engine.nowMs ? Math.min(dueMs, againMs) : againMs;
  }
  notify(engine, service, failback.word);
}

/** What only an operator ends. */
function stays({failback, config}: ServiceRuntime, to: NodeName): FailbackWord | null {
  const {name} = config;
  const word = (why: Cause): FailbackWord => ({cause: why, to, dueMs: null});
  if (failback.isChosen) {
    return word(cause('failback-off', `${name} stays, because an operator has put it here`));
  }
  if (failback.tries < failbackTriesMax) return null;
  const detail = `${name} stays, because it came back after each of ${failback.tries} failbacks`;
  return word(cause('failback-given-up', detail));
}

function waits({config}: ServiceRuntime, to: NodeName, why: string): FailbackWord {
  const detail = `${config.name} does not return to ${to} now: ${why}`;
  return {cause: cause('failback-waits', detail), to, dueMs: null};
}

/** Only the best node that is up and ready counts, so that the service does not move twice. */
function targetAmong(
  engine: Engine,
  service: ServiceRuntime,
  peers: readonly PeerRuntime[],
): PeerRuntime | FailbackWord {
  const reasons = peers.map((peer) => whyUnfit(engine, service, peer));
  const peer = peers[reasons.indexOf(null)];
  if (peer === undefined) return waits(service, peers[0]!.name, reasons.join('; '));
  const why = whyHeld(engine, service, peer);
  return why === null ? peer : waits(service, peer.name, why);
}

/** Why the service, or one that must run beside it, has to stay although the peer is ready. */
function whyHeld(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): string | null {
  if (engine.isPatching) return 'ha patch is under way';
  // This node would not take the service back if the start over there failed.
  if (engine.facts.drained !== null) return `${engine.node} is drained`;
  // Nor could it take the service over if that node failed again.
  if (peer.fence.autoAtMs !== null) {
    return `${peer.name} was fenced, and damping forbids to fence it again so soon`;
  }
  if (lacksCopy(service)) return `the copy on ${peer.name} is catching up`;
  const group = [service, ...companionsOf(engine, service)];
  for (const one of group) {
    const why =
      heldBy(engine, one) ??
      whyUnready(engine, one, peer.name) ??
      parentElsewhere(one.config.placement, peer.name) ??
      pushedOut(engine, one, peer.name);
    if (why !== null) return one === service ? why : `for ${one.config.name}, ${why}`;
  }
  return firstObstacle(engine, group, peer);
}

/** A preference is no reason to stop another service. */
function pushedOut(engine: Engine, {config}: ServiceRuntime, node: NodeName): string | null {
  const other = engine.services.find(
    ({config: {name, placement}}) =>
      placement.hardAntiAffinity.includes(config.name) && isUpState(stateOn(engine, name, node)),
  );
  return other === undefined ? null : `hard_anti_affinity would stop ${other.config.name} there`;
}

function timed(engine: Engine, service: ServiceRuntime, {name: to}: PeerRuntime): FailbackWord {
  const {nowMs} = engine;
  const {failback, config} = service;
  const {tries, refused, fit} = failback;
  const leastMs = Math.max(config.failback!.delayMs, engine.config.timing.deadMs);
  const delayMs = Math.max(leastMs, backoff(leastMs, tries + (refused?.count ?? 0), patienceMsMax));
  const readyMs = Math.max(nowMs, fit!.sinceMs + delayMs);
  const dueMs = opensMs(engine, config.failback!, readyMs);
  if (dueMs === null) return waits(service, to, 'its failback_window never opens');
  const isActive = (one: ServiceRuntime): boolean => one.plan !== null || isBusy(engine, one);
  if (dueMs <= nowMs && [service, ...companionsOf(engine, service)].some(isActive)) {
    return waits(service, to, 'another action is running');
  }
  const when =
    dueMs > readyMs
      ? 'when its failback_window opens'
      : `when that has been ready for ${formatDuration(delayMs)}`;
  const notes = [
    ...(tries === 0 ? [] : [`${plural(tries, 'failback')} did not last`]),
    ...(refused === null ? [] : [`the last check has refused it: ${refused.why}`]),
  ];
  const detail = [`${config.name} returns to ${to} ${when}`, ...notes].join('; ');
  return {cause: cause('failback-due', detail), to, dueMs};
}

/** The engine counts local time in ms since 1970, as if it were UTC. */
const plainClock: WallClock = {
  dayOf: (ms) => Math.floor(ms / dayMs),
  momentOf: (day, second) => day * dayMs + second * 1_000,
};

/** The first moment from `atMs` on that lies in the window. Null if there is none. */
function opensMs({localOffsetMs}: Engine, {window}: FailbackConfig, atMs: number): number | null {
  if (window === undefined) return atMs;
  const fromMs = Math.floor(atMs + localOffsetMs);
  const openMs = nextRun(window, {clock: plainClock, fromMs, lastMs: null, spread: ''});
  return openMs === null ? null : atMs + (openMs - fromMs);
}

function notify(engine: Engine, service: ServiceRuntime, word: FailbackWord): void {
  const {failback, config} = service;
  const {cause: why, to, dueMs} = word;
  const count = failback.sent?.count ?? 0;
  if (failback.sent?.reason === why.reason || count >= recordsMax) return;
  writable(failback).sent = {reason: why.reason, count: count + 1};
  const leftMs = dueMs === null ? null : Math.round(dueMs - engine.nowMs);
  const data = {to, leftMs, tries: failback.tries};
  record(engine, {kind: 'failback', service: config.name, cause: why, data});
  notice(engine, why.reason === 'failback-given-up' ? 'warning' : 'info', service, why);
}

/** Counts a failback that has begun, or that the last check has refused. The delay begins anew. */
export function noteFailback(service: ServiceRuntime, refusal: string | null): void {
  const failback = writable(service.failback);
  if (refusal === null) failback.tries += 1;
  else failback.refused = {count: (failback.refused?.count ?? 0) + 1, why: refusal};
  failback.fit = failback.word = null;
}

/** An operator wants the service on this node. One with a `hard_affinity` never moves alone. */
export function chooseHere(engine: Engine, service: ServiceRuntime): void {
  const {failback, config} = service;
  if (failback.isChosen || config.placement.hardAffinity.length > 0) return;
  writable(failback).isChosen = preferredPeers(engine, service).length > 0;
  persistChanged(engine, service);
}

/** An operator has taken care of what went wrong. The delay begins anew. */
export function forgetFailbacks(service: ServiceRuntime): void {
  const failback = writable(service.failback);
  if (failback.tries > 0) failback.fit = null;
  failback.tries = 0;
  failback.refused = null;
}

/**
 * Call this when a start begins here, and another node has started the service before. `from` is
 * that node, if it is known.
 */
export function noteArrival(engine: Engine, service: ServiceRuntime, from: NodeName | null): void {
  const failback = writable(service.failback);
  const last = from === null ? undefined : engine.peers.get(from);
  const isChosen = isOperatorsChoice(engine, service);
  const hasLasted = engine.nowMs - (failback.awayMs ?? engine.nowMs) >= lastedMs;
  if (isChosen || hasLasted || (last !== undefined && hasLeftByOrder(service, last))) {
    forgetFailbacks(service);
  }
  failback.isChosen = false;
  failback.refused = failback.sent = null;
  if (isChosen) chooseHere(engine, service);
  persistChanged(engine, service);
}

/** A drain or a shutdown is no failure of the node. */
function hasLeftByOrder(service: ServiceRuntime, peer: PeerRuntime): boolean {
  const hasFailed = service.ready.heard.get(peer.name)?.claim.hasFailed === true;
  return !hasFailed && (peer.left || (isAlive(peer) && (peer.leaving || peer.drained)));
}

/**
 * True if the service comes here by order, although a preferred node is open. Heartbeats do not say
 * who has ordered a move, but they show each other cause of one. So this also holds for a node of
 * an older release.
 */
function isOperatorsChoice(engine: Engine, service: ServiceRuntime): boolean {
  const preferred = preferredPeers(engine, service);
  if (service.ordered.isExplicit) {
    return preferred.some(
      (peer) => isAlive(peer) && !isShut(peer) && claimOf(service, peer)?.state !== 'START_FAILED',
    );
  }
  const giver = handedBy(engine, service);
  if (giver === null || giver.drained || giver.leaving) return false;
  if (reachOn(engine, service, giver.name) === 'left') return false;
  // From a worse node it may be a failback, but that would have gone to the best node.
  return (
    preferred.includes(giver) || preferred.some((peer) => whyUnfit(engine, service, peer) === null)
  );
}
