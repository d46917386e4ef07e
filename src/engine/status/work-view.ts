/** Returns the operations that this node is carrying out or preparing, for the status. */

import {hasRoles} from '../../replica/roles.ts';
import type {Input} from '../../state/inputs.ts';
import type {Engine} from '../../state/state.ts';
import {rebuildVerb, type Work} from '../../state/work.ts';

/**
 * Lists the running commands (`commandsInProgress`), then the switchovers that are still waiting
 * for their target (`preparing`), and then the standbys that are being cloned or rewound.
 */
export function workOf(engine: Engine): readonly Work[] {
  const {commandsInProgress, preparing, services, node, nowMs} = engine;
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
  const waiting = preparing.flatMap(({id, command, actor, sinceMs}) =>
    id !== null && 'service' in command
      ? {service: command.service, verb: command.verb, by: actor, node, ageMs: nowMs - sinceMs}
      : [],
  );
  // The start of a standby reports the phase `working` only while it does lengthy work on its data.
  const rebuilds = services.flatMap(({config, sidePlan, progress}) =>
    sidePlan?.kind === 'start' && progress?.phase === 'working' && hasRoles(config)
      ? {service: config.name, verb: rebuildVerb, by: 'ha', node, ageMs: nowMs - sidePlan.startedMs}
      : [],
  );
  return [...running, ...waiting, ...rebuilds];
}

/** True if the input may begin or end the rebuild of a standby, which the peers must learn. */
export function mayChangeRebuild(input: Input): boolean {
  if (input.type === 'plan-progress') return input.progress.phase === 'working';
  return input.type === 'plan-result';
}
