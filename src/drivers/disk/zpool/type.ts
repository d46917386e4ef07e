/** `[disk#N]` with `type = zpool` (`[zpool#N]` or `[pool#N]` in older files): a ZFS pool. */

import {quote} from '../../../config/findings/findings.ts';
import type {Fault} from '../../../config/read/key-spec.ts';
import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {reservable} from '../scsireserv/type.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {key} from '../../../config/read/key.ts';

/** The maximum number of paths in `devs`. zpool gets a separate option `-d` for each path. */
const devicesMax = limits.service.poolFolders.most;

const keys = {
  name: key.word('The name of the pool.', {
    required: 'tank',
    scoped: true,
    ownOnly: true,
    agree: true,
    check: nameFault,
  }),
  devs: key.paths(
    `At most ${devicesMax} directories or devices to search for the pool (\`zpool import -d\`).`,
    {default: [], scoped: true, field: 'devices'},
  ),
  multihost: key.boolean("The value to which each start sets the pool's `multihost` property.", {
    agree: true,
  }),
  stat_timeout: key.duration(
    "If the pool's first file system does not respond within this time, the resource's state " +
      'is unknown.',
    {range: ['100ms', '10m'], default: '5s', scoped: true, field: 'statMs'},
  ),
};

export type ZpoolResource = Resource<'disk.zpool', typeof keys>;

export const zpoolKind: ResourceKind<ZpoolResource> = defineType({
  type: 'disk.zpool',
  olderSections: ['zpool', 'pool'],
  holdsData: true,
  keys,
  addition: reservable,
  read(settings, {values, report}) {
    const devices = [...new Set(settings.devices)];
    if (devices.length <= devicesMax) return {...settings, devices};
    const message = `the key "devs" lists ${devices.length} paths, but the limit is ${devicesMax}`;
    report('HA_CONF_TOO_MANY', values.placeOf('devs'), message);
    return null;
  },
  needs: () => ({programs: ['zpool', 'zfs']}),
});

/** Pool names that zpool(8) accepts, and the words that it reserves. */
const namePattern = /^[A-Za-z][A-Za-z0-9_.:-]{0,100}$/;
const reservedNames = /^(?:mirror|raidz|draid|spare|log$|c[0-9])/;

function nameFault(name: string): Fault | null {
  if (namePattern.test(name) && !reservedNames.test(name)) return null;
  return {message: `${quote(name)} is not a valid name for a ZFS pool`};
}
