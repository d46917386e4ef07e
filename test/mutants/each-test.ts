/**
 * Loaded before the tests in a tree whose sources have all their mutants as switches. After each
 * test it repeats that test with each living mutant that it has reached. So no file is loaded
 * twice. It appends lines to the file `MUTANTS_LOG`: `killed N`, and `loaded N` for a mutant that
 * is also reached outside of any test, which a switch can not change any more.
 */

import {appendFileSync} from 'node:fs';
import {afterEach, beforeEach, expect, TestRunner, type RunnerTestCase} from 'vitest';

/** A change that makes a loop endless is noticed by that. */
const stepsFactor = 100;

interface Switches {
  readonly killed: Set<number>;
  readonly loaded: Set<number>;
  reached: Set<number>;
  active: number | null;
  steps: number;
  stepsMax: number;
}

/** This file is loaded anew for each test file, and the sources are not. */
const shared = globalThis as {switches?: Switches; isMutant?: (number: number) => boolean};
const loaded = new Set<number>();
const fresh = {killed: new Set<number>(), loaded, reached: loaded, active: null};
const switches = (shared.switches ??= {...fresh, steps: 0, stepsMax: Infinity});

shared.isMutant = (number) => {
  if ((switches.steps += 1) > switches.stepsMax) throw new Error('an endless loop');
  if (switches.active === null) switches.reached.add(number);
  return number === switches.active;
};

const say = (word: string, number: number): void =>
  appendFileSync(process.env['MUTANTS_LOG']!, `${word} ${number}\n`);

async function passes(task: RunnerTestCase, mutant: number, stepsMax: number): Promise<boolean> {
  expect.getState().snapshotState.clearTest(task.id);
  Object.assign(switches, {active: mutant, steps: 0, stepsMax});
  try {
    await TestRunner.getTestFn(task)();
    return true;
  } catch {
    return false;
  } finally {
    Object.assign(switches, {active: null, stepsMax: Infinity});
  }
}

beforeEach(() => {
  for (const number of switches.loaded) say('loaded', number);
  switches.loaded.clear();
  Object.assign(switches, {reached: new Set(), steps: 0});
});

afterEach(async ({task}) => {
  const {reached, killed} = switches;
  const stepsMax = stepsFactor * switches.steps + 10_000;
  const living = [...reached].filter((number) => !killed.has(number));
  const noticed: number[] = [];
  for (const number of living) if (!(await passes(task, number, stepsMax))) noticed.push(number);
  // A test that can not be repeated, or that a mutant has spoiled, shows nothing.
  if (await passes(task, -1, stepsMax)) {
    for (const number of noticed) killed.add(number);
    for (const number of noticed) say('killed', number);
  }
  switches.reached = switches.loaded;
});
