/** More seeds for the operator who runs what the status suggests. `FROM` names the first one. */

import {expect, it} from 'vitest';
import {playNight} from '../screens/operator.ts';
import {seedCount} from './play-seeds.ts';

const from = Number(process.env['FROM'] ?? 1);

it.each(Array.from({length: seedCount(24)}, (_, index) => from + index))(
  'the commands that are offered in seed %i are safe, and help',
  async (seed) => {
    expect((await playNight(seed)).finding ?? '').toBe('');
  },
);
