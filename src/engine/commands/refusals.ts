/** Builds the replies that several commands share when they cannot be carried out on this node. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {whyDependentBlocksStop} from '../placement/relations.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {answer, reply} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {CommandSender} from '../../state/commands.ts';

/**
 * Refuses the command if other services need this one and must be stopped first. Returns true if it
 * was refused. `moves` says that the stop is part of a move, and `instance` that it stops only this
 * node's instance of a service that runs on several nodes.
 */
export function refuseIfNeeded(
  engine: Engine,
  service: ServiceRuntime,
  {
    asked,
    ...how
  }: {readonly asked: CommandSender; readonly moves?: boolean; readonly instance?: boolean},
): boolean {
  const refused = whyDependentBlocksStop(engine, service, {moves: false, ...how});
  if (refused !== null) reply(engine, asked.id, answer(exitCodes.unsafe, refused));
  return refused !== null;
}

/**
 * If another node runs the service, replies with that node's name, so that the daemon forwards the
 * command there. Returns true in this case.
 */
export function redirect(engine: Engine, service: ServiceRuntime, asked: CommandSender): boolean {
  const owner = peerRunningService(engine, service);
  if (owner === null) return false;
  const text = `${service.config.name} runs on ${owner}`;
  reply(engine, asked.id, {exit: exitCodes.failed, text, askNode: owner});
  return true;
}

/** Returns the refusal for a service whose current state does not allow the command. */
export function busy(engine: Engine, service: ServiceRuntime): ReturnType<typeof answer> {
  const {name} = service.config;
  if (service.lease.suspension !== null && service.plan === null) {
    return answer(
      exitCodes.failed,
      `${name} is suspended on this node. To see why, run: ha explain ${name}`,
    );
  }
  // Suggest `ha unfreeze`, except after a failed stop, where it would not help.
  if (service.plan === null && service.freeze !== null && service.state !== 'STOP_FAILED') {
    return answer(
      exitCodes.frozen,
      `${name} is ${service.state} on this node. To end the freeze, run: ha unfreeze ${name}`,
    );
  }
  const under = service.plan === null ? '' : `, and a ${service.plan.kind} is running`;
  const exit = service.plan === null ? exitCodes.failed : exitCodes.busy;
  // If a start is in progress, suggest `ha start` to the operator. That command does not start the
  // service a second time, but waits until the current start is done.
  const isStarting = service.plan?.kind === 'start' && !service.plan.aborted;
  const way = isStarting
    ? `. To wait until it finishes, run: ha start ${name} --node ${engine.node}`
    : '';
  return answer(exit, `${name} is ${service.state} here${under}${way}`);
}
