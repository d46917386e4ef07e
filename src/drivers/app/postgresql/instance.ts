/** The probe of the server, in either role. */

import type {ProbeOutcome} from '../../../failover/types.ts';
import {answer} from '../../kit/verdict.ts';
import {isNewcomer, readControl} from './files.ts';
import {findPostmaster, isOutdated, type Postmaster} from './postmaster.ts';
import {standbyOf, type Look} from './rules/look.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {followApart} from './standby.ts';
import {foreignText} from './start.ts';

/** A server that says nothing for so long hangs. A shorter silence may come from load. */
const silentMsMax = 20_000;

const broken = (detail: string): ProbeOutcome => ({
  ...answer('unknown', detail, 'degraded'),
  broken: true,
});

export async function probeInstance(server: Server): Promise<ProbeOutcome> {
  const {run} = server.memory;
  const seen = await probe(server).catch(asTrouble);
  // A refusal is an answer, as during the recovery from a crash. A restart would not help.
  const isSilent =
    seen instanceof Trouble &&
    !/FATAL: +(?!could not)/.test(seen.message) &&
    seen.code !== 'not-run';
  run.silentSinceMs = isSilent ? (run.silentSinceMs ?? performance.now()) : null;
  if (!(seen instanceof Trouble)) return seen;
  const hangs = performance.now() - (run.silentSinceMs ?? Infinity) >= silentMsMax;
  return hangs ? broken(seen.message) : answer('unknown', seen.message, seen.code);
}

async function probe(server: Server): Promise<ProbeOutcome> {
  const {memory, leader} = server;
  const {run} = memory;
  const here = await findPostmaster(server);
  if (here === null) return answer('down', memory.failure ?? 'PostgreSQL does not run');
  if (!here.isOurs)
    return (await isNewcomer(server))
      ? answer('unknown', foreignText, 'busy')
      : broken(foreignText);
  // Clients wait, and the promotion that comes next asks the server itself.
  const isNext = server.context.roles?.promoting === server.node && run.silentSinceMs === null;
  if (isNext) return answer('up', 'PostgreSQL runs');
  const own = await server.look(here);
  const pending = pendingRestart(here, own);
  const title = `PostgreSQL ${own.major}, timeline ${own.timeline}`;
  if (own.writes) {
    return {
      ...answer('up', `${title}, primary`),
      role: 'primary',
      replica: {...pending, ...commitsWait(server, own)},
    };
  }
  if (leader !== null && memory.mending !== null) return broken(memory.mending.why);
  if (own.isPaused) {
    const [low] =
      (await readControl(server)).limits.find(([name, least]) => own.limits[name]! < least) ?? [];
    if (low !== undefined) return broken(`${low} is lower than on the primary`);
  }
  // An action or another primary since the look has made it old.
  if (run === memory.run) followApart(server, here, own);
  const lag = typeof run.lagBytes === 'number' && {lagBytes: run.lagBytes};
  return {...answer('up', `${title}, standby`), role: 'standby', replica: {...pending, ...lag}};
}

function pendingRestart(here: Postmaster, own: Look): {pendingRestart: string} | null {
  const changed = [...(isOutdated(here) ? ['the program'] : []), ...own.pending];
  return changed.length === 0 ? null : {pendingRestart: `changed: ${changed.join(', ')}`};
}

/** Each commit waits for a moment. It counts if two probes find the same one. */
function commitsWait({memory: {run}, others}: Server, own: Look): {commitsWait: string} | null {
  const isSame = own.waitsSince !== null && own.waitsSince === run.waitsSince;
  run.waitsSince = own.waitsSince;
  if (!isSame) return null;
  const slow = others.filter(
    (node) =>
      own.names.includes(`"${node}"`) && (standbyOf(own, node)?.position ?? 0) < own.position,
  );
  return {commitsWait: `no confirmation comes from ${slow.join(', ') || 'a standby'}`};
}
