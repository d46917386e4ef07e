/** `[disk#N]` with `type = hast`: disks that FreeBSD's HAST replicates to the other node. */

import {quote} from '../../../config/findings/findings.ts';
import {
  defineType,
  type Fields,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {checkHost} from './config/check-host.ts';

const namesMax = limits.service.hastResources.most;

const keys = {
  name: key.text(
    `Up to ${namesMax} resources in \`hast.conf\`, which always change their role together.`,
    {required: 'disk1 disk2', ownOnly: true, agree: true, field: 'names'},
  ),
  conf: key.path('The configuration file of hastd.', {default: '/etc/hast.conf', scoped: true}),
  worker_timeout: key.duration(
    "How long a start waits for hastd's secondary worker process to exit. That process " +
      'outlives a dead primary by 20 s.',
    {range: ['1s', '10m'], default: '25s', field: 'workerMs'},
  ),
};

export interface HastDisk extends Resource<'disk.hast', Omit<typeof keys, 'name'>> {
  readonly names: readonly string[];
}

export const hastKind: ResourceKind<HastDisk> = defineType({
  type: 'disk.hast',
  holdsData: true,
  keys,
  read,
  needs: ({conf}) => ({
    programs: ['hastctl', 'pgrep'],
    texts: [conf],
    // hast.conf can name a program that hastd runs, so other users must not be able to change this
    // file.
    foreignConfigs: [conf],
  }),
  checkHost,
});

function read(
  settings: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<HastDisk> | null {
  const {values, report} = reading;
  const names = settings.names.split(/\s+/).filter((name) => name !== '');
  const wrong = names.find((name) => !/^[A-Za-z0-9._:[\]-]{1,64}$/.test(name));
  if (wrong !== undefined) {
    const message = `${quote(wrong)} is not a valid name for a HAST resource`;
    return reading.refuse('name', {message});
  }
  const unique = [...new Set(names)];
  if (unique.length > namesMax) {
    const message = `the key "name" lists ${unique.length} resources, but the limit is ${namesMax}`;
    report('HA_CONF_TOO_MANY', values.placeOf('name'), message);
    return null;
  }
  // It starts before the disks without an order, because they may be built on a HAST device.
  return {...settings, names: unique, startOrder: 0};
}
