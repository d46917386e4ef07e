/** Parses `section.key@scope`, alone or with a new value: `=`, `+=`, `|=`, `-=`, `[0]=`. */

import {err, ok, type Result} from '../../base/common/result.ts';
import type {KeyPath} from './ini.ts';
import {quote} from '../findings/findings.ts';
import {withPlainFamily} from '../read/ini.ts';

/**
 * A change to the value of a key. `set` replaces the whole value. The other actions treat the value
 * as a list of words: `append` adds a word, `add` adds it only if it is missing, `remove` removes
 * it, and `item` replaces the word at `index`.
 */
export interface Assignment extends KeyPath {
  readonly action: 'set' | 'append' | 'add' | 'remove' | 'item';
  readonly index: number;
  readonly value: string;
}

const actions = {'': 'set', '+': 'append', '|': 'add', '-': 'remove'} as const;

/**
 * Parses `section.key@scope`. A key without a section belongs to [DEFAULT]. `sections` lists the
 * existing sections, because their names may contain dots.
 */
export function parseKeyPath(text: string, sections: readonly string[]): Result<KeyPath> {
  const [name = '', scope = null, more] = withPlainFamily(text).split('@');
  const known = sections
    .filter((section) => name.startsWith(`${section}.`))
    .toSorted((left, right) => right.length - left.length)[0];
  const at = known === undefined ? name.lastIndexOf('.') : known.length;
  const section = at < 0 ? 'DEFAULT' : name.slice(0, at);
  const key = name.slice(at + 1).toLowerCase();
  if (more === undefined && section !== '' && /^[a-z_][a-z0-9_.+-]*$/.test(key)) {
    return ok({section, key, scope});
  }
  const message = `expected section.key or section.key@node, found ${quote(text)}`;
  return err({
    code: 'HA_CONF_BAD_NAME',
    message,
    hint: 'For example, write DEFAULT.nodes or fs#1.dev@node1.',
  });
}

export function parseAssignment(text: string, sections: readonly string[]): Result<Assignment> {
  const match = /^([^=]*?)(?:\[(-?\d{1,4})\])?([+|-]?)=(.*)$/s.exec(text);
  if (match === null) {
    const message = `expected section.key=value, found ${quote(text)}`;
    return err({code: 'HA_CONF_SYNTAX', message, hint: 'For example, write app#1.start=yes.'});
  }
  const path = parseKeyPath(match[1]!.trim(), sections);
  if (!path.ok) return path;
  const index = match[2];
  if (index !== undefined && match[3] !== '') {
    const message = `${quote(text)}: an index such as [0] cannot be combined with ${match[3]!}=`;
    return err({code: 'HA_CONF_SYNTAX', message});
  }
  return ok({
    ...path.value,
    action: index === undefined ? actions[match[3] as keyof typeof actions] : 'item',
    index: Number(index ?? 0),
    value: match[4]!.trim(),
  });
}

/** Returns the new value. `old` is the current value, or null if there is none. */
export function assignedValue(change: Assignment, old: string | null): Result<string> {
  const {action, index, value} = change;
  if (action === 'set') return ok(value);
  const words = (old ?? '').split(/\s+/).filter((word) => word !== '');
  if (action === 'append') return ok([...words, value].join(' '));
  if (action === 'add')
    return ok(words.includes(value) ? words.join(' ') : [...words, value].join(' '));
  if (action === 'remove') {
    if (words.includes(value)) return ok(words.filter((word) => word !== value).join(' '));
    const list = quote(words.join(' '));
    const message = `cannot remove ${quote(value)}: it is not in the list ${list}`;
    return err({code: 'HA_CONF_BAD_VALUE', message});
  }
  const at = index < 0 ? words.length + index : index;
  if (at >= 0 && at < words.length) return ok(words.with(at, value).join(' '));
  const message = `index [${index}] is out of range: the length of the list is ${words.length}`;
  const hint = 'The first item is [0], and the last item is [-1].';
  return err({code: 'HA_CONF_BAD_VALUE', message, hint});
}
