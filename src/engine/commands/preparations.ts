/** Adds a planned move or restart to `engine.preparing`, where it waits before it stops anything. */

import type {Engine, Preparation} from '../../state/state.ts';

/** A command, and the client that waits for it. */
export type Move = Pick<Preparation, 'id' | 'actor' | 'command'>;

/** Begins one phase of the wait. `tendPlannedMoves` continues the command when it has ended. */
export function beginPhase(
  engine: Engine,
  move: Move,
  phase: Preparation['phase'],
  pausing: Preparation['pausing'] = [],
): void {
  const {nowMs, preparing} = engine;
  const progress = {sinceMs: nowMs, changedMs: nowMs, waiting: '', shown: ''};
  engine.preparing = [...preparing, {...move, ...progress, phase, pausing}];
}
