/** `[sync#N]` with `type = symsrdfs`: a device group that SRDF/S keeps identical on two arrays. */

import {groupNamePattern} from '../../../base/common/group-name.ts';
import type {Schedule} from '../../../base/common/schedule/types.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';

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

export const symsrdfsKeys = {
  type: {type: 'choice', choices: ['symsrdfs'], fallback: '-'},
  symid: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  symdg: {type: 'word', fallback: '-', ownOnly: true},
  rdfg: {type: 'integer', min: 1, max: 250, fallback: '-', ownOnly: true},
} as const satisfies KeyTable;

const symidPattern = /^\d{1,12}$/;

export const symsrdfsKind = defineKind<SymsrdfsResource, typeof symsrdfsKeys>({
  type: 'sync.symsrdfs',
  sections: [{section: 'sync', types: ['symsrdfs']}],
  holdsData: true,
  keys: symsrdfsKeys,
  actions: ['start', 'stop', 'sync', 'sync_update', 'sync_resync', 'sync_break'],
  read: readSymsrdfs,
  needs: () => ({programs: ['/usr/symcli/bin/symrdf', '/usr/symcli/bin/symdg']}),
  digest: ({group, rdfGroup}) => [group, rdfGroup],
});

function readSymsrdfs(
  values: Values<typeof symsrdfsKeys & typeof commonKeys>,
  base: ResourceBase,
  {report, node}: ReadOptions,
): ResourceDraft<SymsrdfsResource> | null {
  const examples = {symid: '000190300001', symdg: 'DG1', rdfg: '5'} as const;
  for (const key of ['symid', 'symdg', 'rdfg'] as const) {
    if (values.has(key)) continue;
    const message = `[${values.name}] lacks the key "${key}" for ${node}`;
    report('HA_CONF_MISSING_KEY', values.place, message, `Write ${key} = ${examples[key]}.`);
  }
  const [symid, group, rdfGroup] = [values.get('symid'), values.get('symdg'), values.get('rdfg')];
  if (symid === null || group === null || rdfGroup === null) return null;
  const odd = !symidPattern.test(symid) ? 'symid' : !groupNamePattern.test(group) ? 'symdg' : null;
  if (odd !== null) {
    const what = odd === 'symid' ? 'the ID of a Symmetrix array' : 'the name of a device group';
    const message = `"${odd}" must be ${what}, but is ${quote(odd === 'symid' ? symid : group)}`;
    report('HA_CONF_BAD_VALUE', values.placeOf(odd), message, `Write ${odd} = ${examples[odd]}.`);
    return null;
  }
  const resource: SymsrdfsResource = {
    ...base,
    type: 'sync.symsrdfs',
    neutral: true,
    starts: true,
    symid,
    group,
    rdfGroup,
    schedule: {entries: []},
  };
  return {resource, startOrder: null, stopOrder: null};
}
