/**
 * Started by scratch.ts with a whole tree that has a defect: runs one test of it, and prints what
 * came of it as JSON. A tree whose tests can not even be read finds nothing.
 */

import {createVitest} from 'vitest/node';
import type {TestModule} from 'vitest/node';
import {pinned} from '../screens/pinned.ts';
import type {Outcome} from './scratch.ts';

const [tree = '', file = '', title = ''] = process.argv.slice(2);

const vitest = await createVitest('test', {
  root: tree,
  config: false,
  ...pinned,
  update: 'none',
  watch: false,
  fsModuleCache: true,
  fsModuleCachePath: `${tree}/.compiled`,
  pool: 'forks',
  maxWorkers: 1,
  reporters: [{}],
  include: [file],
  expect: {poll: {timeout: 15_000, interval: 25}},
  testTimeout: 60_000,
  hookTimeout: 60_000,
  ...(title === '' ? {} : {testNamePattern: title.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')}),
});

function outcomeOf(modules: readonly TestModule[]): Outcome {
  const tests = modules.flatMap((module) => [...module.children.allTests()]);
  const failed = tests.find((test) => test.result().state === 'failed');
  if (failed !== undefined) {
    return {kind: 'found', rule: 'test', text: failed.fullName, seed: null};
  }
  const errors = modules.flatMap((module) => module.errors());
  if (errors.length > 0) return {kind: 'broken', text: errors[0]!.message};
  if (!tests.some((test) => test.result().state === 'passed')) {
    return {kind: 'broken', text: `no test of ${file} ran whose title has "${title}"`};
  }
  return {kind: 'missed'};
}

const {testModules} = await vitest.runTestSpecifications(await vitest.globTestSpecifications());
const outcome = outcomeOf(testModules);
await vitest.close();
process.stdout.write(`${JSON.stringify(outcome)}\n`);
// A failed test is what was looked for, and no failure of this process.
process.exitCode = 0;
