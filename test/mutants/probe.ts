/**
 * Started by main.ts in a copy of the tree: plants the mutants of one file from a number on, one
 * after the other, runs the tests of the file over each, and says a line for each as it goes:
 * `begin N`, `killed N`, `survived N`.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {createVitest} from 'vitest/node';
import {pinned} from '../screens/pinned.ts';
import {mutantsOf, mutated} from './mutants.ts';

const [tree = '', file = '', numbers = '', ...tests] = process.argv.slice(2);

const path = join(tree, 'src', file);
const source = readFileSync(path, 'utf8');
const mutants = mutantsOf(source);
const vitest = await createVitest('test', {
  root: tree,
  config: false,
  watch: false,
  bail: 1,
  pool: 'forks',
  maxWorkers: 1,
  reporters: [{}],
  ...pinned,
  update: 'none',
  include: tests,
  testTimeout: 20_000,
});

/** True where a test failed. */
async function isNoticed(text: string): Promise<boolean> {
  writeFileSync(path, text);
  vitest.invalidateFile(path);
  const {testModules, unhandledErrors} = await vitest.runTestSpecifications(
    await vitest.globTestSpecifications(),
  );
  if (testModules.length === 0) throw new Error(`no test is in ${tests.join(', ')}`);
  return unhandledErrors.length > 0 || testModules.some((module) => !module.ok());
}

const say = (word: string, number: number): unknown => process.stdout.write(`${word} ${number}\n`);
if (await isNoticed(source)) throw new Error('the tests fail where nothing was changed');
for (const number of numbers.split(',').map(Number)) {
  say('begin', number);
  say((await isNoticed(mutated(source, mutants[number]!))) ? 'killed' : 'survived', number);
}
await vitest.close();
