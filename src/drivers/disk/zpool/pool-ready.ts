/** Says whether a ZFS pool could be imported here. */

import type {ZpoolResource} from './type.ts';
import {hostIdFault} from '../../../base/common/host-id.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {call} from '../../kit/call.ts';
import {hostIdHere} from '../../../base/host/host-id.ts';
import {labelledDisks} from '../../../base/host/pool-label.ts';
import {allOf, notReady, unmeasured} from '../../kit/ready/answers.ts';
import type {FoundDisks} from '../../kit/ready/found-disks.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {hostIdRefusal, otherHostIds} from './host-id-guard.ts';
import type {Act} from '../../kit/act.ts';

export function poolReady(act: Act<ZpoolResource>, found: FoundDisks): Promise<Readiness> {
  const disks = () => found.ready(act, `the pool ${act.resource.name}`, () => search(act));
  return withTools(act, ['zpool', 'zfs'], () => allOf(disks(), hostIdReady(act)));
}

/** `zpool import` is not asked for its list, because it would hold up a real import. */
async function search(act: Act<ZpoolResource>): Promise<readonly string[] | Readiness> {
  const {resource} = act;
  const disks = await labelledDisks(resource, (argv) => call({...act, action: 'status', argv}));
  if (disks === null) return unmeasured(`blkid and zdb do not tell where ${resource.name} is`);
  return disks.length > 0 ? disks : notReady(`no disk of the pool ${resource.name} is there`);
}

/** The labels are read only if the host ids are at fault. */
async function hostIdReady(act: Act<ZpoolResource>): Promise<Readiness | null> {
  const {root, platform} = act.host;
  if (hostIdFault(await hostIdHere(root, platform), otherHostIds(act)) === null) return null;
  const refusal = await hostIdRefusal(act);
  return refusal === null ? null : notReady(refusal);
}
