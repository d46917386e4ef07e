/**
 * `[disk#N]` with `type = raw` (`[raw#N]` in older files): devices that a program uses without a
 * file system.
 */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import {reservedKeys, withReservation} from '../scsireserv/type.ts';
import type {Values} from '../../../config/resources/values.ts';
import {limits} from '../../../base/common/limit-table.ts';

export interface RawResource extends ResourceBase {
  readonly type: 'disk.raw';
  /** The paths of the devices, in the configured order, without duplicates. */
  readonly devices: readonly string[];
  /** The owner to set on the devices when the resource starts. Null to leave it unchanged. */
  readonly user: string | null;
  readonly group: string | null;
  /** The permissions to set, in octal digits. Null to leave them unchanged. */
  readonly mode: string | null;
}

const rawKeys = {
  type: {type: 'choice', choices: ['raw'], fallback: '`raw` in `[raw#N]`'},
  devs: {type: 'paths', fallback: '-', scoped: true},
  user: {type: 'name', fallback: '-', scoped: true},
  group: {type: 'name', fallback: '-', scoped: true},
  perm: {type: 'word', fallback: '-', scoped: true},
  create_char_devices: {type: 'boolean', fallback: '-', fate: 'unused'},
  ...reservedKeys,
} as const satisfies KeyTable;

/**
 * The maximum number of devices. It limits the duration of a probe, which checks them one by one.
 */
const devicesMax = limits.service.rawDevices.most;

export const rawKind = defineKind<RawResource, typeof rawKeys>({
  type: 'disk.raw',
  sections: [
    {section: 'disk', types: ['raw']},
    {section: 'raw', types: ['', 'raw']},
  ],
  holdsData: true,
  keys: rawKeys,
  read: readRaw,
  needs: ({user, group, mode}) => ({
    programs: [...((user ?? group) === null ? [] : ['chown']), ...(mode === null ? [] : ['chmod'])],
  }),
  digest: ({devices}) => [devices.length],
});

type Read = Values<typeof rawKeys & typeof commonKeys>;

function readRaw(
  values: Read,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<RawResource> | null {
  const devices = devicesOf(values, options);
  const mode = values.get('perm');
  if (mode !== null && !/^0?[0-7]{3}$/.test(mode)) {
    const message = `"perm" must be three octal digits, but is ${quote(mode)}`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf('perm'), message, 'Write perm = 660.');
    return null;
  }
  if (devices === null) return null;
  const [user, group] = [values.get('user'), values.get('group')];
  const resource: RawResource = {...base, type: 'disk.raw', devices, user, group, mode};
  return withReservation({resource, startOrder: null, stopOrder: null}, values, options);
}

function devicesOf(values: Read, options: ReadOptions): readonly string[] | null {
  const devices = [...new Set(values.get('devs') ?? [])];
  if (devices.length === 0) {
    reportMissing(values, 'devs', '/dev/disk/by-id/NAME', options);
    return null;
  }
  const refuse = (code: 'HA_CONF_TOO_MANY' | 'HA_CONF_NOT_SUPPORTED', message: string): null => {
    options.report(code, values.placeOf('devs'), message);
    return null;
  };
  if (devices.length > devicesMax) {
    return refuse(
      'HA_CONF_TOO_MANY',
      `the key "devs" lists ${devices.length} devices, but the limit is ${devicesMax}`,
    );
  }
  const mapped = devices.find((one) => one.includes(':/'));
  if (mapped === undefined) return devices;
  const found = `the mapping ${quote(mapped)}`;
  const message = `the key "devs" contains ${found}`;
  return refuse(
    'HA_CONF_NOT_SUPPORTED',
    `${message}, but this version can not make a device available under a second path`,
  );
}
