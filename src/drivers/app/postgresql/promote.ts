/** Makes a standby the primary, and ends a primary. Clients wait for each step of these. */

import {allOf} from '../../../base/common/copy-record.ts';
import {isLeftAlone} from './adopt.ts';
import {candidateOf} from './candidate.ts';
import {hasFile, isNewcomer, signalStandby, writeMark, writeSettings} from './files.ts';
import {findPostmaster, halt, launch, reload, running, type Postmaster} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {doubtAbout} from './rules/promotion.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {foreignText} from './start.ts';

/** pg_promote() itself looks only every 100 ms. */
const untilPromoted =
  'do $$ begin while pg_is_in_recovery() loop perform pg_sleep(0.005); end loop; end $$';
/** How long a checkpoint may delay a stop. */
const checkpointMs = 10_000;

export async function promote(server: Server): Promise<string> {
  const {context, memory} = server;
  const here = await running(server);
  if (!here.isOurs) throw new Trouble('busy', foreignText);
  const candidate = await candidateOf(server, here);
  const {own} = candidate;
  if (own.writes) return 'PostgreSQL writes already';
  const doubt = doubtAbout(candidate);
  if (doubt !== null && (doubt.code !== 'outdated' || context.forced !== true)) {
    throw new Trouble(doubt.code, doubt.detail);
  }
  const gone: readonly string[] = [...(context.gone ?? []), ...(context.roles?.out ?? [])];
  // A restart in place may come while the record changes. The next probe relaxes this.
  const awaited = context.record ?? allOf(server.others);
  const epoch = Math.max(1, context.epoch);
  server.isTouched = true;
  await writeMark(server, {
    epoch,
    timeline: own.mark?.timeline || own.timeline + 1,
    isAlone: awaited.acks === 0 || own.mark?.isAlone === true,
    isForced: context.forced === true || own.mark?.isForced === true,
  });
  writeSettings(server, {awaited, isPromoting: true});
  reload(here);
  memory.isPromoting = true;
  memory.mending = null;
  // Slots that are made BEFORE the promotion keep the WAL that the other copies need.
  const commands = [...renewSlots(server.others), 'select pg_promote(false)', untilPromoted];
  await server.sql(here, commands, {action: 'start', withinMs: Infinity});
  memory.isPromoting = false;
  if (own.isRaised && gone.length === 0) {
    // Only a start as the primary lowers a limit. A takeover does not wait for that.
    await halt(server);
    await launch(server);
  }
  return `PostgreSQL writes${doubt === null ? '' : `, although ${doubt.detail}`}`;
}

/** A primary can only end. It returns as a standby while the next one is promoted. */
export async function demote(server: Server): Promise<string> {
  const here = await findPostmaster(server);
  if (here === null) return 'PostgreSQL does not run';
  if (await isStandby(server, here)) return 'PostgreSQL is a standby';
  // Clients still work during this checkpoint, and the one of the stop has little left to write.
  const withinMs = Math.min(checkpointMs, server.restMs / 8);
  await server.sql(here, ['checkpoint'], {withinMs}).catch(asTrouble);
  return stopInstance(server);
}

async function isStandby(server: Server, here: Postmaster): Promise<boolean> {
  if (!(await seemsStandby(server))) return false;
  const own = await server.look(here).catch(asTrouble);
  return own instanceof Trouble || !own.writes;
}

/** What the files say. An order to promote can not be taken back. */
export async function seemsStandby(server: Server): Promise<boolean> {
  if (server.memory.isPromoting || (await hasFile(server, 'promote'))) return false;
  return hasFile(server, 'standby.signal');
}

export async function stopInstance(server: Server): Promise<string> {
  const here = await findPostmaster(server);
  const isNew = await isNewcomer(server);
  if (here?.isOurs === false && (await isLeftAlone(server))) throw new Trouble('busy', foreignText);
  await halt(server);
  // A broken disk must not fail the stop. The next start sets the signal too.
  if (!isNew) await signalStandby(server).catch(asTrouble);
  return 'PostgreSQL has ended';
}
