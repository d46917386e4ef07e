/** Runs slices, also after one that has failed or hangs. */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {createInterface} from 'node:readline';
import {setTimeout as sleep} from 'node:timers/promises';
import {projectRoot} from '../tidy/files.ts';
import type {Run} from './evidence.ts';
import type {Planned} from './plan.ts';
import {minutesMax} from './slices.ts';

export interface Runner {
  /** The program that gets the words of a step. */
  readonly program: readonly string[];
  /** Of one slice. */
  readonly deadlineMs: number;
  /** From SIGTERM to SIGKILL: time to take down nodes and machines. */
  readonly graceMs: number;
  /** Ends the slices that run, and starts no other. */
  readonly interrupt: AbortSignal;
  readonly say: (line: string) => void;
  /** Gets each line that a step prints on its standard output. */
  readonly printed: (line: string) => void;
  /** Called as soon as a slice has ended, so that an interruption loses no earlier result. */
  readonly ended: (result: Result) => void;
}

export interface Result {
  readonly slice: Planned;
  readonly outcome: Run['outcome'] | 'interrupted' | 'not run';
  readonly tookMs: number;
  readonly failedSteps: readonly string[];
}

/**
 * The idle slices run beside the ordinary ones, and two at a time when those have ended. Last come
 * those that must be alone.
 */
export async function runSlices(plan: readonly Planned[], runner: Runner): Promise<Result[]> {
  const results: Result[] = [];
  const queueOf = (runs: Planned['runs']): Planned[] => plan.filter((one) => one.runs === runs);
  const workOff = async (queue: Planned[]): Promise<void> => {
    for (let slice = queue.shift(); slice !== undefined; slice = queue.shift()) {
      const result = await runSlice(slice, runner);
      runner.ended(result);
      results.push(result);
    }
  };
  const idle = queueOf('idle');
  await Promise.all([workOff(queueOf(undefined)).then(() => workOff(idle)), workOff(idle)]);
  await workOff(queueOf('alone'));
  return results;
}

async function runSlice(slice: Planned, runner: Runner): Promise<Result> {
  if (runner.interrupt.aborted) return {slice, outcome: 'not run', tookMs: 0, failedSteps: []};
  const beginMs = performance.now();
  const deadline = AbortSignal.timeout(runner.deadlineMs);
  const stop = AbortSignal.any([deadline, runner.interrupt]);
  const failedSteps: string[] = [];
  for (const step of slice.steps) {
    if (stop.aborted) break;
    runner.say(`${slice.name}: ${typed(slice, step)}`);
    const code = await runStep(slice, step, stop, runner);
    if (code !== 0 || stop.aborted) failedSteps.push(typed(slice, step));
  }
  const ended = failedSteps.length === 0 ? 'passed' : 'failed';
  const outcome = deadline.aborted ? 'timed out' : stop.aborted ? 'interrupted' : ended;
  return {slice, outcome, tookMs: performance.now() - beginMs, failedSteps};
}

/** Linux may share the processors by sessions first, and each of those has its own nice value. */
const atLowestPriority = '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"';

/** In a process group of its own, so that what it leaves does not disturb the next slice. */
async function runStep(
  slice: Planned,
  step: string,
  stop: AbortSignal,
  {program, graceMs, printed}: Runner,
): Promise<number | null> {
  const priority = slice.runs === 'idle' ? ['sh', '-c', atLowestPriority, 'sh'] : [];
  const [file = '', ...args] = [...priority, ...program, ...step.split(' ')];
  const child = spawn(file, args, {
    cwd: projectRoot,
    // With CI set a skipped test is a failure.
    env: {...process.env, ...slice.env, CI: 'true'},
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const read = once(createInterface({input: child.stdout}).on('line', printed), 'close');
  const signalGroup = (signal: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal);
    } catch {
      // Nothing of it is left.
    }
  };
  let timer: NodeJS.Timeout | undefined;
  const end = (): void => {
    signalGroup('SIGTERM');
    timer = setTimeout(() => signalGroup('SIGKILL'), graceMs);
  };
  stop.addEventListener('abort', end);
  const [code] = (await once(child, 'exit').catch(() => [null])) as [number | null];
  stop.removeEventListener('abort', end);
  clearTimeout(timer);
  signalGroup('SIGKILL');
  // A process that has left the group may keep the pipe open.
  await Promise.race([read, sleep(graceMs, null, {ref: false})]);
  child.stdout.destroy();
  return code;
}

/** What runs the step alone. */
export function typed({env = {}}: Planned, step: string): string {
  const settings = Object.entries(env).map(([name, value]) => `${name}=${value} `);
  return `${settings.join('')}npm run ${step.replace(' ', ' -- ')}`;
}

export const nameWidth = 28;

export function lineOf({slice, outcome, tookMs, failedSteps}: Result): string {
  const minutes = tookMs / 60_000;
  const isLong = outcome === 'passed' && minutes > minutesMax && slice.runs !== 'idle';
  const remark = isLong ? 'too long: cut it, unless the machine was busy' : failedSteps.join('; ');
  const took = `${minutes.toFixed(1)} min`.padStart(9);
  return `${slice.name.padEnd(nameWidth)}${outcome.padEnd(11)}${took}  ${remark}`.trimEnd();
}
