/**
 * Finds out whether clients can reach a service on this node, or could if it ran here, from the
 * network interfaces, the ping targets and the service's `[track#N]` checks. Each node announces
 * its verdict in its heartbeats, and this file also stores the peers' verdicts.
 *
 * For example, if eth0 loses its carrier, the verdict becomes `unreachable`. When eth0 returns, the
 * verdict becomes `reachable` only after a hold-down time, so that a flapping link does not attract
 * the service. The verdict `unknown` never causes a move.
 *
 * service/follow-clients.ts decides on the moves. This file only counts them, for their backoff.
 */

import {backoff} from '../../base/common/backoff.ts';
import type {TrackConfig} from '../../config/options/track.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Reach} from '../../base/common/reach.ts';
import {announceService} from '../../state/reports.ts';
import {pingText} from './ping.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ReachRuntime} from '../../state/client-reach.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, writable, type Engine} from '../../state/state.ts';
import {trackFault, unansweredCheck} from '../../state/tracking.ts';
import type {Input} from '../../state/inputs.ts';
import {pingReachable} from '../../state/ping.ts';
import {pingIntervalsKept} from '../../config/times/inequalities.ts';
import type {Cause} from '../../base/common/words.ts';

/** Returns the initial state for one service, in which nothing is known yet. */
export function createReach(): ReachRuntime {
  return {
    reported: 'unknown',
    detail: '',
    isUnreachableNow: false,
    isInterfaceDown: false,
    sinceMs: null,
    losses: 0,
    lostMs: -Infinity,
    backMs: -Infinity,
    heard: new Map(),
    moves: 0,
    movedMs: -Infinity,
    isMovingAway: false,
    waiting: null,
    dueMs: null,
  };
}

/**
 * An interface that has failed once must stay up for this many heartbeat intervals before it is
 * trusted again. The time doubles with each further failure.
 */
const beatsToRise = 3;
/**
 * Upper limit for an interface's failure counter. Each counted failure doubles the time until the
 * interface is trusted again (see `beatsToRise`). That time has a limit of its own,
 * `holdDownMsMax`.
 */
const lossesMax = 16;
/** A node's report on whether clients can reach it expires after this many dead times. */
const reportValidDeads = 2;

/** Stores the daemon's report on the network interfaces that clients use. */
export function onInterfaces(engine: Engine, input: Input & {readonly type: 'interfaces'}): void {
  engine.interfaces = new Map(input.words.map(({device, fault}) => [device, fault]));
  updateClientReach(engine);
}

/**
 * Checks whether clients can reach the services here. Called at each heartbeat, and after each
 * report about the interfaces.
 */
export function updateClientReach(engine: Engine): void {
  for (const service of engine.services) updateClientReachOf(engine, service);
}

/** Updates whether clients can reach one service here, and announces a change. */
export function updateClientReachOf(engine: Engine, service: ServiceRuntime): void {
  const {reach, config} = service;
  if ((config.track ?? config.trackChecks) === undefined && reach.reported === 'unknown') return;
  const {reported, isUnreachableNow: wasUnreachable, isInterfaceDown: wasInterfaceDown} = reach;
  applyObservation(
    engine,
    writable(reach),
    addTrackChecks(service, observeNetwork(engine, config.track)),
  );
  if (reach.reported !== reported) announceService(engine, service);
  const isSame =
    reach.reported === reported &&
    reach.isUnreachableNow === wasUnreachable &&
    reach.isInterfaceDown === wasInterfaceDown;
  if (!isSame) markDirty(engine, service);
}

/**
 * Combines the network's state with the `[track#N]` checks. A failed check counts as unreachable.
 */
function addTrackChecks(service: ServiceRuntime, network: Observation): Observation {
  const {track, trackChecks} = service.config;
  if (trackChecks === undefined || network.word === 'unreachable') return network;
  const fault = trackFault(service, 'any');
  if (fault !== null) return {word: 'unreachable', detail: fault};
  if (unansweredCheck(service, 'any') !== null) return {word: 'unknown', detail: ''};
  return track === undefined ? {word: 'reachable', detail: ''} : network;
}

/**
 * One observation, before the hold-down is applied. `isInterfaceDown` is set if an interface has
 * failed.
 */
interface Observation {
  readonly word: Reach;
  readonly detail: string;
  readonly isInterfaceDown?: true;
}

/** Returns whether clients can reach this node now, judged by its interfaces and ping targets. */
function observeNetwork(engine: Engine, track: TrackConfig | undefined): Observation {
  if (track === undefined) return {word: 'unknown', detail: ''};
  // Each entry is a fault's text, null for a working interface, or undefined if it has not been
  // reported yet.
  const faults = track.devices.map((device) => engine.interfaces.get(device));
  const fault = faults.find((one) => typeof one === 'string');
  if (typeof fault === 'string') return {word: 'unreachable', detail: fault, isInterfaceDown: true};
  const ping = track.usesPing ? observePings(engine) : null;
  if (ping !== null && ping.word !== 'reachable') return ping;
  return {word: faults.includes(undefined) ? 'unknown' : 'reachable', detail: ''};
}

/**
 * Returns whether clients can reach this node according to the ping targets, or null if it has
 * none.
 */
function observePings(engine: Engine): Observation | null {
  const config = engine.config.pings.get(engine.node);
  const isReached = pingReachable(engine);
  if (config === undefined || isReached === null) return null;
  if (isReached) return {word: 'reachable', detail: ''};
  // Missing replies mean nothing if the daemon has just started, or if pings cannot be sent.
  const isEarly = engine.nowMs - engine.startedMs < pingIntervalsKept * config.intervalMs;
  if (isEarly || engine.ping.fault !== null) return {word: 'unknown', detail: ''};
  return {word: 'unreachable', detail: pingText(engine, config)};
}

/**
 * Updates whether clients can reach the service on this node. A recovered interface must stay up
 * for a while before it is trusted, and longer after each failure. Ping targets are trusted as soon
 * as they reply again, because a busy gateway may simply have dropped some pings.
 */
function applyObservation(engine: Engine, reach: ReachRuntime, seen: Observation): void {
  const {nowMs} = engine;
  const isUnreachable = seen.word === 'unreachable';
  const isInterfaceDown = seen.isInterfaceDown === true;
  if (isInterfaceDown && !reach.isInterfaceDown) countInterfaceFailure(engine, reach);
  if (!isInterfaceDown && reach.isInterfaceDown) reach.backMs = nowMs;
  reach.isInterfaceDown = isInterfaceDown;
  if (isUnreachable && (reach.sinceMs === null || hasRecovered(engine, reach))) reach.cutMs = nowMs;
  if (isUnreachable) reach.endedMs = undefined;
  else if (reach.isUnreachableNow) reach.endedMs = nowMs;
  reach.isUnreachableNow = isUnreachable;
  const holdDownLeftMs = reach.backMs + holdDownMs(engine, reach) - nowMs;
  const isHeldDown = seen.word === 'reachable' && holdDownLeftMs > 0;
  reach.reported = isHeldDown ? 'unreachable' : seen.word;
  if (isUnreachable) reach.detail = seen.detail;
  else if (!isHeldDown) reach.detail = '';
  if (reach.reported === 'unreachable') reach.sinceMs ??= nowMs;
  else reach.sinceMs = null;
}

/**
 * Counts a failure of an interface. One earlier failure is forgotten for each quiet `hold_down`.
 */
function countInterfaceFailure({nowMs, config}: Engine, reach: ReachRuntime): void {
  const calmMs = nowMs - reach.lostMs;
  const forgiven = Math.floor(calmMs / Math.max(1, config.timing.holdDownMsMax));
  reach.losses = Math.min(lossesMax, Math.max(0, reach.losses - forgiven) + 1);
  reach.lostMs = nowMs;
}

/** Returns how long a recovered interface must stay up before it is trusted again. */
function holdDownMs({config}: Engine, {losses}: ReachRuntime): number {
  if (losses === 0) return 0;
  const shortestMs = beatsToRise * config.timing.beatMs;
  return backoff(shortestMs, losses - 1, Math.max(config.timing.holdDownMsMax, shortestMs));
}

/**
 * True if clients have been able to reach this node for as long as the shortest hold-down time.
 * After repeated failures the node is distrusted for longer, but its clients are being served.
 */
export function hasRecovered({nowMs, config}: Engine, {endedMs}: ReachRuntime): boolean {
  return endedMs !== undefined && nowMs - endedMs >= beatsToRise * config.timing.beatMs;
}

/**
 * Stores whether clients can reach a service on another node. Called for each service in each
 * heartbeat.
 */
export function storePeerReach(
  engine: Engine,
  service: ServiceRuntime,
  {peer, word}: {readonly peer: PeerRuntime; readonly word: Reach},
): void {
  const {heard} = service.reach;
  const known = heard.get(peer.name);
  if (known === undefined) {
    if (word === 'unknown') return;
    heard.set(peer.name, {word, sinceMs: engine.nowMs, atMs: engine.nowMs});
  } else {
    const isSame = known.word === word;
    known.word = word;
    known.atMs = engine.nowMs;
    if (isSame) return;
    known.sinceMs = engine.nowMs;
  }
  // A peer announces `left` while it hands the service over because clients cannot reach it there.
  if (word === 'left') noteMove(engine, service);
  markDirty(engine, service);
}

/** Forgets what another node has reported. Call this when that node's daemon has restarted. */
export function forgetReach(engine: Engine, node: NodeName): void {
  for (const {reach} of engine.services) reach.heard.delete(node);
}

/** Records why the service stays here although clients cannot reach it, and when to check again. */
export function noteWhyUnreachableStays(
  service: ServiceRuntime,
  waiting: Cause | null,
  dueMs: number | null = null,
): void {
  const reach = writable(service.reach);
  reach.waiting = waiting;
  reach.dueMs = dueMs;
}

/** Records whether the service is being moved away because clients cannot reach it here. */
export function noteLeaving({reach}: ServiceRuntime, isMovingAway: boolean): void {
  writable(reach).isMovingAway = isMovingAway;
}

/** Counts a move that was made because clients could not reach the service. */
export function noteMove({nowMs}: Engine, service: ServiceRuntime): void {
  const reach = writable(service.reach);
  reach.moves = recentMoveCount(nowMs, reach) + 1;
  reach.movedMs = nowMs;
}

/**
 * Each time a service is moved because clients cannot reach it, the next move for this reason is
 * delayed longer (backoff). The backoff is reset after this many ms without such a move.
 */
const movesKeptMs = 24 * 3_600_000;

/** Returns the number of recent moves that count for the backoff. */
export function recentMoveCount(nowMs: number, {moves, movedMs}: ReachRuntime): number {
  return nowMs - movedMs < movesKeptMs ? moves : 0;
}

/**
 * Whether clients can reach the service on a node, as that node itself reports. `unknown` if there
 * is no recent report.
 */
export function reachOn(engine: Engine, service: ServiceRuntime, node: NodeName): Reach {
  if (node === engine.node) return service.reach.reported;
  const heard = service.reach.heard.get(node);
  if (heard === undefined) return 'unknown';
  return engine.nowMs - heard.atMs < reportValidMs(engine) ? heard.word : 'unknown';
}

/**
 * Returns for how many ms a peer's report on whether clients can reach a service stays valid. The
 * result includes the interval between two reports on the same service. That interval grows with
 * the number of services, because a heartbeat has room for only `reportsPerFrame` of them.
 */
function reportValidMs({config, services}: Engine): number {
  const {deadMs, beatMs} = config.timing;
  return reportValidDeads * deadMs + Math.ceil(services.length / reportsPerFrame) * beatMs;
}

/** The number of services on which one heartbeat can report. */
const reportsPerFrame = 70;
