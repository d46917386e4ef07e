/**
 * Collects the status of all replicas while there is no primary, and lets the local standby catch
 * up with the most advanced one. rules/promotion.ts then decides whether it may be promoted.
 */

import {allOf} from '../../../replica/record.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {isAdoptionPending} from './adopt.ts';
import {localReplicaStatus, replicaStatusFromFiles} from './disk.ts';
import {isRestoredBackup, writeSettings} from './files.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {lacksConfirmed} from './rules/confirmed.ts';
import {isQueriedStatus, type PgReplicaStatus} from './rules/following.ts';
import {catchUpSource, type Candidate} from './rules/promotion.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

/** A primary that sends no heartbeats but still runs streams the missing WAL within this time. */
const arrivesMs = 200;
/** A server that has just started replays the rest of its local WAL within this time. */
const settlesMs = 500;
/** How long one call waits for the standby to catch up. The next check continues from there. */
const fetchMs = 3_000;

/**
 * Returns the facts for a promotion decision. If another replica has more WAL, the local standby is
 * first made to stream from it. `here` is the local postmaster, or null if the local server was
 * left shut down.
 */
export async function candidateOf(server: Server, here: Postmaster | null): Promise<Candidate> {
  const {node, context, lastRun} = server;
  // A running standby that has every commit need not wait for the answer of one that is not named.
  // A forced start asks all nodes, because it must choose a timeline that none of them has used.
  const isNamed = here !== null && context.roles?.record?.copies.includes(node) === true;
  const isNeeded = (name: NodeName): boolean =>
    !isNamed || context.forced === true || !server.isUnnamed(name);
  const living = (context.roles?.living ?? []).filter((one) => one !== node && isNeeded(one));
  const answers = living.map(async (name) => {
    const look = await server.look(name).catch(asPgFailure);
    return look instanceof PgFailure ? [] : [[name, look] as const];
  });
  const [own, ...others] = await Promise.all([settledStatus(server, here), ...answers]);
  const found = {
    node,
    nodes: context.service.nodes,
    own,
    others: new Map(others.flat()),
    // The replication record names the last primary and its synchronous standbys. A blank one
    // remains from a failed first start, which wrote nothing, so it is ignored.
    record: context.roles?.record?.isBlank === true ? undefined : context.roles?.record,
    hasRun: lastRun !== null,
    // Only a standby can be adopted from outside of ha. `mark` is set on a former primary.
    isAdopted: own.mark === null && (await isAdoptionPending(server)),
    isBackup: own.mark !== null && (await isRestoredBackup(server)),
  };
  const source = catchUpSource(found);
  if (source === undefined || here === null) return withMissed(server, requireConsistent(found));
  await catchUpFrom(server, here, source, found).catch(asPgFailure);
  const caughtUp = await localReplicaStatus(server, here);
  return withMissed(server, requireConsistent({...found, own: caughtUp}));
}

/** Adds the last confirmed position to the candidate if the local replica lacks it. */
async function withMissed(server: Server, candidate: Candidate): Promise<Candidate> {
  const {own} = candidate;
  const missed = server.context.roles?.confirmed;
  if (missed === undefined || own.writes || !lacksConfirmed(own, missed)) return candidate;
  // A standby that has been restarted reports only what it has replayed, so its files decide.
  const stored = isQueriedStatus(own) ? await replicaStatusFromFiles(server) : own;
  return lacksConfirmed(stored, missed) ? {...candidate, missed} : candidate;
}

/** Returns the candidate, or throws if the local replica has not reached a consistent state. */
function requireConsistent(candidate: Candidate): Candidate {
  if (isQueriedStatus(candidate.own) || candidate.own.isSettled) return candidate;
  throw new PgFailure(
    'outdated',
    'this standby is not consistent yet, and needs WAL from a primary',
  );
}

/** Returns the local status, after waiting briefly for the replay of the local WAL to finish. */
async function settledStatus(server: Server, here: Postmaster | null): Promise<PgReplicaStatus> {
  let own: PgReplicaStatus | undefined;
  await server.until(
    settlesMs,
    async () => (own = await localReplicaStatus(server, here)).isSettled || own.writes,
  );
  return own!;
}

/** Streams the missing WAL from `source`, unless it arrives by itself. */
async function catchUpFrom(
  server: Server,
  here: Postmaster,
  source: NodeName,
  {others}: Candidate,
): Promise<void> {
  const {position, timeline} = others.get(source)!;
  const hasCaughtUp = async (): Promise<boolean> => {
    const own = await localReplicaStatus(server, here);
    return own.position >= position && own.timeline >= timeline;
  };
  if (await server.until(arrivesMs, hasCaughtUp)) return;
  // Make sure that `source` has a replication slot for this node, and then follow `source`.
  await server.sql(source, renewSlots([server.node]));
  writeSettings(server, {awaited: allOf(server.others), follows: source});
  reload(here);
  await server.until(fetchMs, hasCaughtUp);
}
