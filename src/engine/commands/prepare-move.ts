/**
 * Makes a planned move (a switchover, drain or shutdown) wait before it stops anything. This node
 * asks the others for a fresh readiness check, and waits for their results and for any replica that
 * is catching up. The command is then carried out, or refused if no node is ready.
 *
 * The request is the flag `asks` in our heartbeats. Each peer's heartbeats answer with a report,
 * whose `word` is the result, such as `ready` or `behind`. Its flag `isFresh` shows that the check
 * began after our request. The waiting moves are in `engine.preparing`.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {Accepting} from '../../base/common/readiness.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {commitsNeedNode, noWritesText, strictNodesOf} from '../../config/times/strict-mode.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {isReachable, lacksCurrentReplica} from '../replication/status.ts';
import {lossOn, unreadyOn, unreadyText} from '../placement/ready-nodes.ts';
import {companionsOf} from '../placement/relations.ts';
import {targetsOf} from '../service/hand-over.ts';
import {answer, cause, notice} from '../../state/emit.ts';
import {isAlive, acceptsNoServices, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, markDirty, type Engine, type Preparation} from '../../state/state.ts';
import type {Answer} from '../../state/commands.ts';
import type {Input} from '../../state/inputs.ts';
import {stayingOthers} from '../clones/instance-count.ts';
import {isDataCopy} from '../../drivers/traits.ts';
import {isPausing, pauseObstacles} from './pause-poolers.ts';
import {beginPhase, type Move} from './preparations.ts';

/** The wait ends after this long without progress, and after `waitMsMax` in any case. */
const stalledMsMax = 60_000;
const waitMsMax = 1_800_000;
/**
 * How long to wait for the reason why a peer is not ready. The reason arrives over TCP, separately
 * from the heartbeat that reports the result.
 */
const reasonMsMax = 1_500;

/**
 * Starts the wait for a move. Returns false if there is nothing to wait for. Otherwise
 * `endedPreparations` returns the move once the wait is over.
 */
export function beginMovePreparation(engine: Engine, move: Move): boolean {
  if (engine.isDryRun) return false;
  // Waiting is useful only if some candidate reports its readiness at all.
  const hasCheckingCandidate = (service: ServiceRuntime): boolean =>
    candidates(engine, service, move).some(({name}) => service.ready.heard.has(name));
  if (!servicesToMove(engine, move).some(hasCheckingCandidate)) return false;
  beginPhase(engine, move, 'readiness');
  updateReadinessRequests(engine);
  for (const service of servicesToMove(engine, move)) testTransfers(engine, service, move);
  return true;
}

/**
 * Asks the daemon to test the service's scheduled replication, such as rsync. The final transfer
 * runs after the service has stopped, so a broken transfer must be found beforehand, and only this
 * node can test it.
 */
function testTransfers(engine: Engine, service: ServiceRuntime, move: Move): void {
  const {ready, config} = service;
  if (ready.transfers !== null || !config.resources.some(isDataCopy)) return;
  ready.transfers = {
    progress: 'a transfer runs first, because the last one has failed or is too old',
  };
  const nodes = candidates(engine, service, move).map(({name}) => name);
  engine.out.push({type: 'try-transfers', service: config.name, nodes});
}

/**
 * Stores the progress or the result of the test transfer. A result is dropped if no move is waiting
 * for it any more.
 */
export function onTransfers(engine: Engine, news: Input & {readonly type: 'transfers'}): void {
  const ready = engine.byName.get(news.service)?.ready;
  if (ready !== undefined) ready.transfers = ready.asks || 'progress' in news ? news : null;
}

/**
 * Removes and returns the moves whose wait is over. The caller must carry them out and then call
 * `updateReadinessRequests`.
 */
export function endedPreparations(engine: Engine): readonly Preparation[] {
  const all = engine.preparing;
  const ended = all.filter((one) => !keepsWaiting(engine, one));
  if (ended.length > 0) engine.preparing = all.filter((one) => !ended.includes(one));
  return ended;
}

/**
 * Makes the heartbeats request a fresh readiness check for exactly those services that are waiting
 * to be moved.
 */
export function updateReadinessRequests(engine: Engine): void {
  const asked = new Set(engine.preparing.flatMap((one) => servicesToMove(engine, one)));
  for (const service of engine.services) {
    if (service.ready.asks === asked.has(service)) continue;
    service.ready.asks = asked.has(service);
    // Discard the result of a finished test transfer, but keep the progress of a running one.
    if ('faults' in (service.ready.transfers ?? {})) service.ready.transfers = null;
    markDirty(engine, service);
  }
}

/** Returns the running services that the command would move off this node. */
function servicesToMove(engine: Engine, {command}: Move): readonly ServiceRuntime[] {
  const runs = ({state}: ServiceRuntime): boolean => state === 'STARTED';
  if (engine.leaving !== 'no' || command.verb === 'restart') return [];
  if (command.verb === 'drain') {
    return engine.facts.drained === null ? [] : engine.services.filter(runs);
  }
  if (command.verb === 'shutdown') {
    return engine.services.filter((one) => runs(one) && one.config.orchestrate === 'ha');
  }
  const first = engine.byName.get(command.service);
  return first === undefined || !runs(first) ? [] : [first, ...companionsOf(engine, first)];
}

/** Returns the reachable nodes that could accept the service. */
function candidates(
  engine: Engine,
  service: ServiceRuntime,
  {command}: Move,
): readonly PeerRuntime[] {
  const {flex} = service.config;
  // For a clone, nodes that already run an instance are no candidates. A shutdown needs none at all
  // if those instances satisfy `flex_min`.
  const up = flex === undefined ? [] : stayingOthers(engine, service);
  if (flex !== undefined && command.verb === 'shutdown' && up.length >= flex.min) return [];
  return targetsOf(engine, service, command.verb === 'switch' ? command.to : null)
    .filter(({name}) => !up.includes(name))
    .filter(
      (peer) =>
        isAlive(peer) &&
        !acceptsNoServices(peer) &&
        reportOf(service, peer)?.state !== 'FROZEN_STOP',
    );
}

/**
 * Returns true if the peer has not yet acknowledged our heartbeats after a recent change of the
 * nodes or links. That takes a few heartbeats, and is no fault.
 */
export function isReconnecting({nowMs, viewSinceMs, config}: Engine, peer: PeerRuntime): boolean {
  return isAlive(peer) && !peer.proven && nowMs - viewSinceMs < config.timing.deadMs;
}

/** Returns true while the move should keep waiting, and reports its progress to the operator. */
function keepsWaiting(engine: Engine, move: Preparation): boolean {
  if (move.phase === 'databases') return isPausing(engine, move);
  const {nowMs} = engine;
  let found: Wait | null = null;
  for (const service of servicesToMove(engine, move))
    found ??= whatMoveWaitsFor(engine, service, move);
  if (found === null) return false;
  if (found.text !== move.waiting) {
    move.waiting = found.text;
    move.changedMs = nowMs;
  }
  if (found.isShown && found.text !== move.shown) {
    if (move.shown === '') notice(engine, 'info', null, cause('move-waits', found.text));
    if (move.id !== null) engine.out.push({type: 'progress', id: move.id, text: found.text});
    move.shown = found.text;
  }
  return nowMs - move.changedMs < found.noProgressMsMax && nowMs - move.sinceMs < waitMsMax;
}

/**
 * What a move is waiting for. The wait ends if `text` stays the same for `noProgressMsMax`.
 * `isShown` is true if the operator should see the text.
 */
interface Wait {
  readonly text: string;
  readonly noProgressMsMax: number;
  readonly isShown: boolean;
}

/**
 * Returns what the move of this service is waiting for. Returns null if the first suitable node is
 * ready, or if waiting would not make any node ready.
 */
function whatMoveWaitsFor(engine: Engine, service: ServiceRuntime, move: Preparation): Wait | null {
  const {name} = service.config;
  const {transfers} = service.ready;
  const hasWaitedLong = engine.nowMs - move.sinceMs >= reasonMsMax;
  if (transfers !== null && 'progress' in transfers) {
    return {
      text: `${name} waits: ${transfers.progress}`,
      noProgressMsMax: waitMsMax,
      isShown: hasWaitedLong,
    };
  }
  const waitForReason = {
    text: `${name} waits for the other node's readiness report`,
    noProgressMsMax: reasonMsMax,
    isShown: false,
  };
  let fallbackWait: Wait | null = null;
  for (const peer of candidates(engine, service, move)) {
    const {report, checks = []} = service.ready.heard.get(peer.name) ?? {};
    // This peer reports no readiness at all, so waiting would not help.
    if (report === undefined) return null;
    const isStopped = reportOf(service, peer)?.state === 'STOPPED';
    // `found` is why the peer is not ready, or null if it is.
    const found = unreadyOn(engine, service, peer.name);
    if (isReconnecting(engine, peer) || (isStopped && !report.isFresh)) {
      const text = `${name} waits until ${peer.name} has checked whether it is ready`;
      return {text, noProgressMsMax: stalledMsMax, isShown: hasWaitedLong};
    }
    // The peer says that a start there would lose something, but the details have not arrived yet.
    const isUnreported = report.loses === true && checks.every(({loses}) => loses === undefined);
    if (found === null && !lacksCurrentReplica(service, peer.name))
      return isUnreported ? waitForReason : null;
    // Wait for a replica that is catching up, or for the reason of a refusal, unless a later
    // candidate is ready.
    if (found === null || found.word === 'behind') {
      const detail = found?.detail ?? 'its replica is catching up';
      fallbackWait = {
        text: `${name} waits for ${peer.name}: ${detail}`,
        noProgressMsMax: stalledMsMax,
        isShown: true,
      };
    } else if (found.detail === null && isStopped) {
      fallbackWait ??= waitForReason;
    }
  }
  return fallbackWait;
}

/**
 * Returns a refusal if a shutdown would leave a service to nodes that are not known to be ready, or
 * would lose data. Otherwise returns null.
 */
export function shutdownRefusal(
  engine: Engine,
  move: Move & {readonly command: Accepting},
): Answer | null {
  for (const service of servicesToMove(engine, move)) {
    const reasons = candidates(engine, service, move).map(({name: node}) =>
      unreadyText(engine, service, {node, worst: 'unknown', isLeaving: true}),
    );
    if (reasons.length === 0 || reasons.includes(null)) continue;
    const text =
      `the daemon was not stopped, because no node can take over ${service.config.name}: ` +
      `${reasons.join('; ')}. To stop it anyway, run: ha daemon stop --force`;
    return answer(exitCodes.unsafe, text);
  }
  const losses = servicesToMove(engine, move).flatMap((service) =>
    candidates(engine, service, move).flatMap(({name}) => lossOn(service, name)),
  );
  if (move.command.acceptsLoss === true) return null;
  return lossRefusal([...losses, ...writesStoppedByShutdown(engine)]);
}

/** Describes each running database in strict mode that cannot commit without this node. */
function writesStoppedByShutdown(engine: Engine): readonly string[] {
  const {node, services, peers} = engine;
  const up = [node, ...[...peers.keys()].filter((name) => isReachable(engine, name))];
  return services
    .filter(({config}) => commitsNeedNode(strictNodesOf(config), up, node))
    .filter((one) => one.state === 'STARTED' || peerRunningService(engine, one) !== null)
    .map(({config}) => noWritesText(config.name, node));
}

/**
 * Describes the data and the pooled connections that a move to `to` would lose, for the service and
 * for those that move with it.
 */
export function lossesOf(engine: Engine, service: ServiceRuntime, to: NodeName): readonly string[] {
  const group = [service, ...companionsOf(engine, service)];
  return group.flatMap((one) => [...lossOn(one, to), ...pauseObstacles(engine, one)]);
}

/**
 * Returns a refusal that lists the losses, or null if there are none. `ha` then asks the operator,
 * and repeats the command with `acceptsLoss`.
 */
export function lossRefusal(losses: readonly string[]): Answer | null {
  const text = `${losses.join('; ')}. To accept that, add --yes`;
  return losses.length === 0 ? null : {...answer(exitCodes.unsafe, text), losses};
}
