/**
 * The resource that lets a service run on a ZFS replica. It is added automatically for a `[sync#N]`
 * with `type = zfs`, if the service may run on the replicas. When the service starts on a node, it
 * promotes that node's replica to the original. When the service stops, it sends the last changes
 * to the other nodes. It starts before all file systems and stops after them.
 */

import {defineKind} from './kind.ts';
import type {ZfsOriginResource} from './sync-zfs.ts';

export const zfsOriginKind = defineKind<ZfsOriginResource, Record<string, never>>({
  type: 'fs.origin',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
  needs: () => ({programs: ['zfs', 'ssh']}),
  digest: ({autoTakeover}) => [autoTakeover],
});
