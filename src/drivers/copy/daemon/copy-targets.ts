/** Decides which nodes get the data of a sync resource. */

import type {DataCopyResource} from '../../types.ts';
import {copyReceivers} from '../../../base/common/copy-receivers.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {SyncVerb} from '../../../base/common/sync-verbs.ts';

export interface DataCopy {
  readonly service: ServiceConfig;
  readonly resource: DataCopyResource;
}

/**
 * Returns the nodes that get data when the command runs on `node`. A null entry stands for a local
 * replica.
 */
export function copyTargets(
  {service, resource}: DataCopy,
  verb: SyncVerb,
  node: NodeName,
): readonly (NodeName | null)[] {
  const hasOriginal = resource.type === 'task.zfs' || resource.type === 'task.btrfs';
  if (verb === 'verify') return hasOriginal ? [node] : [];
  const isResync = verb === 'resync' && ['task.zfs', 'task.rsync'].includes(resource.type);
  const all = verb === 'all' || verb === 'update' || isResync;
  const has = (word: 'nodes' | 'drpnodes' | 'local'): boolean => resource.targets.includes(word);
  const words = [
    ...((all || verb === 'nodes') && has('nodes') ? ['nodes'] : []),
    ...((all || verb === 'drp') && has('drpnodes') ? ['drpnodes'] : []),
  ];
  const others = copyReceivers(service, {targets: words, from: node});
  return [...others, ...((all || verb === 'nodes') && has('local') ? [null] : [])];
}
