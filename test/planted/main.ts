/**
 * `npm run tool -- planted [TEXT...]` plants each defect whose name contains one of the texts,
 * searches for it, and prints what has found it. It exits with 1 if a defect is not found within
 * its bound, or no longer fits the source. `--parallel N` sets the number of simultaneous searches,
 * and `--by seeds`, `scenario` or `test` selects the defects by what has to find them.
 */

import {availableParallelism} from 'node:os';
import {parseArgs} from 'node:util';
import {catalogue} from './catalogue.ts';
import type {Defect} from './defect.ts';
import {Scratch} from './scratch.ts';
import type {Outcome} from './scratch.ts';

const {values, positionals} = parseArgs({
  allowPositionals: true,
  options: {
    parallel: {type: 'string', default: String(availableParallelism())},
    by: {type: 'string'},
  },
});
const parallel = Number(values.parallel);
if (!Number.isInteger(parallel) || parallel < 1)
  throw new Error(`--parallel must be a positive integer, found "${values.parallel}"`);
const waiting = catalogue
  .filter(({name}) => positionals.length === 0 || positionals.some((text) => name.includes(text)))
  .filter(({by}) => values.by === undefined || values.by in by);
const total = waiting.length;
if (total === 0) throw new Error('no planted defect is selected');

function describe({by}: Defect, outcome: Outcome): string {
  switch (outcome.kind) {
    case 'found': {
      const named = 'test' in by ? by.test : 'scenario' in by ? by.scenario : null;
      const where = named ?? `seed ${outcome.seed}`;
      return `${outcome.rule} | ${where} | ${outcome.text}`;
    }
    case 'missed':
      return 'NOT FOUND';
    case 'broken':
      return `DOES NOT RUN | ${outcome.text}`;
  }
}

let missed = 0;

/** Searches for one waiting defect after another, in a copy of the source of its own. */
async function work(): Promise<void> {
  const scratch = new Scratch();
  for (let defect = waiting.shift(); defect !== undefined; defect = waiting.shift()) {
    const outcome = await scratch.hunt(defect).catch((error: unknown): Outcome => ({
      kind: 'broken',
      text: String(error),
    }));
    if (outcome.kind !== 'found') missed += 1;
    process.stdout.write(`${defect.name} | ${describe(defect, outcome)}\n`);
  }
  scratch.remove();
}

await Promise.all(Array.from({length: Math.min(parallel, total)}, work));
process.stdout.write(missed === 0 ? `all ${total} were found\n` : `${missed} were not found\n`);
process.exitCode = missed === 0 ? 0 : 1;
