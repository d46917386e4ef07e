/**
 * Keeps the list of operator commands whose clients are waiting for a result.
 *
 * A start or stop takes many steps of the engine, so the reply to its command must be delayed:
 * 1. `exceedsCommandLimit` checks that not too many clients are waiting already.
 * 2. The command's handler begins the action, and registers the command with `trackCommand`.
 * 3. After each evaluation of the service, command-outcomes.ts replies if the command has finished,
 *    failed or timed out. `wakeOverdueCommands` makes sure that an evaluation follows a timeout.
 *
 * For example, `ha switch web --to node2` is registered on node1 when `web` begins to stop, and its
 * client gets the reply once node2 reports `web` as STARTED.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {ordersMax} from '../../base/common/limits.ts';
import {answer} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import type {Answer, Command} from '../../state/commands.ts';
import {orderingDelayMs} from './children-first.ts';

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
  const others = standing.awaited.length + standing.early.length + preparing.length;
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
export function withdrawStart(engine: Engine, service: ServiceRuntime): void {
  // The reason for the service's wait was found under the rules for a requested start.
  if (service.pendingStart.kind !== null) markDirty(engine, service);
  service.resumes = false;
  service.pendingStart.end();
  service.freezeAfterStart = null;
}
