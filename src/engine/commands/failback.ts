/**
 * Moves a service back to its preferred node when an automatic failback is due. As with `ha
 * switch`, the target node first checks its readiness again, and only then is the service stopped.
 *
 * service/failback.ts decides when a failback is due, and `decideFailback` updates that decision.
 * It is stored in `failback.status`, as the target node (`to`) and the time (`dueMs`).
 */

import type {NodeName} from '../../base/common/ids.ts';
import {moveAway} from '../service/companions.ts';
import {failbackTriesMax, decideFailback, noteFailback} from '../service/failback.ts';
import {chooseTarget} from '../service/hand-over.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import type {Command} from '../../state/commands.ts';
import {pauseObstacles} from './pause-poolers.ts';
import {beginMovePreparation} from './prepare-move.ts';

const actor = 'understudy';
/** No failback begins while this many moves are waiting for a readiness check. */
const waitingMax = 8;

/** Returns the node to which the service should fail back now, or null. */
function dueTarget({nowMs}: Engine, {state, failback: {status}}: ServiceRuntime): NodeName | null {
  return state === 'STARTED' && status !== null && (status.dueMs ?? Infinity) <= nowMs
    ? status.to
    : null;
}

/**
 * Requests a readiness check for each failback that is due. Called at each heartbeat. A service
 * that is already waiting for the checks of another move (`ready.asks`) is skipped.
 */
export function beginFailbacks(engine: Engine): void {
  for (const service of engine.services) {
    if (engine.isDryRun || engine.preparing.length >= waitingMax) return;
    if (dueTarget(engine, service) === null || service.ready.asks) continue;
    decideFailback(engine, service);
    const to = dueTarget(engine, service);
    if (to === null) continue;
    beginMovePreparation(engine, {
      id: null,
      actor,
      command: {verb: 'switch', service: service.config.name, to},
    });
  }
}

/**
 * Carries out the failback after the wait for the readiness check. All conditions are tested again,
 * because they may have changed during the wait.
 */
export function failBack(engine: Engine, command: Command & {readonly verb: 'switch'}): void {
  const service = engine.byName.get(command.service);
  const {to} = command;
  if (service === undefined || to === null) return;
  const {failback, config} = service;
  decideFailback(engine, service);
  markDirty(engine, service);
  if (dueTarget(engine, service) !== to) return;
  // `chooseTarget` returns the node's index if it accepts the move, and otherwise the refusal.
  const target = chooseTarget(engine, service, to, 'ready');
  const [refusal] = typeof target === 'number' ? pauseObstacles(engine, service) : [target.text];
  if (refusal !== undefined) {
    noteFailback(service, refusal);
    return notice(engine, 'warning', service, cause('move-refused', refusal));
  }
  // `candidate.sinceMs` is since when the target has been ready without interruption.
  const readyMs = Math.round(engine.nowMs - failback.candidate!.sinceMs);
  noteFailback(service, null);
  persistChanged(engine, service);
  const again = failback.tries === 1 ? '' : ` (try ${failback.tries} of ${failbackTriesMax})`;
  const why = cause('failback', `moving the service back to ${to}, which is ready${again}`);
  const data = {command, actor, readyMs, tries: failback.tries};
  record(engine, {kind: 'command', service: config.name, cause: why, data});
  moveAway(engine, service, {to, why, order: null});
}
