/** Finds and ends the processes of the server. */

import {exists} from '../../../base/host/process-facts.ts';
import {system} from '../../../base/os/system.ts';
import {dataFile, readControl, settingsFile} from './files.ts';
import {placeOf} from './rules/packages.ts';
import {asTrouble, Trouble, type Server} from './server.ts';

export interface Postmaster {
  readonly pid: number;
  readonly port: number;
  /** The folder of its first socket, or the name of an abstract one, which begins with `@`. */
  readonly socket: string;
  /** One on which it listens. Null if it has only its socket. */
  readonly address: string | null;
  /** False if it runs without the settings of ha. */
  readonly isOurs: boolean;
  readonly isStopping: boolean;
}

/** A clean stop can hang, as just after a crash. The other kinds lose no commit either. */
const cleanStopMs = 30_000;
/** How long the archive may delay a stop, and one that is part of a move. */
const archiveMs = {stop: 10_000, move: 1_000} as const;
/** PostgreSQL itself kills its processes after 5 s. */
const quickStopMs = 7_000;

/** Null if none runs. After a power cut the pid in the file may be that of another process. */
export async function findPostmaster(server: Server): Promise<Postmaster | null> {
  const lines = (await dataFile(server, 'postmaster.pid'))?.split('\n') ?? [];
  const [first = '', data, , port, folder = '', listens = '', , status = ''] = lines;
  if (!/^[1-9]\d{0,9}$/.test(first)) return null;
  const pid = Number(first);
  if (!(await lives(pid))) return null;
  const words = (await system.processes.wordsOf(pid)) ?? [];
  if (!/(?:^|\/)post(?:gres|master)$/.test(words[0] ?? '')) return null;
  const named = words.includes('-D') ? (words[words.indexOf('-D') + 1] ?? '') : '';
  if (named.startsWith('/') && named.replace(/\/+$/, '') !== data) return null;
  const isOurs = words.includes(`config_file=${settingsFile(server)}`);
  const address = (listens === '*' ? 'localhost' : listens) || null;
  const isStopping = status.startsWith('stopping');
  const socket = placeOf(folder, server.resource.data);
  return {pid, port: Number(port), socket, address, isStopping, isOurs};
}

async function lives(pid: number): Promise<boolean> {
  const facts = await system.processes.factsOf(pid);
  return facts !== null && exists(facts);
}

export async function running(server: Server): Promise<Postmaster> {
  const found = await findPostmaster(server);
  if (found === null) throw new Trouble('absent', 'PostgreSQL does not run');
  return found;
}

/** True if a package has replaced the program that runs. */
export function isOutdated({pid}: Postmaster): boolean {
  return system.processes.exeOf(pid).endsWith(' (deleted)');
}

/** Only for a server of ha. Commits may wait for this, so it runs no program. */
export function reload({pid}: Postmaster): void {
  process.kill(pid, 'SIGHUP');
}

export interface Recovery {
  /** True if it has replayed its own WAL, and asks for more. */
  readonly isWaiting: boolean;
  readonly receives: boolean;
  /** The process of `restore_command`. */
  readonly restorer: number | null;
}

/** What its processes say of a standby. Their titles are never translated. */
export async function recoveryOf({pid}: Postmaster): Promise<Recovery> {
  const titles = await titlesBelow(pid);
  const [startup] = titles.find(([, text]) => / startup\b/.test(text)) ?? [];
  const [restorer = null] = startup === undefined ? [] : await system.processes.childrenOf(startup);
  const receives = titles.some(([, text]) => / walreceiver\b/.test(text));
  // A replay computes, or waits for the disk.
  const sleeps = startup !== undefined && (await system.processes.factsOf(startup))?.state === 'S';
  const isWaiting = restorer === null && (receives || sleeps);
  return {isWaiting, receives, restorer};
}

async function titlesBelow(pid: number): Promise<readonly (readonly [number, string])[]> {
  const titleOf = async (child: number) =>
    [child, (await system.processes.wordsOf(child))?.join(' ') ?? ''] as const;
  return Promise.all((await system.processes.childrenOf(pid)).map(titleOf));
}

/** A clean stop sends all WAL to the standbys. */
export async function halt(server: Server): Promise<void> {
  const found = await findPostmaster(server);
  server.isTouched = true;
  if (found !== null) await end(server, found.pid);
  const left = await survivorsOf(server);
  if (left !== null) throw new Trouble('timed-out', left);
  server.memory.isPromoting = false;
}

/**
 * Names the processes that SIGKILL has not ended, after the disk had taken no commit. To wait for
 * them as for other leftovers would delay the fencing by the whole timeout of the stop.
 */
export async function survivorsOf({memory}: Server): Promise<string | null> {
  const living = await Promise.all(memory.killed.map(lives));
  memory.killed = memory.killed.filter((_, at) => living[at]);
  if (memory.killed.length === 0) return null;
  return `PostgreSQL (process ${memory.killed.join(', ')}) hangs on its disk, and does not end`;
}

async function end(server: Server, pid: number): Promise<void> {
  const steps = [
    ['INT', cleanStopMs],
    ['QUIT', quickStopMs],
    ['KILL', quickStopMs],
  ] as const;
  const graceMs = server.context.roles?.heir === undefined ? archiveMs.stop : archiveMs.move;
  const first = server.context.hangs === true ? 2 : server.memory.isUseless ? 1 : 0;
  for (const [signal, withinMs] of steps.slice(first)) {
    const pids = [pid, ...(signal === 'KILL' ? await system.processes.childrenOf(pid) : [])];
    if (signal === 'KILL' && first > 0) server.memory.killed = pids;
    server.context.log(`sending SIG${signal} to PostgreSQL (process ${pid})`);
    // It may have ended just now. Only its absence counts.
    await server.run(['sh', '-c', `kill -s ${signal} ${pids.join(' ')}`]).catch(asTrouble);
    const isOver = async () => !(await Promise.all(pids.map(lives))).includes(true);
    const dueMs = signal === 'INT' ? performance.now() + graceMs : Infinity;
    await server.until(
      Math.min(withinMs, server.restMs / 2),
      async () =>
        (await isOver()) ||
        (performance.now() >= dueMs && (await hasDelivered(server, pid).catch(() => false))),
    );
    if (await isOver()) return;
  }
  throw new Trouble('timed-out', `PostgreSQL (process ${pid}) does not end`);
}

/**
 * True if the last checkpoint is written, and has arrived. The server then waits only for the
 * archive, or for other receivers. It stays cleanly shut down, and keeps the WAL that they lack.
 */
async function hasDelivered(server: Server, pid: number): Promise<boolean> {
  const {state, checkpoint} = await readControl(server);
  if (!state.startsWith('shut down')) return false;
  if (!(await titlesBelow(pid)).some(([, text]) => / walsender\b/.test(text))) return true;
  const heir = server.context.roles?.heir;
  return heir !== undefined && (await server.look(heir)).position > checkpoint;
}
