/**
 * Starts the postmaster with pg_ctl. The server comes up as a standby if `standby.signal` exists.
 */

import {stat} from 'node:fs/promises';
import {printable} from '../../../base/host/output.ts';
import {dataFile, hasFile, onDisk, settingOf, settingsFile} from './files.ts';
import {limitsToRaise} from './limits.ts';
import {findPostmaster, halt, recoveryOf, type Postmaster} from './postmaster.ts';
import {standbyOverrides} from './rules/settings.ts';
import {asPgFailure, Server, PgFailure} from './server.ts';
import {surround} from './surroundings.ts';
import {releaseTimelines} from './timeline-numbers.ts';
import {removeShortFiles} from './timelines.ts';

/** The command line setting that turns off `restore_command`. */
export const withoutArchive = 'restore_command=';
/** These settings send the cause of a failed start to the log file that ha reads, in English. */
const plainLog = ['logging_collector=off', 'log_destination=stderr', 'lc_messages=C'];

/**
 * How long one run of `restore_command` may take. `vacant` applies while there is no primary and
 * clients are waiting, and `following` applies otherwise.
 */
const restoreMsMax = {vacant: 5_000, following: 30_000} as const;
/** A standby that has waited this long for WAL will not start accepting connections by itself. */
const waitsForWalMs = 1_000;
/** After this time the start returns, and the probes monitor the rest of the standby's recovery. */
const replayMs = 60_000;

/**
 * Starts the server, with the settings in `asked` on its command line. It first removes any
 * truncated WAL segment that would end the replay too early (see timelines.ts).
 *
 * If a standby fails to start, this retries with higher limits, and then without `restore_command`.
 * If the log shows no cause for a failure, one more attempt with plain logging is made to find it.
 */
export async function launch(server: Server, asked: readonly string[] = []): Promise<Postmaster> {
  await Promise.all([removeShortFiles(server), releaseTimelines(server)]);
  let settings = asked;
  let started = await launchWith(server, settings);
  for (const remedy of [limitsToRaise, archiveBypass]) {
    if (!(started instanceof PgFailure)) return started;
    const more = await remedy(server).catch(() => []);
    if (more.length === 0) continue;
    server.context.log(`${started.message}; trying again with ${more.join(' ')}`);
    settings = [...settings, ...more];
    started = await launchWith(server, settings);
  }
  if (!(started instanceof PgFailure)) return started;
  if (!(started instanceof Unexplained)) throw started;
  const again = await launchWith(server, [...settings, ...plainLog]);
  if (again instanceof PgFailure) throw again;
  // The server must not keep running with log settings that the user does not expect.
  await halt(server);
  throw started;
}

/** A failed start for which the log shows no cause. */
class Unexplained extends PgFailure {}

/**
 * Returns the setting that turns off a standby's `restore_command`, if it has one. The archive may
 * hang, or may contain a timeline that has diverged from this replica.
 */
async function archiveBypass(server: Server): Promise<readonly string[]> {
  if (!(await hasFile(server, 'standby.signal'))) return [];
  return (await settingOf(server, 'restore_command')) === '' ? [] : [withoutArchive];
}

/**
 * Makes one attempt to start the server. Returns a failure if a retry might help, and otherwise
 * throws it.
 */
async function launchWith(
  server: Server,
  settings: readonly string[],
): Promise<Postmaster | PgFailure> {
  const {host, resource, context} = server;
  const {logFile, options: usual, how} = await surround(server);
  const [isStandby, hasTrigger, log] = await Promise.all([
    hasFile(server, 'standby.signal'),
    supportsTriggerFile(server),
    onDisk(`stat ${logFile}`, () => stat(logFile)),
  ]);
  const own = [
    `config_file=${settingsFile(server)}`,
    ...(isStandby ? standbyOverrides(hasTrigger) : []),
  ];
  const options = [...own, ...settings].map((one) => `-c ${one}`).join(' ');
  const seconds = String(Math.ceil(server.remainingMs / 1_000));
  const words = ['-sw', '-D', resource.data, '-l', logFile, '-t', seconds, '-o', options];
  // pg_ctl waits until the server accepts connections. It can be aborted without affecting the
  // server.
  const stopWaiting = new AbortController();
  const signal = AbortSignal.any([context.signal, stopWaiting.signal]);
  const starter = new Server({host, resource, context: {...context, signal}}, server.memory);
  const started = starter
    .program('pg_ctl', ['start', ...usual, ...words], {...how, action: 'start'})
    .catch(asPgFailure)
    .finally(() => stopWaiting.abort());
  const first = await Promise.race([
    started,
    isStandby ? watchStartup(starter).catch(() => started) : started,
  ]);
  stopWaiting.abort();
  await started;
  if (first === hangs) {
    await halt(server);
    return new PgFailure('exited', 'PostgreSQL does not start: its restore_command hangs');
  }
  // In version 18, pg_ctl reports success if a previously shut down standby exits immediately.
  const ended = new PgFailure('exited', 'it has ended');
  const end = first instanceof PgFailure ? first : ((await findPostmaster(server)) ?? ended);
  if (!(end instanceof PgFailure)) return end;
  if (end.code !== 'exited') throw end;
  return failureIn(server, logFile, log?.size ?? 0, end);
}

/**
 * The results of `watchStartup`: `restore_command` hangs, or the standby runs but does not accept
 * connections yet (`closed`).
 */
const hangs = Symbol('hangs');
const closed = Symbol('closed');

/**
 * Watches a starting standby, and resolves when it is pointless to keep waiting for it to accept
 * connections.
 */
async function watchStartup(server: Server): Promise<typeof hangs | typeof closed> {
  const isStuck = restoreWatch(server);
  const sinceMs = performance.now();
  let lastReplayingMs = sinceMs;
  let isHanging = false;
  const isFinished = await server.until(Infinity, async () => {
    const here = await findPostmaster(server);
    if (here === null) return false;
    const {isWaiting, restorer} = await recoveryOf(here);
    if (!isWaiting) lastReplayingMs = performance.now();
    isHanging = isStuck(restorer);
    const nowMs = performance.now();
    return isHanging || nowMs - lastReplayingMs >= waitsForWalMs || nowMs - sinceMs >= replayMs;
  });
  if (!isFinished) throw new PgFailure('timed-out', 'PostgreSQL does not start in time');
  return isHanging ? hangs : closed;
}

/**
 * Returns a function that detects a hanging `restore_command`. Call it repeatedly with the PID of
 * the current command, and it returns true once one process has run for too long.
 */
export function restoreWatch({remotePrimary}: Server): (restorer: number | null) => boolean {
  let seen = {restorer: null as number | null, sinceMs: 0};
  return (restorer) => {
    if (restorer !== seen.restorer) seen = {restorer, sinceMs: performance.now()};
    const limitMs = restoreMsMax[remotePrimary === null ? 'vacant' : 'following'];
    return restorer !== null && performance.now() - seen.sinceMs >= limitMs;
  };
}

/** Returns true if this version has the setting `promote_trigger_file`. */
async function supportsTriggerFile(server: Server): Promise<boolean> {
  return Number.parseInt((await dataFile(server, 'PG_VERSION')) ?? '', 10) < 16;
}

/** Finds the cause of a failed start in the part of the log that this start has written. */
async function failureIn(
  server: Server,
  logFile: string,
  fromByte: number,
  {code, message}: PgFailure,
): Promise<PgFailure> {
  const script = 'tail -c "+$2" "$1" | tail -n 200';
  const log = await server
    .run(['sh', '-c', script, 'sh', logFile, `${fromByte + 1}`])
    .catch(() => '');
  // Clients that connected too early also cause FATAL lines, which are skipped.
  const cause = log.match(/(?:FATAL|PANIC): (?!.*the database system is ).*/g)?.at(-1);
  const text = `PostgreSQL does not start: ${printable(cause ?? message, 300)}; see ${logFile}`;
  return cause === undefined ? new Unexplained(code, text) : new PgFailure(code, text);
}
