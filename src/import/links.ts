/** Creates heartbeat links from the addresses of the nodes on each network. */

import type {Key, PlannedSection} from './plan.ts';

/** The address of each node on one network. */
export type Network = ReadonlyMap<string, string>;

const linksMax = 7;

export function unicastLinks(
  networks: readonly Network[],
  nodes: readonly string[],
): readonly PlannedSection[] {
  return networks
    .filter((network) => nodes.every((node) => network.has(node)))
    .slice(0, linksMax)
    .map((network, at) => {
      const addresses = nodes.map((node): Key => [`address@${node}`, network.get(node)!]);
      return {name: `hb#${at + 1}`, keys: [['type', 'unicast'], ...addresses]};
    });
}

export const unknownNetwork: PlannedSection = {
  name: 'hb#1',
  keys: [['type', 'multicast']],
  remarks: [
    'The networks of the old cluster are unknown. Set iface in this section, and add an [hb#2] ' +
      'for a second network.',
  ],
};
