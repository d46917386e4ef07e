/**
 * `npm run test:nightly` and `npm run test:release`, with `[--list] [SUITE ...]`. Ends with a line
 * for each suite. Exit 1 unless all have passed.
 */

import {parseArgs} from 'node:util';
import {lineOf, runSuites, typed} from './run-suites.ts';
import {selected, type Suite} from './suites.ts';

const say = (line: string): void => void process.stderr.write(`understudy: ${line}\n`);

function asked(): {readonly plan: readonly Suite[]; readonly lists: boolean} {
  try {
    const options = {list: {type: 'boolean'}} as const;
    const {values, positionals} = parseArgs({options, allowPositionals: true});
    const [command = '', ...names] = positionals;
    return {plan: selected(command, names), lists: values.list === true};
  } catch (error) {
    say((error as Error).message);
    process.exit(2);
  }
}

const {plan, lists} = asked();
if (lists) {
  for (const suite of plan) {
    console.log(`${suite.name}, at most ${suite.minutesMax} minutes`);
    for (const step of suite.steps) console.log(`  ${typed(suite, step)}`);
  }
} else {
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  const program = [process.execPath, 'scripts/run.mjs'];
  const results = await runSuites(plan, {
    program,
    graceMs: 30_000,
    interrupt: interrupt.signal,
    say,
  });
  for (const result of results) console.log(lineOf(result));
  process.exitCode = results.every(({outcome}) => outcome === 'passed') ? 0 : 1;
}
