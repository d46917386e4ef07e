/**
 * Finds the processes of a resource for the daemon. Unlike the guard (process-set.ts) it never
 * blocks on /proc, and it counts a process until that has released its files and ports.
 */

import {readdir, readFile} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import type {Leader, ProcessSet} from '../../kernel/grip.ts';
import {err, ok, type Result} from '../../kernel/result.ts';
import {
  exeOf,
  exists,
  hasEnvironment,
  isSame,
  meansGone,
  parsePsTable,
  parseStat,
  psCommand,
  selectMarked,
  type ListedProcess,
  type ProcessFacts,
  type ProcessId,
} from './process-facts.ts';
import {isForeign, pidsAmong, pidsInGroup, psLimits, send} from './process-set.ts';
import {run} from './run.ts';

export type Found = Result<readonly ProcessFacts[], string>;

/** How many entries of /proc are read in parallel. */
const parallelMax = 8;
/** How long to wait for the environment of a process in uninterruptible sleep, ms. */
const stuckMsMax = 250;

/** Stands for a member of a cgroup that /proc does not show, as one of another pid namespace. */
const unseen = {name: '?', state: '?', parent: 0, session: 0, flags: 0, threads: 1} as const;

/**
 * Returns the processes of the sets, and those of `known` that still exist, or an error message
 * that says why they are unknown.
 */
export async function findProcesses(
  sets: readonly ProcessSet[],
  known: readonly ProcessId[] = [],
): Promise<Found> {
  try {
    const found = new Map<number, ProcessFacts>();
    for (const set of sets) {
      const some =
        'group' in set ? await inGroup(set.group) : selectMarked(await table(), set, known);
      for (const one of some) found.set(one.pid, one);
    }
    for (const was of known.filter(({pid}) => !found.has(pid))) {
      const now = await factsOf(was.pid);
      if (now !== null && isSame(now, was)) found.set(now.pid, now);
    }
    return ok([...found.values()].toSorted((left, right) => left.pid - right.pid));
  } catch (error) {
    return err(`the processes can not be listed: ${(error as Error).message}`);
  }
}

function inGroup(group: string): Promise<readonly ProcessFacts[]> {
  return readEach(pidsInGroup(group), async (pid) => {
    const text = pid === 0 ? null : await readProc(`${pid}/stat`);
    if (text !== null) return existing(text);
    return pid === 0 || send(pid, 0) ? {...unseen, pid, started: 0, cpuMs: 0} : null;
  });
}

let lastTable: Promise<unknown> = Promise.resolve();
let nextTable: Promise<readonly ListedProcess[]> | null = null;

/** All processes. Those who ask while the table is being read share the next reading. */
function table(): Promise<readonly ListedProcess[]> {
  if (nextTable === null) {
    nextTable = lastTable.then(() => {
      nextTable = null;
      return process.platform === 'linux' ? readTable() : askPs();
    });
    lastTable = nextTable.then(
      () => undefined,
      () => undefined,
    );
  }
  return nextTable;
}

async function readTable(): Promise<readonly ListedProcess[]> {
  return readEach(pidsAmong(await readdir('/proc')), async (pid) => {
    const one = await factsOf(pid);
    return one === null ? null : {...one, variables: await variablesOf(one)};
  });
}

async function askPs(): Promise<readonly ListedProcess[]> {
  const limits = {deadlineMs: psLimits.timeout, outputBytesMax: psLimits.maxBuffer};
  const {code, kind, fault, stdout} = await run({argv: psCommand, ...limits});
  if (code !== 0) throw new Error(fault || `ps has failed (${code ?? kind})`);
  return parsePsTable(stdout);
}

/** The processes whose environment is being read. A read that hangs keeps its thread. */
const beingRead = new Set<number>();

async function variablesOf(one: ProcessFacts): Promise<readonly string[]> {
  if (!hasEnvironment(one) || beingRead.has(one.pid)) return [];
  beingRead.add(one.pid);
  const reading = readProc(`${one.pid}/environ`).finally(() => beingRead.delete(one.pid));
  const late = one.state === 'D' ? [sleep(stuckMsMax, null, {ref: false})] : [];
  return (await Promise.race([reading, ...late]))?.split('\0') ?? [];
}

async function readEach<Value>(
  pids: readonly number[],
  read: (pid: number) => Promise<Value | null>,
): Promise<readonly Value[]> {
  const values: Value[] = [];
  const queue = pids.values();
  const worker = async (): Promise<void> => {
    for (const pid of queue) {
      const value = await read(pid);
      if (value !== null) values.push(value);
    }
  };
  await Promise.all(Array.from({length: parallelMax}, worker));
  return values;
}

async function readProc(path: string): Promise<string | null> {
  try {
    return await readFile(`/proc/${path}`, 'utf8');
  } catch (error) {
    if (meansGone(error) || isForeign(error)) return null;
    throw error;
  }
}

function existing(stat: string): ProcessFacts | null {
  const one = parseStat(stat);
  return exists(one) ? one : null;
}

/** Null if the process has ended. */
async function factsOf(pid: number): Promise<ProcessFacts | null> {
  const text = await readProc(`${pid}/stat`);
  return text === null ? null : existing(text);
}

/** The record of a process that was started as the leader of a session. Null if it has ended. */
export async function leaderOf(pid: number): Promise<Leader | null> {
  const one = await factsOf(pid);
  return one === null ? null : {pid, started: one.started, exe: exeOf(pid)};
}

/** The process and the children of its first thread. Empty if it has ended. */
export async function familyOf(pid: number): Promise<readonly number[]> {
  if ((await factsOf(pid)) === null) return [];
  const children = (await readProc(`${pid}/task/${pid}/children`)) ?? '';
  return [pid, ...children.split(' ').filter(Boolean).map(Number)];
}

/** The resident memory of a process in bytes. Null if the system does not tell. */
export async function memoryOf(pid: number): Promise<number | null> {
  const size = /^VmRSS:\s*(\d+) kB/m.exec((await readProc(`${pid}/status`)) ?? '')?.[1];
  return size === undefined ? null : Number(size) * 1_024;
}

/** The processes whose parent is not in the list. */
export function firstOf(processes: readonly ProcessFacts[]): readonly ProcessFacts[] {
  const pids = new Set(processes.map(({pid}) => pid));
  return processes.filter(({parent}) => !pids.has(parent));
}

/** Sends a signal to a process, unless its pid now belongs to another one. */
export async function signalOwn(one: ProcessId, signal: NodeJS.Signals): Promise<void> {
  if (one.pid <= 1 || one.pid === process.pid) return;
  // Without a start time, the process has only just been listed.
  if (one.started === 0 || (await factsOf(one.pid))?.started === one.started) send(one.pid, signal);
}
