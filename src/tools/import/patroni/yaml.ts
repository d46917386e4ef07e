/** Reads Patroni's YAML and JSON documents, and looks up values in them. */

import {LineCounter, parseDocument, visit} from 'yaml';
import {isObject} from '../../../base/common/fields.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';

export type Tree = Readonly<Record<string, unknown>>;

/** The library's own messages quote the input, which may be a password. */
const faults: Readonly<Record<string, string>> = {
  TAB_AS_INDENT: 'YAML does not allow tabs for indentation',
  BAD_INDENT: 'the indentation is wrong, or a bracket is not closed',
  BAD_DQ_ESCAPE: 'a value in double quotes has an invalid backslash escape',
  MISSING_CHAR: 'a quote, colon, comma or bracket is missing',
  BLOCK_AS_IMPLICIT_KEY: 'the indentation is wrong, or a value with a colon needs quotes',
  MULTILINE_IMPLICIT_KEY: 'a colon is missing, or the indentation is wrong',
  MULTIPLE_DOCS: 'a second YAML document begins here',
};

/**
 * Parses a document. All scalars stay strings, so that a password such as `0123` is not changed. As
 * in Patroni, the last of two equal keys counts.
 */
export function readYaml(file: string, text: string): Result<Tree, string> {
  const lineCounter = new LineCounter();
  const document = parseDocument(text.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n'), {
    schema: 'failsafe',
    merge: true,
    uniqueKeys: false,
    prettyErrors: false,
    logLevel: 'error',
    lineCounter,
  });
  const [first] = document.errors;
  const at = (offset: number): string => `${file}:${lineCounter.linePos(offset).line}`;
  if (first) return err(`${at(first.pos[0])}: ${faults[first.code] ?? 'this is not valid YAML'}`);
  let brokenAlias = null as number | null;
  visit(document, {
    Alias(_, alias) {
      if (alias.resolve(document) === undefined) brokenAlias ??= alias.range![0];
    },
  });
  if (brokenAlias !== null)
    return err(`${at(brokenAlias)}: a value that starts with * needs quotes`);
  try {
    const value: unknown = document.toJS() ?? {};
    if (value === '') return ok({});
    return isObject(value) ? ok(value) : err(`${file}:1: expected settings such as "scope: NAME"`);
  } catch {
    return err(`${file}: its aliases or merge keys cannot be expanded`);
  }
}

/** Returns the value at a path such as `postgresql.data_dir`, or undefined if it is not set. */
export function valueAt(tree: unknown, path: string): unknown {
  let value = tree;
  for (const key of path.split('.')) value = isObject(value) ? value[key] : undefined;
  return isUnset(value) ? undefined : value;
}

const isUnset = (value: unknown): boolean =>
  value === null || (typeof value === 'string' && /^(?:|~|null|Null|NULL)$/.test(value));

export function textAt(tree: unknown, path: string): string | null {
  const value = valueAt(tree, path);
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : null;
}

export const isOnAt = (tree: unknown, path: string): boolean =>
  /^(?:on|true|yes|1)$/i.test(textAt(tree, path) ?? '');

export function treeAt(tree: unknown, path: string): Tree {
  const value = valueAt(tree, path);
  return isObject(value) ? value : {};
}

/** Reads a YAML list, or a text with commas. */
export function listAt(tree: unknown, path: string): readonly string[] {
  const value = valueAt(tree, path);
  const items = Array.isArray(value) ? value.map(String) : (textAt(tree, path) ?? '').split(',');
  return items.map((one) => one.trim()).filter(Boolean);
}

/** Merges two documents key by key, as Patroni does with the files of a directory. */
export function merged(base: Tree, patch: Tree): Tree {
  const changes = Object.entries(patch).map(([key, value]) => {
    const old = base[key];
    return [key, isObject(old) && isObject(value) ? merged(old, value) : value] as const;
  });
  return {...base, ...Object.fromEntries(changes)};
}
