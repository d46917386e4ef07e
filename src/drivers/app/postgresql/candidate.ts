/** Looks at all copies while there is no primary, and brings this one level with the furthest. */

import {allOf} from '../../../base/common/copy-record.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import {isAdopted} from './adopt.ts';
import {ownCopy} from './disk.ts';
import {writeSettings} from './files.ts';
import {reload, type Postmaster} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {isOpen, type Copy} from './rules/following.ts';
import {sourceFor, type Candidate} from './rules/promotion.ts';
import {asTrouble, Trouble, type Server} from './server.ts';

/** A primary that is silent, but still writes, sends the rest by itself within this time. */
const arrivesMs = 200;
/** A server that has just started replays the end of its own WAL within this time. */
const settlesMs = 500;
/** The next check goes on with a longer fetch. */
const fetchMs = 3_000;

/** `here` is null for a copy that rests. */
export async function candidateOf(server: Server, here: Postmaster | null): Promise<Candidate> {
  const {node, context, lastRun} = server;
  const living = (context.roles?.living ?? []).filter((one) => one !== node);
  const answers = living.map(async (name) => {
    const look = await server.look(name).catch(asTrouble);
    return look instanceof Trouble ? [] : [[name, look] as const];
  });
  const [own, ...others] = await Promise.all([settledLook(server, here), ...answers]);
  const found = {
    node,
    nodes: context.service.nodes,
    own,
    others: new Map(others.flat()),
    record: context.roles?.record?.isBlank === true ? undefined : context.roles?.record,
    hasRun: lastRun !== null,
    isAdopted: own.mark === null && (await isAdopted(server)),
  };
  const source = sourceFor(found);
  if (source === undefined || here === null) return whole(found);
  await fetchRest(server, here, source, found).catch(asTrouble);
  return whole({...found, own: await ownCopy(server, here)});
}

function whole(candidate: Candidate): Candidate {
  if (isOpen(candidate.own) || candidate.own.isSettled) return candidate;
  throw new Trouble('outdated', 'this copy is not consistent yet: it needs WAL from a primary');
}

async function settledLook(server: Server, here: Postmaster | null): Promise<Copy> {
  let own: Copy | undefined;
  await server.until(
    settlesMs,
    async () => (own = await ownCopy(server, here)).isSettled || own.writes,
  );
  return own!;
}

async function fetchRest(
  server: Server,
  here: Postmaster,
  source: NodeName,
  {others}: Candidate,
): Promise<void> {
  const {position, timeline} = others.get(source)!;
  const isLevel = async (): Promise<boolean> => {
    const own = await ownCopy(server, here);
    return own.position >= position && own.timeline >= timeline;
  };
  if (await server.until(arrivesMs, isLevel)) return;
  await server.sql(source, renewSlots([server.node]));
  writeSettings(server, {awaited: allOf(server.others), follows: source});
  reload(here);
  await server.until(fetchMs, isLevel);
}
