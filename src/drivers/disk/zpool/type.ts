/** `[disk#N]` with `type = zpool` (`[zpool#N]` or `[pool#N]` in older files): a ZFS pool. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {minuteMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reservedKeys, withReservation} from '../scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';
import {limits} from '../../../base/common/limit-table.ts';

export interface ZpoolResource extends ResourceBase {
  readonly type: 'disk.zpool';
  /** Name of the pool. */
  readonly name: string;
  /** The folders or devices in which ZFS searches for the pool. If empty, ZFS uses its default. */
  readonly devices: readonly string[];
  /** The property `multihost` is set to this value after the import. Null if it is not changed. */
  readonly multihost: boolean | null;
  /**
   * If the file system of the pool does not answer within this time, the state of the pool is
   * unknown.
   */
  readonly statMs: number;
}

export const zpoolKeys = {
  type: {type: 'choice', choices: ['zpool'], fallback: '`zpool` in `[zpool#N]`'},
  name: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  devs: {type: 'paths', fallback: '-', scoped: true},
  multihost: {type: 'boolean', fallback: '-'},
  stat_timeout: {type: 'duration', minMs: 100, maxMs: 10 * minuteMs, fallback: '5s', scoped: true},
  ...reservedKeys,
} as const satisfies KeyTable;

/** The maximum number of paths in `devs`. zpool gets a separate option `-d` for each path. */
const devicesMax = limits.service.poolFolders.most;
const statMsDefault = 5_000;

export const zpoolKind = defineKind<ZpoolResource, typeof zpoolKeys>({
  type: 'disk.zpool',
  sections: [
    {section: 'disk', types: ['zpool']},
    {section: 'zpool', types: ['', 'zpool']},
    {section: 'pool', types: ['', 'zpool']},
  ],
  holdsData: true,
  keys: zpoolKeys,
  read: readZpool,
  needs: () => ({programs: ['zpool', 'zfs']}),
  digest: ({name, multihost}) => [name, multihost === null ? '' : multihost],
});

/** Pool names that zpool(8) accepts, and the words that it reserves. */
const namePattern = /^[A-Za-z][A-Za-z0-9_.:-]{0,100}$/;
const reservedNames = /^(?:mirror|raidz|draid|spare|log$|c[0-9])/;

function readZpool(
  values: Values<typeof zpoolKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<ZpoolResource> | null {
  const {report} = options;
  const name = values.get('name');
  const devices = [...new Set(values.get('devs') ?? [])];
  if (name === null) {
    if (!values.has('name')) {
      const message = `[${values.name}] lacks the key "name"`;
      report('HA_CONF_MISSING_KEY', values.place, message, 'Write name = tank.');
    }
    return null;
  }
  if (!namePattern.test(name) || reservedNames.test(name)) {
    const message = `${quote(name)} is not a valid name for a ZFS pool`;
    report('HA_CONF_BAD_VALUE', values.placeOf('name'), message);
    return null;
  }
  if (devices.length > devicesMax) {
    const message = `the key "devs" lists ${devices.length} paths, but the limit is ${devicesMax}`;
    report('HA_CONF_TOO_MANY', values.placeOf('devs'), message);
    return null;
  }
  const resource: ZpoolResource = {
    ...base,
    type: 'disk.zpool',
    name,
    devices,
    multihost: values.get('multihost'),
    statMs: values.get('stat_timeout') ?? statMsDefault,
  };
  return withReservation({resource, startOrder: null, stopOrder: null}, values, options);
}
