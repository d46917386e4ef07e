/**
 * Parses the key `environment`. Besides `NAME=VALUE`, OpenSVC 3 allows references to its store of
 * secrets and configuration values: `NAME from ./sec/OBJECT key KEY`, which may be followed by
 * `source URI`.
 */

import {isVariableName, readStoredWord} from '../../base/common/stored-values.ts';
import type {Store, StoredWord} from '../../base/common/stored-values.ts';

export interface StoreReference extends StoredWord {
  readonly store: Store;
  /** The object in OpenSVC, such as `./sec/web` or `test/cfg/web`. */
  readonly path: string;
  /**
   * True if the reference ends with `source URI`. OpenSVC then creates or fetches the value if it
   * is missing from its store. ha does not, and reports that `source` has no effect.
   */
  readonly hasSource: boolean;
}

export interface Variables {
  /** The words that are not part of a reference. */
  readonly plain: readonly string[];
  readonly references: readonly StoreReference[];
}

/**
 * Splits the words into plain variables and store references. If a reference is malformed, returns
 * the position of its first word instead, counted from 1.
 */
export function splitVariables(words: readonly string[]): Variables | number {
  const plain: string[] = [];
  const references: StoreReference[] = [];
  let at = 0;
  while (at < words.length) {
    if (words[at + 1] !== 'from') {
      plain.push(words[at]!);
      at += 1;
      continue;
    }
    const reference = referenceOf(words.slice(at, at + 7));
    if (reference === null) return at + 1;
    references.push(reference);
    at += reference.hasSource ? 7 : 5;
  }
  return {plain, references};
}

function referenceOf(words: readonly string[]): StoreReference | null {
  const [name = '', , path = '', keyWord, key = '', sourceWord, source] = words;
  const [, namespace = '.', kind, object] =
    /^(?:(\.|[a-z\d][\w-]*)\/)?(sec|cfg)\/([^/=]+)$/.exec(path) ?? [];
  const hasSource = sourceWord === 'source';
  if (object === undefined || keyWord !== 'key' || (hasSource && source === undefined)) return null;
  // OpenSVC groups its secret and configuration objects in namespaces. ha has no namespaces, and
  // keeps each object in a folder. So the namespace becomes a prefix of the folder name, or else
  // two objects with the same name in different namespaces would share a folder.
  const folder = ['.', 'root'].includes(namespace) ? object : `${namespace}-${object}`;
  const word = wordOf(name, `${folder}/${key}`);
  const store = kind === 'sec' ? 'secrets' : 'configs';
  return word === null ? null : {...word, store, path, hasSource};
}

/**
 * Parses a variable whose value is read from a file. `place` names that file as `FOLDER/KEY`. A `*`
 * in the variable's name is replaced by KEY: `DB_*` with the key `USER` gives `DB_USER`. KEY can be
 * a wildcard pattern only if the name contains `*`, so that each matching key gets its own
 * variable.
 */
function wordOf(name: string, place: string): StoredWord | null {
  if (!isVariableName(name.replaceAll('*', 'x'))) return null;
  if (name.includes('*') && /[*?]/.test(place)) {
    const word = readStoredWord(place);
    return word === null ? null : {...word, naming: name};
  }
  const key = place.slice(place.indexOf('/') + 1);
  return readStoredWord(`${name.split('*').join(key)}=${place}`);
}
