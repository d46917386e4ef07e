/**
 * Lists the processes of this machine, to find those that the previous daemon has started. Each
 * process has its pid, group, start time and action id. On Linux they are read from /proc, on
 * FreeBSD with ps(1).
 */

import {readFile, readdir} from 'node:fs/promises';
import {run} from './run.ts';

export interface ProcessSeen {
  readonly pid: number;
  readonly pgid: number;
  /** The session of the process. Null if the system does not report it. */
  readonly sid: number | null;
  /** The state letter of proc(5) or ps(1). Z means that the process has ended. */
  readonly state: string;
  /** The start time in ticks since boot. Null if the system does not report it. */
  readonly started: number | null;
  /**
   * The id of the action that the process belongs to, read from its environment variable
   * `HA_ACTION_ID`. Null if the variable is not set, or if the environment can not be read.
   */
  readonly mark: string | null;
  /** The program and its arguments. Null if the system does not show them separately. */
  readonly words: readonly string[] | null;
}

/**
 * Lists the processes of this machine. Returns null if the table can not be read. Then nothing is
 * known about any process.
 */
export type ProcessTable = (markName: string) => Promise<readonly ProcessSeen[] | null>;

const psDeadlineMs = 10_000;
/** Maximum length of the output of ps(1). This is enough for several thousand processes. */
const psBytesMax = 32 * 1_024 * 1_024;

export const readProcesses: ProcessTable = (markName) =>
  process.platform === 'linux' ? readProc(markName) : askPs(markName);

/**
 * The start time of a process in ticks since boot. Null if the process has exited, or if the system
 * does not report the time.
 */
export async function startedOf(pid: number): Promise<number | null> {
  if (process.platform !== 'linux') return null;
  return (await readStat(pid))?.started ?? null;
}

async function readProc(markName: string): Promise<readonly ProcessSeen[] | null> {
  let names: string[];
  try {
    names = await readdir('/proc');
  } catch {
    return null;
  }
  const seen: ProcessSeen[] = [];
  for (const name of names) {
    if (!/^\d+$/.test(name)) continue;
    const stat = await readStat(Number(name));
    if (stat === null) continue; // The process has ended meanwhile.
    const mark = await readMark(stat.pid, markName);
    // The arguments are only needed for processes with an action id.
    seen.push({...stat, mark, words: mark === null ? null : await readWords(stat.pid)});
  }
  return seen.length === 0 ? null : seen;
}

async function readStat(pid: number): Promise<Omit<ProcessSeen, 'mark' | 'words'> | null> {
  try {
    const text = await readFile(`/proc/${pid}/stat`, 'utf8');
    // proc(5): the command is in parentheses and may itself contain any character.
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    const [state = '', , group, session] = fields;
    const started = Number(fields[19]);
    return {pid, pgid: Number(group), sid: Number(session), state, started};
  } catch {
    return null;
  }
}

async function readMark(pid: number, markName: string): Promise<string | null> {
  try {
    const text = await readFile(`/proc/${pid}/environ`, 'latin1');
    const variable = text.split('\0').find((one) => one.startsWith(`${markName}=`));
    return variable?.slice(markName.length + 1) ?? null;
  } catch {
    return null;
  }
}

async function readWords(pid: number): Promise<readonly string[] | null> {
  try {
    // Each argument ends with a zero byte.
    return (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0').slice(0, -1);
  } catch {
    return null;
  }
}

async function askPs(markName: string): Promise<readonly ProcessSeen[] | null> {
  const columns = ['pid=', 'pgid=', 'stat=', 'command='].flatMap((column) => ['-o', column]);
  const asked = await run({
    argv: ['ps', '-axeww', ...columns],
    deadlineMs: psDeadlineMs,
    outputBytesMax: psBytesMax,
  });
  return asked.code === 0 ? parsePs(asked.stdout, markName) : null;
}

/**
 * Parses the output of ps(1). Each line has the pid, the process group and the state, then the
 * environment and the command.
 */
export function parsePs(text: string, markName: string): readonly ProcessSeen[] | null {
  const seen: ProcessSeen[] = [];
  for (const line of text.split('\n')) {
    const match = /^ *(\d+) +(\d+) +(\S)\S* (.*)$/.exec(line);
    if (match === null) continue;
    const [, pid, pgid, state = '', rest = ''] = match;
    const mark = new RegExp(`(?:^| )${markName}=([^ ]*)`).exec(rest)?.[1] ?? null;
    const unsaid = {sid: null, started: null, words: null};
    seen.push({pid: Number(pid), pgid: Number(pgid), state, mark, ...unsaid});
  }
  return seen.length === 0 ? null : seen;
}
