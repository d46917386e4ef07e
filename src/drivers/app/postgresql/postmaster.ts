/** Finds, inspects and stops the server's processes. */

import {exists} from '../../../base/host/process-facts.ts';
import {system} from '../../../base/os/system.ts';
import {dataFile, readControl, settingsFile} from './files.ts';
import {placeOf} from './rules/packages.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

export interface Postmaster {
  readonly pid: number;
  readonly port: number;
  /**
   * The directory of its first Unix socket, or the name of an abstract socket, which starts with
   * `@`.
   */
  readonly socket: string;
  /** One of the addresses on which it listens, or null if it only has a Unix socket. */
  readonly address: string | null;
  /** True if it was started with ha's generated configuration file. */
  readonly isOurs: boolean;
  readonly isStopping: boolean;
  /** True if a signal such as SIGSTOP has stopped the process. */
  readonly isPaused: boolean;
}

/**
 * How long to wait for a fast shutdown, which can hang, for example just after a crash. The more
 * forceful ways of stopping do not lose any commit either.
 */
const cleanStopMs = 30_000;
/** How long archiving may delay an ordinary stop, and a stop that is part of a switchover. */
const archiveMs = {stop: 10_000, move: 1_000} as const;
/** How long other programs that receive WAL may delay a shutdown, and how long listing them may. */
const consumerMs = {grace: 1_000, query: 500} as const;
/** How long to wait for an immediate shutdown. PostgreSQL itself kills its processes after 5 s. */
const quickStopMs = 7_000;

/**
 * Returns the postmaster that runs on the data directory, or null if there is none. It checks the
 * command line, because after a power cut the PID in the file may belong to another process.
 */
export async function findPostmaster(server: Server): Promise<Postmaster | null> {
  const lines = (await dataFile(server, 'postmaster.pid'))?.split('\n') ?? [];
  const [first = '', data, , port, folder = '', listens = '', , status = ''] = lines;
  if (!/^[1-9]\d{0,9}$/.test(first)) return null;
  const pid = Number(first);
  const facts = await system.processes.factsOf(pid);
  if (facts === null || !exists(facts)) return null;
  const words = (await system.processes.wordsOf(pid)) ?? [];
  if (!/(?:^|\/)post(?:gres|master)$/.test(words[0] ?? '')) return null;
  const named = words.includes('-D') ? (words[words.indexOf('-D') + 1] ?? '') : '';
  if (named.startsWith('/') && named.replace(/\/+$/, '') !== data) return null;
  const isOurs = words.includes(`config_file=${settingsFile(server)}`);
  const address = (listens === '*' ? 'localhost' : listens) || null;
  const isStopping = status.startsWith('stopping');
  const socket = placeOf(folder, server.resource.data);
  return {
    pid,
    port: Number(port),
    socket,
    address,
    isStopping,
    isPaused: facts.state === 'T',
    isOurs,
  };
}

export async function isAlive(pid: number): Promise<boolean> {
  const facts = await system.processes.factsOf(pid);
  return facts !== null && exists(facts);
}

/** Returns the postmaster, and throws if there is none. */
export async function running(server: Server): Promise<Postmaster> {
  const found = await findPostmaster(server);
  if (found === null) throw new PgFailure('absent', 'PostgreSQL does not run');
  return found;
}

/** Returns true if a package upgrade has replaced the running executable. */
export function isOutdated({pid}: Postmaster): boolean {
  return system.processes.exeOf(pid).endsWith(' (deleted)');
}

/**
 * Makes a server that ha has started reload its configuration. Commits may be waiting for the
 * reload, so this sends the signal directly instead of running pg_ctl.
 */
export function reload({pid}: Postmaster): void {
  process.kill(pid, 'SIGHUP');
}

export interface Recovery {
  /** True if the standby has replayed its local WAL, and is waiting for more. */
  readonly isWaiting: boolean;
  readonly receives: boolean;
  /** The PID of a running `restore_command`. */
  readonly restorer: number | null;
}

/** Derives a standby's recovery state from its process titles, which are never translated. */
export async function recoveryOf({pid}: Postmaster): Promise<Recovery> {
  const titles = await childTitles(pid);
  const [startup] = titles.find(([, text]) => / startup\b/.test(text)) ?? [];
  const [restorer = null] = startup === undefined ? [] : await system.processes.childrenOf(startup);
  const receives = titles.some(([, text]) => / walreceiver\b/.test(text));
  // A startup process that is replaying is either runnable or in disk wait, and not sleeping.
  const sleeps = startup !== undefined && (await system.processes.factsOf(startup))?.state === 'S';
  const isWaiting = restorer === null && (receives || sleeps);
  return {isWaiting, receives, restorer};
}

async function childTitles(pid: number): Promise<readonly (readonly [number, string])[]> {
  const titleOf = async (child: number) =>
    [child, (await system.processes.wordsOf(child))?.join(' ') ?? ''] as const;
  return Promise.all((await system.processes.childrenOf(pid)).map(titleOf));
}

/**
 * Stops the server, and throws if it does not exit. A clean shutdown is tried first, because it
 * sends all remaining WAL to the standbys. `archivingMs` is how long archiving may delay it.
 */
export async function halt(server: Server, archivingMs?: number): Promise<void> {
  const found = await findPostmaster(server);
  server.isTouched = true;
  if (found !== null) await terminate(server, found, archivingMs);
  const left = await survivorsOf(server);
  if (left !== null) throw new PgFailure('timed-out', left);
  server.memory.isPromoting = false;
}

/**
 * Returns an error text that names the processes which have survived SIGKILL after the server or
 * its disk hung, or null. Waiting for them as for other leftover processes would delay fencing by
 * the whole stop timeout.
 */
export async function survivorsOf({memory}: Server): Promise<string | null> {
  const living = await Promise.all(memory.killed.map(isAlive));
  memory.killed = memory.killed.filter((_, at) => living[at]);
  if (memory.killed.length === 0) return null;
  return `PostgreSQL (process ${memory.killed.join(', ')}) hangs on its disk, and does not exit`;
}

/**
 * Escalates from a fast shutdown (SIGINT) to an immediate one (SIGQUIT) and then to SIGKILL. It
 * starts with SIGQUIT if the server cannot commit, and with SIGKILL if the server hangs.
 */
async function terminate(server: Server, here: Postmaster, archivingMs?: number): Promise<void> {
  const {pid} = here;
  const steps = [
    ['INT', cleanStopMs],
    ['QUIT', quickStopMs],
    ['KILL', quickStopMs],
  ] as const;
  // `heir` is the target of a switchover.
  const graceMs =
    archivingMs ?? archiveMs[server.context.roles?.heir === undefined ? 'stop' : 'move'];
  const skippedSteps = server.context.hangs === true ? 2 : server.memory.cannotCommit ? 1 : 0;
  const consumers = skippedSteps === 0 ? await consumersOf(server, here) : [];
  for (const [signal, withinMs] of steps.slice(skippedSteps)) {
    const pids = [pid, ...(signal === 'KILL' ? await system.processes.childrenOf(pid) : [])];
    // Remember the processes of a server that was in trouble, for `survivorsOf`.
    if (signal === 'KILL' && skippedSteps > 0) server.memory.killed = pids;
    server.context.log(`sending SIG${signal} to PostgreSQL (process ${pid})`);
    // An error is ignored, because the process may just have exited. Only its absence matters.
    await server.run(['sh', '-c', `kill -s ${signal} ${pids.join(' ')}`]).catch(asPgFailure);
    const isOver = async () => !(await Promise.all(pids.map(isAlive))).includes(true);
    // After `graceMs`, a fast shutdown is cut short as soon as its checkpoint has been sent.
    const dueMs = signal === 'INT' ? performance.now() + graceMs : Infinity;
    if (signal === 'INT' && consumers.length > 0 && !(await server.until(consumerMs.grace, isOver)))
      await disconnect(server, pid, consumers);
    await server.until(
      Math.min(withinMs, server.remainingMs / 2),
      async () =>
        (await isOver()) ||
        (performance.now() >= dueMs &&
          (await hasSentShutdownCheckpoint(server, pid).catch(() => false))),
    );
    if (await isOver()) return;
  }
  throw new PgFailure('timed-out', `PostgreSQL (process ${pid}) does not exit`);
}

/**
 * Returns the WAL senders that serve other programs than the service's standbys. A primary writes
 * its shutdown checkpoint only once each logical consumer has confirmed everything, and no physical
 * one has a full socket. They are listed in advance, because a server that stops accepts no query.
 */
async function consumersOf(server: Server, here: Postmaster): Promise<readonly number[]> {
  // `datid` is set for a logical consumer.
  const query = `select pid from pg_stat_activity
    where backend_type = 'walsender' and not pg_is_in_recovery() and (datid is not null
      or application_name not in ('${[server.node, ...server.others].join("', '")}'))`;
  const answer = await server.sql(here, [query], {withinMs: consumerMs.query}).catch(asPgFailure);
  return answer instanceof PgFailure ? [] : answer.split('\n').filter(Boolean).map(Number);
}

/** Terminates those of the WAL senders that are left. The shutdown is still a clean one. */
async function disconnect(server: Server, pid: number, senders: readonly number[]): Promise<void> {
  const left = (await system.processes.childrenOf(pid)).filter((one) => senders.includes(one));
  if (left.length === 0) return;
  server.context.log(`disconnecting the consumers that delay the shutdown (${left.join(', ')})`);
  await server.run(['sh', '-c', `kill -s TERM ${left.join(' ')}`]).catch(asPgFailure);
}

/**
 * Returns true if the shutdown checkpoint is written, and has reached the switchover target or no
 * WAL sender is left. The server is then waiting only for the archiver or for other receivers, and
 * can be terminated. Its data stays cleanly shut down, and keeps the WAL that they lack.
 */
async function hasSentShutdownCheckpoint(server: Server, pid: number): Promise<boolean> {
  const {state, checkpoint} = await readControl(server);
  if (!state.startsWith('shut down')) return false;
  if (!(await childTitles(pid)).some(([, text]) => / walsender\b/.test(text))) return true;
  const heir = server.context.roles?.heir;
  return heir !== undefined && (await server.look(heir)).position > checkpoint;
}
