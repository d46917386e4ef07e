/**
 * Tracks the operator commands that are in progress, and replies to each one when it has finished,
 * failed or timed out. For example, `ha switch web` is registered here when web begins to stop, and
 * its client gets the reply once a peer reports web as STARTED. If the target does not start web,
 * this file also makes sure that web starts here again.
 *
 * The last two functions tell from the peers' heartbeats where a service runs and whether it is
 * moving. Other parts of the engine use them too.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {ordersMax} from '../../base/common/limits.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {activeStates, type ServiceState} from '../../base/common/words.ts';
import {removed} from '../../ownership/own-conditions.ts';
import {answer, reply} from '../../state/emit.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {claimOf, markDirty, type Engine, type CommandInProgress} from '../../state/state.ts';
import type {Answer, Command} from '../../state/types.ts';
import {instanceOn} from '../../state/instances.ts';
import {orderingDelayMs} from './children-first.ts';
import {leftByRestart} from '../inventory/differences.ts';

/** The margin that `moveBudgetMs` adds to the resources' timeouts, in ms. */
const slackMs = 30_000;

/**
 * Returns how many ms one move of the service may take. It allows one start, two stops and two
 * probes of each resource, plus a margin.
 */
export function moveBudgetMs({config}: ServiceRuntime): number {
  return config.resources.reduce(
    (sum, {startMs, stopMs, probeMs}) => sum + startMs + 2 * stopMs + 2 * probeMs,
    slackMs,
  );
}

/** Returns the refusal for a command that `exceedsCommandLimit` has rejected. */
export function tooManyCommandsAnswer(): Answer {
  return answer(exitCodes.busy, `${ordersMax} commands are already running; try again`);
}

/** The commands whose client always waits for a start or a stop to finish. */
const waitingVerbs: ReadonlySet<Command['verb']> = new Set([
  'start',
  'takeover',
  'restart',
  'stop',
  'switch',
  'freeze-stop',
  'freeze-start',
]);

/**
 * Returns true if the command must be refused, because its client would have to wait and the
 * maximum number of clients is already waiting. Call this before the command changes anything.
 */
export function exceedsCommandLimit(
  {commandsInProgress, standing, preparing}: Engine,
  command: Command,
): boolean {
  // Two more kinds of command keep their client waiting:
  // - A command such as `ha freeze` or `ha drain` that is addressed to a named node or to all nodes
  //   (`on`) waits until the peers have received it.
  // - `ha daemon stop` without `--force` or `--keep` (`ifReady`) waits until the peers are ready to
  //   take the services.
  const waits = waitingVerbs.has(command.verb) || 'on' in command || 'ifReady' in command;
  // Besides the commands that this file tracks, count those that wait to exchange freezes and other
  // directives with the peers (`standing`), and the switchovers that wait for a readiness check
  // (`preparing`).
  const others = standing.awaited.length + standing.early.length + (preparing?.length ?? 0);
  return waits && commandsInProgress.size + others >= ordersMax;
}

/**
 * Registers a command whose client waits for the result. `replyToFinishedCommands` sends the reply.
 * The command times out after twice `moveBudgetMs`, plus the time that the service may have to wait
 * for its parents and dependents.
 */
export function trackCommand(
  engine: Engine,
  service: ServiceRuntime,
  command: {
    readonly id: number;
    readonly verb: string;
    readonly typed?: string;
    readonly actor: string;
    readonly target: NodeName | null;
    readonly along?: readonly ServiceName[];
  },
): void {
  engine.commandsInProgress.set(command.id, {
    along: [],
    ...command,
    service: service.config.name,
    startedMs: engine.nowMs,
    deadlineMs: engine.nowMs + 2 * moveBudgetMs(service) + orderingDelayMs(engine, service),
    epoch: service.epoch,
  });
  markDirty(engine, service);
}

/**
 * Cancels a start that an operator has requested, and the freeze that `ha freeze-start` would add
 * after it. Otherwise they could happen later, when nobody expects it.
 */
export function withdrawStart(service: ServiceRuntime): void {
  service.resumes = false;
  service.pendingStart.end();
  service.freezeAfterStart = null;
}

/**
 * The reasons for a delayed start that soon go away by themselves. An operator's start command
 * waits for these instead of failing.
 */
const transientWaitReasons: readonly ReasonCode[] = [
  'stalled',
  'waiting-for-probe',
  'waiting-for-command',
  'listening',
];

/** How many ms an operator's start waits for the other nodes to report the service's state. */
const peerReportWaitMsMax = 10_000;

/**
 * Makes the engine review each service that has a command past its deadline, so that the client
 * gets a reply. Called at each heartbeat, because the engine otherwise only reviews services that
 * have changed.
 */
export function wakeOverdueCommands(engine: Engine): void {
  for (const {service: name, deadlineMs} of engine.commandsInProgress.values()) {
    const service = engine.nowMs < deadlineMs ? undefined : engine.byName.get(name);
    if (service !== undefined) markDirty(engine, service);
  }
}

/**
 * Replies to a service's finished commands, and removes them from the list. Called after each
 * evaluation of the service.
 */
export function replyToFinishedCommands(engine: Engine, service: ServiceRuntime): void {
  if (engine.commandsInProgress.size === 0) return;
  for (const command of engine.commandsInProgress.values()) {
    if (command.service !== service.config.name) continue;
    const ended = outcomeOf(engine, service, command);
    if (ended === null) continue;
    engine.commandsInProgress.delete(command.id);
    reply(engine, command.id, ended);
  }
}

/**
 * Returns the reply to a command if it has finished or timed out, or null if it is still running.
 */
function outcomeOf(
  engine: Engine,
  service: ServiceRuntime,
  command: CommandInProgress,
): Answer | null {
  if (engine.nowMs >= command.deadlineMs) {
    const what =
      command.verb === 'part' ? 'the command for the selected resources of' : command.verb;
    return answer(exitCodes.running, `${what} ${command.service} is still in progress`);
  }
  switch (command.verb) {
    case 'start':
    case 'takeover':
    case 'restart':
    case 'freeze-start':
      return startOutcome(engine, service, command);
    case 'stop':
    case 'freeze-stop':
      return stopOutcome(service, command);
    case 'part':
      // This is a command for selected resources only. `partEnded` replies when its action has
      // finished.
      return null;
    case 'switch':
      return switchOutcome(engine, service, command);
    default:
      return answer(exitCodes.done, `${command.verb} ${command.service}: done`);
  }
}

/**
 * Returns the reply to a command that starts the service, or null while the start is still in
 * progress. If the start is blocked for a lasting reason, this function also cancels it.
 */
function startOutcome(
  engine: Engine,
  service: ServiceRuntime,
  command: CommandInProgress,
): Answer | null {
  const {state, cause} = service;
  const name = command.service;
  if (state === 'STARTED' || state === 'FROZEN_START') {
    // A restart has not stopped the service yet, or `ha freeze-start` has not frozen it yet.
    if (service.pendingStart.kind === 'restart' || service.freezeAfterStart !== null) return null;
    const note = command.verb === 'restart' ? leftByRestart(engine, service) : '';
    return answer(exitCodes.done, `${name} is ${state} on ${engine.node}${note}`);
  }
  if (state === 'START_FAILED' || state === 'STOP_FAILED') {
    // A failure from before the command is not its result.
    if (service.sinceMs < command.startedMs) return null;
    return answer(exitCodes.failed, `${name} is ${state} on ${engine.node}: ${cause.detail}`);
  }
  if (service.config.removed === true && !activeStates.includes(state)) {
    return answer(exitCodes.noProof, `${name} is not started: ${removed.cause.detail}`);
  }
  if (state === 'FROZEN_STOP' || (state === 'STOPPED' && service.pendingStart.kind === null)) {
    const exit = state === 'STOPPED' ? exitCodes.failed : exitCodes.frozen;
    return answer(
      exit,
      `${name} is ${state} here, and the start was cancelled. To see why: ha explain ${name}`,
    );
  }
  // What remains is a start that is under way, or one that something blocks (`service.waiting`).
  if (state !== 'STOPPED' || service.waiting === null) return null;
  const {reason} = service.waiting;
  if (transientWaitReasons.includes(reason)) return null;
  // If the service was just added to the configuration, a peer does not know its state until it has
  // probed it. So wait up to `peerReportWaitMsMax` for the peer's report, instead of failing at
  // once.
  const reportMs = command.startedMs + peerReportWaitMsMax;
  if (reason === 'peer-state-unknown' && engine.nowMs < reportMs) {
    service.waitUntilMs = Math.min(service.waitUntilMs ?? Infinity, reportMs);
    return null;
  }
  // For any other reason the command fails at once, and does not wait.
  withdrawStart(service);
  const exit = exitCodeOfRefusal(reason);
  const runningPeer = peerRunningService(engine, service);
  const hint = runningPeer === null ? '' : `; to move it: ha switch ${name} --to ${engine.node}`;
  return answer(exit, `${name} is not started: ${service.waiting.detail}${hint}`);
}

/** Returns the exit code for a start that was refused for `reason`. */
function exitCodeOfRefusal(reason: ReasonCode): number {
  // `journal-refused` means that the state directory cannot be written. Report a plain failure. The
  // default, `noProof`, would wrongly suggest that fencing a node could help.
  if (reason === 'journal-refused' || reason === 'track-failed') return exitCodes.failed;
  if (reason === 'enough-instances' || reason === 'claimed-twice') return exitCodes.failed;
  return reason.includes('frozen') ? exitCodes.frozen : exitCodes.noProof;
}

/** Returns the reply to a stop command, or null while the stop is still in progress. */
export function stopOutcome(
  service: ServiceRuntime,
  command: Pick<CommandInProgress, 'service' | 'startedMs'>,
): Answer | null {
  const {state} = service;
  // A stop of individual resources is still running.
  if (service.sidePlan?.kind === 'stop') return null;
  if (state === 'STOPPED' || state === 'FROZEN_STOP' || state === 'START_FAILED') {
    const what = service.config.flex === undefined ? '' : 'the instance of ';
    return answer(exitCodes.done, `${what}${command.service} is ${state}`);
  }
  if (state === 'STOP_FAILED' && service.sinceMs >= command.startedMs && service.plan === null) {
    return answer(exitCodes.failed, `${command.service} is STOP_FAILED: ${service.cause.detail}`);
  }
  return null;
}

/** Returns the reply to `ha switch`, or null while the switchover is still in progress. */
function switchOutcome(
  engine: Engine,
  service: ServiceRuntime,
  command: CommandInProgress,
): Answer | null {
  const name = command.service;
  if (service.state === 'STOP_FAILED') {
    return answer(exitCodes.failed, `${name} could not be stopped here: ${service.cause.detail}`);
  }
  // A clone (`flex`) runs on several nodes, and only this node's instance moves.
  if (service.config.flex !== undefined)
    return instanceSwitchOutcome(engine, service, command.target!);
  // A peer that reports a higher epoch than the command began with has started the service since.
  for (const peer of engine.peers.values()) {
    const claim = claimOf(service, peer);
    if (claim?.state === 'STARTED' && claim.epoch > command.epoch) {
      // If this node is just checking whether it could take the service back (`ready.asked`), delay
      // the reply, so that a status shown right after the command includes the result.
      return service.ready.asked === null ? groupOutcome(engine, command, peer.name) : null;
    }
    if (claim?.state === 'FROZEN_START' && claim.epoch > command.epoch) {
      return answer(exitCodes.done, `${name} runs on ${peer.name}, and was frozen meanwhile`);
    }
    // The other node took the service over, but then failed to stop it. The service may still run
    // there, so this node will not start it again automatically. Report the switch as failed.
    if (claim?.state === 'STOP_FAILED' && claim.epoch > command.epoch) {
      return answer(
        exitCodes.failed,
        `${name} is STOP_FAILED on ${peer.name}. To see why: ha explain ${name}`,
      );
    }
  }
  // No peer has taken the service. Find out whether the move is still under way, or how it failed.
  if (service.state === 'STARTED' && service.epoch > command.epoch) {
    return answer(
      exitCodes.failed,
      `${name} did not start on ${command.target ?? 'another node'}, so it runs here again`,
    );
  }
  if (isServiceInTransit(engine, service)) return null;
  const runningPeer = service.state === 'STARTED' ? null : peerRunningService(engine, service);
  if (runningPeer !== null) {
    const target = command.target ?? 'another node';
    const text = `${name} did not move to ${target}, and is running on ${runningPeer} again`;
    return answer(exitCodes.failed, text);
  }
  if (service.state === 'START_FAILED') {
    const text = `${name} did not start on ${command.target ?? 'another node'}, and not here again`;
    return answer(exitCodes.failed, `${text}: ${service.cause.detail}`);
  }
  if (service.state === 'STOPPED') return restartAfterFailedSwitch(engine, service, command);
  if (service.state !== 'FROZEN_STOP') return null;
  const why = `${name} was stopped or frozen during the switch, and is now FROZEN_STOP`;
  return answer(exitCodes.failed, `the switch did not finish: ${why}`);
}

/** Like `switchOutcome`, for the move of one instance of a clone to the node `target`. */
function instanceSwitchOutcome(
  engine: Engine,
  service: ServiceRuntime,
  target: NodeName,
): Answer | null {
  const {state, handTo, waiting, config} = service;
  // `handTo` is nonzero as long as this node announces a switchover target.
  if (handTo !== 0 || state === 'STOPPING' || waiting?.reason === 'hand-over-pending') return null;
  const there = instanceOn(engine, service, target);
  const text = `${config.name} is ${there} on ${target}, and ${state} on ${engine.node}`;
  if (there === 'STARTED' && state === 'STOPPED') return answer(exitCodes.done, text);
  return answer(exitCodes.failed, `the instance did not move: ${text}`);
}

/**
 * Returns the reply to `ha switch` once the service runs on `node`. Returns null while the services
 * that must run on the same node (`along`) are still moving.
 */
function groupOutcome(
  engine: Engine,
  {service, along}: CommandInProgress,
  node: NodeName,
): Answer | null {
  const others = along.flatMap((name) => engine.byName.get(name) ?? []);
  const notMoved = others.filter((one) => peerRunningService(engine, one) !== node);
  if (notMoved.some((one) => isServiceInTransit(engine, one))) return null;
  const lines = [service, ...along].map((name) => {
    const hasStayed = notMoved.some(({config}) => config.name === name);
    return hasStayed
      ? `${name} did not move together with ${service}. To see why: ha explain ${name}`
      : `${name} is STARTED on ${node}`;
  });
  return answer(notMoved.length === 0 ? exitCodes.done : exitCodes.failed, lines.join('\n'));
}

/**
 * Makes sure that the service starts on this node again after the target of `ha switch` has failed
 * to start it. Returns a failure reply if the start here is blocked too, and otherwise null.
 */
function restartAfterFailedSwitch(
  engine: Engine,
  service: ServiceRuntime,
  command: CommandInProgress,
): Answer | null {
  const {config, pendingStart, waiting} = service;
  // A service with `orchestrate = ha` starts again by itself, unless it last ran here and this is
  // the disaster recovery site. In all other cases the start must be requested.
  const ranLastAtRecoverySite = service.owner && isDisasterNode(config, engine.node);
  if (config.orchestrate === 'ha' && !ranLastAtRecoverySite) return null;
  if (pendingStart.kind === null) {
    service.pendingStart.give('start');
    markDirty(engine, service);
    return null;
  }
  if (waiting === null || transientWaitReasons.includes(waiting.reason)) return null;
  withdrawStart(service);
  const target = command.target ?? 'another node';
  const text = `${command.service} did not start on ${target}, and can not be restarted here`;
  return answer(exitCodes.failed, `${text}: ${waiting.detail}`);
}

/**
 * Returns a reachable peer that reports the service in one of `states`, or null. The epoch of the
 * report is not checked, so this also finds an old instance that kept running while its node was
 * unreachable. For a clone, only the node to which this instance is moving is considered.
 */
export function peerRunningService(
  engine: Engine,
  service: ServiceRuntime,
  states: readonly ServiceState[] = ['STARTED'],
): NodeName | null {
  const {flex, nodes} = service.config;
  const peers = [...engine.peers.values()].filter(
    ({name}) => flex === undefined || name === nodes[service.handTo - 1],
  );
  const runs = (peer: PeerRuntime): boolean =>
    states.includes(claimOf(service, peer)?.state ?? 'UNKNOWN');
  return peers.find((peer) => isAlive(peer) && runs(peer))?.name ?? null;
}

/** True while the service is being moved, or while another node is starting or stopping it. */
export function isServiceInTransit(engine: Engine, service: ServiceRuntime): boolean {
  const transitional = ['START_READY', 'STARTING', 'STOPPING'];
  const states = [...engine.peers.values()].map((peer) => claimOf(service, peer)?.state ?? '');
  return service.handTo !== 0 || states.some((state) => transitional.includes(state));
}
