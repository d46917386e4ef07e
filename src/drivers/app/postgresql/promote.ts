/** Makes a copy the primary, and ends a primary. Clients wait for each step of these. */

import {allOf} from '../../../base/common/copy-record.ts';
import {isLeftAlone} from './adopt.ts';
import {candidateOf} from './candidate.ts';
import {rests} from './disk.ts';
import {
  hasFile,
  isNewcomer,
  seemsStandby,
  signalStandby,
  writeMark,
  writeSettings,
} from './files.ts';
import {launch, restoreWatch, withoutArchive} from './launch.ts';
import {findPostmaster, halt, recoveryOf, reload, running, type Postmaster} from './postmaster.ts';
import {renewSlots} from './replication.ts';
import {isOpen, type Copy} from './rules/following.ts';
import {doubtAbout, keepsTimeline} from './rules/promotion.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {foreignText} from './start.ts';
import {shortFiles} from './timelines.ts';

/** How long a checkpoint may delay a stop. */
const checkpointMs = 10_000;
/** A promotion that takes longer may be held up. */
const usualMs = 250;
/** The replay would wait for them as long as the user's settings say, which may be for ever. */
const endReaders = `select pg_terminate_backend(pid) from pg_stat_activity
  where backend_type = 'client backend' and state <> 'idle' and pid <> pg_backend_pid()
    and exists(select from pg_stat_activity where backend_type = 'startup'
      and (wait_event_type in ('Lock', 'BufferPin') or wait_event like 'RecoveryConflict%'))`;
/** A promotion waits for it, and it may wait for a primary that has lost its power. */
const endSlotSync = `select pg_terminate_backend(pid) from pg_stat_activity
  where backend_type = 'slotsync worker'`;

export async function promote(server: Server): Promise<string> {
  const {context, memory} = server;
  const here = rests(server) ? await findPostmaster(server) : await running(server);
  if (here?.isOurs === false) throw new Trouble('busy', foreignText);
  const candidate = await candidateOf(server, here);
  const {own} = candidate;
  if (own.writes) return 'PostgreSQL writes already';
  const doubt = doubtAbout(candidate);
  const isForced = context.forced === true;
  if (doubt !== null && (doubt.code !== 'outdated' || !isForced)) {
    throw new Trouble(doubt.code, doubt.detail);
  }
  const gone: readonly string[] = [...(context.gone ?? []), ...(context.roles?.out ?? [])];
  const goesOn = here === null && keepsTimeline(candidate, isForced && gone.length > 0);
  // A restart in place may come while the record changes. The next probe relaxes this.
  const awaited = context.record ?? allOf(server.others);
  server.isTouched = true;
  memory.resting = memory.mending = null;
  await writeMark(server, {
    epoch: Math.max(1, context.epoch),
    timeline: own.mark?.timeline || (goesOn ? 0 : own.timeline + 1),
    isAlone: awaited.acks === 0 || own.mark?.isAlone === true,
    isForced: isForced || own.mark?.isForced === true,
  });
  writeSettings(server, {awaited, ...(!goesOn && {isPromoting: true})});
  if (goesOn) await goOn(server);
  else await endRecovery(server, here ?? (await launch(server)), own);
  if (isOpen(own) && own.isRaised && gone.length === 0) {
    // Only a start as the primary lowers a limit. A takeover does not wait for that.
    await halt(server);
    await launch(server);
  }
  return `PostgreSQL writes${doubt === null ? '' : `, although ${doubt.detail}`}`;
}

async function goOn(server: Server): Promise<void> {
  const signals = ['standby', 'recovery'].map((one) => `${server.resource.data}/${one}.signal`);
  await server.run(['rm', '-f', ...signals], {action: 'start'});
  await keepWal(server, await launch(server));
}

/** The slots keep the WAL that the other copies need. Each of them makes its own if this fails. */
async function keepWal(server: Server, here: Postmaster): Promise<void> {
  await server.sql(here, renewSlots(server.others)).catch(asTrouble);
}

async function endRecovery(server: Server, first: Postmaster, own: Copy): Promise<void> {
  let here = first;
  reload(here);
  // BEFORE the promotion, whose checkpoint removes WAL, if the server admits us.
  const [short] = await Promise.all([shortFiles(server), isOpen(own) && keepWal(server, here)]);
  if (short.length > 0) {
    await halt(server);
    here = await launch(server);
  }
  if (!(await promoted(server, here))) {
    server.context.log('restore_command hangs, so the promotion goes on without the archive');
    await halt(server);
    here = await launch(server, [withoutArchive]);
    await promoted(server, here);
  }
  if (!isOpen(own)) await keepWal(server, here);
}

/**
 * False if `restore_command` hangs. The order also ends a pause and a delay of the replay. No
 * statement waits for the end, because the replay could wait for that statement.
 */
async function promoted(server: Server, here: Postmaster): Promise<boolean> {
  const {memory, resource} = server;
  const isRecovering = (): Promise<boolean> => hasFile(server, 'standby.signal');
  memory.isPromoting = true;
  const order = ['sh', '-c', ': >"$1/promote" && kill -s USR1 "$2"', 'sh'];
  if (await isRecovering())
    await server.run([...order, resource.data, `${here.pid}`], {action: 'start'});
  const [sinceMs, isStuck] = [performance.now(), restoreWatch(server)];
  let hangs = false;
  const hasEnded = await server.until(Infinity, async () => {
    if ((await findPostmaster(server)) === null)
      throw new Trouble('exited', `PostgreSQL has ended in its promotion; see ${resource.logFile}`);
    if (!(await isRecovering())) return writes(server, here);
    if (performance.now() - sinceMs < usualMs) return false;
    await server.sql(here, [endReaders, endSlotSync]).catch(asTrouble);
    return (hangs = isStuck((await recoveryOf(here)).restorer));
  });
  if (!hasEnded) throw new Trouble('timed-out', 'the promotion does not end');
  memory.isPromoting = hangs;
  return !hangs;
}

async function writes(server: Server, here: Postmaster): Promise<boolean> {
  const answer = await server
    .sql(here, ['select 1 where not pg_is_in_recovery()'])
    .catch(asTrouble);
  // A login that is refused will not be admitted later either.
  if (answer instanceof Trouble && answer.state?.startsWith('28') === true) throw answer;
  return typeof answer === 'string' && answer.trim() === '1';
}

/** A primary can only end. It returns as a standby if another one is promoted. */
export async function demote(server: Server): Promise<string> {
  const here = await findPostmaster(server);
  if (here === null) return 'PostgreSQL does not run';
  if (await isStandby(server, here)) return 'PostgreSQL is a standby';
  // Clients still work during this checkpoint, and the one of the stop has little left to write.
  const withinMs = Math.min(checkpointMs, server.restMs / 8);
  if (!server.memory.isUseless) await server.sql(here, ['checkpoint'], {withinMs}).catch(asTrouble);
  return stopInstance(server);
}

async function isStandby(server: Server, here: Postmaster): Promise<boolean> {
  if (!(await seemsStandby(server))) return false;
  const own = await server.look(here).catch(asTrouble);
  return own instanceof Trouble || !own.writes;
}

export async function stopInstance(server: Server): Promise<string> {
  server.memory.resting = null;
  const here = await findPostmaster(server);
  const isNew = await isNewcomer(server);
  if (here?.isOurs === false && (await isLeftAlone(server))) throw new Trouble('busy', foreignText);
  await halt(server);
  // A broken disk must not fail the stop. The next start sets the signal too.
  if (!isNew) await signalStandby(server).catch(asTrouble);
  return 'PostgreSQL has ended';
}
