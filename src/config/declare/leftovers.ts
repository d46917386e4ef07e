/** The key that says what becomes of the processes that the stop of a resource leaves. */

import type {ResourceBase} from './base.ts';
import {key} from '../read/key.ts';

export const leftoverKeys = {
  leftovers: key.choice(
    '`keep`: [processes that its stop leaves](#the-processes-of-a-service) are not ended.',
    {choices: ['end', 'keep'], default: 'end'},
  ),
};

export function readLeftovers(values: {
  get(name: 'leftovers'): string | null;
}): Pick<ResourceBase, 'leftovers'> {
  return values.get('leftovers') === 'keep' ? {leftovers: 'keep'} : {};
}
