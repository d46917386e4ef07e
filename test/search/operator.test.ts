/** More seeds for the operator who types what the status offers. `FROM` names the first one. */

import {expect, it} from 'vitest';
import {playNight} from '../screens/operator.ts';

const from = Number(process.env['FROM'] ?? 1);

it.each(Array.from({length: 300}, (_, index) => from + index))(
  'the commands that are offered in seed %i are safe, and help',
  async (seed) => {
    expect((await playNight(seed)).finding ?? '').toBe('');
  },
);
