/** Lifts the write protection of disks: after a 3PAR was promoted, and for `promote_rw`. */

import type {DiskSource} from '../../base/common/disk-source.ts';
import {system} from '../../base/os/system.ts';
import {actOf, failed, restOf, timed} from '../kit.ts';
import type {Act, Driver, DriverContext, DriverHost, ResourceConfig, StepOutcome} from '../kit.ts';
import {findDisks} from '../disk/scsireserv/disks.ts';
import {hostTree} from '../disk/scsireserv/paths.ts';
import {refreshDisks} from './refresh-disks.ts';
import {traitsOf, storedOn} from '../traits.ts';

function storageOf(resource: ResourceConfig): readonly DiskSource[] {
  if (resource.disabled || resource.encap) return [];
  return storedOn(resource);
}

/** A file system that is mounted read-only may lie on a disk that is protected on purpose. */
const writes = (one: ResourceConfig): boolean => traitsOf(one).mount?.(one).isReadOnly !== true;

/** A disk that is not found is left to the resource that needs it, which says more about it. */
async function unprotect(users: readonly ResourceConfig[], act: Act): Promise<string> {
  if (system.arrayDisks === null) return '';

  const devices = new Set<string>();
  for (const source of users.flatMap(storageOf)) {
    const found = await findDisks([source], {...act, tree: hostTree, rid: act.resource.rid});
    for (const device of typeof found === 'string' ? [] : found) devices.add(device);
  }
  return (await refreshDisks([...devices], act, 'protected')).join('; ');
}

export function withWritableDisks(host: DriverHost, driver: Driver, own: ResourceConfig): Driver {
  const isArray = own.type === 'sync.hp3par';
  if (!isArray && own.promoteRw !== true) return driver;
  const start = (resource: ResourceConfig, context: DriverContext): Promise<StepOutcome> =>
    timed(async () => {
      const act = actOf(host, resource, context);
      const promoted = isArray ? await driver.start(resource, context) : null;
      if (promoted !== null && promoted.kind !== 'done') return promoted;
      const users = isArray ? context.service.resources.filter(writes) : [resource];
      const detail = await unprotect(users, act);
      if (detail !== '') return failed(detail, 'degraded');
      return promoted ?? driver.start(resource, restOf(act.context));
    });
  return {...driver, start};
}
