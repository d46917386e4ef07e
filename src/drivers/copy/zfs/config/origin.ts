/**
 * The resource that lets a service run on a ZFS replica. It is added automatically for a `[sync#N]`
 * with `type = zfs`, if the service can fail over to a replica. Starting this resource promotes the
 * local replica to be the original. Stopping it sends the last changes to the other nodes. The
 * resource starts before all file systems and stops after them.
 */

import {defineKind} from '../../../../config/resources/kind.ts';
import type {ZfsOriginResource} from '../type.ts';

export const zfsOriginKind = defineKind<ZfsOriginResource, Record<string, never>>({
  type: 'fs.origin',
  sections: [],
  holdsData: true,
  keys: {},
  read: () => null,
  needs: () => ({programs: ['zfs', 'ssh']}),
  digest: ({autoTakeover}) => [autoTakeover],
});
