/**
 * OpenSVC has aliases for some sections and keys. This module renames each key to its canonical
 * name, which all other modules use. A section keeps its name, such as `vg#0`, because operators
 * know it by that name.
 */

import {quote, type Report} from '../findings/findings.ts';
import {unquote, type IniDocument, type IniEntry, type IniSection} from '../read/ini.ts';
import {oldSections, otherNames, type OtherName} from './generations.ts';
import {scopeWords} from './members.ts';

const families: ReadonlyMap<string, string> = new Map(
  oldSections.map(({old, family}) => [old, family]),
);

type Names = ReadonlyMap<string, OtherName>;
/**
 * The key aliases of each section family. For example, in the family `disk`, `vgname` is an alias
 * of `name`.
 */
const names: ReadonlyMap<string, Names> = new Map(
  otherNames.map(({family}) => [
    family,
    new Map(otherNames.filter((one) => one.family === family).map((one) => [one.word, one])),
  ]),
);

/** The family of a section, from its name: `vg#0` belongs to `disk`. */
export function familyOfSection(section: string): string {
  const word = section.split('#')[0]!;
  if (word === 'DEFAULT') return word;
  const family = word.toLowerCase();
  return families.get(family) ?? family;
}

/**
 * Returns the canonical name of a key. Besides the listed aliases, `*_depends` becomes
 * `*_requires`.
 */
export function canonicalKey(section: string, key: string): string {
  return section === 'env' ? key : newKey(names.get(familyOfSection(section)), key);
}

/**
 * Renames key aliases in `[hb#N]` of cluster.conf to their canonical names. Some aliases depend on
 * the heartbeat type.
 */
export function withHeartbeatNames(section: IniSection): IniSection {
  const type = section.entries.find(({key}) => key === 'type');
  const typed = names.get(`hb.${unquote(type?.raw ?? '').toLowerCase()}`);
  const has = new Set(section.entries.map(({key}) => key));
  const entries = section.entries.map((entry) => {
    const key = (typed?.get(entry.key) ?? names.get('hb')?.get(entry.key))?.here ?? entry.key;
    return has.has(key) ? entry : {...entry, key};
  });
  return {...section, entries};
}

function newKey(known: Names | undefined, key: string): string {
  const here = known?.get(key)?.here;
  if (here !== undefined) return here;
  return key.endsWith('_depends') ? `${key.slice(0, -'depends'.length)}requires` : key;
}

/**
 * Returns the document with all keys renamed to their canonical names. If a section has the same
 * key under two names, this is reported, and the first entry in the file applies.
 */
export function withNewNames(document: IniDocument, report: Report): IniDocument {
  const defaults = document.sections.find(({name}) => name === 'DEFAULT')?.entries ?? [];
  const sections = document.sections.map((section) => withNewKeys(section, defaults, report));
  return {...document, sections};
}

function withNewKeys(
  section: IniSection,
  defaults: readonly IniEntry[],
  report: Report,
): IniSection {
  const family = familyOfSection(section.name);
  const type = section.entries.find(({key}) => key === 'type');
  // Some names depend on the type of the resource.
  const typed = names.get(`${family}.${unquote(type?.raw ?? '').toLowerCase()}`);
  const known = typed ?? names.get(family);
  const isOld = ({key}: IniEntry): boolean => newKey(known, key) !== key;
  if (section.name === 'env' || !section.entries.some(isOld)) return section;
  const stays = ({key, scope}: IniEntry): boolean => {
    const {unless = [], unlessInherited, here} = known?.get(key) ?? {};
    const own = section.entries.filter((other) => unless.includes(other.key));
    // An alias marked `unlessInherited` is not renamed if an entry in [DEFAULT] overrides it. Look
    // for such entries only under the key's canonical name (the variable `here`), because aliases
    // do not apply in [DEFAULT]. For example, `name` stands for `ipname` only inside `[ip#N]`.
    const inherited =
      unlessInherited === true ? defaults.filter((other) => other.key === here) : [];
    return (
      own.some((other) => mayOverride(other.scope, scope)) ||
      inherited.some((other) => scope === null || mayOverride(other.scope, scope))
    );
  };
  const first = new Map<string, IniEntry>();
  for (const entry of section.entries) {
    const key = stays(entry) ? entry.key : newKey(known, entry.key);
    const name = `${key}@${entry.scope?.toLowerCase() ?? ''}`;
    const earlier = first.get(name);
    if (earlier === undefined) first.set(name, {...entry, key});
    else {
      const found = `in line ${earlier.line}, and in this line as ${quote(entry.key)}`;
      report('HA_CONF_DUPLICATE_KEY', entry, `"${key}" is set twice: ${found}`);
    }
  }
  return {...section, entries: [...first.values()]};
}

/**
 * A section may set a key twice, under an alias and under its canonical name. Returns true if both
 * entries might apply to the same node, in which case the canonical entry must win. `scope` is the
 * text after `@` in the alias, and `other` is that of the canonical entry.
 *
 * An alias without a scope is not in conflict with `key@node`: that entry wins on its node anyway,
 * and the alias still applies to the other nodes.
 */
function mayOverride(other: string | null, scope: string | null): boolean {
  if (scope === null) return other === null;
  const words = [other, scope].map((one) => one?.toLowerCase() ?? 'nodes');
  return words[0] === words[1] || words.some((word) => scopeWords.includes(word));
}
