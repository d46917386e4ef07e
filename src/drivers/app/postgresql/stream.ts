/** The address at which a standby gets the WAL. Each change of it restarts the stream. */

import {readSettings} from './files.ts';
import type {Copy} from './rules/following.ts';
import {standbyOf, type Look} from './rules/look.ts';
import {slotOf, sourceIn} from './rules/settings.ts';
import type {Server} from './server.ts';

/** It stays while it serves. `primary` is a look at the leader. */
export async function streamAddress(server: Server, own: Copy, primary: Look): Promise<string> {
  const leader = server.leader!;
  const route = server.routeTo(leader);
  const present = sourceIn(readSettings(server), server, leader);
  const best = server.hostOf(leader);
  if (present === null) return best;
  const isListed = standbyOf(primary, server.node) !== undefined;
  if (isListed && own.receives && route.mayKeep(present)) return present;
  if (present === best && !isListed) route.doubt();
  if (present === best) return best;
  server.context.log(`the WAL of ${leader} now comes from ${best}, and not from ${present}`);
  // The sender on the lost network would hold the slot until `wal_sender_timeout`.
  await server.sql(leader, [
    `select pg_terminate_backend(active_pid) from pg_replication_slots
      where slot_name = '${slotOf(server.node)}' and active`,
  ]);
  return best;
}
