/** Where the files of a service are sent. */

import type {NodeName} from '../../base/common/ids.ts';
import type {SyncVerb} from '../../base/common/sync-verbs.ts';
import {mainNodes} from '../../config/times/sites.ts';
import type {ServiceConfig} from '../../config/types.ts';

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
