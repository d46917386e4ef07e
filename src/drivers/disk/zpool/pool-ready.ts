/** Says whether a ZFS pool could be imported here. */

import type {ZpoolResource} from './type.ts';
import {hostIdFault} from '../../../base/common/host-id.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {call, withRest} from '../../kit/call.ts';
import {hostIdHere} from '../../../base/host/host-id.ts';
import {labelledDisks} from '../../../base/host/pool-label.ts';
import {allOf, notReady, unmeasured, type Asking} from '../../kit/ready/answers.ts';
import type {FoundDisks} from '../../kit/ready/found-disks.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {hostIdRefusal, otherHostIds} from './host-id-guard.ts';

export function poolReady(asking: Asking<ZpoolResource>, found: FoundDisks): Promise<Readiness> {
  const disks = () => found.ready(asking, `the pool ${asking.resource.name}`, () => search(asking));
  return withTools(asking, ['zpool', 'zfs'], () => allOf(disks(), hostIdReady(asking)));
}

/** `zpool import` is not asked for its list, because it would hold up a real import. */
async function search(asking: Asking<ZpoolResource>): Promise<readonly string[] | Readiness> {
  const {resource, context} = asking;
  const sinceMs = performance.now();
  const disks = await labelledDisks(resource, (argv) =>
    call({...asking, context: withRest(context, sinceMs), action: 'status', argv}),
  );
  if (disks === null) return unmeasured(`blkid and zdb do not tell where ${resource.name} is`);
  return disks.length > 0 ? disks : notReady(`no disk of the pool ${resource.name} is there`);
}

/** The labels are read only if the host ids are at fault. */
async function hostIdReady(asking: Asking<ZpoolResource>): Promise<Readiness | null> {
  const {root, platform} = asking.host;
  if (hostIdFault(await hostIdHere(root, platform), otherHostIds(asking)) === null) return null;
  const refusal = await hostIdRefusal(asking);
  return refusal === null ? null : notReady(refusal);
}
