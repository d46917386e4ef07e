/** A night of tests ends, whatever its suites do, and tells what came of each. */

import {spawnSync} from 'node:child_process';
import {existsSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {naming} from '../naming.ts';
import {projectRoot} from '../tidy/files.ts';
import {lineOf, runSuites} from './run-suites.ts';
import {selected, type Suite} from './suites.ts';

/** Stands for scripts/run.mjs. The lock is free again when the whole process group has ended. */
const script = `cd "$0"; echo "$* $CI $SIZE" >>steps
case $1 in
  fail) exit 1 ;;
  hang) trap '' TERM; flock lock sh -c 'touch hangs; sleep 100' ;;
  polite) trap 'exit 0' TERM; sleep 100 & wait ;;
  free) flock --wait 20 lock true ;;
esac`;

const suite = (name: string, steps: readonly string[], minutesMax = 1): Suite => ({
  name,
  command: 'nightly',
  minutesMax,
  steps,
});

function night(plan: readonly Suite[]) {
  const folder = mkdtempSync(join(tmpdir(), 'ha-suites-'));
  onTestFinished(() => rmSync(folder, {recursive: true}));
  const interrupt = new AbortController();
  const program = ['sh', '-c', script, folder];
  const runner = {program, graceMs: 100, interrupt: interrupt.signal, say: () => undefined};
  return {
    interrupt,
    results: runSuites(plan, runner),
    hangs: () => existsSync(join(folder, 'hangs')),
    steps: () => readFileSync(join(folder, 'steps'), 'utf8').trimEnd().split(/ *\n/),
  };
}

test('the steps and suites after a failure still run, and may skip nothing', async () => {
  const last = {...suite('b', ['pass']), env: {SIZE: '7'}};
  const {results, steps} = night([suite('a', ['fail --seeds 2', 'pass']), last]);
  expect((await results).map(lineOf)).toEqual([
    naming(/^a +failed .* npm run fail -- --seeds 2$/),
    naming(/^b +passed +[\d.]+ min$/),
  ]);
  expect(steps()).toEqual(['fail --seeds 2 true', 'pass true', 'pass true 7']);
});

test('a suite is ended at its deadline with all that it started, and has not passed', async () => {
  const late = [suite('a', ['hang', 'pass'], 0.03), suite('b', ['polite'], 0.03)];
  const {results} = night([...late, suite('c', ['free'])]);
  expect((await results).map(({outcome}) => outcome)).toEqual(['timed out', 'timed out', 'passed']);
});

test('after an interruption no other suite starts', async () => {
  const {results, interrupt, hangs, steps} = night([suite('a', ['hang']), suite('b', ['pass'])]);
  await expect.poll(hangs).toBe(true);
  interrupt.abort();
  expect((await results).map(({outcome}) => outcome)).toEqual(['interrupted', 'not run']);
  expect(steps()).toEqual(['hang true']);
});

test('a suite is selected by its name, or by that of its script', () => {
  const names = selected('nightly', ['chaos', 'sim:planted']).map(({name}) => name);
  expect(names).toEqual(['planted', 'chaos']);
});

test('--list prints the plan, and a name of the other command is refused', () => {
  const typing = (...words: readonly string[]) =>
    spawnSync(process.execPath, ['scripts/run.mjs', ...words], {
      cwd: projectRoot,
      encoding: 'utf8',
    });
  expect(typing('test:release', '--list', 'load')).toMatchObject({
    status: 0,
    stdout: naming(/^load, .*\n +npm run test:load -- 30\n$/),
  });
  expect(typing('test:nightly', '--list', 'vm')).toMatchObject({
    status: 2,
    stderr: naming('"vm"', 'npm run test:release'),
  });
});
