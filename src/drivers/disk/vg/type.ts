/** `[disk#N]` with `type = vg` (`[vg#N]` in older files): an LVM volume group. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reservedKeys, withReservation} from '../scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface VgResource extends ResourceBase {
  readonly type: 'disk.vg';
  /** Name of the volume group. */
  readonly name: string;
}

export const vgKeys = {
  type: {type: 'choice', choices: ['vg', 'lvm'], fallback: '`vg`'},
  name: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  ...reservedKeys,
} as const satisfies KeyTable;

export const vgKind = defineKind<VgResource, typeof vgKeys>({
  type: 'disk.vg',
  sections: [
    {section: 'disk', types: ['vg', 'lvm', '']},
    {section: 'vg', types: ['', 'vg', 'lvm']},
  ],
  holdsData: true,
  keys: vgKeys,
  read: readVg,
  needs: () => ({programs: ['vgs', 'vgchange', 'pvscan']}),
  digest: ({name}) => [name],
});

/** True for a name that lvm(8) accepts for a group or volume. */
export function isVolumeName(name: string): boolean {
  return /^[A-Za-z0-9_+.][A-Za-z0-9_+.-]{0,126}$/.test(name) && name !== '.' && name !== '..';
}

function readVg(
  values: Values<typeof vgKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<VgResource> | null {
  const {report} = options;
  const name = values.get('name');
  if (name === null) {
    if (!values.has('name')) {
      const message = `[${values.name}] lacks the key "name"`;
      report('HA_CONF_MISSING_KEY', values.place, message, 'Write name = vg1.');
    }
    return null;
  }
  if (!isVolumeName(name)) {
    const message = `${quote(name)} is not a valid name for a volume group`;
    report('HA_CONF_BAD_VALUE', values.placeOf('name'), message);
    return null;
  }
  const resource = {...base, type: 'disk.vg', name} as const;
  return withReservation({resource, startOrder: null, stopOrder: null}, values, options);
}
