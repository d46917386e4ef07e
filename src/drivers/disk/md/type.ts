/** `[disk#N]` with `type = md` (`[md#N]` in older files): a Linux software RAID array. */

import {limits} from '../../../base/common/limit-table.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {deviceName} from '../../../config/language/exposed.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import {reservedKeys, withReservation} from '../scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface MdResource extends ResourceBase {
  readonly type: 'disk.md';
  /**
   * The array's UUID as mdadm writes it: four groups of eight lower-case hexadecimal digits,
   * separated by colons. Null if none is configured; it is then read from the disks in `members`.
   */
  readonly uuid: string | null;
  /** The paths of the array's disks. Empty if there is a UUID. */
  readonly members: readonly string[];
  /** The name that the array gets below /dev/md. */
  readonly device: string;
  /** True if the array may start although some of its disks are missing. */
  readonly degraded: boolean;
}

/**
 * The maximum number of disks in an array. The limit exists because the disks are read one by one
 * to find the array's UUID.
 */
const disksMax = limits.service.arrayDisks.most;

const note = {fallback: '-', fate: 'unused', scoped: true} as const;

const mdKeys = {
  type: {type: 'choice', choices: ['md'], fallback: '`md` in `[md#N]`'},
  uuid: {type: 'word', fallback: '-', scoped: true, ownOnly: true, emptyIsMissing: true},
  degraded: {type: 'boolean', fallback: 'no', scoped: true},
  name: {type: 'text', ...note, ownOnly: true},
  devs: {type: 'text', fallback: '-', scoped: true},
  level: {type: 'text', ...note},
  chunk: {type: 'text', ...note},
  layout: {type: 'text', ...note},
  spares: {type: 'text', ...note},
  ...reservedKeys,
} as const satisfies KeyTable;

export const mdKind = defineKind<MdResource, typeof mdKeys>({
  type: 'disk.md',
  sections: [
    {section: 'disk', types: ['md']},
    {section: 'md', types: ['', 'md']},
  ],
  holdsData: true,
  keys: mdKeys,
  read: readMd,
  needs: () => ({programs: ['mdadm']}),
  digest: ({uuid, members, degraded}) => [uuid ?? members.join(','), degraded],
});

function readMd(
  values: Values<typeof mdKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<MdResource> | null {
  const identity = readIdentity(values, options);
  if (identity === null) return null;
  const resource: MdResource = {
    ...base,
    type: 'disk.md',
    ...identity,
    device: deviceName(options.service, values.name),
    degraded: values.get('degraded') ?? false,
  };
  return withReservation({resource, startOrder: null, stopOrder: null}, values, options);
}

/** Reads the array's UUID from the section. Without a UUID, reads the list of its disks. */
function readIdentity(
  values: Values<typeof mdKeys>,
  options: ReadOptions,
): Pick<MdResource, 'uuid' | 'members'> | null {
  const [written, disks] = [values.get('uuid'), values.get('devs')];
  const members = (disks ?? '').split(/\s+/).filter((word) => word !== '');
  if (written === null) {
    if (members.length > disksMax) {
      const message = `the key "devs" lists ${members.length} disks, but the limit is ${disksMax}`;
      const hint = 'Write the UUID that mdadm --detail prints.';
      options.report('HA_CONF_TOO_MANY', values.placeOf('devs'), message, hint);
      return null;
    }
    if (members.length > 0 && members.every((path) => path.startsWith('/'))) {
      return {uuid: null, members};
    }
    reportMissing(values, 'uuid', 'the UUID that mdadm --detail prints', options);
    return null;
  }
  if (members.length > 0) {
    const message = 'devs has no effect, because uuid already identifies the array';
    options.report('HA_CONF_NOT_USED', values.placeOf('devs'), message);
  }
  const digits = written.toLowerCase().replaceAll(/[:.-]/g, '');
  if (/^[0-9a-f]{32}$/.test(digits)) {
    return {uuid: (digits.match(/.{8}/g) ?? []).join(':'), members: []};
  }
  const message = `"uuid" must be 32 hexadecimal digits, but is ${quote(written)}`;
  options.report('HA_CONF_BAD_VALUE', values.placeOf('uuid'), message);
  return null;
}
