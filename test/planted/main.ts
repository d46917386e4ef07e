/**
 * `npm run sim:planted [TEXT]`: plants each defect whose name has the text, looks for it, and
 * prints what found it. Exit 1 where one is not found within its bound, or fits no more.
 * `--shard 1/3` takes every third.
 */

import {parseArgs} from 'node:util';
import {catalogue} from './catalogue.ts';
import type {Defect} from './defect.ts';
import {Scratch} from './scratch.ts';
import type {Outcome} from './scratch.ts';

const {values, positionals} = parseArgs({
  allowPositionals: true,
  options: {shard: {type: 'string', default: '1/1'}},
});
const [shard = 0, shards = 0] = values.shard.split('/').map(Number);
const wanted = catalogue
  .filter(({name}) => name.includes(positionals[0] ?? ''))
  .filter((_defect, index) => index % shards === shard - 1);
if (wanted.length === 0) throw new Error('no planted defect is selected');

function describe({by}: Defect, outcome: Outcome): string {
  switch (outcome.kind) {
    case 'found': {
      const named = 'test' in by ? by.test : 'scenario' in by ? by.scenario : null;
      const where = named ?? `${outcome.seeds} seeds`;
      return `${outcome.rule} | ${where} | ${outcome.text}`;
    }
    case 'missed':
      return 'NOT FOUND';
    case 'broken':
      return `DOES NOT RUN | ${outcome.text}`;
  }
}

const scratch = new Scratch();
let missed = 0;
for (const defect of wanted) {
  const outcome = await scratch.hunt(defect).catch((error: unknown): Outcome => ({
    kind: 'broken',
    text: String(error),
  }));
  if (outcome.kind !== 'found') missed += 1;
  process.stdout.write(`${defect.name} | ${describe(defect, outcome)}\n`);
}
scratch.remove();
process.stdout.write(missed === 0 ? 'all were found\n' : `${missed} were not found\n`);
process.exitCode = missed === 0 ? 0 : 1;
