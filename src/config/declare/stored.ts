/**
 * Reads the environment variables whose values come from files. They are set with the keys
 * `configs_environment` and `secrets_environment`, or with `NAME from ...` in `environment`.
 */

import {
  nameFault,
  readStoredWord,
  type Store,
  type StoredValue,
  type StoredWord,
} from '../../base/common/stored-values.ts';
import {storedForms} from '../language/generations.ts';
import {splitVariables} from '../language/variables.ts';
import {readBoolean} from '../read/value.ts';
import {splitWords} from '../read/words.ts';
import type {ReadOptions} from './kind.ts';
import type {runAsKeys} from './run-as.ts';
import type {Values} from './values.ts';
import {key} from '../read/key.ts';

const list = key.text(
  'Environment variables whose [values come from files](#variables-from-files), as ' +
    '`NAME=OBJECT/KEY ...`.',
  {scoped: true, emptyIsValue: true},
);

export const storedKeys = {
  configs_environment: list,
  secrets_environment: list,
};

export interface WithStored {
  /**
   * The variables whose values come from files. If a name occurs twice, the later entry is used.
   * Absent if there are no such variables.
   */
  readonly stored?: readonly StoredValue[];
}

type Options = Pick<ReadOptions, 'folderPath' | 'report'>;

type Reader = StoredValue['reader'];
type WithEnvironment = Values<typeof storedKeys & Pick<typeof runAsKeys, 'environment'>>;

/**
 * Reads the keys `environment`, `configs_environment` and `secrets_environment`, and returns the
 * variables whose values come from files. Returns null if an error was reported.
 */
export function readStored(
  values: WithEnvironment,
  reader: Reader,
  options: Options,
): WithStored | null {
  const references = readReferences(values, reader, options);
  const listed = readStoredLists(values, reader, options);
  if (references === null || listed === null) return null;
  const stored = [...references, ...listed];
  return stored.length === 0 ? {} : {stored};
}

/** Reads `configs_environment` and `secrets_environment`. Returns null if an error was reported. */
export function readStoredLists(
  values: Values<typeof storedKeys>,
  reader: Reader,
  options: Options,
): readonly StoredValue[] | null {
  const configs = readStore(values, {store: 'configs', reader}, options);
  const secrets = readStore(values, {store: 'secrets', reader}, options);
  return configs === null || secrets === null ? null : [...configs, ...secrets];
}

/**
 * Reads the entries of the key `environment` that take their value from a file, such as
 * `DB_PASSWORD from ./sec/web key db`. Plain `NAME=VALUE` entries are read and checked elsewhere.
 */
function readReferences(
  values: WithEnvironment,
  reader: Reader,
  {folderPath, report}: Options,
): readonly StoredValue[] | null {
  const words = splitWords(values.get('environment') ?? '');
  if (!words.ok) return [];
  const place = values.placeOf('environment');
  const refuse = (message: string, hint: string): null => {
    report('HA_CONF_BAD_VALUE', place, `the key "environment" ${message}`, hint);
    return null;
  };
  const variables = splitVariables(words.value);
  if (typeof variables === 'number') {
    const form = 'NAME from ./sec/OBJECT key KEY (or ./cfg/OBJECT)';
    const hint = 'Example: "DB_PASSWORD from ./sec/web key db" reads the file secrets/web/db.';
    return refuse(
      `has an invalid reference that begins at word ${variables}. Expected: ${form}`,
      hint,
    );
  }
  const {plain, references} = variables;
  const twice = references.find(({name}) => plain.some((word) => word.split('=')[0] === name));
  if (twice !== undefined) return refuse(`sets ${twice.name} twice`, 'Remove one of the two.');
  const fault = firstFault(references, reader);
  if (fault !== null) return refuse(`cannot be used: ${fault}`, hintFor(reader));
  return references.map(({path, hasSource, ...word}) => {
    if (hasSource) {
      const file = `${word.store}/${word.object}/${word.key}`;
      const message =
        `"source" has no effect: ha only reads the file ${file}, ` +
        'and does not create it or download its value';
      report(
        'HA_CONF_NOT_USED',
        place,
        message,
        'Create this file yourself, with the same content on every node.',
      );
    }
    return {...inFolder(word, reader, folderPath), ...(path.startsWith('./') ? {} : {path})};
  });
}

function inFolder(
  word: StoredWord & {readonly store: Store},
  reader: Reader,
  folderPath: string,
): StoredValue {
  const directory = folderPath.slice(0, folderPath.lastIndexOf('/'));
  return {...word, reader, folder: `${directory}/${word.store}/${word.object}`};
}

function firstFault(words: readonly StoredWord[], reader: Reader): string | null {
  return (
    words.flatMap(({name}) => (name === null ? [] : (nameFault(name, reader) ?? [])))[0] ?? null
  );
}

function hintFor(reader: Reader): string {
  return reader === 'engine'
    ? 'Write NAME=VALUE in the key "environment". Or put that line into a file, and pass the ' +
        'file to the container with run_args = --env-file=FILE.'
    : 'Remove the variable from this key, and set it inside the script instead.';
}

function readStore(
  values: Values<typeof storedKeys>,
  {store, reader}: {readonly store: Store; readonly reader: Reader},
  {folderPath, report}: Options,
): readonly StoredValue[] | null {
  const listKey = `${store}_environment` as const;
  const text = values.get(listKey);
  if (text === null) return values.has(listKey) ? null : [];
  // Version 0.1 accepted the key if it was empty or switched off.
  if (text === '' || readBoolean(text) === false) return [];
  const refuse = (message: string, hint: string): null => {
    report('HA_CONF_BAD_VALUE', values.placeOf(listKey), message, hint);
    return null;
  };
  const split = splitWords(text);
  const words = split.ok ? split.value.map(readStoredWord) : [null];
  if (!words.every((word) => word !== null)) {
    // Give only the word's position in the error message, because the word may be a secret.
    const which = split.ok ? `word ${words.indexOf(null) + 1}` : 'its value';
    const forms = storedForms.map(({form}) => form).join(' or ');
    const message = `the key "${listKey}" is invalid: ${which} does not have the form ${forms}`;
    return refuse(message, `Example: "${listKey} = NAME=web/name" reads ${store}/web/name.`);
  }
  const stored = words.map((word) => inFolder({...word, store}, reader, folderPath));
  // OpenSVC 2 converts variable names to upper case, but OpenSVC 3 does not. Set both spellings, so
  // that programs written for either version work.
  const capitals = stored.flatMap(({name, ...rest}) =>
    name === null || name === name.toUpperCase() ? [] : [{...rest, name: name.toUpperCase()}],
  );
  const fault = firstFault(stored, reader);
  if (fault !== null) return refuse(`${listKey} cannot be used: ${fault}`, hintFor(reader));
  return [...capitals.filter(({name}) => nameFault(name, reader) === null), ...stored];
}
