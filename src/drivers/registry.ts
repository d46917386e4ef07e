/** Assigns a driver to each type of resource. A type without a driver causes a compile error. */

import {createArrayPool, type ArrayPool} from './array/io/array-pool.ts';
import type {ArrayCopy, DataCopyResource, ResourceOf} from './types.ts';
import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import type {Driver, DriverContext, StepOutcome} from '../failover/types.ts';
import type {StorageIds} from '../base/common/disk-source.ts';
import type {ServiceProcesses} from '../base/common/process-view.ts';
import {system} from '../base/os/system.ts';
import {createAppDriver} from './app/forking/driver.ts';
import {createSimpleAppDriver} from './app/simple/driver.ts';
import {guardedDriver} from './layers/guarded-driver.ts';
import type {DriverHost} from './kit/call.ts';
import {createCarpDriver} from './ip/carp/driver.ts';
import {createImageDriver} from './container/image/driver.ts';
import {createLxcDriver} from './container/lxc/driver.ts';
import {insideContainer} from './container/inside.ts';
import {createCryptDriver} from './disk/crypt/driver.ts';
import {createLoopDriver} from './disk/loop/driver.ts';
import {createLvDriver} from './disk/lv/driver.ts';
import {createMdDriver} from './disk/md/driver.ts';
import {createRawDriver} from './disk/raw/driver.ts';
import {createVgDriver} from './disk/vg/driver.ts';
import {createDrbdDriver, isWritten, partOf} from './disk/drbd/driver.ts';
import type {PeerPart} from './disk/drbd/reading.ts';
import {outdate, type CopyMark} from './disk/drbd/outdate.ts';
import {createDirectoryDriver, createVolumeDriver} from './fs/directory/driver.ts';
import {withCurrentName} from './layers/current-name.ts';
import {ChangedResources} from './layers/changed-resource.ts';
import {createFlagDriver} from './fs/flag/driver.ts';
import {createFsDriver} from './fs/mount/driver.ts';
import {createHastDriver} from './disk/hast/driver.ts';
import {withAdoption} from './ip/announce.ts';
import {createContainerAddressDriver} from './ip/netns/driver.ts';
import {createIpDriver} from './ip/address/driver.ts';
import {createOcfDriver} from './app/ocf/driver.ts';
import {OwnStorage, storageIdsOf} from './layers/own-storage.ts';
import {createRcDriver} from './app/rc/driver.ts';
import {ResourceGroups, type Subject} from './kit/resource-groups.ts';
import {createScriptDriver} from './script/driver.ts';
import {createScsiReservationDriver} from './disk/scsireserv/driver.ts';
import {createIscsiShareDriver} from './share/iscsi/driver.ts';
import {createMountdDriver} from './share/nfs/mountd.ts';
import {createNfsShareDriver} from './share/nfs/driver.ts';
import {createSystemdDriver} from './app/systemd/driver.ts';
import {serviceProcesses} from './service/processes.ts';
import {serviceTriggers} from './service/triggers.ts';
import {withTags} from './layers/tagged.ts';
import {createTaskDriver, type TaskDriver} from './task/driver.ts';
import {createHp3parDriver, type CopyRun} from './array/hp3par/driver.ts';
import type {Copier} from './copy/copier.ts';
import {createHandOverDriver} from './copy/rsync/hand-over.ts';
import {createRsyncDriver} from './copy/rsync/driver.ts';
import {createSymcloneDriver} from './array/symclone/driver.ts';
import {createSnapshotDriver} from './copy/snapshot/driver.ts';
import {createBtrfsCopyDriver} from './copy/btrfs/driver.ts';
import {createSubvolumeOriginDriver} from './copy/btrfs/origin.ts';
import {createOriginDriver} from './copy/zfs/origin.ts';
import {createSymsrdfsDriver} from './array/symsrdfs/driver.ts';
import {withWritableDisks} from './array/writable-disks.ts';
import {createZfsCopyDriver} from './copy/zfs/driver.ts';
import {TrackedDrivers} from './layers/tracked-driver.ts';
import {actBetween, withTriggers, type Between} from './layers/triggers.ts';
import {createZpoolDriver} from './disk/zpool/driver.ts';
import {withReadyAction} from './layers/ready-action.ts';
import {withBlockingTriggers} from './kit/ready/blocking-triggers.ts';

export interface DriverRegistry {
  readonly driverFor: (resource: ResourceConfig) => Driver;
  /** The driver for tasks. In addition to the usual driver functions, it can run a task. */
  readonly tasks: TaskDriver;
  /** Runs a `ha sync` command for a replica or clone on a storage array. */
  readonly runCopy: (
    resource: ArrayCopy,
    context: DriverContext,
    how: CopyRun,
  ) => Promise<StepOutcome>;
  /**
   * Marks this node's DRBD replica as outdated, because another node keeps writing and this replica
   * does not get the changes.
   */
  readonly outdateCopy: (
    resource: ResourceOf<'disk.drbd'>,
    context: DriverContext,
  ) => Promise<CopyMark>;
  /**
   * Returns what kind of DRBD peer a host is: a node that can run the service, a host that only
   * keeps a replica, or a diskless client. Null if this is unknown.
   */
  readonly copyPart: (
    resource: ResourceOf<'disk.drbd'>,
    about: {readonly name: string; readonly context: DriverContext},
  ) => Promise<PeerPart | null>;
  /** Returns whether the disk is primary on this node, according to DRBD. */
  readonly isCopyWritten: (
    resource: ResourceOf<'disk.drbd'>,
    context: DriverContext,
  ) => Promise<boolean>;
  readonly processesOf: (service: ServiceConfig) => Promise<ServiceProcesses>;
  readonly storageIdsOf: (service: ServiceConfig) => Promise<StorageIds>;
  /** Gives the processes of a resource to the one that has adopted it. */
  readonly pass: (from: Subject, to: Subject) => Promise<void>;
  /** The connections to storage arrays. They are closed when the daemon ends. */
  readonly arrays: ArrayPool;
  /** Runs the configured commands before and after the start or stop of a whole service. */
  readonly runTriggers: ReturnType<typeof serviceTriggers>;
  /** Returns the driver that replicates the resource's data to other nodes. */
  readonly copierOf: (resource: DataCopyResource) => Copier;
  /** Runs the configured commands before and after an action that is neither a start nor a stop. */
  readonly between: Between;
}

const createCopiers = (host: DriverHost) => ({
  'task.rsync': createRsyncDriver(host),
  'task.zfs': createZfsCopyDriver(host),
  'task.btrfs': createBtrfsCopyDriver(host),
  'task.snapshot': createSnapshotDriver(host),
});

/** The drivers of one node. */
export function createRegistry(host: DriverHost): DriverRegistry {
  const groups = ResourceGroups.of(host);
  const own = groups === null ? host : {...host, groups};
  const tracked = groups === null ? null : new TrackedDrivers(host, groups);
  const registry = registryOf(own, tracked);
  return {
    ...registry,
    storageIdsOf: (service) => storageIdsOf(host, service),
    pass: async (from, to) => tracked?.pass(from, to),
    processesOf: (service) => serviceProcesses(own, registry.driverFor, service),
  };
}

type Drivers = {readonly [Type in ResourceConfig['type']]: Driver<ResourceOf<Type>>};

/** Adds to the driver of each type what all resources have in common. */
function wrapped(
  host: DriverHost,
  drivers: Drivers,
  tracked: TrackedDrivers | null,
): DriverRegistry['driverFor'] {
  // Each driver is only called for resources of its own type.
  const ownDriver = (one: ResourceConfig): Driver => withCurrentName(drivers[one.type], one);
  const formers = new ChangedResources(ownDriver);
  const storage = new OwnStorage(host);
  return (resource: ResourceConfig): Driver => {
    const writing = withWritableDisks(host, ownDriver(resource), resource);
    const asking = withReadyAction(host, storage.guard(writing, resource), resource);
    const driver = withTriggers(host, formers.watch(asking, resource), resource);
    const placed = resource.encap ? insideContainer(driver, ownDriver) : driver;
    const whole = withBlockingTriggers(host, placed);
    return guardedDriver(withTags(tracked?.track(whole, resource) ?? whole, resource), resource);
  };
}

function registryOf(
  host: DriverHost,
  tracked: TrackedDrivers | null,
): Omit<DriverRegistry, 'processesOf' | 'pass' | 'storageIdsOf'> {
  const task = createTaskDriver(host);
  const arrays = createArrayPool({find: host.findArray ?? (() => null)});
  const groups = createHp3parDriver({...host, pool: arrays});
  const clones = createSymcloneDriver(host);
  const srdf = createSymsrdfsDriver(host);
  const copiers = createCopiers(host);
  const drivers: Drivers = {
    'script': createScriptDriver(host),
    'ip': withAdoption(createIpDriver(host), host.announcer),
    'ip.carp': createCarpDriver(host),
    'ip.netns': createContainerAddressDriver(host),
    'sync.hp3par': groups,
    'sync.symclone': clones,
    'sync.symsrdfs': srdf,
    'disk.scsireserv': createScsiReservationDriver(host),
    'disk.loop': createLoopDriver(host),
    'disk.vg': createVgDriver(host),
    'disk.lv': createLvDriver(host),
    'disk.md': createMdDriver(host),
    'disk.crypt': createCryptDriver(host),
    'disk.raw': createRawDriver(host),
    'disk.zpool': createZpoolDriver(host),
    'disk.hast': createHastDriver(host),
    'disk.drbd': createDrbdDriver(host),
    'fs.flag': createFlagDriver(host),
    'fs.directory': createDirectoryDriver(host),
    'fs.volume': createVolumeDriver(host),
    'fs': createFsDriver(host),
    'fs.origin': createOriginDriver(host),
    'fs.subvolume': createSubvolumeOriginDriver(host),
    'fs.handover': createHandOverDriver(host),
    'share.nfs': (system.storage.mountd ? createMountdDriver : createNfsShareDriver)(host),
    'share.iscsi': createIscsiShareDriver(host),
    'container.lxc': createLxcDriver(host),
    'container.image': createImageDriver(host),
    'app': createAppDriver(host),
    'app.simple': createSimpleAppDriver(host),
    'app.ocf': createOcfDriver(host),
    'app.systemd': createSystemdDriver(host),
    'app.rc': createRcDriver(host),
    'task': {...task, type: 'task'},
    'task.container': {...task, type: 'task.container'},
    ...copiers,
  };
  const driverFor = wrapped(host, drivers, tracked);
  const copierOf = (resource: DataCopyResource): Copier => copiers[resource.type];
  const between: Between = (order, work) => actBetween({host, ...order}, work);
  const runTriggers = serviceTriggers(host);
  const runCopy: DriverRegistry['runCopy'] = (resource, ...order) => {
    if (resource.type === 'sync.hp3par') return groups.run(resource, ...order);
    if (resource.type === 'sync.symsrdfs') return srdf.run(resource, ...order);
    return clones.run(resource, ...order);
  };
  const outdateCopy: DriverRegistry['outdateCopy'] = (...order) => outdate(host, ...order);
  const copyPart: DriverRegistry['copyPart'] = (...order) => partOf(host, ...order);
  const isCopyWritten: DriverRegistry['isCopyWritten'] = (...order) => isWritten(host, ...order);
  const beside = {runCopy, outdateCopy, copyPart, isCopyWritten, copierOf, between};
  return {driverFor, runTriggers, tasks: task, arrays, ...beside};
}
