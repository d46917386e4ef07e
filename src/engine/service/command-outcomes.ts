/**
 * Decides when an operator's command has finished, and replies to its client.
 *
 * No event marks the end of a command. Instead, after each evaluation of a service,
 * `replyToFinishedCommands` compares the service's state with each command in progress:
 * 1. A command that is past its deadline gets the reply that it is still in progress.
 * 2. A start has finished when the service runs here, has failed, or is blocked for a lasting
 *    reason. In the last case the start is also cancelled.
 * 3. A stop has finished when the service is down here, or its stop has failed.
 * 4. A switchover has finished when another node reports that it has started the service. If no
 *    node has, the service is started here again, and the command fails.
 *
 * For example, `ha switch web --to node2` begins on node1 in epoch 7. The *epoch* grows with each
 * start of the service, so the command succeeds when node2 reports `web` as STARTED in epoch 8. If
 * node1 itself runs `web` in a later epoch, the switchover has failed.
 *
 * A *clone* (`flex`) is a service that runs on several nodes at once.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ReasonCode} from '../../base/common/reasons.ts';
import {activeStates} from '../../base/common/words.ts';
import {removed} from '../../ownership/own-conditions.ts';
import {answer, reply} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, markDirty, type Engine, type CommandInProgress} from '../../state/state.ts';
import type {Answer} from '../../state/commands.ts';
import {instanceOn} from '../../state/instances.ts';
import {leftByRestart} from '../inventory/differences.ts';
import {withdrawStart} from './commands-in-progress.ts';
import {peerRunningService, isServiceInTransit} from './whereabouts.ts';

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
  withdrawStart(engine, service);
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
    const report = reportOf(service, peer);
    if (report?.state === 'STARTED' && report.epoch > command.epoch) {
      // If this node is just checking whether it could take the service back (`ready.asked`), delay
      // the reply, so that a status shown right after the command includes the result.
      return service.ready.asked === null ? groupOutcome(engine, command, peer.name) : null;
    }
    if (report?.state === 'FROZEN_START' && report.epoch > command.epoch) {
      return answer(exitCodes.done, `${name} runs on ${peer.name}, and was frozen meanwhile`);
    }
    // The other node took the service over, but then failed to stop it. The service may still run
    // there, so this node will not start it again automatically. Report the switch as failed.
    if (report?.state === 'STOP_FAILED' && report.epoch > command.epoch) {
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
  withdrawStart(engine, service);
  const target = command.target ?? 'another node';
  const text = `${command.service} did not start on ${target}, and cannot be restarted here`;
  return answer(exitCodes.failed, `${text}: ${waiting.detail}`);
}
