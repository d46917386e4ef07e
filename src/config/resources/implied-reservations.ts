/**
 * Works out what a SCSI reservation must cover.
 *
 * To protect a volume group, or a file system on one of its volumes, all physical disks of the
 * group must be reserved. The configuration often names only the group. In that case the paths of
 * the disks are looked up later, when the reservation is taken.
 */

import type {DiskSource} from '../../base/common/disk-source.ts';
import type {ScsiReservation} from '../../drivers/disk/scsireserv/type.ts';
import {kindOf, type ResourceConfig} from '../../drivers/types.ts';
import type {Report} from '../findings/findings.ts';
import {storedOn} from '../../drivers/traits.ts';

/** How many layers of stacked devices are followed. The limit prevents an endless loop. */
const layersMax = 8;

/**
 * True for a section such as `[disk#1pr]`. It names no disks, and only has settings for the
 * reservation of `disk#1`.
 */
export function isSettings(resource: ResourceConfig): resource is ScsiReservation {
  if (resource.type !== 'disk.scsireserv') return false;
  return resource.devices.length + resource.below.length === 0;
}

/**
 * Returns the resources that have no section, the reservations first. Those of volume groups, md
 * arrays and pools come before those of single devices, so that a file system on a reserved volume
 * group gets no second reservation.
 */
export function withReservationsSettled(
  implied: readonly ResourceConfig[],
  settings: readonly ScsiReservation[],
  resources: readonly ResourceConfig[],
  report: Report,
): readonly ResourceConfig[] {
  const isUpper = ({below}: ScsiReservation): number => (below[0]?.kind === 'device' ? 1 : 0);
  const asked = implied
    .filter((one) => one.type === 'disk.scsireserv')
    .toSorted((one, other) => isUpper(one) - isUpper(other));
  const others = implied.filter(({type}) => type !== 'disk.scsireserv');
  return [...settleReservations(withSettings(asked, settings, report), resources), ...others];
}

/**
 * Applies the settings of each section `[disk#Npr]` to the reservation for `[disk#N]`. `asked`
 * holds the reservations that were requested with `scsireserv = yes`. `settings` holds the parsed
 * `[disk#Npr]` sections.
 */
function withSettings(
  asked: readonly ScsiReservation[],
  settings: readonly ScsiReservation[],
  report: Report,
): readonly ScsiReservation[] {
  for (const {rid, place} of settings) {
    if (asked.some((one) => one.rid === rid)) continue;
    const message =
      `[${rid}] has no effect: it holds settings for the SCSI reservation of ` +
      `[${rid.slice(0, -2)}], but that section does not reserve any disk`;
    report(
      'HA_CONF_NOT_USED',
      place,
      message,
      'Write scsireserv = yes in the section that names the disk.',
    );
  }
  return asked.map((one) => {
    const own = settings.find(({rid}) => rid === one.rid);
    if (own === undefined) return one;
    return {
      ...own,
      // If the reservation fails, the start must fail, because the disk would not be protected.
      optional: false,
      disabled: own.disabled || one.disabled,
      below: one.below,
      scheme: own.scheme.fixed.size > 0 ? own.scheme : one.scheme,
    };
  });
}

/**
 * Works out which storage each requested SCSI reservation (`asked`) must cover. If several
 * reservations would cover the same storage, only the first of them in `asked` keeps it. A
 * reservation that is left without any storage is dropped.
 */
function settleReservations(
  asked: readonly ScsiReservation[],
  resources: readonly ResourceConfig[],
): readonly ScsiReservation[] {
  const taken = new Set<string>();
  return asked.flatMap((one) => {
    const below = one.below
      .flatMap((source) => lowest(source, resources))
      .filter((source) => {
        const key = JSON.stringify(source);
        if (taken.has(key)) return false;
        taken.add(key);
        return true;
      });
    return below.length === 0 ? [] : [{...one, below}];
  });
}

/**
 * Returns the storage that must be reserved for `source`. Usually that is `source` itself. But a
 * device that the service creates, such as an encrypted volume, does not exist before the start and
 * can not be reserved. For such a device, returns the storage that it is built on.
 */
function lowest(source: DiskSource, resources: readonly ResourceConfig[]): readonly DiskSource[] {
  let found: readonly DiskSource[] = [source];
  for (let layer = 0; layer < layersMax; layer += 1) {
    found = found.flatMap((one) => {
      if (one.kind !== 'device') return [one];
      const maker = resources.find((it) => kindOf(it).makes?.(it, one.path) === true);
      return maker === undefined ? [one] : storedOn(maker);
    });
  }
  return found;
}
