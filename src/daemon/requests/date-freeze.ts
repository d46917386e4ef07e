/**
 * A freeze request from a client gives only a duration. This module adds the user and the start and
 * end times. The times come from the daemon's clocks, because the client's clock could be wrong.
 */

import type {FreezeInfo} from '../../state/saved-state.ts';
import type {Command} from '../../state/commands.ts';
import type {BothClocks} from '../saved-state/facts-format.ts';

/**
 * Fills in the times of a freeze command, using this daemon's clocks. Returns any other command
 * unchanged.
 */
export function dateFreeze(command: Command, by: string, clocks: BothClocks): Command {
  if (!('freeze' in command)) return command;
  return {...command, freeze: date(command.freeze, by, clocks)};
}

function date(freeze: FreezeInfo, by: string, clocks: BothClocks): FreezeInfo {
  const {nowMs, wallMs} = clocks;
  const forMs = freeze.untilMs;
  return {
    by,
    why: freeze.why,
    since: new Date(wallMs).toISOString(),
    untilMs: forMs === null ? null : nowMs + forMs,
    until: forMs === null ? null : new Date(wallMs + forMs).toISOString(),
  };
}
