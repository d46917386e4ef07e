/**
 * Handles `ha stop SVC` for a whole service on this node.
 *
 * A stop alone would not last, because the cluster would start the service again. So the command
 * first decides what follows. For example, `ha stop web` on node1 hands `web` over to node2 if
 * node2 can run it, and otherwise freezes `web`, which keeps it from being started automatically.
 *
 * `asked` identifies the request to reply to and its sender, and `trackCommand` delays that reply
 * until the command has finished. The *disaster site* consists of the nodes that start a service
 * only on an operator's command.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {addDirectiveForLocalFreeze} from '../directives/obey-service.ts';
import {cause, persistChanged, reply} from '../../state/emit.ts';
import {chooseTarget, beginHandOver} from '../service/hand-over.ts';
import {moveAway} from '../service/companions.ts';
import {sendEvent} from '../service/machine.ts';
import {trackCommand, withdrawStart} from '../service/commands-in-progress.ts';
import type {PartCommand} from '../resources/parts.ts';
import {abortPlan} from '../service/plans.ts';
import {forceStandby} from '../resources/standby.ts';
import {companionsOf} from '../placement/relations.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {CommandSender} from '../../state/commands.ts';
import {setFreeze} from '../../ownership/epoch.ts';
import {activeStates} from '../../base/common/words.ts';

/**
 * Handles `ha stop SVC`, which works as in OpenHA: the service stops on this node. What follows
 * depends on the service:
 * - If another node can take over the service, that node starts it.
 * - If no other node can, the service is frozen, so that it does not start again by itself.
 * - If the service was already frozen, it stays frozen.
 * - If the service never moves automatically, it stays stopped without a freeze.
 */
export function onStop(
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
  // Choose any node that can take the service, even one that reports `not-ready`.
  const target = mayHandOver ? chooseTarget(engine, service, null, 'not-ready') : null;
  // Cancel any pending start. Setting `autostarted` also uses up the one automatic start that a
  // service with `orchestrate = start` gets.
  withdrawStart(engine, service);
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
    addDirectiveForLocalFreeze(engine, service, info, 'stop');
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
