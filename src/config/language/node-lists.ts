/**
 * OpenSVC 1.x has keys that list the nodes to which a setting applies: `disable_on = node2`. They
 * are converted to the setting with a scope: `disable@node2 = true`.
 */

import type {IniDocument, IniEntry, IniSection} from '../read/ini.ts';
import {nodeLists} from './generations.ts';
import type {Members} from './members.ts';

type ListKey = keyof typeof nodeLists;

/**
 * The keys in the order in which they are applied. A later key overrides the keys before it, so
 * `enable_on` overrides `disable_on`.
 */
const order: readonly ListKey[] = ['monitor_on', 'optional_on', 'disable_on', 'enable_on'];

/**
 * Converts keys such as `disable_on` to scoped keys. `textOf` resolves the references in a value,
 * or returns null if it can not.
 */
export function withNodeLists(
  document: IniDocument,
  members: Members,
  textOf: (entry: IniEntry, section: string) => string | null,
): IniDocument {
  const sections = document.sections.map((section) => {
    if (!section.entries.some(({key}) => Object.hasOwn(nodeLists, key))) return section;
    return withScopes(section, members, (entry) => textOf(entry, section.name));
  });
  return {...document, sections};
}

function withScopes(
  section: IniSection,
  members: Members,
  textOf: (entry: IniEntry) => string | null,
): IniSection {
  let entries = section.entries;
  for (const list of order) {
    const entry = entries.find(({key, scope}) => key === list && scope === null);
    const text = entry === undefined ? null : textOf(entry);
    if (entry === undefined || text === null) continue;
    const {key, value} = nodeLists[list];
    const named = namesOf(text, members);
    // `monitor_on` and `optional_on` also affect the nodes that they do not name. For example,
    // `monitor_on = node1` sets `monitor = false` on all other nodes. `disable_on` and `enable_on`
    // affect only the nodes that they name.
    const others = key === 'disable' ? [] : [...members.nodes, ...members.drpnodes];
    const values = new Map([
      ...others.map((node) => [node.toLowerCase(), 'false'] as const),
      ...named.map((node) => [node, value] as const),
    ]);
    const scoped = [...values].map(([scope, raw]): IniEntry => ({...entry, key, scope, raw}));
    const isReplaced = (one: IniEntry): boolean =>
      one === entry || (one.key === key && values.has(one.scope?.toLowerCase() ?? ''));
    entries = [...entries.filter((one) => !isReplaced(one)), ...scoped];
  }
  return {...section, entries};
}

function namesOf(text: string, {nodes, drpnodes}: Members): readonly string[] {
  const words = text.toLowerCase().split(/[\s,]+/);
  return words
    .filter((word) => word !== '')
    .flatMap((word) => (word === 'nodes' ? nodes : word === 'drpnodes' ? drpnodes : [word]))
    .map((node) => node.toLowerCase());
}
