/** Runs suites one after the other, also after one that has failed or hangs. */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {projectRoot} from '../tidy/files.ts';
import type {Suite} from './suites.ts';

export interface Runner {
  /** The program that gets the words of a step. */
  readonly program: readonly string[];
  /** From SIGTERM to SIGKILL: time to take down nodes and machines. */
  readonly graceMs: number;
  /** Ends the suite that runs, and starts no other. */
  readonly interrupt: AbortSignal;
  readonly say: (line: string) => void;
}

export interface Result {
  readonly name: string;
  readonly outcome: 'passed' | 'failed' | 'timed out' | 'interrupted' | 'not run';
  readonly tookMs: number;
  readonly failedSteps: readonly string[];
}

export async function runSuites(suites: readonly Suite[], runner: Runner): Promise<Result[]> {
  const results: Result[] = [];
  for (const suite of suites) results.push(await runSuite(suite, runner));
  return results;
}

async function runSuite(suite: Suite, runner: Runner): Promise<Result> {
  const {name} = suite;
  if (runner.interrupt.aborted) return {name, outcome: 'not run', tookMs: 0, failedSteps: []};
  const beginMs = performance.now();
  const deadline = AbortSignal.timeout(Math.ceil(suite.minutesMax * 60_000));
  const stop = AbortSignal.any([deadline, runner.interrupt]);
  const failedSteps: string[] = [];
  for (const step of suite.steps) {
    if (stop.aborted) break;
    runner.say(`${name}: ${typed(suite, step)}`);
    // With CI set a skipped test is a failure.
    const env = {...process.env, ...suite.env, CI: 'true'};
    const code = await runStep([...runner.program, ...step.split(' ')], env, stop, runner.graceMs);
    if (code !== 0 || stop.aborted) failedSteps.push(typed(suite, step));
  }
  const ended = failedSteps.length === 0 ? 'passed' : 'failed';
  const outcome = deadline.aborted ? 'timed out' : stop.aborted ? 'interrupted' : ended;
  return {name, outcome, tookMs: performance.now() - beginMs, failedSteps};
}

/** In a process group of its own, so that what it leaves does not disturb the next suite. */
async function runStep(
  [file = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
  stop: AbortSignal,
  graceMs: number,
): Promise<number | null> {
  const child = spawn(file, args, {
    cwd: projectRoot,
    env,
    detached: true,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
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
  return code;
}

/** What runs the step alone. */
export function typed({env = {}}: Suite, step: string): string {
  const settings = Object.entries(env).map(([name, value]) => `${name}=${value} `);
  return `${settings.join('')}npm run ${step.replace(' ', ' -- ')}`;
}

export function lineOf({name, outcome, tookMs, failedSteps}: Result): string {
  const minutes = `${(tookMs / 60_000).toFixed(1)} min`.padStart(9);
  return `${name.padEnd(12)}${outcome.padEnd(11)}${minutes}  ${failedSteps.join('; ')}`.trimEnd();
}
