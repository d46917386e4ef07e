/** `[sync#N]` with `type = symsrdfs`: a device group that SRDF/S keeps identical on two arrays. */

import {arrayActions} from '../../../config/section/action-keys.ts';
import {groupNamePattern} from '../../../base/common/group-name.ts';
import type {Schedule} from '../../../base/common/schedule/types.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import {
  defineType,
  mustBe,
  type Fields,
  type Reading,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';

export interface SymsrdfsResource extends ResourceBase {
  readonly type: 'sync.symsrdfs';
  /** The number of the Symmetrix array that this node uses. */
  readonly symid: string;
  /** The device group. It has the same name on all nodes. */
  readonly group: string;
  readonly rdfGroup: number;
  /** Always empty. The arrays replicate synchronously, so the daemon has no updates to schedule. */
  readonly schedule: Schedule;
}

const keys = {
  symid: key.word("The ID of this node's array.", {
    scoped: true,
    ownOnly: true,
    otherwise: 'required',
  }),
  symdg: key.word('The device group. It must have the same name on all nodes.', {
    ownOnly: true,
    otherwise: 'required',
    field: 'group',
    agree: true,
  }),
  rdfg: key.integer("The number of the device group's RDF group.", {
    range: [1, 250],
    ownOnly: true,
    otherwise: 'required',
    field: 'rdfGroup',
    agree: true,
  }),
};

const symidPattern = /^\d{1,12}$/;

export const symsrdfsKind: ResourceKind<SymsrdfsResource> = defineType({
  type: 'sync.symsrdfs',
  holdsData: true,
  keys,
  actions: arrayActions,
  read: readSymsrdfs,
  needs: () => ({programs: ['/usr/symcli/bin/symrdf', '/usr/symcli/bin/symdg']}),
});

function readSymsrdfs(
  {symid, group, rdfGroup}: Settings<typeof keys>,
  {values, report, refuse, node}: Reading<typeof keys>,
): Fields<SymsrdfsResource> | null {
  const examples = {symid: '000190300001', symdg: 'DG1', rdfg: '5'} as const;
  for (const keyName of ['symid', 'symdg', 'rdfg'] as const) {
    if (values.has(keyName)) continue;
    const message = `[${values.name}] lacks the key "${keyName}" for ${node}`;
    report(
      'HA_CONF_MISSING_KEY',
      values.place,
      message,
      `Write ${keyName} = ${examples[keyName]}.`,
    );
  }
  if (symid === null || group === null || rdfGroup === null) return null;
  const odd = !symidPattern.test(symid) ? 'symid' : !groupNamePattern.test(group) ? 'symdg' : null;
  if (odd !== null) {
    const what = odd === 'symid' ? 'the ID of a Symmetrix array' : 'the name of a device group';
    const hint = `Write ${odd} = ${examples[odd]}.`;
    return refuse(odd, {...mustBe(odd, what, odd === 'symid' ? symid : group), hint});
  }
  return {neutral: true, starts: true, symid, group, rdfGroup, schedule: {entries: []}};
}
