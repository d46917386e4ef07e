/**
 * The declarations of all types of resources, for the reader of the configuration. The daemon has
 * their drivers (load.ts) and their traits (traits.ts).
 */

import type {StoredValue} from '../base/common/stored-values.ts';
import {triggerPrograms} from '../config/declare/base.ts';
import type {ConfigFiles} from '../config/config-files.ts';
import {appKind} from './app/forking/type.ts';
import {imageKind} from './container/image/type.ts';
import {lxcKind} from './container/lxc/type.ts';
import {simpleAppKind} from './app/simple/type.ts';
import {cryptKind} from './disk/crypt/type.ts';
import {drbdKind} from './disk/drbd/type.ts';
import {loopKind} from './disk/loop/type.ts';
import {lvKind} from './disk/lv/type.ts';
import {mdKind} from './disk/md/type.ts';
import {rawKind} from './disk/raw/type.ts';
import {vgKind} from './disk/vg/type.ts';
import {zpoolKind} from './disk/zpool/type.ts';
import {hastKind} from './disk/hast/type.ts';
import {fsKind} from './fs/mount/type.ts';
import {directoryKind} from './fs/directory/type.ts';
import {flagKind} from './fs/flag/type.ts';
import {ipKind} from './ip/address/type.ts';
import {carpKind} from './ip/carp/type.ts';
import {containerAddressKind} from './ip/netns/type.ts';
import type {HostNeeds, ResourceKind} from '../config/declare/kind.ts';
import {ocfKind} from './app/ocf/type.ts';
import {postgresqlKind} from './app/postgresql/type.ts';
import {rcKind} from './app/rc/type.ts';
import {scriptKind} from './script/type.ts';
import {scsiReservationKind} from './disk/scsireserv/type.ts';
import {hp3parKind, type Hp3parResource} from './array/hp3par/type.ts';
import {symcloneKind, type SymcloneResource} from './array/symclone/type.ts';
import {symsrdfsKind, type SymsrdfsResource} from './array/symsrdfs/type.ts';
import {iscsiShareKind} from './share/iscsi/type.ts';
import {nfsShareKind} from './share/nfs/type.ts';
import {handOverKind, rsyncKind, type RsyncResource} from './copy/rsync/type.ts';
import {btrfsCopyKind, subvolumeOriginKind, type BtrfsCopyResource} from './copy/btrfs/type.ts';
import {snapshotKind, type SnapshotResource} from './copy/snapshot/type.ts';
import {zfsCopyKind, zfsOriginKind, type ZfsCopyResource} from './copy/zfs/type.ts';
import {systemdKind} from './app/systemd/type.ts';
import {containerTaskKind, taskKind} from './task/type.ts';
import {volumeKind} from './fs/volume/type.ts';

export {arraySection} from './array/config/section.ts';
export type {ArrayConfig} from './array/config/array.ts';
export type {RsyncResource};

export const resourceTypes = {
  'script': scriptKind,
  'ip': ipKind,
  'ip.carp': carpKind,
  'ip.netns': containerAddressKind,
  'sync.hp3par': hp3parKind,
  'sync.symclone': symcloneKind,
  'sync.symsrdfs': symsrdfsKind,
  'disk.scsireserv': scsiReservationKind,
  'disk.loop': loopKind,
  'disk.vg': vgKind,
  'disk.lv': lvKind,
  'disk.md': mdKind,
  'disk.crypt': cryptKind,
  'disk.raw': rawKind,
  'disk.zpool': zpoolKind,
  'disk.hast': hastKind,
  'disk.drbd': drbdKind,
  'fs.flag': flagKind,
  'fs.directory': directoryKind,
  'fs.volume': volumeKind,
  'fs': fsKind,
  'fs.origin': zfsOriginKind,
  'fs.subvolume': subvolumeOriginKind,
  'fs.handover': handOverKind,
  'share.nfs': nfsShareKind,
  'share.iscsi': iscsiShareKind,
  'container.lxc': lxcKind,
  'container.image': imageKind,
  'app.simple': simpleAppKind,
  'app': appKind,
  'app.ocf': ocfKind,
  'app.systemd': systemdKind,
  'app.rc': rcKind,
  'app.postgresql': postgresqlKind,
  'task': taskKind,
  'task.container': containerTaskKind,
  'task.rsync': rsyncKind,
  'task.zfs': zfsCopyKind,
  'task.btrfs': btrfsCopyKind,
  'task.snapshot': snapshotKind,
} as const;

type Kinds = typeof resourceTypes;

/** A resource of any type. `type` says which. */
export type ResourceConfig = {
  [Type in keyof Kinds]: Kinds[Type] extends ResourceKind<infer Config> ? Config : never;
}[keyof Kinds];

/**
 * A replica or clone that a storage array maintains. It becomes writable when the service starts.
 * Operators control it with `ha sync`.
 */
export type ArrayCopy = Hp3parResource | SymcloneResource | SymsrdfsResource;

/** A resource for which the daemon replicates data or takes snapshots while the service runs. */
export type DataCopyResource =
  RsyncResource | ZfsCopyResource | BtrfsCopyResource | SnapshotResource;

export type ResourceOf<Type extends ResourceConfig['type']> = Extract<
  ResourceConfig,
  {readonly type: Type}
>;

export const kindList = Object.values(resourceTypes) as readonly ResourceKind[];

export function kindOf({type}: Pick<ResourceConfig, 'type'>): ResourceKind<ResourceConfig> {
  return resourceTypes[type];
}

/**
 * Returns the files from which a resource reads environment variables. These files are on the host,
 * even if the resource runs in a container.
 */
export function storedOf(resource: ResourceConfig): readonly StoredValue[] {
  const owner = resource.type === 'task.container' ? resource.container : resource;
  return resource.disabled || !('stored' in owner) ? [] : (owner.stored ?? []);
}

/**
 * What the host must have for a resource. A resource that is disabled or runs in a container needs
 * nothing.
 */
export function needsOf(resource: ResourceConfig, files: ConfigFiles): Required<HostNeeds> {
  const none = {
    scripts: [],
    programs: [],
    anyProgram: [],
    commands: [],
    agents: [],
    units: [],
    secrets: [],
    texts: [],
    foreignConfigs: [],
    drbd: [],
    databases: [],
  };
  if (resource.disabled || resource.encap) return none;
  const needs = {...none, ...kindOf(resource).needs(resource, files)};
  const {scripts, programs} = triggerPrograms(resource.triggers);
  return {
    ...needs,
    scripts: [...needs.scripts, ...scripts],
    programs: [...needs.programs, ...programs],
  };
}
