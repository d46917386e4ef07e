/** The key that says what becomes of the processes that the stop of a resource leaves. */

import type {ResourceBase} from './base.ts';
import {key} from '../read/key.ts';

export const leftoverKeys = {
  leftovers: key.choice(
    'What happens to [processes that are still running after the ' +
      'stop](#the-processes-of-a-service). With `end` they are terminated, and with `keep` ' +
      'they are left running.',
    {choices: ['end', 'keep'], default: 'end'},
  ),
};

export function readLeftovers(values: {
  get(name: 'leftovers'): string | null;
}): Pick<ResourceBase, 'leftovers'> {
  return values.get('leftovers') === 'keep' ? {leftovers: 'keep'} : {};
}
