/**
 * Receives the commands of operators and other nodes, such as `ha start`, and passes each to its
 * handler.
 *
 * `onCommand` takes these steps:
 * 1. It refuses a command about an unknown service.
 * 2. It records the command and its sender in the journal.
 * 3. It refuses the command if too many others are in progress.
 * 4. It calls the handler for the command's verb. The handler either replies at once, or delays the
 *    reply until the action has finished.
 *
 * For example, `ha stop web` on node1 is recorded and passed to `onStop`, which begins the stop.
 * The client gets its reply later, when the command has finished.
 *
 * Every handler receives `asked`, which identifies the request to reply to and its sender. A
 * command with `select` applies to only some resources of the service.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {onFreezeCommand} from './command-freeze.ts';
import {answer, cause, record, reply} from '../../state/emit.ts';
import {onFenceCommand} from '../fencing/fencing.ts';
import {onShutdown, onSwitch} from './planned-moves.ts';
import {refuseIfNeeded} from './refusals.ts';
import {exceedsCommandLimit, tooManyCommandsAnswer} from '../service/commands-in-progress.ts';
import {isOnlyWatched} from '../service/machine.ts';
import {probeAfterRunning} from '../service/plans.ts';
import type {Engine} from '../../state/state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Command, CommandSender} from '../../state/commands.ts';
import {vouch} from './drbd-fence-peer.ts';
import {resetMedium} from './reset-medium.ts';
import {confirmDead} from './confirm-dead.ts';
import {onStart, onRestart, startsOnlySomeResources, onSelectedResources} from './command-start.ts';
import {onStop} from './command-stop.ts';
import {onClear, onDeclare, handleDeclareIfSuspended} from './command-clear.ts';

/** Records a command in the journal, and passes it to its handler. */
export function onCommand(engine: Engine, command: Command, asked: CommandSender): void {
  const service = 'service' in command ? engine.byName.get(command.service) : undefined;
  if ('service' in command && service === undefined) {
    reply(engine, asked.id, noSuchService(engine, command.service));
    return;
  }
  // `vouch` comes from DRBD's fence-peer handler, and is recorded only if it is granted.
  if (command.verb === 'vouch') {
    if (service !== undefined) vouch(engine, service, command, asked);
    return;
  }
  const loss = 'accepted' in command ? `, who accepts: ${command.accepted}` : '';
  record(engine, {
    kind: 'command',
    service: 'service' in command ? command.service : null,
    cause: cause('operator-order', `${commandText(command)} ordered by ${asked.actor}${loss}`),
    data: {command, actor: asked.actor},
  });
  if (exceedsCommandLimit(engine, command)) reply(engine, asked.id, tooManyCommandsAnswer());
  else if (service !== undefined) onServiceCommand(engine, service, command, asked);
  else onNodeCommand(engine, command, asked);
}

/**
 * Returns the command as text for the journal, for example `fence of node2`. The text usually omits
 * the service, because the journal has a separate field for it.
 */
function commandText(command: Command): string {
  const {verb} = command;
  if ('node' in command) return `${verb} of ${command.node}`;
  if (verb === 'reset-medium') return `reset of ${command.medium}`;
  if (verb === 'switch' && command.to !== null) return `${verb} to ${command.to}`;
  if (!('scope' in command)) return verb;
  const {scope} = command;
  if (scope.kind === 'service') return `${verb} of ${scope.service}`;
  return `${verb} of ${scope.kind === 'node' ? (command.on ?? 'this node') : 'the whole cluster'}`;
}

/** Dispatches a command that has no field `service`, such as one about a node or the cluster. */
function onNodeCommand(engine: Engine, command: Command, asked: CommandSender): void {
  switch (command.verb) {
    case 'confirm-dead':
      confirmDead(engine, command, asked);
      return;
    case 'fence':
      onFenceCommand(engine, command.node, asked);
      return;
    case 'reset-medium':
      resetMedium(engine, command.medium, asked);
      return;
    case 'shutdown':
      onShutdown(engine, command, asked);
      return;
    default:
      onFreezeCommand(engine, command, asked);
  }
}

const stoppingVerbs = ['restart', 'stop', 'freeze-stop', 'switch'];

/** Dispatches a command about one service. */
function onServiceCommand(
  engine: Engine,
  service: ServiceRuntime,
  command: Command,
  asked: CommandSender,
): void {
  if (handleDeclareIfSuspended(engine, service, command, asked)) return;
  if (
    (command.verb === 'start' || stoppingVerbs.includes(command.verb)) &&
    isOnlyWatched(service)
  ) {
    const text =
      `Another cluster manager still runs ${service.config.name}, so ha does not start or ` +
      `stop it. To see how to hand it over, run ha status ${service.config.name}`;
    return reply(engine, asked.id, answer(exitCodes.unsafe, text));
  }
  switch (command.verb) {
    case 'start':
    case 'takeover':
      if (command.verb === 'start' && startsOnlySomeResources(service, command)) {
        onSelectedResources(engine, service, command, asked);
      } else {
        const isForced = command.verb === 'start' && command.force === true;
        onStart(engine, service, {verb: command.verb, isForced, part: null}, asked);
      }
      return;
    case 'restart':
      if (command.select === undefined) onRestart(engine, service, command, asked);
      else onSelectedResources(engine, service, command, asked);
      return;
    case 'stop':
      // `refuseIfNeeded` sends a refusal if other services depend on this one. `instance` says that
      // a service that runs on several nodes is stopped only on this one.
      if (refuseIfNeeded(engine, service, {asked, instance: true})) return;
      if (command.select === undefined) onStop(engine, service, command, asked);
      else onSelectedResources(engine, service, command, asked);
      return;
    case 'switch':
      onSwitch(engine, service, command, asked);
      return;
    case 'clear':
      onClear(engine, service, command.confirmStopped, asked);
      return;
    case 'declare':
      onDeclare(engine, service, command.running, asked);
      return;
    case 'probe':
      // Repeat the readiness checks too. The reply does not depend on the journal (`unrecorded`).
      service.ready.dueMs = 0;
      probeAfterRunning(engine, service);
      reply(engine, asked.id, answer(exitCodes.done, `checking ${service.config.name}`), {
        unrecorded: 'same',
      });
      return;
    case 'freeze-stop':
      // Refuse the stop if other services depend on this one. The exception is a service that runs
      // on two nodes at once (`isSplitBrain`): it can be stopped here, because it keeps running on
      // the other node. `on` is `*` if the command applies to all nodes.
      if (
        !service.isSplitBrain &&
        refuseIfNeeded(engine, service, {asked, instance: command.on !== '*'})
      )
        return;
      onFreezeCommand(engine, command, asked);
      return;
    default:
      onFreezeCommand(engine, command, asked);
  }
}

/** Returns the reply to a command about an unknown service, which lists some known ones. */
function noSuchService(engine: Engine, name: ServiceName): ReturnType<typeof answer> {
  const known = engine.services.map((service) => service.config.name).slice(0, 10);
  const list = known.length === 0 ? 'none is configured' : `known: ${known.join(', ')}`;
  return answer(exitCodes.noSuch, `no service is called ${name} (${list})`);
}
