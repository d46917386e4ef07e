/**
 * Adds a planned move or restart to `engine.preparing`. A command waits there before it stops
 * anything, so that the service is down only briefly. In the phase `readiness`, the other nodes
 * check whether they could start it. In the phase `databases`, its standbys catch up and its
 * connection poolers are paused.
 */

import type {Engine, Preparation} from '../../state/state.ts';

/** A command, and the client that waits for it. */
export type Move = Pick<Preparation, 'id' | 'actor' | 'command'>;

/**
 * Begins one phase. `pausing` lists the services whose databases are prepared in it.
 * `tendPlannedMoves` continues the command when the phase has ended.
 */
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
