/** Finds, starts and ends the processes of the server. */

import {printable} from '../../../base/host/output.ts';
import {exists} from '../../../base/host/process-facts.ts';
import {system} from '../../../base/os/system.ts';
import {dataFile, readControl, settingsFile} from './files.ts';
import {asTrouble, Trouble, type Server} from './server.ts';
import {surround} from './surroundings.ts';

export interface Postmaster {
  readonly pid: number;
  readonly port: number;
  readonly socket: string;
  /** False if it runs without the settings of ha. */
  readonly isOurs: boolean;
}

/** A clean stop can hang, as just after a crash. The other kinds lose no commit either. */
const cleanStopMs = 30_000;
/** PostgreSQL itself kills its processes after 5 s. */
const quickStopMs = 7_000;

/** Null if none runs. After a power cut the pid in the file may be that of another process. */
export async function findPostmaster(server: Server): Promise<Postmaster | null> {
  const lines = (await dataFile(server, 'postmaster.pid'))?.split('\n') ?? [];
  const [first = '', data, , port, socket = ''] = lines;
  if (!/^[1-9]\d{0,9}$/.test(first)) return null;
  const pid = Number(first);
  if (!(await lives(pid))) return null;
  const words = (await system.processes.wordsOf(pid)) ?? [];
  if (!/(?:^|\/)post(?:gres|master)$/.test(words[0] ?? '')) return null;
  const named = words.includes('-D') ? (words[words.indexOf('-D') + 1] ?? '') : '';
  if (named.startsWith('/') && named.replace(/\/+$/, '') !== data) return null;
  const isOurs = words.includes(`config_file=${settingsFile(server)}`);
  return {pid, port: Number(port), socket, isOurs};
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

/** A standby does not start with limits that are lower than those of its last primary. */
export async function launch(server: Server): Promise<Postmaster> {
  const started = await launchWith(server, []).catch(asTrouble);
  if (!(started instanceof Trouble)) return started;
  const limits = await raised(server).catch(asTrouble);
  if (limits instanceof Trouble || limits.length === 0) throw started;
  return launchWith(server, limits);
}

async function launchWith(server: Server, limits: readonly string[]): Promise<Postmaster> {
  const {data} = server.resource;
  const {logFile, options: usual, how} = await surround(server);
  const settings = [`config_file=${settingsFile(server)}`, ...limits];
  const options = settings.map((one) => `-c ${one}`).join(' ');
  const seconds = String(Math.ceil(server.restMs / 1_000));
  const words = ['start', ...usual, '-sw', '-D', data, '-l', logFile, '-t', seconds, '-o', options];
  const started = await server.program('pg_ctl', words, {...how, action: 'start'}).catch(asTrouble);
  if (!(started instanceof Trouble)) return running(server);
  const log = await server.run(['tail', '-n', '8', logFile]).catch(() => '');
  const cause = log.match(/(?:FATAL|PANIC): .*/g)?.at(-1) ?? started.message;
  throw new Trouble(
    started.code,
    `PostgreSQL does not start: ${printable(cause, 300)}; see ${logFile}`,
  );
}

async function raised(server: Server): Promise<readonly string[]> {
  const words = ['-D', server.resource.data, '-c', `config_file=${settingsFile(server)}`];
  const needed = (await readControl(server)).limits.map(async ([name, least]) => {
    const value = Number(await server.program('postgres', ['-C', name, ...words]));
    return value < least ? [`${name}=${least}`] : [];
  });
  return (await Promise.all(needed)).flat();
}

/** A clean stop sends all WAL to the standbys. */
export async function halt(server: Server): Promise<void> {
  const found = await findPostmaster(server);
  server.isTouched = true;
  if (found !== null) await end(server, found.pid);
  server.memory.isPromoting = false;
}

async function end(server: Server, pid: number): Promise<void> {
  const steps = [
    ['INT', cleanStopMs],
    ['QUIT', quickStopMs],
    ['KILL', quickStopMs],
  ] as const;
  for (const [signal, withinMs] of steps) {
    const pids = [pid, ...(signal === 'KILL' ? await system.processes.childrenOf(pid) : [])];
    server.context.log(`sending SIG${signal} to PostgreSQL (process ${pid})`);
    // It may have ended just now. Only its absence counts.
    await server.run(['sh', '-c', `kill -s ${signal} ${pids.join(' ')}`]).catch(asTrouble);
    const isOver = async () => !(await Promise.all(pids.map(lives))).includes(true);
    if (await server.until(Math.min(withinMs, server.restMs / 2), isOver)) return;
  }
  throw new Trouble('timed-out', `PostgreSQL (process ${pid}) does not end`);
}
