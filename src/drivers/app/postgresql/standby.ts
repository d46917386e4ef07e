/**
 * Keeps the PostgreSQL standby on this node following the current primary.
 *
 * The primary can move to another node at any time, so the periodic health check (the *probe*) of a
 * standby runs `follow` in the background. It takes these steps:
 * 1. It queries the primary, and gives up for now if that server accepts no writes or does not
 *    match the local data (`identityMismatch`).
 * 2. It checks whether the standby needs a rewind or a new clone. If so, it only notes that in
 *    `memory.pendingRepair`, and the next start performs it.
 * 3. It removes the *primary marker* (`own.mark`), which shows that the local data was last used by
 *    a primary.
 * 4. It creates this node's replication slot on the primary, if the slot is missing.
 * 5. It writes the settings that point to the primary, and reloads the server if they have changed
 *    or no WAL is being received.
 * 6. It records the replication lag, and runs the standby's periodic upkeep.
 *
 * For example, after a switchover from node1 to node2, node1 restarts as a standby. Its next probe
 * finds that node2 accepts writes, makes sure that node1 has a slot there, and points
 * `primary_conninfo` at node2.
 *
 * `own` is the status of the local server, and `here` is its postmaster process. `leader` is the
 * primary's node. A *look* is the result of one status query, a *copy* is a replica, and to *fetch*
 * means to clone. `server.memory` holds what the daemon remembers between calls.
 */

import {allOf} from '../../../replica/record.ts';
import {endAdoption} from './adopt.ts';
import {writePgpass, removeMark, writeSettings} from './files.ts';
import {repairOfLoss} from './lost-files.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {
  isQueriedStatus,
  replicaRepairFor,
  type PgReplicaStatus,
  type ReplicaRepair,
} from './rules/following.ts';
import {
  isSyncStandby,
  standbyOf,
  identityMismatch,
  streamsTo,
  type PgStatus,
} from './rules/status.ts';
import {slotOf} from './rules/settings.ts';
import {asPgFailure, type Server} from './server.ts';
import {streamAddress} from './stream.ts';
import {maintainStandby, noteSenderTimeout} from './upkeep.ts';

/** How long a check waits for a promotion, for a connection, or for the last bytes of WAL. */
const briefWaitMs = 1_000;
/** A standby that can reach the primary but does not advance for this long counts as damaged. */
const stuckMs = 60_000;

/**
 * Starts `follow` in the background, unless it is already running. The probe does not wait for it,
 * because a query to a primary that has lost power would block.
 */
export function followInBackground(server: Server, here: Postmaster, own: PgReplicaStatus): void {
  const {run, runningActions} = server.memory;
  if (server.remotePrimary === null || runningActions > 0) return;
  run.following ??= follow(server.forBackground(server.resource.probeMs), here, own)
    // The readiness check runs the same queries, and reports any failure.
    .catch(() => (run.lagBytes = null))
    .finally(() => (run.following = null));
}

/**
 * Points the standby at the current primary, and maintains its slots. If the standby needs a rewind
 * or a new clone, this only records that, and the next probe reports the instance as broken.
 */
async function follow(server: Server, here: Postmaster, own: PgReplicaStatus): Promise<void> {
  const {memory, node} = server;
  const leader = server.remotePrimary!;
  // If the password cannot be read, the `pgpass` file that was written earlier may still work.
  await writePgpass(server).catch(asPgFailure);
  const primary = await pollPrimary(server, ({writes}) => writes);
  if (!primary.writes || identityMismatch(own, primary, leader) !== null) return;
  server.throwIfCancelled();
  memory.pendingRepair =
    replicaRepairFor(own, primary, server.context.roles?.held) ??
    repairIfStuck(server, own, primary) ??
    (isQueriedStatus(own) ? await repairOfLoss(server, here) : null);
  if (memory.pendingRepair !== null) return;
  // A former primary loses its primary marker before it receives any WAL from the new one.
  if (own.mark !== null) await removeMark(server);
  const hasSlot = typeof primary.slots[slotOf(node)] === 'number';
  if (!hasSlot) await server.sql(leader, renewSlots([node]));
  if (isQueriedStatus(own)) await noteSenderTimeout(server, here);
  const via = await streamAddress(server, own, primary);
  // `awaited` is the list of synchronous standbys, which takes effect only after a promotion.
  const isNew = writeSettings(server, {awaited: allOf(server.others), follows: leader, via});
  if (isNew || !own.receives) reload(here);
  await recordLagAndCheckSync(
    server,
    own,
    isNew ? await pollPrimary(server, (one) => streamsTo(one, node)) : primary,
  );
  if (isQueriedStatus(own)) await maintainStandby(server, here, own, primary);
}

/** Polls the primary until `isWanted` is true or the time is up, and returns its last status. */
async function pollPrimary(
  server: Server,
  isWanted: (look: PgStatus) => boolean,
): Promise<PgStatus> {
  let look: PgStatus | undefined;
  await server.until(briefWaitMs, async () =>
    isWanted((look = await server.look(server.remotePrimary!))),
  );
  return look!;
}

/** Asks for a new clone if the standby has been behind without advancing for `stuckMs`. */
function repairIfStuck(
  {memory: {run}}: Server,
  own: PgReplicaStatus,
  primary: PgStatus,
): ReplicaRepair | null {
  const {position} = own;
  // The clock runs only once the standby has replayed its local WAL and asked for more
  // (`hasAsked`).
  if (own.isPaused || !own.hasAsked || position >= primary.position) run.stuck = null;
  else if (run.stuck?.position !== position) run.stuck = {position, sinceMs: performance.now()};
  if (!run.stuck || performance.now() - run.stuck.sinceMs < stuckMs) return null;
  const why = 'this standby is connected to the primary, but does not catch up';
  return {method: 'fetch', surplus: 'none', why};
}

/**
 * Records the replication lag. Returns true if this standby has caught up and is synchronous. A
 * standby that is meant to be asynchronous only needs to have caught up. If the result is true
 * for a standby that was set up without ha, this also completes its adoption (adopt.ts).
 */
export async function recordLagAndCheckSync(
  server: Server,
  own: PgReplicaStatus,
  primary: PgStatus,
): Promise<boolean> {
  const {memory, node} = server;
  const follows = (look: PgStatus, position = 0): boolean =>
    server.isAsyncStandby ? streamsTo(look, node, position) : isSyncStandby(look, node, position);
  // The primary keeps writing, so the test is whether the standby soon reaches this position.
  const hasAll = (look: PgStatus): boolean => look.writes && follows(look, primary.position);
  const isInSync =
    hasAll(primary) || (follows(primary) && hasAll(await pollPrimary(server, hasAll)));
  server.throwIfCancelled();
  const position = standbyOf(primary, node)?.position ?? own.position;
  memory.run.lagBytes = isInSync ? 0 : Math.max(0, primary.position - position);
  if (isInSync) await endAdoption(server);
  return isInSync;
}
