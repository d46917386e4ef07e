/** Creates heartbeat links from the addresses of the nodes on each network. */

import type {Notes} from './notes.ts';
import type {Key, PlannedSection} from './plan.ts';

/** The address of each node on one network. */
export type Network = ReadonlyMap<string, string>;

const linksMax = 7;

export function unicastLinks(
  networks: readonly Network[],
  nodes: readonly string[],
  notes: Notes,
): readonly PlannedSection[] {
  const links = networks
    .filter((network) => nodes.every((node) => network.has(node)))
    .map((network, at): PlannedSection => {
      const addresses = nodes.map((node): Key => [`address@${node}`, network.get(node)!]);
      return {name: `hb#${at + 1}`, keys: [['type', 'unicast'], ...addresses]};
    });
  return firstLinks(links, notes);
}

/** Returns the first `linksMax` links, and adds a note for each of the others. */
export function firstLinks(
  links: readonly PlannedSection[],
  notes: Notes,
): readonly PlannedSection[] {
  for (const {keys} of links.slice(linksMax)) {
    const named = keys.filter(([name]) => name !== 'type').map((key) => key.join(' = '));
    notes.changed(
      `Only the first ${linksMax} networks became heartbeat links. ` +
        `This network was left out: ${named.join(', ')}`,
    );
  }
  return links.slice(0, linksMax);
}

export const unknownNetwork: PlannedSection = {
  name: 'hb#1',
  keys: [['type', 'multicast']],
  remarks: [
    'The networks of the old cluster are unknown. Set iface in this section, and add an [hb#2] ' +
      'for a second network.',
  ],
};
