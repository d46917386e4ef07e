/**
 * Works out what a SCSI reservation must cover.
 *
 * To protect a volume group, or a file system on one of its volumes, all physical disks of the
 * group must be reserved. The configuration often names only the group. In that case the paths of
 * the disks are looked up later, when the reservation is taken.
 */

import {type DiskSource, isVolume, sourcesOf} from '../../base/common/disk-source.ts';
import type {ScsiReservation} from '../../drivers/disk/scsireserv/type.ts';
import type {ResourceConfig, ResourceOf} from '../../drivers/types.ts';

/** How many layers of stacked devices are followed. The limit prevents an endless loop. */
const layersMax = 8;

/**
 * Works out which storage each requested SCSI reservation (`asked`) must cover. If several
 * reservations would cover the same storage, only the first of them in `asked` keeps it. A
 * reservation that is left without any storage is dropped.
 */
export function settleReservations(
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
      const maker = resources.find((resource) => makes(resource, one.path));
      return maker === undefined ? [one] : sourcesOf(maker);
    });
  }
  return found;
}

/** Resources that use disks and create a device on top of them. */
type Layer = ResourceOf<'disk.vg' | 'disk.lv' | 'disk.md' | 'disk.crypt'>;

export function makes(resource: ResourceConfig, path: string): resource is Layer {
  switch (resource.type) {
    case 'disk.vg':
      return isVolume(path, resource.name);
    case 'disk.lv':
      return isVolume(path, resource.group);
    case 'disk.md':
      return path === `/dev/md/${resource.device}`;
    case 'disk.crypt':
      return path === `/dev/mapper/${resource.name}`;
    default:
      return false;
  }
}
