/** Returns the operator commands that this node is carrying out or preparing, for the status. */

import type {Engine} from '../../state/state.ts';
import type {Work} from '../../state/work.ts';

/**
 * Lists the running commands (`commandsInProgress`), then the switchovers that are still waiting
 * for their target (`preparing`).
 */
export function workOf({commandsInProgress, preparing, node, nowMs}: Engine): readonly Work[] {
  // If a command acts on only some resources, `typed` is the verb that the operator has used.
  const running = [...commandsInProgress.values()].map(
    ({service, verb, typed = verb, actor, startedMs}) => ({
      service,
      verb: typed,
      by: actor,
      node,
      ageMs: nowMs - startedMs,
    }),
  );
  // Leave out a move for which no client waits here (`id` is null), and one of the whole node.
  const waiting = (preparing ?? []).flatMap(({id, command, actor, sinceMs}) =>
    id !== null && 'service' in command
      ? {service: command.service, verb: command.verb, by: actor, node, ageMs: nowMs - sinceMs}
      : [],
  );
  return [...running, ...waiting];
}
