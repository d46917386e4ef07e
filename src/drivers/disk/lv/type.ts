/** `[disk#N]` with `type = lv` (`[lv#N]` in older files): an LVM logical volume. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {isVolumeName} from '../vg/type.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import {reservedKeys, withReservation} from '../scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface LvResource extends ResourceBase {
  readonly type: 'disk.lv';
  readonly group: string;
  /** Name of the volume within its group. */
  readonly name: string;
}

const lvKeys = {
  type: {type: 'choice', choices: ['lv'], fallback: '`lv` in `[lv#N]`'},
  vg: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  name: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  ...reservedKeys,
} as const satisfies KeyTable;

export const lvKind = defineKind<LvResource, typeof lvKeys>({
  type: 'disk.lv',
  sections: [
    {section: 'disk', types: ['lv']},
    {section: 'lv', types: ['', 'lv']},
  ],
  holdsData: true,
  keys: lvKeys,
  read: readLv,
  needs: () => ({programs: ['lvs', 'lvchange', 'pvscan']}),
  digest: ({group, name}) => [group, name],
});

function readLv(
  values: Values<typeof lvKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<LvResource> | null {
  const [group, name] = [values.get('vg'), values.get('name')];
  if (group === null) reportMissing(values, 'vg', 'vg1', options);
  if (name === null) reportMissing(values, 'name', 'data', options);
  if (group === null || name === null) return null;
  for (const key of ['vg', 'name'] as const) {
    const value = values.get(key) ?? '';
    if (isVolumeName(value)) continue;
    const what = key === 'vg' ? 'a volume group' : 'a logical volume, without its group';
    const message = `"${key}" must be the name of ${what}, but is ${quote(value)}`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf(key), message);
    return null;
  }
  const resource = {...base, type: 'disk.lv', group, name} as const;
  return withReservation({resource, startOrder: null, stopOrder: null}, values, options);
}
