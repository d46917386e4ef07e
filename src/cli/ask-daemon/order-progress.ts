/**
 * Asks the daemon how far a running command has got: state, current step and timeout. `WaitLine`
 * shows this while the user waits.
 */

import type {Command} from '../../state/types.ts';
import {formatWait, isMoving} from '../../operator/status/model.ts';
import {askPart, viewOf} from './ask.ts';
import type {Invocation} from '../command-line/invocation.ts';

/**
 * Returns for example `node2 STARTING: start app#1 (1/4) within 55 s`. Returns null if nothing is
 * in progress or the progress is unknown.
 */
export async function whereIsIt(
  invocation: Pick<Invocation, 'paths' | 'world'>,
  command: Command,
): Promise<string | null> {
  if (!('service' in command)) return null;
  const {service: name} = command;
  const answer = await askPart(invocation, {node: null, about: name});
  const view = answer.ok ? viewOf(answer.value) : null;
  const service = view?.services.find((candidate) => candidate.name === name);
  const moving = service?.instances.filter(isMoving) ?? [];
  if (service === undefined || moving.length === 0) return null;
  const states = moving.map((instance) => `${instance.node} ${instance.state}`);
  const local = service.instances.find((instance) => instance.local !== null)?.local ?? null;
  const waiting = moving.find((instance) => instance.local !== null)?.local?.waiting;
  if (waiting?.reason === 'children-first' || waiting?.reason === 'parent-first') {
    return `${states.join(', ')}: ${waiting.detail}`;
  }
  if (local === null || local.progress === null) return states.join(', ');
  const {action, rid, step: at, steps, phase, detail} = local.progress;
  if (phase === 'settling') return `${states.join(', ')}: ${rid}: ${detail}`;
  const within = local.planBudgetMs === null ? '' : ` within ${formatWait(local.planBudgetMs)}`;
  return `${states.join(', ')}: ${action} ${rid} (${at}/${steps})${within}`;
}
