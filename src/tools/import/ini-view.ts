/**
 * Reads values from the ini files of OpenSVC, also values that apply to one node only, such as
 * `key@NODE`.
 */

import {silent} from '../../config/findings/findings.ts';
import {readIni, unquote, type IniSection} from '../../config/read/ini.ts';

export class IniView {
  readonly sections: readonly IniSection[];

  /** `source` is the text or its sections, and null if the file does not exist. */
  constructor(source: string | readonly IniSection[] | null) {
    this.sections =
      typeof source === 'string' ? readIni('', source, silent).sections : (source ?? []);
  }

  /** The sections `[FAMILY#NAME]` of one family, with their names. */
  family(family: string): readonly {readonly name: string; readonly section: IniSection}[] {
    return this.sections.flatMap((section) => {
      const [head, ...rest] = section.name.split('#');
      return head === family && rest.length > 0 ? [{name: rest.join('#'), section}] : [];
    });
  }

  /** Returns the value of `key`. Values of `key@NODE` are ignored. Null if there is no value. */
  get(section: string, key: string): string | null {
    const found = this.sections.find(({name}) => name === section);
    return found === undefined ? null : valueOn(found, key, null);
  }

  words(section: string, key: string): readonly string[] {
    return wordsOf(this.get(section, key) ?? '');
  }
}

export function wordsOf(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((word) => word !== '');
}

/**
 * Returns the value of `key@NODE`, otherwise of `key@nodes`, otherwise of `key`. Null if there is
 * none.
 */
export function valueOn(section: IniSection, key: string, node: string | null): string | null {
  const own = section.entries.filter((entry) => entry.key === key);
  const scopes = node === null ? [null] : [node, 'nodes', null];
  for (const scope of scopes) {
    const found = own.find((entry) => (entry.scope ?? null) === scope);
    if (found !== undefined) return unquote(found.raw);
  }
  return null;
}

/**
 * Returns one line if all nodes have the same value. Otherwise returns one line for each node that
 * has a value.
 */
export function keyLines(
  key: string,
  nodes: readonly string[],
  valueOf: (node: string) => string | null,
): readonly string[] {
  const values = nodes.map(valueOf);
  const [first = null] = values;
  if (first !== null && values.every((value) => value === first)) return [`${key} = ${first}`];
  return nodes.flatMap((node, at) => {
    const value = values[at] ?? null;
    return value === null ? [] : [`${key}@${node} = ${value}`];
  });
}
