/**
 * Handles the commands that impose or lift a freeze, a stop or a drain. Each of them changes the
 * record of directives, which is saved BEFORE the operator receives the reply. A freeze by itself
 * neither starts nor stops a service.
 *
 * To "lift" a directive is to cancel it. A command's field `on` names the node to which it applies,
 * or is `*` for all nodes. Without `on`, it applies to this node, and the reply does not wait for
 * the peers. `asked` identifies the request to reply to, and its sender.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {activeDirectivesMax} from '../../base/common/limits.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {refuseIfDirectivesMissing} from '../../ownership/directives-rule.ts';
import {awaitNodes, patienceMs} from '../directives/awaited.ts';
import {obeyNodeDirectives} from '../directives/obey-node.ts';
import {
  addDirectiveForLocalFreeze,
  obeyDirectives,
  stopHere,
  updateUnreachablePeersAfterUnfreeze,
  unfreezeHere,
} from '../directives/obey-service.ts';
import {giveOrder, liftDirectives, makeRoom, type Subject} from '../directives/write.ts';
import {sendEvent} from '../service/machine.ts';
import {trackCommand} from '../service/commands-in-progress.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import {answer, cause, persistChanged, reply} from '../../state/emit.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Answer, CommandSender, Command, On} from '../../state/commands.ts';
import {drainRefusal, beginDrain} from './drain.ts';
import {isAlive} from '../../state/peer.ts';
import {isTooOld} from '../../state/peer-release.ts';
import {tooOldText} from '../../base/common/too-old.ts';

type CommandWithVerb<Verb> = Command & {readonly verb: Verb};

/**
 * Carries out a freeze, stop or drain command or its reversal. A reversal that must first wait for
 * the peers' directives is queued in `standing.early` for `runPostponedLifts`.
 */
export function onFreezeCommand(engine: Engine, command: Command, asked: CommandSender): void {
  if (mustWaitForPeerDirectives(engine, command)) {
    engine.standing.early.push({command, asked, untilMs: engine.nowMs + patienceMs(engine)});
  } else dispatchCommand(engine, command, asked);
}

/**
 * Carries out the postponed `unfreeze` and `undrain` commands that are now due. Called once per
 * turn.
 */
export function runPostponedLifts(engine: Engine): void {
  for (const one of engine.standing.early.splice(0)) {
    if (engine.nowMs < one.untilMs && mustWaitForPeerDirectives(engine, one.command))
      engine.standing.early.push(one);
    else dispatchCommand(engine, one.command, one.asked);
  }
}

/**
 * Returns true if an `unfreeze` or `undrain` must be postponed. It lifts only the directives that
 * this node knows, so it waits for directives that are still on their way from other nodes.
 */
function mustWaitForPeerDirectives(engine: Engine, command: Command): boolean {
  if ((command.verb !== 'unfreeze' && command.verb !== 'undrain') || !('on' in command))
    return false;
  const {peers, nowMs, startedMs, config} = engine;
  const hasJustStarted = nowMs < startedMs + 2 * config.timing.beatMs;
  const isJoining = hasJustStarted && [...peers.values()].some(({state}) => state === 'joining');
  return isJoining || refuseIfDirectivesMissing(engine) !== null;
}

/** Validates the command, and passes it to its handler. */
function dispatchCommand(engine: Engine, command: Command, asked: CommandSender): void {
  const refused = refusalOf(engine, command);
  if (refused !== null) return reply(engine, asked.id, refused);
  switch (command.verb) {
    case 'freeze':
    case 'unfreeze':
      return onFreeze(engine, command, asked);
    case 'freeze-stop':
      return freezeStop(engine, command, asked);
    case 'freeze-start':
      return freezeStart(engine, engine.byName.get(command.service)!, command.freeze, asked);
    case 'drain':
    case 'undrain':
      return onDrain(engine, command, asked);
    default:
      reply(engine, asked.id, answer(exitCodes.usage, `the command ${command.verb} is unknown`));
  }
}

/**
 * Returns a refusal if the command names an unknown node or service, needs a node whose release is
 * too old, or exceeds a limit. Otherwise returns null.
 */
function refusalOf(engine: Engine, command: Command): Answer | null {
  const on = 'on' in command ? command.on : undefined;
  const scope = 'scope' in command ? command.scope : undefined;
  const isOfNode = scope?.kind === 'node' || command.verb === 'drain' || command.verb === 'undrain';
  // A command about a node must name one node, so `*` counts as an unknown name there.
  const isUnknownNode =
    on === '*' ? isOfNode : on !== undefined && !engine.config.nodes.includes(on);
  if (isUnknownNode) return answer(exitCodes.noSuch, `no node is called ${on}`);
  if (scope?.kind === 'service' && !engine.byName.has(scope.service)) {
    return answer(exitCodes.noSuch, `no service is called ${scope.service}`);
  }
  const outdatedPeer = [...engine.peers.values()].find(
    (peer) => isTooOld(peer) && isAlive(peer) && (on === '*' || on === peer.name),
  );
  if (outdatedPeer !== undefined) return answer(exitCodes.unsafe, tooOldText(outdatedPeer.name));
  if ('freeze' in command && !makeRoom(engine)) {
    return answer(
      exitCodes.busy,
      `${activeDirectivesMax} stop, freeze or drain commands are already in effect, which is ` +
        'the limit. Undo some of them first',
    );
  }
  return command.verb === 'drain' ? drainRefusal(engine) : null;
}

/** Returns the node to which a command applies, or undefined if it applies to all nodes. */
function nodeOf({node}: Engine, on: On | undefined): NodeName | undefined {
  return on === '*' ? undefined : (on ?? node);
}

/**
 * Replies with success: at once without `on`, otherwise when the reachable nodes have the
 * directive.
 */
function replyWhenStored(
  engine: Engine,
  {on}: {readonly on?: On},
  asked: CommandSender,
  text: string,
): void {
  if (on === undefined) reply(engine, asked.id, answer(exitCodes.done, text));
  else awaitNodes(engine, asked, answer(exitCodes.done, text));
}

/**
 * Issues the command's directive if it is a freeze or a drain, and otherwise lifts the directives
 * about the subject.
 */
function issueOrCancelDirective(engine: Engine, subject: Subject, command: Command): void {
  if ('freeze' in command) giveOrder(engine, {...subject, info: command.freeze});
  else liftDirectives(engine, subject);
}

/** Handles `ha drain` and `ha undrain`, for this node or another one. */
function onDrain(
  engine: Engine,
  command: CommandWithVerb<'drain' | 'undrain'>,
  asked: CommandSender,
): void {
  const node = nodeOf(engine, command.on)!;
  issueOrCancelDirective(engine, {kind: 'drain', node}, command);
  obeyNodeDirectives(engine);

  if (command.verb === 'undrain')
    replyWhenStored(engine, command, asked, `${node} accepts services again`);
  else if (node === engine.node) beginDrain(engine, asked, command);
  else awaitNodes(engine, asked, replyForOtherNode(engine, node, `${node} is drained`));
}

/**
 * Returns the reply to a command that another node must carry out. The command counts as complete
 * only if that node is off, because this node does not follow its progress.
 */
function replyForOtherNode({peers}: Engine, node: NodeName, text: string): Answer {
  const {state} = peers.get(node)!;
  if (state === 'left' || state === 'dead') return answer(exitCodes.done, text);
  return answer(
    exitCodes.running,
    `${text}, but services may still run there. To check, run: ha status`,
  );
}

/** Handles `ha freeze` and `ha unfreeze` for the cluster, a node or a service. */
function onFreeze(
  engine: Engine,
  command: CommandWithVerb<'freeze' | 'unfreeze'>,
  asked: CommandSender,
): void {
  const {scope, verb} = command;
  const word = verb === 'freeze' ? 'frozen' : 'unfrozen';
  const node = scope.kind === 'cluster' ? undefined : nodeOf(engine, command.on);
  const where = node === undefined ? {} : {node};
  if (scope.kind !== 'service') {
    issueOrCancelDirective(engine, {kind: 'freeze', ...where}, command);
    obeyNodeDirectives(engine);
    return replyWhenStored(engine, command, asked, `${node ?? 'the cluster'} is ${word}`);
  }
  const service = engine.byName.get(scope.service)!;
  // First add any local freeze to the record, so that this command replaces or lifts it too.
  obeyDirectives(engine, service);
  issueOrCancelDirective(engine, {kind: 'freeze', service: scope.service, ...where}, command);
  if (verb === 'freeze') obeyDirectives(engine, service);
  else if ((node ?? engine.node) === engine.node) {
    unfreezeHere(engine, service, cause('unfrozen', `unfrozen by ${asked.actor}`));
  } else {
    updateUnreachablePeersAfterUnfreeze(engine, service);
    persistChanged(engine, service);
  }
  replyWhenStored(engine, command, asked, `${scope.service} is ${word} on ${node ?? 'all nodes'}`);
}

/** Handles `freeze-stop`, which stops the service and keeps it stopped, on one node or on all. */
function freezeStop(
  engine: Engine,
  command: CommandWithVerb<'freeze-stop' | 'freeze-start'>,
  asked: CommandSender,
): void {
  const {service: name, freeze: info, force, on} = command;
  const service = engine.byName.get(name)!;
  const node = nodeOf(engine, on);
  const isHere = (node ?? engine.node) === engine.node;
  const refusal = isHere && service.state === 'STARTED' ? stopRefusal(service, force) : null;
  if (refusal !== null) return reply(engine, asked.id, refusal);
  // A stop on this node alone begins at once, and `trackCommand` replies when it has finished.
  if (node === engine.node) {
    addDirectiveForLocalFreeze(engine, service, info, 'stop');
    setFreeze(service, info);
    stopHere(engine, service, {by: asked.actor, force});
    return trackCommand(engine, service, {...asked, verb: 'freeze-stop', target: null});
  }
  // Otherwise issue a directive that each affected node has yet to carry out (`isOwed`).
  const more = {...(node !== undefined && {node}), ...(force === true && {force})};
  giveOrder(engine, {kind: 'stop', service: name, info, isOwed: true, ...more});
  obeyDirectives(engine, service);
  if (node === undefined)
    awaitNodes(engine, asked, answer(exitCodes.done, `${name} is stopped`), {stops: name});
  else awaitNodes(engine, asked, replyForOtherNode(engine, node, `${name} must stop on ${node}`));
}

/**
 * Handles OpenHA's command `freeze-start`, which starts the service if it is stopped and then
 * freezes it.
 */
function freezeStart(
  engine: Engine,
  service: ServiceRuntime,
  freeze: FreezeInfo,
  asked: CommandSender,
): void {
  const {state} = service;
  if (state === 'STARTED' || state === 'STARTING' || state === 'FROZEN_START') {
    onFreeze(
      engine,
      {verb: 'freeze', scope: {kind: 'service', service: service.config.name}, freeze},
      asked,
    );
    return;
  }
  if (state !== 'STOPPED' && state !== 'START_READY' && state !== 'START_FAILED') {
    const {name} = service.config;
    const isFrozen = state === 'FROZEN_STOP';
    const lift = isFrozen ? `. To end the freeze, run: ha unfreeze ${name}` : '';
    const exit = isFrozen ? exitCodes.frozen : exitCodes.failed;
    reply(engine, asked.id, answer(exit, `${name} is ${state} here${lift}`));
    return;
  }
  if (state === 'START_FAILED') {
    const why = cause('cleared', `freeze-start by ${asked.actor}`);
    sendEvent(engine, service, {type: 'clear', confirmStopped: false, cause: why});
  }
  service.pendingStart.give('start');
  service.freezeAfterStart = freeze;
  trackCommand(engine, service, {...asked, verb: 'freeze-start', target: engine.node});
}
