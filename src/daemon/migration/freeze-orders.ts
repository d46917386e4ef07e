/**
 * Releases 0.1 and 0.2 saved the freeze of a node or of the cluster, and the drain of a node,
 * without a cluster-wide directive (an order). The engine would end such a freeze, because it
 * derives these states from the orders.
 */

import {hashName, hex32} from '../../base/common/hash.ts';
import {nodeName} from '../../base/common/ids.ts';
import {createRecord, nodeDirectives} from '../../state/directive-record.ts';
import type {NodeFacts, Directive} from '../../state/saved-state.ts';
import type {StoredFacts} from '../saved-state/facts-format.ts';

/** Returns the facts of the node, with an order for each freeze or drain that has none. */
export function withFreezeDirectives({node: name, incarnation, nodeFacts}: StoredFacts): NodeFacts {
  const {frozen, drained, clusterFrozen, orders: directives = []} = nodeFacts;
  const [node, record] = [nodeName(name), createRecord(directives)];
  const subjects = [
    {kind: 'freeze', node, info: frozen},
    {kind: 'drain', node, info: drained},
    {kind: 'freeze', node: undefined, info: clusterFrozen},
  ] as const;
  const added = subjects.flatMap(({kind, node: about, info}, index): Directive[] => {
    if (info === null || nodeDirectives(record, kind, about).length > 0) return [];
    // The id is unique in the cluster, because it names this node and the daemon that saved the
    // state. That daemon has not used it, because the engine's ids end in a number.
    const id = `${hex32(hashName(node))}.${incarnation.toString(36)}.saved${index}`;
    return [{id, version: record.version + 1, kind, ...(about && {node: about}), info}];
  });
  return added.length === 0 ? nodeFacts : {...nodeFacts, orders: [...directives, ...added]};
}
