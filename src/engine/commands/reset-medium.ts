/**
 * Handles `ha hb --reset MEDIUM`, which makes this node treat a heartbeat disk, bucket or witness
 * as new. An operator runs it after repairing a medium that was disqualified as unreliable, or
 * before attaching one that was restored from a backup or a replica.
 */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {answer, reply} from '../../state/emit.ts';
import type {Engine} from '../../state/state.ts';
import type {CommandSender} from '../../state/commands.ts';
import {breakHistory} from '../stores/history.ts';

/**
 * Clears this node's objections to the medium `id`, and forgets what it has verified about it. The
 * medium must then be verified with each peer again before this node relies on it.
 */
export function resetMedium(engine: Engine, id: string, asked: CommandSender): void {
  const trust = engine.trust.get(id);
  if (trust === undefined) {
    const known = [...engine.trust.keys()].join(', ') || 'none';
    const text = `${id} is not a shared disk, bucket or witness. This cluster has: ${known}`;
    return reply(engine, asked.id, answer(exitCodes.noSuch, text));
  }
  // `replaced` is set if the medium may no longer be the one that the peers use.
  trust.disqualified = trust.replaced = null;
  breakHistory(engine, trust, `${asked.actor} has reset it`);
  engine.announce = true;
  const text = `${engine.node} treats ${id} as new, and relies on it again once it is verified`;
  reply(engine, asked.id, answer(exitCodes.done, text));
}
