/** `[disk#N]` with `type = lv` (`[lv#N]` in older files): an LVM logical volume. */

import {isVolumeName} from '../vg/type.ts';
import {
  defineType,
  mustBe,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {reservable} from '../scsireserv/type.ts';
import {key} from '../../../config/read/key.ts';
import {isVolume} from '../../../base/common/disk-source.ts';

const own = {scoped: true, ownOnly: true, agree: true} as const;
const nameOf = (name: string, what: string) => (value: string) =>
  isVolumeName(value) ? null : mustBe(name, `the name of ${what}`, value);

const keys = {
  vg: key.word('The name of the volume group.', {
    ...own,
    required: 'vg1',
    field: 'group',
    check: nameOf('vg', 'a volume group'),
  }),
  name: key.word('The name of the logical volume, without its volume group.', {
    ...own,
    required: 'data',
    check: nameOf('name', 'a logical volume, without its group'),
  }),
};

export type LvResource = Resource<'disk.lv', typeof keys>;

export const lvKind: ResourceKind<LvResource> = defineType({
  type: 'disk.lv',
  olderSections: ['lv'],
  holdsData: true,
  keys,
  addition: reservable,
  needs: () => ({programs: ['lvs', 'lvchange', 'pvscan']}),
  makes: ({group}, path) => isVolume(path, group),
});
