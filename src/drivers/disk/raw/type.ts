/**
 * `[disk#N]` with `type = raw` (`[raw#N]` in older files): devices that a program uses without a
 * file system.
 */

import {quote} from '../../../config/findings/findings.ts';
import {
  defineType,
  mustBe,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {reservable} from '../scsireserv/type.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {key} from '../../../config/read/key.ts';

/**
 * The maximum number of devices. It limits the duration of a probe, which checks them one by one.
 */
const devicesMax = limits.service.rawDevices.most;

const owner = key.name('The owner and the group that a start sets on the devices.', {scoped: true});

const keys = {
  devs: key.paths(
    `At most ${devicesMax} devices, preferably named by their paths in \`/dev/disk/by-id\`.`,
    {required: '/dev/disk/by-id/NAME', scoped: true, field: 'devices'},
  ),
  user: owner,
  group: owner,
  perm: key.word('The mode that a start sets on the devices, as three octal digits.', {
    scoped: true,
    field: 'mode',
  }),
  create_char_devices: {type: 'boolean', fate: 'unused'},
} as const;

export type RawResource = Resource<'disk.raw', typeof keys>;

export const rawKind: ResourceKind<RawResource> = defineType({
  type: 'disk.raw',
  olderSections: ['raw'],
  holdsData: true,
  keys,
  addition: reservable,
  check: (reading) => [checkDevices(reading), checkMode(reading)].every(Boolean),
  read: (settings) => ({...settings, devices: [...new Set(settings.devices)]}),
  needs: ({user, group, mode}) => ({
    programs: [...((user ?? group) === null ? [] : ['chown']), ...(mode === null ? [] : ['chmod'])],
  }),
  digest: ({devices}) => [devices.length],
});

function checkMode({values, refuse}: Reading<typeof keys>): boolean {
  const mode = values.get('perm');
  if (mode === null || /^0?[0-7]{3}$/.test(mode)) return true;
  refuse('perm', {...mustBe('perm', 'three octal digits', mode), hint: 'Write perm = 660.'});
  return false;
}

function checkDevices({values, report}: Reading<typeof keys>): boolean {
  const paths = [...new Set(values.get('devs'))];
  if (paths.length > devicesMax) {
    const message = `the key "devs" lists ${paths.length} devices, but the limit is ${devicesMax}`;
    report('HA_CONF_TOO_MANY', values.placeOf('devs'), message);
    return false;
  }
  const mapped = paths.find((one) => one.includes(':/'));
  if (mapped === undefined) return paths.length > 0;
  const message =
    `the key "devs" contains the mapping ${quote(mapped)}, ` +
    'but this version cannot make a device available under a second path';
  report('HA_CONF_NOT_SUPPORTED', values.placeOf('devs'), message);
  return false;
}
