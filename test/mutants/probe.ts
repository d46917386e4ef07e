/**
 * Started by main.ts in a copy of the tree. With a file and numbers it plants these mutants one
 * after the other, runs the tests over each, and says a line for each as it goes: `begin N`,
 * `killed N`, `survived N`. With `-` for both it runs the tests once, with each-test.ts.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {createVitest} from 'vitest/node';
import {pinned} from '../screens/pinned.ts';
import {mutantsOf, mutated} from './mutants.ts';

const [tree = '', file = '', numbers = '', ...tests] = process.argv.slice(2);
const isSwitched = file === '-';

const vitest = await createVitest('test', {
  root: tree,
  config: false,
  watch: false,
  bail: 1,
  pool: 'forks',
  maxWorkers: 1,
  isolate: false,
  experimental: {viteModuleRunner: false, nodeLoader: false},
  reporters: [{}],
  ...pinned,
  update: 'none',
  include: tests,
  testTimeout: 20_000,
  ...(isSwitched && {setupFiles: ['test/mutants/each-test.ts'], hookTimeout: 600_000}),
});

async function fails(): Promise<boolean> {
  const {testModules, unhandledErrors} = await vitest.runTestSpecifications(
    await vitest.globTestSpecifications(),
  );
  if (testModules.length === 0) throw new Error(`no test is in ${tests.join(', ')}`);
  return unhandledErrors.length > 0 || testModules.some((module) => !module.ok());
}

const say = (word: string, number: number): unknown => process.stdout.write(`${word} ${number}\n`);
if (await fails()) throw new Error(`${tests.join(', ')} fail where nothing was changed`);
if (!isSwitched) {
  const path = join(tree, 'src', file);
  const source = readFileSync(path, 'utf8');
  const mutants = mutantsOf(source);
  for (const number of numbers.split(',').map(Number)) {
    say('begin', number);
    writeFileSync(path, mutated(source, mutants[number]!));
    say((await fails()) ? 'killed' : 'survived', number);
  }
  writeFileSync(path, source);
}
await vitest.close();
