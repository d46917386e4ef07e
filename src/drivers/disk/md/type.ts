/** `[disk#N]` with `type = md` (`[md#N]` in older files): a Linux software RAID array. */

import {limits} from '../../../base/common/limit-table.ts';
import {deviceName} from '../../../config/language/exposed.ts';
import {
  defineType,
  mustBe,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {reportMissing} from '../../../config/declare/missing-key.ts';
import {reservable} from '../scsireserv/type.ts';
import {key} from '../../../config/read/key.ts';

export interface MdResource extends Resource<'disk.md', Pick<typeof keys, 'degraded'>> {
  /**
   * The array's UUID as mdadm writes it: four groups of eight lower-case hexadecimal digits,
   * separated by colons. Null if none is configured; it is then read from the disks in `members`.
   */
  readonly uuid: string | null;
  /** The paths of the array's disks. Empty if there is a UUID. */
  readonly members: readonly string[];
  /** The name that the array gets below /dev/md. */
  readonly device: string;
}

/**
 * The maximum number of disks in an array. The limit exists because the disks are read one by one
 * to find the array's UUID.
 */
const disksMax = limits.service.arrayDisks.most;

const note = {type: 'text', fate: 'unused', scoped: true} as const;

const keys = {
  uuid: key.word("The array's UUID, as `mdadm --detail` prints it.", {
    scoped: true,
    ownOnly: true,
    emptyIsMissing: true,
  }),
  degraded: key.boolean(
    'If `yes`, the array is started even if members are missing. This can start the outdated ' +
      'half of a mirror.',
    {default: false, scoped: true},
  ),
  name: {...note, ownOnly: true},
  devs: key.text(
    'All disks of the array. If `uuid` is not set, the UUID is read from these disks.',
    {scoped: true},
  ),
  level: note,
  chunk: note,
  layout: note,
  spares: note,
} as const;

export const mdKind: ResourceKind<MdResource> = defineType({
  type: 'disk.md',
  olderSections: ['md'],
  holdsData: true,
  keys,
  addition: reservable,
  read({degraded}, reading) {
    const identity = readIdentity(reading);
    const device = deviceName(reading.service, reading.values.name);
    return identity && {...identity, device, degraded};
  },
  needs: () => ({programs: ['mdadm']}),
  digest: ({uuid, members, degraded}) => [uuid ?? members.join(','), degraded],
  makes: ({device}, path) => path === `/dev/md/${device}`,
});

/** Reads the array's UUID from the section. Without a UUID, reads the list of its disks. */
function readIdentity({
  values,
  report,
  refuse,
}: Reading<typeof keys>): Pick<MdResource, 'uuid' | 'members'> | null {
  const [written, disks] = [values.get('uuid'), values.get('devs')];
  const members = (disks ?? '').split(/\s+/).filter((word) => word !== '');
  if (written === null) {
    if (members.length > disksMax) {
      const message = `the key "devs" lists ${members.length} disks, but the limit is ${disksMax}`;
      const hint = 'Write the UUID that mdadm --detail prints.';
      report('HA_CONF_TOO_MANY', values.placeOf('devs'), message, hint);
      return null;
    }
    if (members.length > 0 && members.every((path) => path.startsWith('/'))) {
      return {uuid: null, members};
    }
    reportMissing(values, 'uuid', 'the UUID that mdadm --detail prints', {report});
    return null;
  }
  if (members.length > 0) {
    const message = 'devs has no effect, because uuid already identifies the array';
    report('HA_CONF_NOT_USED', values.placeOf('devs'), message);
  }
  const digits = written.toLowerCase().replaceAll(/[:.-]/g, '');
  if (/^[0-9a-f]{32}$/.test(digits)) {
    return {uuid: (digits.match(/.{8}/g) ?? []).join(':'), members: []};
  }
  return refuse('uuid', mustBe('uuid', '32 hexadecimal digits', written));
}
