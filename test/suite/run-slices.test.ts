/** A night of tests ends, whatever its slices do, and tells what came of each. */

import {spawnSync} from 'node:child_process';
import {existsSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {naming} from '../naming.ts';
import {projectRoot} from '../tidy/files.ts';
import type {Planned} from './plan.ts';
import {lineOf, runSlices} from './run-slices.ts';
import {slices} from './slices.ts';

/** Stands for scripts/run.mjs. The lock is free again when the whole process group has ended. */
const script = `cd "$0"; echo "$* $CI $SIZE" >>steps
case $1 in
  fail) exit 1 ;;
  hang) trap '' TERM; flock lock sh -c 'touch hangs; sleep 100' ;;
  polite) trap 'exit 0' TERM; sleep 100 & wait ;;
  meet) touch $2; until [ -e $3 ]; do sleep 0.01; done; echo $2 $(nice) ;;
esac`;

const slice = (name: string, ...steps: readonly string[]): Planned => ({name, steps, minutes: 1});

function night(plan: readonly Planned[], deadlineMs = 60_000) {
  const folder = mkdtempSync(join(tmpdir(), 'ha-slices-'));
  onTestFinished(() => rmSync(folder, {recursive: true}));
  const interrupt = new AbortController();
  const [printed, ended]: [string[], string[]] = [[], []];
  const results = runSlices(plan, {
    program: ['sh', '-c', script, folder],
    deadlineMs,
    graceMs: 1_000,
    interrupt: interrupt.signal,
    say: () => undefined,
    printed: (line) => printed.push(line),
    ended: (result) => ended.push(`${result.slice.name} ${result.outcome}`),
  });
  return {
    interrupt,
    results,
    printed,
    ended,
    hangs: () => existsSync(join(folder, 'hangs')),
    isFree: () => spawnSync('flock', ['--wait', '20', join(folder, 'lock'), 'true']).status === 0,
    steps: () => readFileSync(join(folder, 'steps'), 'utf8').trimEnd().split(/ *\n/),
  };
}

test('the steps and slices after a failure still run, and may skip nothing', async () => {
  const last = {...slice('b', 'pass'), env: {SIZE: '7'}};
  const {results, steps} = night([slice('a', 'fail --seeds 2', 'pass'), last]);
  expect((await results).map(lineOf)).toEqual([
    naming(/^a +failed .* npm run fail -- --seeds 2$/),
    naming(/^b +passed +[\d.]+ min$/),
  ]);
  expect(steps()).toEqual(['fail --seeds 2 true', 'pass true', 'pass true 7']);
});

test('a slice is ended at its deadline with all that it started, and has not passed', async () => {
  const late = [slice('a', 'hang', 'pass'), slice('b', 'polite')];
  const {results, ended, isFree} = night(late, 1_800);
  await results;
  expect(ended).toEqual(['a timed out', 'b timed out']);
  expect(isFree()).toBe(true);
});

test('an interruption keeps the results so far, and no other slice starts', async () => {
  const plan = [slice('a', 'pass'), slice('b', 'hang'), slice('c', 'pass')];
  const {results, interrupt, hangs, steps, ended} = night(plan);
  await expect.poll(hangs).toBe(true);
  expect(ended).toEqual(['a passed']);
  interrupt.abort();
  expect((await results).map(({outcome}) => outcome)).toEqual(['passed', 'interrupted', 'not run']);
  expect(steps()).toEqual(['pass true', 'hang true']);
});

test('an idle slice runs beside an ordinary one, but not beside one that runs alone', async () => {
  const {results, printed, ended} = night([
    {...slice('bench', 'pass'), runs: 'alone'},
    {...slice('seeds', 'meet seeds chaos'), runs: 'idle'},
    slice('chaos', 'meet chaos seeds'),
  ]);
  await results;
  expect(printed).toContain('seeds 19');
  expect(ended.toSorted()).toEqual(['bench passed', 'chaos passed', 'seeds passed']);
  expect(ended.at(-1)).toBe('bench passed');
});

test('after the ordinary slices two idle ones run at a time, each of them once', async () => {
  const {results, ended} = night(
    [
      {...slice('lint', 'meet lint seeds'), runs: 'idle'},
      {...slice('seeds', 'meet seeds lint'), runs: 'idle'},
      slice('cluster', 'pass'),
    ],
    10_000,
  );
  expect(await results).toHaveLength(3);
  expect(ended[0]).toBe('cluster passed');
  expect(ended.slice(1).toSorted()).toEqual(['lint passed', 'seeds passed']);
});

test('--list prints the plan, and an unknown name or a wrong time is refused', () => {
  const typing = (...words: readonly string[]) =>
    spawnSync(process.execPath, ['scripts/run.mjs', 'test:nightly', '--list', ...words], {
      cwd: projectRoot,
      encoding: 'utf8',
    });
  expect(typing('load')).toMatchObject({
    status: 0,
    stdout: naming(/^load .*\n +npm run test:load -- \d+\n$/),
    stderr: naming(String(slices.length)),
  });
  expect(typing('vms')).toMatchObject({status: 2, stderr: naming('"vms"', 'vm,')});
  expect(typing('--minutes', '1h')).toMatchObject({status: 2, stderr: naming('--minutes', '"1h"')});
});
