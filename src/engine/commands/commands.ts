/**
 * Handles commands from operators and other nodes, such as `ha start`, `ha stop SVC` and `ha
 * clear`. Each command is validated, recorded in the journal with its sender, and passed to the
 * service's state machine.
 *
 * Every handler receives `asked`, which identifies the request to reply to and its sender. A
 * command that takes time ends with `trackCommand`, which delays the reply until the action has
 * finished.
 */

import {killSuspended} from '../resources/suspension.ts';
import {isDisasterNode} from '../../config/times/sites.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {announceService} from '../../state/claims.ts';
import {onFreezeCommand} from './command-freeze.ts';
import {addOrderForLocalFreeze, assumeStoppedOnUnreachablePeers} from '../orders/obey-service.ts';
import {answer, cause, persistChanged, record, reply} from '../../state/emit.ts';
import {TurnEvidence} from '../../ownership/evidence.ts';
import {onFenceCommand} from '../proof/fencing.ts';
import {chooseTarget, beginHandOver} from '../service/hand-over.ts';
import {onShutdown, onSwitch} from './planned-moves.ts';
import {busy, refuseIfNeeded, redirect} from './refusals.ts';
import {forgetFailbacks} from '../service/failback.ts';
import {moveAway} from '../service/companions.ts';
import {confirmProbes, noteFreezeEnded} from '../service/probe-freshness.ts';
import {sendEvent} from '../service/machine.ts';
import {
  exceedsCommandLimit,
  trackCommand,
  peerRunningService,
  tooManyCommandsAnswer,
  withdrawStart,
} from '../service/commands-in-progress.ts';
import {isOfStandby, orderPart, type PartCommand} from '../resources/parts.ts';
import {abortPlan, probeAfterRunning, requestProbe} from '../service/plans.ts';
import {forceStandby} from '../resources/standby.ts';
import {companionsOf, whyConstraintsBlockStart} from '../placement/relations.ts';
import {passOthers} from '../../ownership/instance.ts';
import {dateOf, markDirty, type Engine} from '../../state/state.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {Answer, Command, CommandSender} from '../../state/types.ts';
import {vouch} from './drbd-fence-peer.ts';
import {setFreeze, takeOwnership} from '../../ownership/epoch.ts';
import {resetMedium} from './reset-medium.ts';
import {confirmDead} from './confirm-dead.ts';
import {forbidden} from '../../ownership/own-conditions.ts';
import {setFailureMark} from '../service/failed-start.ts';
import {activeStates} from '../../base/common/words.ts';
import {refuseIfResourceHeld} from '../../ownership/held-resources.ts';
import {forgetRetired} from '../inventory/items.ts';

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

/** Dispatches a command about one service. */
function onServiceCommand(
  engine: Engine,
  service: ServiceRuntime,
  command: Command,
  asked: CommandSender,
): void {
  if (handleDeclareIfSuspended(engine, service, command, asked)) return;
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
      // `refuseIfNeeded` sends a refusal if other services depend on this one.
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
      service.ready.dueMs = 0;
      probeAfterRunning(engine, service);
      reply(engine, asked.id, answer(exitCodes.done, `checking ${service.config.name}`), {
        unrecorded: 'same',
      });
      return;
    case 'freeze-stop':
      // Refuse the stop if other services depend on this one. The exception is a service that runs
      // on two nodes at once (`isSplitBrain`): it can be stopped here, because it keeps running on
      // the other node.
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

/**
 * Handles a command that would declare the state of a suspended service, whose processes were
 * paused when this node's lease expired. Returns true if it was such a command. Declaring the
 * service as running is refused, because only the ownership rules may resume it. Declaring it as
 * stopped kills the paused processes.
 */
function handleDeclareIfSuspended(
  engine: Engine,
  service: ServiceRuntime,
  command: Command,
  {id, actor}: CommandSender,
): boolean {
  const declares =
    command.verb === 'declare' || (command.verb === 'clear' && command.confirmStopped);
  if (!declares || service.lease.suspension === null || service.state !== 'UNKNOWN') return false;
  const {name} = service.config;
  const what = `${name} is suspended on ${engine.node}`;
  if (command.verb === 'declare' && command.running) {
    const text = `${what}, and goes on by itself if no other node has run it: ha explain ${name}`;
    reply(engine, id, answer(exitCodes.unsafe, text));
    return true;
  }
  killSuspended(engine, service, cause('operator-order', `declared STOPPED by ${actor}`));
  markDirty(engine, service);
  reply(engine, id, answer(exitCodes.done, `${what}, so its processes are killed`));
  return true;
}

/**
 * Returns true if `ha start` applies to individual resources instead of the whole service. That is
 * the case if the command selects resources, or if the service already runs here and an operator
 * has stopped some of its resources.
 */
function startsOnlySomeResources(
  {state, stoppedByOperator}: ServiceRuntime,
  {select}: PartCommand,
): boolean {
  const runs = state === 'STARTED' || state === 'FROZEN_START';
  return select !== undefined || (runs && stoppedByOperator.size > 0);
}

/**
 * Starts, stops or restarts individual resources. If the service runs on another node, a start or
 * restart is redirected there, unless it concerns standby resources, which run on every node.
 */
function onSelectedResources(
  engine: Engine,
  service: ServiceRuntime,
  command: PartCommand,
  asked: CommandSender,
): void {
  const elsewhere = command.verb !== 'stop' && service.state === 'STOPPED';
  if (elsewhere && !isOfStandby(service, command) && redirect(engine, service, asked)) return;
  const outcome = orderPart(engine, service, command, asked);
  if (outcome.kind === 'refused') reply(engine, asked.id, outcome.answer);
  // `first` means that the service is not running yet, so this needs a regular start that is
  // limited to the selected resources.
  if (outcome.kind !== 'first') return;
  onStart(engine, service, {verb: 'start', isForced: false, part: outcome.rids}, asked);
}

interface StartOptions {
  readonly verb: 'start' | 'takeover';
  readonly isForced: boolean;
  /** The resources that the command starts. Null for the whole service. */
  readonly part: ReadonlySet<ResourceId> | null;
}

/**
 * Handles `ha start` and `ha takeover`. It only stores the request, and the service starts once the
 * ownership rules allow it.
 */
function onStart(
  engine: Engine,
  service: ServiceRuntime,
  {verb, isForced, part}: StartOptions,
  asked: CommandSender,
): void {
  const refused = startRefusal(engine, service);
  if (refused !== null) {
    reply(engine, asked.id, refused);
    return;
  }
  const why = cause('operator-order', `${verb} by ${asked.actor}`);
  if (service.state === 'START_FAILED') {
    sendEvent(engine, service, {type: 'clear', confirmStopped: false, cause: why});
  }
  if (service.state === 'STOP_FAILED' || service.state === 'STOPPING') {
    reply(engine, asked.id, busy(engine, service));
    return;
  }
  // `pendingStart` stores the operator's start command until it can be carried out. Do not set it
  // if the service is already running, or the stored command would cause an unexpected start later.
  if (service.state !== 'STARTED') service.pendingStart.give(verb, {isForced, part});
  if (service.state === 'UNKNOWN') requestProbe(engine, service);
  trackCommand(engine, service, {...asked, verb, target: engine.node});
}

/** Returns a refusal if a local condition such as a freeze or drain forbids a start, or null. */
function startRefusal(engine: Engine, service: ServiceRuntime): Answer | null {
  const refused = forbidden(engine, service);
  if (refused === null) return null;
  const allowingCommand =
    refused.exit === exitCodes.frozen ? commandToAllowStart(engine, service) : null;
  const hint = allowingCommand === null ? '' : `; to allow starts again: ${allowingCommand}`;
  return answer(refused.exit, `${service.config.name}: ${refused.cause.detail}${hint}`);
}

/**
 * Refuses a restart if the service could not be started again after the stop, and would stay down.
 * Returns null if nothing prevents the start.
 */
function restartRefusal(engine: Engine, service: ServiceRuntime): Answer | null {
  const refused = startRefusal(engine, service);
  if (refused !== null) return refused;
  // Apply the rules of a start in advance: no other service may occupy this one's resources, the
  // other nodes' states must allow it, and the services that it depends on must run.
  const question = {engine, service, reading: new TurnEvidence(engine)};
  const passed = refuseIfResourceHeld(question) ?? passOthers(question);
  const obstacle = whyConstraintsBlockStart(engine, service);
  // Waiting for a probe result blocks a start only briefly. The result will have arrived by the
  // time the restart has stopped the service, so this is no reason to refuse the restart.
  const passes = passed.ok || passed.cause.reason === 'waiting-for-probe';
  if (passes && obstacle === null) return null;
  const {cause: why, exit} = passed.ok ? {cause: obstacle!, exit: exitCodes.unsafe} : passed;
  return answer(
    exit,
    `${service.config.name} was not restarted, ` +
      `because it would stay down after the stop: ${why.detail}`,
  );
}

/**
 * Returns true if the probe found only part of the service running, and no earlier action can still
 * change that.
 */
function isPartlyRunning({state, probe, leftover, interrupted}: ServiceRuntime): boolean {
  return state === 'UNKNOWN' && probe?.partial === true && (leftover ?? interrupted) === null;
}

/** Handles `ha restart`, which stops the service and then starts it again on this node. */
function onRestart(
  engine: Engine,
  service: ServiceRuntime,
  {force}: PartCommand,
  asked: CommandSender,
): void {
  if (service.state !== 'STARTED') {
    if (redirect(engine, service, asked)) return;
    if (!isPartlyRunning(service)) return reply(engine, asked.id, busy(engine, service));
  }
  const obstacle = restartRefusal(engine, service) ?? stopRefusal(service, force);
  if (obstacle !== null) {
    reply(engine, asked.id, obstacle);
    return;
  }
  const why = cause('operator-order', `restart by ${asked.actor}`);
  service.pendingStart.give('restart');
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
  trackCommand(engine, service, {...asked, verb: 'restart', target: engine.node});
}

/**
 * Handles `ha stop SVC`, which works as in OpenHA: the service stops on this node. What follows
 * depends on the service:
 * - If another node can take over the service, that node starts it.
 * - If no other node can, the service is frozen, so that it does not start again by itself.
 * - If the service was already frozen, it stays frozen.
 * - If the service never moves automatically, it stays stopped without a freeze.
 */
function onStop(
  engine: Engine,
  service: ServiceRuntime,
  command: PartCommand,
  asked: CommandSender,
): void {
  const obstacle = stopRefusal(service, command.force);
  if (obstacle !== null) {
    reply(engine, asked.id, obstacle);
    return;
  }
  const why = cause('operator-order', `stop by ${asked.actor}`);
  const isAtRecoverySite = isDisasterNode(service.config, engine.node);
  const movesByItself = service.config.orchestrate === 'ha' && !isAtRecoverySite;
  // If the service does not run here, there is nothing to stop or hand over. `ha stop SVC` then
  // only prevents this node from starting the service.
  const isHere = activeStates.includes(service.state);
  const mayHandOver = service.freeze === null && movesByItself && isHere;
  const target = mayHandOver ? chooseTarget(engine, service, null, 'not-ready') : null;
  withdrawStart(service);
  service.autostarted = true;
  // A numeric `target` is the index of the node that takes over. Companions are the services that
  // must move together with this one.
  if (typeof target === 'number' && companionsOf(engine, service).length > 0) {
    moveAway(engine, service, {to: service.config.nodes[target]!, why, order: asked.id});
    trackCommand(engine, service, {...asked, verb: 'stop', target: null});
    return;
  }
  if (typeof target === 'number') beginHandOver(engine, service, target);
  else if (movesByItself) {
    // No node takes over, so freeze the service. Otherwise the cluster would start it again.
    const info = service.freeze ?? freezeForStop(engine, asked);
    addOrderForLocalFreeze(engine, service, info, 'stop');
    setFreeze(service, info);
  }
  const type = service.freeze === null ? 'stop' : 'freeze.stop';
  if (command.force === true) forceStandby(engine, service);
  if (service.plan?.kind === 'start') abortPlan(engine, service);
  sendEvent(engine, service, {type, failed: false, cause: why});
  persistChanged(engine, service);
  trackCommand(engine, service, {...asked, verb: 'stop', target: null});
}

/** Returns the freeze that `ha stop SVC` imposes if no other node can take over. */
function freezeForStop(engine: Engine, asked: CommandSender): FreezeInfo {
  const since = dateOf(engine, engine.nowMs);
  const why = 'an operator stopped the service, and no other node could take over';
  return {by: asked.actor, why, since, untilMs: null, until: null};
}

/**
 * Handles `ha clear`, which forgets the service's failures on this node. STOP_FAILED is cleared
 * only with `--confirm-stopped`, and only if the last probe did not find the service running.
 */
function onClear(
  engine: Engine,
  service: ServiceRuntime,
  confirmStopped: boolean,
  asked: CommandSender,
): void {
  const {name} = service.config;
  if (confirmStopped && service.state === 'STOP_FAILED' && service.probe?.state === 'up') {
    requestProbe(engine, service);
    const again = `ha stop ${name} --node ${engine.node}`;
    const text =
      `the last check found ${name} still running on ${engine.node}; ` +
      'the service stays STOP_FAILED until a check finds it down';
    reply(engine, asked.id, answer(exitCodes.unsafe, `${text}; to stop it: ${again}`));
    return;
  }
  if (!confirmStopped && service.state === 'STOP_FAILED') {
    requestProbe(engine, service);
    const command = `ha clear ${name} --confirm-stopped`;
    const hint =
      `${name} failed to stop on ${engine.node}, and might still run there. ` +
      `If you have checked that it does not, type: ${command}`;
    reply(engine, asked.id, answer(exitCodes.unsafe, hint));
    return;
  }
  const why = cause('cleared', `cleared by ${asked.actor}`);
  service.takenOverAtMs = null;
  service.restarts.clear();
  setFailureMark(service, null);
  forgetFailbacks(service);
  service.ready.dueMs = 0;
  // The operator's confirmation also covers the unreachable nodes and the resources that were
  // removed from the configuration. Without it, `noteFreezeEnded` requires fresh probes before a
  // start.
  if (confirmStopped) {
    assumeStoppedOnUnreachablePeers(engine, service);
    confirmProbes(engine, service);
    forgetRetired(engine, service);
  } else noteFreezeEnded(engine, service);
  sendEvent(engine, service, {type: 'clear', confirmStopped, cause: why});
  markDirty(engine, service);
  persistChanged(engine, service);
  const runner = peerRunningService(engine, service) ?? engine.node;
  const here = service.config.flex === undefined ? '' : ` on ${engine.node}`;
  const where = runner === engine.node ? here : ` on ${engine.node}, and runs on ${runner}`;
  reply(engine, asked.id, answer(exitCodes.done, `${name} is ${service.state}${where}`));
}

/**
 * Handles OpenHA's `force-start` and `force-stop`, with which the operator tells the daemon the
 * state of the service. No script is called.
 */
function onDeclare(
  engine: Engine,
  service: ServiceRuntime,
  running: boolean,
  asked: CommandSender,
): void {
  const word = running ? 'STARTED' : 'STOPPED';
  const why = cause('declared', `declared ${word} by ${asked.actor}`);
  if (running && peerRunningService(engine, service, ['STARTING', 'STARTED']) !== null) {
    reply(
      engine,
      asked.id,
      answer(exitCodes.unsafe, `${service.config.name} runs on another node`),
    );
    return;
  }
  if (running) takeOwnership(service);
  const changed = sendEvent(engine, service, {type: 'declare', running, cause: why});
  const exit = changed || service.state === word ? exitCodes.done : exitCodes.failed;
  persistChanged(engine, service);
  announceService(engine, service);
  reply(engine, asked.id, answer(exit, `${service.config.name} is ${service.state}`));
}

/**
 * Returns the command that ends the freeze or drain that prevents a start here, or null if there is
 * none.
 */
function commandToAllowStart(
  {facts, node}: Engine,
  {config, freeze}: ServiceRuntime,
): string | null {
  if (freeze !== null) return `ha unfreeze ${config.name}`;
  if (facts.clusterFrozen !== null) return 'ha unfreeze --all';
  if (facts.frozen !== null) return `ha unfreeze --node ${node}`;
  return facts.drained === null ? null : `ha undrain ${node}`;
}

/** Returns the reply to a command about an unknown service, which lists some known ones. */
function noSuchService(engine: Engine, name: ServiceName): ReturnType<typeof answer> {
  const known = engine.services.map((service) => service.config.name).slice(0, 10);
  const list = known.length === 0 ? 'none is configured' : `known: ${known.join(', ')}`;
  return answer(exitCodes.noSuch, `no service is called ${name} (${list})`);
}
