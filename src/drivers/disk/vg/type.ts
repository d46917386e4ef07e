/** `[disk#N]` with `type = vg` (`[vg#N]` in older files): an LVM volume group. */

import {quote} from '../../../config/findings/findings.ts';
import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {reservable} from '../scsireserv/type.ts';
import {key} from '../../../config/read/key.ts';
import {isVolume} from '../../../base/common/disk-source.ts';

const keys = {
  type: key.choice('A `[disk#N]` section without a type is a volume group.', {
    choices: ['vg', 'lvm'],
    default: 'vg',
  }),
  name: key.word('The name of the volume group.', {
    required: 'vg1',
    scoped: true,
    ownOnly: true,
    agree: true,
    check: (name: string) =>
      isVolumeName(name)
        ? null
        : {message: `${quote(name)} is not a valid name for a volume group`},
  }),
};

export type VgResource = Resource<'disk.vg', typeof keys>;

export const vgKind: ResourceKind<VgResource> = defineType({
  type: 'disk.vg',
  sections: [
    {section: 'disk', types: ['vg', 'lvm', '']},
    {section: 'vg', types: ['', 'vg', 'lvm']},
  ],
  holdsData: true,
  keys,
  addition: reservable,
  needs: () => ({programs: ['vgs', 'vgchange', 'pvscan']}),
  makes: ({name}, path) => isVolume(path, name),
});

/** True for a name that lvm(8) accepts for a group or volume. */
export function isVolumeName(name: string): boolean {
  return /^[A-Za-z0-9_+.][A-Za-z0-9_+.-]{0,126}$/.test(name) && name !== '.' && name !== '..';
}
