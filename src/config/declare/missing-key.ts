/** Reports a section without a required key. */

import type {KeyTable} from '../read/key-spec.ts';
import type {ReadOptions} from './kind.ts';
import type {Values} from './values.ts';

/**
 * Reports that the key is missing. Reports nothing if the key has an invalid value, because that
 * error was already reported.
 */
export function reportMissing<Keys extends KeyTable>(
  values: Values<Keys>,
  key: keyof Keys & string,
  example: string,
  {report}: Pick<ReadOptions, 'report'>,
): void {
  if (values.has(key)) return;
  const message = `[${values.name}] lacks the key "${key}"`;
  report('HA_CONF_MISSING_KEY', values.place, message, `Write ${key} = ${example}.`);
}
