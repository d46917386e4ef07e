/** The processes as /proc shows them (proc(5)). */

import {readdirSync, readFileSync, readlinkSync} from 'node:fs';
import {access, readdir, readFile} from 'node:fs/promises';
import {
  isZombie,
  meansGone,
  type Environments,
  type ProcessActivity,
  type ProcessFacts,
  type Processes,
} from '../parts/processes.ts';
import {readEach} from '../read-each.ts';
import {loadLibcSpawn} from './libc-spawn.ts';
import {Deadline} from '../deadline.ts';

/** How long to wait for the environment of a process in uninterruptible sleep, ms. */
const stuckMsMax = 250;

/** PF_EXITING and PF_KTHREAD of linux/sched.h. */
const exitingFlag = 0x4;
const kernelFlag = 0x200000;
/** USER_HZ is 100 on all architectures that Node.js runs on. */
const tickMs = 10;

/** Parses /proc/PID/stat. */
function parseStat(text: string): ProcessFacts {
  // The name is in parentheses, and may contain parentheses and spaces itself.
  const nameEnd = text.lastIndexOf(')');
  const fields = text.slice(nameEnd + 2).split(' ');
  const field = (number: number): number => Number(fields[number - 3]);
  return {
    pid: Number.parseInt(text, 10),
    name: text.slice(text.indexOf('(') + 1, nameEnd),
    state: fields[0] ?? '',
    parent: field(4),
    group: field(5),
    session: field(6),
    flags: field(9),
    cpuMs: (field(14) + field(15) + field(16) + field(17)) * tickMs,
    threads: field(20),
    started: field(22),
  };
}

/** True if the thread will run no more code, and does not wait for a device on its way out. */
function isLeaving(thread: ProcessFacts): boolean {
  return isZombie(thread) || ((thread.flags & exitingFlag) !== 0 && thread.state !== 'D');
}

function hasEnvironment(one: ProcessFacts): boolean {
  return (one.flags & kernelFlag) === 0 && !isZombie(one);
}

function exeOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/exe`);
  } catch {
    return ''; // The process has ended, or belongs to another user.
  }
}

/** The pids among the names in /proc. Throws if it shows no processes, or those of others. */
function pidsAmong(names: readonly string[]): readonly number[] {
  const pids = names.filter((name) => /^\d+$/.test(name)).map(Number);
  if (pids.includes(process.pid)) return pids;
  throw new Error('/proc does not list our own process, so it cannot be used to find others');
}

function variablesAtOnce(one: ProcessFacts): readonly string[] {
  try {
    return hasEnvironment(one) ? readFileSync(`/proc/${one.pid}/environ`, 'utf8').split('\0') : [];
  } catch (error) {
    if (meansGone(error) || isForeign(error)) return [];
    throw error;
  }
}

/** True for the errors with which /proc keeps the process of another user to itself. */
function isForeign(error: unknown): boolean {
  return ['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '');
}

function factsAtOnce(pid: number | string): ProcessFacts | null {
  try {
    return parseStat(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch (error) {
    if (meansGone(error) || isForeign(error)) return null;
    throw error;
  }
}

function isAlive(one: ProcessFacts): boolean {
  if (!isLeaving(one)) return true;
  if (one.threads <= 1) return false;
  try {
    const threads = readdirSync(`/proc/${one.pid}/task`);
    return !threads.flatMap((id) => factsAtOnce(`${one.pid}/task/${id}`) ?? []).every(isLeaving);
  } catch (error) {
    if (meansGone(error)) return false;
    throw error;
  }
}

async function readProc(path: string): Promise<string | null> {
  try {
    return await readFile(`/proc/${path}`, 'utf8');
  } catch (error) {
    if (meansGone(error) || isForeign(error)) return null;
    throw error;
  }
}

/**
 * A program that is only gone could not be started again. A library may have changed its name with
 * its version, but one outside of the system's folders may have been unpacked for this run.
 */
async function replacedIn(pid: number): Promise<readonly string[]> {
  if ((await factsOf(pid))?.state === 'D') return [];
  const maps = (await readProc(`${pid}/maps`)) ?? '';
  const gone = [...maps.matchAll(/^\S+ ..x. (?:\S+ +){3}(\/.*) \(deleted\)$/gm)];
  const found: string[] = [];
  for (const path of new Set(gone.map(([, one]) => one!))) {
    const isProgram = exeOf(pid) === `${path} (deleted)`;
    const isThere = async () => (await access(path).catch(() => null)) !== null;
    if (isProgram ? await isThere() : /^\/(?:usr|lib\d*|opt)\//.test(path)) found.push(path);
  }
  return found;
}

/** The processes whose environment is being read. A read that hangs keeps its thread. */
const beingRead = new Set<number>();

async function variablesOf(one: ProcessFacts): Promise<readonly string[]> {
  if (!hasEnvironment(one) || beingRead.has(one.pid)) return [];
  beingRead.add(one.pid);
  const reading = readProc(`${one.pid}/environ`).finally(() => beingRead.delete(one.pid));
  return (
    (await (one.state === 'D' ? Deadline.in(stuckMsMax).race(reading) : reading))?.split('\0') ?? []
  );
}

async function factsOf(pid: number): Promise<ProcessFacts | null> {
  const text = await readProc(`${pid}/stat`);
  return text === null ? null : parseStat(text);
}

async function wantedOf(one: ProcessFacts, wanted: Environments): Promise<readonly string[]> {
  if (wanted === 'ready') return variablesOf(one);
  if (wanted === 'none' || !hasEnvironment(one)) return [];
  return (await readProc(`${one.pid}/environ`))?.split('\0') ?? [];
}

async function activityOf(pid: number): Promise<ProcessActivity | null> {
  const [io, status] = await Promise.all([readProc(`${pid}/io`), readProc(`${pid}/status`)]);
  if (io === null || status === null) return null;
  const field = (name: string): number =>
    Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(io + status)?.[1] ?? 0);
  const ids = await readdir(`/proc/${pid}/task`).catch(() => []);
  const threads = await readEach(ids.map(Number), (id) => readProc(`${pid}/task/${id}/stat`));
  return {
    readBytes: field('rchar'),
    writtenBytes: field('wchar'),
    wakeUps: field('voluntary_ctxt_switches'),
    waitsForDisk: threads.some((text) => parseStat(text).state === 'D'),
  };
}

export const processes: Processes = {
  async list(wanted) {
    return readEach(pidsAmong(await readdir('/proc')), async (pid) => {
      const one = await factsOf(pid);
      return one === null ? null : {...one, variables: await wantedOf(one, wanted)};
    });
  },
  factsOf,
  // Each argument ends with a zero byte.
  wordsOf: async (pid) => (await readProc(`${pid}/cmdline`))?.split('\0').slice(0, -1) ?? null,
  async childrenOf(pid) {
    const children = (await readProc(`${pid}/task/${pid}/children`)) ?? '';
    return children.split(' ').filter(Boolean).map(Number);
  },
  async memoryOf(pid) {
    const size = /^VmRSS:\s*(\d+) kB/m.exec((await readProc(`${pid}/status`)) ?? '')?.[1];
    return size === undefined ? null : Number(size) * 1_024;
  },
  activityOf,
  exeOf,
  replacedIn,
  commandLines: async () =>
    readEach(pidsAmong(await readdir('/proc')), async (pid) => {
      const text = await readProc(`${pid}/cmdline`).catch(() => null);
      return text === null ? null : {pid, commandLine: text.replaceAll('\0', ' ').trim()};
    }),
  loadSpawn: loadLibcSpawn,
  shell: {detach: 'setsid', runs: 'grep -qF "$mark" "/proc/$pid/cmdline"'},
  atOnce: {
    list: () =>
      pidsAmong(readdirSync('/proc'))
        .flatMap((pid) => factsAtOnce(pid) ?? [])
        .map((one) => ({...one, variables: one.state === 'D' ? [] : variablesAtOnce(one)})),
    variablesOf: variablesAtOnce,
    factsOf: factsAtOnce,
    isAlive,
  },
};
