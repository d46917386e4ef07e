/** Says whether the disks of a RAID array are there. */

import type {MdResource} from './type.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {call} from '../../kit/call.ts';
import {sentence} from '../../kit/outcome.ts';
import {allOf, isFault, notReady, unknown} from '../../kit/ready/answers.ts';
import type {FoundDisks} from '../../kit/ready/found-disks.ts';
import {pathReady} from '../../kit/ready/paths.ts';
import {withTools} from '../../kit/ready/programs.ts';
import {membersCommand, parseMemberCount, parseMembers} from './text.ts';
import type {Act} from '../../kit/act.ts';

export function arrayReady(act: Act<MdResource>, found: FoundDisks): Promise<Readiness> {
  const {uuid, members, degraded} = act.resource;
  return withTools(act, ['mdadm'], async () => {
    if (uuid !== null) return found.ready(act, uuid, () => search(act, uuid));
    const disks = await Promise.all(members.map((one) => pathReady(act, one, 'device or file')));
    const there = disks.filter((one) => !isFault(one));
    return allOf(...(degraded && there.length > 0 ? there : disks));
  });
}

async function search(act: Act<MdResource>, uuid: string): Promise<readonly string[] | Readiness> {
  const result = await call({...act, action: 'status', argv: membersCommand});
  const disks = parseMembers(result.stdout, uuid);
  if (disks.length === 0) {
    if (result.kind === 'exited' && result.code === 0) {
      return notReady(`no disk of the array ${uuid} is there`);
    }
    return unknown(sentence(membersCommand.join(' '), result));
  }
  const wanted = parseMemberCount(result.stdout, uuid);
  if (act.resource.degraded || disks.length >= wanted) return disks;
  return notReady(`only ${disks.length} of the ${wanted} disks of the array ${uuid} are there`);
}
