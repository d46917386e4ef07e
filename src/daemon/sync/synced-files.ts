/** Where the files of a service are sent, and what was sent last. */

import {join} from 'node:path';
import type {NodeName} from '../../base/common/ids.ts';
import {servicesMax} from '../../base/common/limits.ts';
import type {SyncVerb} from '../../base/common/sync-verbs.ts';
import {SavedMap} from '../../base/host/saved-map.ts';
import {mainNodes} from '../../config/times/sites.ts';
import type {ServiceConfig} from '../../config/types.ts';

/**
 * The checksum of each service's files from when they were last sent or received. A different one
 * later means that somebody has edited them on this node. If it is lost, the newer files win.
 */
export const syncedSums = (state: string): SavedMap<string> =>
  new SavedMap(join(state, 'sync.json'), {
    most: servicesMax,
    read: (sum) => (typeof sum === 'string' ? sum : null),
  });

/**
 * Returns the nodes to which `ha sync VERB` copies the service's configuration files. Null if the
 * resource that copies these files (`sync#i0`) does not support this verb.
 */
export function filesTargets(
  service: ServiceConfig,
  verb: SyncVerb,
  own: NodeName,
): readonly NodeName[] | null {
  const others = (names: readonly NodeName[]): readonly NodeName[] =>
    names.filter((name) => name !== own);
  const {nodes, drpnodes} = service;
  if (verb === 'nodes') return others(mainNodes(service));
  if (verb === 'drp') return others(drpnodes);
  if (verb === 'all' || verb === 'update') return others([...new Set([...nodes, ...drpnodes])]);
  return null;
}
