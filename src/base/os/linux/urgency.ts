/**
 * Lets the daemon and the guard run in time on a machine that is busy and has no free memory. The
 * programs that they start get none of this. Each measure is left out where the system refuses it.
 */

import {readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {getPriority, setPriority} from 'node:os';
import {grant, hurryProcess, quietly, takeTopPriority, urgentNice} from '../niceness.ts';
import {loadLibc} from '../libc.ts';

interface Calls {
  schedule(thread: number, policy: number, priority: Int32Array): number;
  lock(start: bigint, bytes: bigint, flags: number): number;
  trim(): void;
}

/** SCHED_OTHER, SCHED_RR, and the flag that gives children the ordinary policy and niceness. */
const policies = {ordinary: 0, realTime: 2, resetOnFork: 0x40000000};
/** MLOCK_ONFAULT: a page is locked when it is first used, so the lock itself costs no memory. */
const onFault = 1;
const scoreFile = '/proc/self/oom_score_adj';
const neverKilled = -1_000;
const trimEveryMs = 60_000;

/**
 * Gives this process a higher priority while it loads, and keeps its code in memory afterwards.
 * A program that `load` starts inherits it. A priority that the operator has set stays as it is.
 */
export async function hurryDaemon<Loaded>(load: () => Promise<Loaded>): Promise<Loaded> {
  // The shipped unit begins with this niceness.
  const isOurs = [0, urgentNice].includes(getPriority());
  if (isOurs) threads().forEach(hurryProcess);
  const [loaded, calls] = await Promise.all([load(), loadCalls()]);
  const policy = policies.ordinary | policies.resetOnFork;
  // Each thread has its own priority, and several of them start programs.
  for (const thread of isOurs ? threads() : []) {
    const staysHere = calls?.schedule(thread, policy, Int32Array.of(0)) === 0;
    quietly(() => setPriority(thread, staysHere ? urgentNice : 0));
  }
  if (calls !== null) lockCode(calls);
  return loaded;
}

/** Afterwards the guard must start programs only through `asOrdinary`. */
export async function hardenGuard(score = neverKilled): Promise<void> {
  quietly(() => {
    const before = readFileSync(scoreFile, 'utf8');
    grant({
      on: () => writeFileSync(scoreFile, `${score}`),
      off: () => writeFileSync(scoreFile, before),
    });
  });
  takeTopPriority();
  const calls = await loadCalls();
  if (calls === null) return;
  // A cgroup without a real-time budget refuses this. Then the niceness counts.
  calls.schedule(0, policies.realTime | policies.resetOnFork, Int32Array.of(1));
  lockCode(calls);
  // This also brings in the code of the collector.
  await releaseMemory();
}

/** Gives back the memory that only the start needed. The process stands still meanwhile. */
export async function releaseMemory(): Promise<void> {
  const calls = await loadCalls();
  globalThis.gc?.({type: 'major', execution: 'sync', flavor: 'last-resort'});
  quietly(() => calls?.trim());
}

/**
 * Returns the free pages of the C library's heap to the system at regular intervals. The library
 * itself returns only those at the end of its heap. Short-lived buffers touch more and more of the
 * others, so the process would appear to grow for hours.
 */
export async function trimRegularly(everyMs = trimEveryMs): Promise<void> {
  const calls = await loadCalls();
  if (calls !== null) setInterval(() => quietly(() => calls.trim()), everyMs).unref();
}

/**
 * Locks the mapped files, which a kernel without free memory would drop and read again and again.
 * Not mlockall(2): V8 aborts if it can not give a page of its heap back.
 */
function lockCode(calls: Calls): void {
  quietly(() => {
    const maps = readFileSync('/proc/self/maps', 'utf8');
    for (const [, from, to] of maps.matchAll(/^(\w+)-(\w+) r.* \//gm)) {
      calls.lock(BigInt(`0x${from}`), BigInt(`0x${to}`) - BigInt(`0x${from}`), onFault);
    }
  });
}

function threads(): readonly number[] {
  try {
    return readdirSync('/proc/self/task').map(Number);
  } catch {
    return [0];
  }
}

/** Null if a function is missing. Without koffi, the daemon ends later and says why. */
async function loadCalls(): Promise<Calls | null> {
  try {
    const {libc} = await loadLibc();
    let trim: ((keptBytes: number) => unknown) | undefined;
    return {
      schedule: libc.func('int sched_setscheduler(int, int, const int *)') as Calls['schedule'],
      lock: libc.func('int mlock2(uintptr_t, size_t, unsigned int)') as Calls['lock'],
      // Only the GNU C library has this function, so it is looked up at the first call.
      trim: () => void (trim ??= libc.func('int malloc_trim(size_t)'))(0),
    };
  } catch {
    return null;
  }
}
