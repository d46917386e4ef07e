/** Chooses the address from which a standby streams WAL. Every change restarts the WAL receiver. */

import {readSettings} from './files.ts';
import type {PgReplicaStatus} from './rules/following.ts';
import {standbyOf, type PgStatus} from './rules/status.ts';
import {slotOf, sourceIn} from './rules/settings.ts';
import type {Server} from './server.ts';

/**
 * Returns the address for `primary_conninfo`, and keeps the current one for as long as it works. If
 * the address changes, this also terminates the standby's old connection on the primary. `own` is
 * the status of the local standby, and `primary` that of the current primary.
 */
export async function streamAddress(
  server: Server,
  own: PgReplicaStatus,
  primary: PgStatus,
): Promise<string> {
  const leader = server.remotePrimary!;
  const route = server.routeTo(leader);
  // `present` is the address in the settings now, and is null if they do not follow this primary.
  // `best` is the address that ha would choose now.
  const present = sourceIn(readSettings(server), server, leader);
  const best = server.hostOf(leader);
  if (present === null) return best;
  const isConnected = standbyOf(primary, server.node) !== undefined;
  if (isConnected && own.receives && route.mayKeep(present)) return present;
  // The standby is not connected although it uses the best address, so make the next login test
  // again at which address replication is allowed.
  if (present === best && !isConnected) route.doubt();
  if (present === best) return best;
  server.context.log(`the WAL of ${leader} now comes from ${best}, and not from ${present}`);
  // The WAL sender on the failed network would otherwise hold the slot until `wal_sender_timeout`.
  await server.sql(leader, [
    `select pg_terminate_backend(active_pid) from pg_replication_slots
      where slot_name = '${slotOf(server.node)}' and active`,
  ]);
  return best;
}
