/**
 * Tests that play seeds by the command that a user has. They take processor time and nothing else,
 * so they run beside the other tests, on all cores, and give way to them.
 */

import {execFile} from 'node:child_process';
import {availableParallelism, setPriority} from 'node:os';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {expect, it} from 'vitest';
import {projectRoot} from '../tidy/files.ts';

/** Some minutes on a quiet machine, and many times that beside other tests. */
const limitMs = 1_800_000;
/** Below everything else that the tests start. */
const priority = 10;

const program = join(projectRoot, 'src/cli/main.ts');

/** What `ha simulate` says of these seeds, without the time. */
async function play(from: number, count: number, options: readonly string[]): Promise<string> {
  const args = [program, 'simulate', '--from', String(from), '--seeds', String(count), ...options];
  const running = promisify(execFile)(process.execPath, args, {timeout: limitMs});
  setPriority(running.child.pid!, priority);
  const {stdout} = await running.catch((error: {stdout?: string; message: string}) => ({
    stdout: error.stdout || error.message,
  }));
  return stdout.replace(/ \([^)]*\)\n$/, '');
}

/** An equal part of the seeds for each core. */
async function playAll(
  first: number,
  count: number,
  options: readonly string[],
): Promise<readonly string[]> {
  const share = Math.ceil(count / availableParallelism());
  const firsts = Array.from(
    {length: Math.ceil(count / share)},
    (_, index) => first + index * share,
  );
  return Promise.all(
    firsts.map((from) => play(from, Math.min(share, first + count - from), options)),
  );
}

/** Registers a test: no seed from `first` to `last` breaks a rule. */
export function seedsTest(first: number, last: number, ...options: readonly string[]): void {
  const count = last - first + 1;
  const title = [`seeds ${first} to ${last}`, ...options, 'break no rule'].join(' ');
  it(title, {timeout: limitMs}, async () => {
    const said = await playAll(first, count, options);
    const played = said.map((text) => {
      const [, seeds] =
        /^(\d+) [a-z ]+, starting at seed \d+: no rule was broken$/.exec(text) ?? [];
      return seeds === undefined ? text : Number(seeds);
    });
    expect(played.filter((one) => typeof one === 'string').join('\n')).toBe('');
    expect(played.reduce<number>((sum, one) => sum + Number(one), 0)).toBe(count);
  });
}
