/** The declarations of keys as a table of the manual. */

import {formatDuration} from '../../src/base/common/duration.ts';
import {rangeOf, type KeySpec, type KeyTable} from '../../src/config/read/key-spec.ts';

const units: Readonly<Record<KeySpec['type'], string>> = {
  duration: 'duration',
  integer: 'number',
  choice: 'word',
  choices: 'one or two words',
  boolean: 'yes or no',
  name: 'name',
  inside: 'yes, no or a container',
  names: 'names',
  instances: 'names, or `NAME@NODE`',
  address: 'IPv4 address',
  ip: 'IP address',
  addresses: 'IP addresses',
  group: 'multicast group',
  path: 'path',
  paths: 'paths',
  file: 'path or file name',
  word: 'word',
  text: 'text',
  command: 'command',
  urls: 'URLs',
  verb: 'yes, no, order or command',
  size: 'size',
  requires: 'conditions',
  tags: 'words',
  period: 'duration or `@minutes`',
  schedule: 'schedule',
};

export const codes = (words: readonly string[]): string =>
  words.map((word) => `\`${word}\``).join(', ');

/** The default as a user would write it. Null if there is none, or it has no such form. */
export function defaultText({type, default: value}: KeySpec): string | null {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (typeof value === 'number') {
    return type === 'duration' && value > 0 ? formatDuration(value) : String(value);
  }
  const text: unknown = Array.isArray(value) ? value.join(' ') : value;
  return typeof text === 'string' && text !== '' ? text : null;
}

function defaultCell(spec: KeySpec): string {
  if (spec.required !== undefined) return 'required';
  const text = defaultText(spec);
  return spec.otherwise ?? (text === null ? '-' : codes([text]));
}

/** A `type` without a text only selects the table. */
export const hasRow = ([key, spec]: readonly [string, KeySpec]): boolean =>
  spec.fate === undefined && (key !== 'type' || spec.doc !== undefined);

/** Keys with the same value, default and meaning share a row. */
export function keyTable(keys: KeyTable): string {
  const shown = Object.entries(keys)
    .filter(hasRow)
    .map(([key, spec]) => {
      const value = rangeOf(spec) === '-' ? units[spec.type] : rangeOf(spec);
      const scope = spec.scoped === true ? ' `@node`' : '';
      return {key, rest: [scope, value, defaultCell(spec), spec.doc].join(' | ')};
    });
  const rows = [...Map.groupBy(shown, ({rest}) => rest)].map(
    ([rest, alike]) => `| ${codes(alike.map(({key}) => key))}${rest} |\n`,
  );
  for (const [fate, label] of Object.entries({unused: 'no effect', refused: 'refused'})) {
    const names = Object.keys(keys).filter((key) => keys[key]!.fate === fate);
    if (names.length > 0) rows.push(`| ${label} | | | ${codes(names)} |\n`);
  }
  const head = '| key | value | default | meaning |\n|---|---|---|---|\n';
  return rows.length === 0 ? 'It has no keys of its own.\n' : head + rows.join('');
}
