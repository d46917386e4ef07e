/**
 * Lists the secrets and configuration values that services read from OpenSVC's key-value store. The
 * user must copy them into files.
 */

import {unquote} from '../../../config/read/ini.ts';
import {splitVariables} from '../../../config/language/variables.ts';
import {splitWords} from '../../../config/read/words.ts';
import {fillCommand, objectPath, readStoredWord} from '../../../base/common/stored-values.ts';
import type {Store, StoredWord} from '../../../base/common/stored-values.ts';
import {IniView, wordsOf} from '../ini-view.ts';
import {changed, type ImportNote} from '../types.ts';

export interface StoreUser {
  readonly text: string;
  readonly namespace: string | null;
  /** The name of the service in OpenSVC. */
  readonly service: string;
  /** The name of the service in understudy. */
  readonly name: string;
}

/** `path` is the OpenSVC object path. A leading `./` stands for the service's own namespace. */
type Used = StoredWord & {readonly store: Store; readonly path: string};

const stores: readonly Store[] = ['configs', 'secrets'];

const unknownValues = (service: string): string =>
  `${service} uses OpenSVC secrets or configs, but the import cannot tell which ones. Run ` +
  '"ha check" to see which files you must create in secrets/ or configs/';

export function storedNotes(users: readonly StoreUser[]): readonly ImportNote[] {
  const notes = new Map<string, ImportNote>();
  const add = (note: ImportNote): void => void notes.set(note.text, note);
  /**
   * Maps each folder that the user must fill to the OpenSVC objects (secrets or configurations)
   * whose values belong there. If several objects would share one folder, a warning is added below.
   */
  const sources = new Map<string, Set<string>>();
  for (const {text, namespace, service, name} of users) {
    const file = new IniView(text);
    const before = usedBy(file, service, namespace ?? 'root');
    for (const [at, here] of usedBy(file, name, 'root').entries()) {
      const there = before[at] ?? null;
      if (here === null || there === null) {
        add(changed(unknownValues(name)));
        continue;
      }
      const folder = `${here.store}/${here.object}`;
      const source = there.path.replace(/^\./, namespace ?? 'root').replace(/^root\//, '');
      sources.set(folder, (sources.get(folder) ?? new Set()).add(source));
      const command = fillCommand({...here, folder}, source);
      const how = 'To create it, type this in the configuration directory of each node:';
      add({...changed(`${name} needs the file ${folder}/${here.key}. ${how}`), command});
    }
  }
  for (const [folder, objects] of [...sources].filter(([, {size}]) => size > 1)) {
    const both = [...objects].join(' and ');
    add(
      changed(
        `the OpenSVC objects ${both} would share the directory ${folder}; rename one of ` +
          'them in the services that use it',
      ),
    );
  }
  return [...notes.values()];
}

/**
 * Returns the stored values that the file refers to, given the service's name and namespace. An
 * entry is null if the reference can not be parsed.
 */
function usedBy(file: IniView, service: string, namespace: string): readonly (Used | null)[] {
  const entries = file.sections.flatMap(({name, entries: all}) => (name === 'env' ? [] : all));
  return entries.flatMap(({key, raw}) => {
    const text = unquote(raw)
      .replaceAll(/\{env\.([\w.-]+)\}/g, (whole, own: string) => file.get('env', own) ?? whole)
      .replaceAll(/\{(?:svc)?name\}/g, service)
      .replaceAll('{namespace}', namespace);
    if (key === 'environment') return referencesIn(text);
    const store = stores.find((one) => key === `${one}_environment`);
    return store === undefined ? [] : listedIn(text, store);
  });
}

function referencesIn(text: string): readonly (Used | null)[] {
  const words = splitWords(text);
  const variables = splitVariables(words.ok ? words.value : []);
  return typeof variables === 'number' ? [null] : variables.references;
}

function listedIn(text: string, store: Store): readonly (Used | null)[] {
  return wordsOf(text)
    .filter((word) => /[/{]/.test(word))
    .map(readStoredWord)
    .map((word) => word && {...word, store, path: `./${objectPath({...word, store})}`});
}
