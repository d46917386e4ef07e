/** The key that says what becomes of the processes that the stop of a resource leaves. */

import type {KeyTable} from '../read/key-spec.ts';
import type {ResourceBase} from './base.ts';

export const leftoverKeys = {
  leftovers: {type: 'choice', choices: ['end', 'keep'], fallback: '`end`'},
} as const satisfies KeyTable;

export function readLeftovers(values: {
  get(key: 'leftovers'): string | null;
}): Pick<ResourceBase, 'leftovers'> {
  return values.get('leftovers') === 'keep' ? {leftovers: 'keep'} : {};
}
