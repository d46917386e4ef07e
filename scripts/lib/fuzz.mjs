// `npm run tool -- fuzz`: what holds for spoiled input, against more of it than the gate has time for.

import {parseArgs} from 'node:util';
import {run, say} from './process.mjs';

/** `--seed N --count N [--shard 1/2] [FILE ...]`; without a seed it is drawn, and printed. */
export async function fuzz(args) {
  const text = {type: 'string'};
  const options = {seed: text, count: {...text, default: '20000'}, shard: text};
  const {values, positionals} = parseArgs({args, options, allowPositionals: true});
  const seed = values.seed ?? String(Math.floor(Math.random() * 2 ** 31));
  for (const [name, value] of Object.entries({seed, count: values.count})) {
    if (!/^[1-9]\d{0,9}$/.test(value)) {
      say(`expected --${name} to be a whole number above 0, found "${value}"`);
      return 2;
    }
  }
  say(`seed ${seed}, ${values.count} inputs for each property`);
  const files = positionals.length === 0 ? ['test/fuzz'] : positionals;
  const extra = {HA_FUZZ_SEED: seed, HA_FUZZ_COUNT: values.count};
  const shard = values.shard === undefined ? [] : [`--shard=${values.shard}`];
  return run(['vitest', 'run', '--testTimeout', '0', ...shard, ...files], extra);
}
