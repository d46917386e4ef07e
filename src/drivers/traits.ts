/**
 * What the daemon must know about each type of resource. Other modules ask `traitsOf(resource)`,
 * and never test for the name of a type. It stands apart from the declarations, because the daemon
 * loads none of those, and needs it also for resources that an earlier release has saved.
 */

import {parseAddress} from '../base/common/ip-address.ts';
import {clientInCommand, type Client} from '../base/common/clients.ts';
import {landsInPlace} from '../base/common/copy-receivers.ts';
import type {DiskSource} from '../base/common/disk-source.ts';
import {familyOf, resourceFamilies, type ResourceFamily} from '../base/common/families.ts';
import type {DataCopyResource, ResourceConfig, ResourceOf} from './types.ts';
import type {ResourceId} from '../base/common/ids.ts';

type Traits<Config> = StorageTraits<Config> &
  ProgramTraits<Config> &
  CopyTraits<Config> &
  GeneralTraits<Config>;

interface StorageTraits<Config> {
  /** What it is stored on. The physical disks are looked up from there. */
  storedOn?(resource: Config): readonly DiskSource[];
  /** The file system that it mounts. */
  mount?(resource: Config): Mount;
  /** Set if it only reserves the disks of other resources. That alone runs no service. */
  readonly reserves?: true;
  /**
   * Set if it replicates every write to other nodes. Such a replica can not tell by itself that it
   * has missed writes, so the daemon keeps track of which replicas are out of date.
   */
  readonly mirrors?: true;
}

interface ProgramTraits<Config> {
  /** The action whose processes the daemon tracks, in a cgroup if it can. */
  readonly tracked?: 'start' | 'run';
  /** The one command of its start. It may only hand the work to systemd. */
  startCommand?(resource: Config): readonly string[] | null;
  /**
   * Set if its probe can say "down" while the work goes on: it runs a check of the user, or looks
   * at a process that may be a client.
   */
  readonly mayHide?: true;
  /** Set if its process stands for the work. Returns the client that its command names, if any. */
  clientOf?(resource: Config): Client | null;
  /** Set if messages call its command a script. */
  readonly isScript?: true;
  /** Set if its commands get the name of the service, and may depend on it. */
  readonly isToldName?: true;
  /** Set if its process is only known under the name of the service that started it. */
  readonly isKnownByService?: true;
  /** Set if a probe may find it broken. It is then stopped before its start. */
  readonly mayBreak?: true;
  /** Set if "down" means that its process has ended, so that a start need not wait for "up". */
  readonly staysDown?: true;
  /** Set if its check relies on our timeout, and has failed when it runs into that. */
  readonly lateFails?: true;
  /** Set if its driver calls it broken by itself, after it has been silent for so many ms. */
  readonly findsHangMs?: number;
  /** Set if its probe only asks a manager whether it runs, which a program that hangs does. */
  readonly asksManager?: true;
  /** Set if its manager may start it by itself, and reliably says that it runs on this node. */
  readonly startsAtBoot?: true;
  /** The default intervals of its service's checks, if they are shorter than the usual ones. */
  intervalsOf?(
    resource: Config,
  ): {readonly monitorMs: number; readonly readyMs: number} | undefined;
  /** Set if its probe asks the server itself, without a check that the user has configured. */
  readonly asksServer?: true;
  /** Set if its manager names its processes, so that they can be ended without a cgroup. */
  readonly namesProcesses?: true;
  /** Set if other resources can run inside of it. */
  readonly encloses?: true;
  /** The data directory of a database that can be adopted from another cluster manager. */
  dataOf?(resource: Config): string;
  /** Set if a planned stop is prepared. Returns how long the pause of its poolers may take. */
  pauseMs?(resource: Config): number;
  /** The ports at which clients of a share are held back during a start or stop. */
  sharePorts?(resource: Config): readonly number[];
  /** The port at which clients are held back until this resource has promoted its database. */
  promotedPort?(resource: Config): number | undefined;
}

interface CopyTraits<Config> {
  /** Set if it copies data, or arranges a copy, under the current name of its service. */
  readonly isCopy?: true;
  /** Set if it keeps the name of the service on the storage, in snapshots or in files. */
  readonly storesName?: true;
  /** Set if it only sends the last changes at a stop. A stop that can not wait leaves it out. */
  readonly handsOver?: true;
  /** True if the user's commands keep a copy of the data on each node. */
  keepsCopy?(resource: Config): boolean;
  /**
   * True if a former primary can confirm no write once its synchronous standby has been promoted,
   * even if it is still running.
   */
  isFencedByPromotion?(resource: Config): boolean;
  /** The nodes whose standbys serve only readers. */
  readReplicas?(resource: Config): readonly string[] | undefined;
  /** True if its writes never wait for a copy at the other site. */
  staysOnSite?(resource: Config): boolean;
  /** True if it confirms no write while it has no standby. */
  isStrict?(resource: Config): boolean;
  /** Set if the daemon itself leads each action, so that none goes on for long without it. */
  readonly endsWithDaemon?: true;
  /** Set if the instances of a promotable section copy the data after they have confirmed it. */
  readonly hasStandbys?: true;
  /** True if such an instance may come back from a crash without writes that it had confirmed. */
  losesInCrash?(resource: Config): boolean;
  /**
   * The scheduled transfers that bring the data on which it starts. Without targets, the cluster
   * only records which node has written last, and the driver decides whether another may start.
   */
  startsOn?(
    resource: Config,
  ): {readonly rid: ResourceId; readonly targets: readonly string[]} | undefined;
  /** True if a takeover loses the writes since the last copy, and only an operator may do so. */
  needsOrder?(resource: Config): boolean;
}

interface GeneralTraits<Config> {
  /** Its place in the start order, if that is behind all others of a family. */
  readonly startsAfter?: ResourceFamily;
  /** What its start makes for later resources, if that is unusual for its family. */
  provides?(resource: Config): Provided | null;
  /**
   * Whether the guard can end it: `always`, or if the daemon knows its processes, from the driver
   * (`measured`) or only from its `cgroup`. If absent, only its own stop or a reset ends it.
   */
  readonly guardReach?: 'always' | 'measured' | 'cgroup';
}

interface Mount {
  readonly path: string;
  readonly device: string;
  readonly isBind: boolean;
  readonly isReadOnly: boolean;
}

/** The content of a folder, block devices, or things that ha does not know. */
export type Provided = {readonly folder: string} | 'devices' | 'anything';

/** An array copies without the nodes, and knows by itself which side may be written. */
const byArray = ({rid}: ResourceConfig) => ({rid, targets: []});

/**
 * A server hangs if it has answered no check for so long since the first of them began. It gets
 * twice the time if it still takes new clients, because it may then only be overloaded.
 */
export const postgresqlHangMs = 15_000;

/** A type without a row has none of these traits. */
const traits: {readonly [Type in ResourceConfig['type']]?: Traits<ResourceOf<Type>>} = {
  'script': {
    guardReach: 'cgroup',
    tracked: 'start',
    mayHide: true,
    startCommand: ({script}) => [script, 'start'],
    isScript: true,
    isToldName: true,
  },
  'ip': {guardReach: 'always'},
  'ip.carp': {guardReach: 'always'},
  'ip.netns': {guardReach: 'measured', startsAfter: 'container'},
  'sync.hp3par': {isCopy: true, startsOn: byArray},
  'sync.symclone': {isCopy: true, storesName: true},
  'sync.symsrdfs': {isCopy: true, startsOn: byArray},
  'disk.scsireserv': {reserves: true, provides: () => null},
  'disk.vg': {storedOn: ({name}) => [{kind: 'group', name}]},
  // The whole group, because a SCSI reservation can only cover whole disks.
  'disk.lv': {storedOn: ({group}) => [{kind: 'group', name: group}]},
  'disk.md': {
    storedOn: ({uuid, members}) =>
      uuid === null ? members.map((path) => ({kind: 'device', path})) : [{kind: 'array', uuid}],
  },
  'disk.crypt': {storedOn: ({device}) => [{kind: 'device', path: device}]},
  'disk.raw': {
    storedOn: ({devices}) => devices.map((path) => ({kind: 'device', path})),
    provides: () => null,
  },
  'disk.zpool': {
    storedOn: ({name}) => [{kind: 'pool', name}],
    // A pool mounts its file systems where their properties say.
    provides: () => 'anything',
  },
  'disk.hast': {mirrors: true},
  'disk.drbd': {
    mirrors: true,
    // Only for a volume is it known that the primary blocks its writes when it loses its peer.
    isFencedByPromotion: ({volumePort}) => volumePort !== undefined,
    intervalsOf: ({volumePort}) =>
      volumePort === undefined ? undefined : {monitorMs: 2_000, readyMs: 3_000},
  },
  'fs.flag': {guardReach: 'always', provides: () => null},
  'fs.directory': {guardReach: 'always', provides: ({path}) => ({folder: path})},
  'fs.volume': {
    guardReach: 'always',
    provides: ({path}) => ({folder: path}),
    startsOn: ({rid, staysBehind}) => staysBehind && {rid, targets: []},
  },
  'fs': {
    storedOn: ({device}) => (device.startsWith('/dev/') ? [{kind: 'device', path: device}] : []),
    mount: ({mountPoint, device, fsType, options}) => ({
      path: mountPoint,
      device,
      isBind: fsType === 'bind',
      isReadOnly: options.includes('ro'),
    }),
    provides: ({mountPoint}) => ({folder: mountPoint}),
  },
  'fs.origin': {
    guardReach: 'always',
    isCopy: true,
    startsOn: ({copy}) => copy,
    needsOrder: ({autoTakeover}) => !autoTakeover,
  },
  'fs.subvolume': {
    startsOn: ({copy}) => copy,
    guardReach: 'always',
    isCopy: true,
    needsOrder: ({autoTakeover}) => !autoTakeover,
  },
  'fs.handover': {
    guardReach: 'always',
    isCopy: true,
    handsOver: true,
    startsOn: ({copy}) => (landsInPlace(copy) ? copy : {rid: copy.rid, targets: []}),
    needsOrder: ({autoTakeover, copy}) =>
      !autoTakeover && landsInPlace(copy) && copy.targets.includes('nodes'),
    startsAfter: 'fs',
  },
  // The server, and rpcbind, which a client of version 3 asks before it mounts.
  'share.nfs': {sharePorts: () => [111, 2049]},
  'share.iscsi': {
    sharePorts({portals}) {
      const usual = 3260;
      const ports = portals.map((one) => Number(/:(\d+)$/.exec(one)?.[1] ?? usual));
      return ports.length === 0 ? [usual] : ports;
    },
  },
  'container.lxc': {asksManager: true, guardReach: 'always', encloses: true},
  'container.image': {asksManager: true, guardReach: 'always', provides: () => null},
  'app.simple': {
    staysDown: true,
    guardReach: 'always',
    tracked: 'start',
    mayHide: true,
    clientOf: ({start}) => clientInCommand(start),
    isToldName: true,
    isKnownByService: true,
  },
  'app': {
    guardReach: 'cgroup',
    tracked: 'start',
    mayHide: true,
    startCommand: ({start}) => start,
    isScript: true,
    isToldName: true,
    keepsCopy: ({keepsCopy}) => keepsCopy === true,
  },
  'app.ocf': {
    asksServer: true,
    hasStandbys: true,
    intervalsOf: ({part}) => part && {monitorMs: 5_000, readyMs: 10_000},
    losesInCrash: ({agent}) => !/^(?:pgsql|pgsqlms|mysql|mariadb|galera)$/.test(agent),
    lateFails: true,
    guardReach: 'cgroup',
    tracked: 'start',
    mayHide: true,
    isToldName: true,
    mayBreak: true,
  },
  'app.systemd': {asksManager: true, startsAtBoot: true, guardReach: 'measured', mayBreak: true},
  'app.rc': {
    asksManager: true,
    namesProcesses: true,
    guardReach: 'cgroup',
    tracked: 'start',
    mayHide: true,
  },
  'app.postgresql': {
    asksServer: true,
    guardReach: 'cgroup',
    tracked: 'start',
    mayBreak: true,
    findsHangMs: 2 * postgresqlHangMs,
    endsWithDaemon: true,
    keepsCopy: ({part}) => part === 'primary',
    isFencedByPromotion: () => true,
    readReplicas: ({readReplicas}) => readReplicas,
    intervalsOf: () => ({monitorMs: 2_000, readyMs: 3_000}),
    dataOf: ({data}) => data,
    promotedPort: ({part, port}) => (part === 'primary' ? port : undefined),
    pauseMs: ({poolers}) => poolers?.timeoutMs ?? 0,
    staysOnSite: ({staysOnSite}) => staysOnSite === true,
    isStrict: ({synchronousStrict}) => synchronousStrict === true,
  },
  'task': {guardReach: 'always', tracked: 'run'},
  'task.rsync': {guardReach: 'always', isCopy: true},
  'task.zfs': {guardReach: 'always', isCopy: true, storesName: true},
  'task.btrfs': {guardReach: 'always', isCopy: true, storesName: true},
  'task.snapshot': {guardReach: 'always', isCopy: true, storesName: true},
};

export function traitsOf({type}: Pick<ResourceConfig, 'type'>): Traits<ResourceConfig> {
  return traits[type] ?? {};
}

/**
 * Returns true if a takeover would lose the writes since the last transfer, and therefore needs an
 * operator's command.
 */
export function needsOrder(resources: readonly ResourceConfig[]): boolean {
  return resources.some(
    (one) => traitsOf(one).needsOrder?.(one) === true && !one.disabled && !one.optional,
  );
}

/** File systems that have no disk of their own, or that several nodes may mount at once. */
const disklessTypes = /^(?:nfs4?|cifs|smb3|ceph|glusterfs|tmpfs|ramfs|bind|nullfs|none)$/;
/** OCF agents that activate, mount or export a disk. */
const diskAgents = /^(?:Filesystem|LVM.*|drbd|Raid1|mdraid|ZFS|iSCSILogicalUnit|VirtualDomain)$/;

/** Returns true if the resource writes to a disk that two nodes must never use at once. */
export function usesSharedDisk(resource: ResourceConfig): boolean {
  if (resource.type === 'fs') return !disklessTypes.test(resource.fsType);
  if (resource.type === 'app.ocf') return diskAgents.test(resource.agent);
  return /^(?:disk|sync)\./.test(resource.type) || resource.type === 'share.iscsi';
}

export function storedOn(resource: ResourceConfig): readonly DiskSource[] {
  return traitsOf(resource).storedOn?.(resource) ?? [];
}

export function isDataCopy(resource: ResourceConfig): resource is DataCopyResource {
  return ['task.rsync', 'task.zfs', 'task.btrfs', 'task.snapshot'].includes(resource.type);
}

/** The address or host name that the resource gives to the service, if the files name one. */
export function clientAddress(resource: ResourceConfig): string | null {
  if (resource.type === 'ip') return resource.name;
  if (resource.type === 'ip.carp') return resource.address.text;
  return resource.type === 'ip.netns' ? (resource.plug?.name ?? null) : null;
}

/** The host names, as opposed to IP addresses, under which clients reach the services. */
export function serviceHostsOf(
  services: readonly {readonly resources: readonly ResourceConfig[]}[],
): readonly string[] {
  const all = services.flatMap(({resources}) => resources.flatMap((r) => clientAddress(r) ?? []));
  return [...new Set(all.filter((name) => parseAddress(name) === null))];
}

/** Only for an address that ha itself adds does it hold clients back, and wake them. */
export function isPlainAddress(resource: ResourceConfig): resource is ResourceOf<'ip'> {
  return resource.type === 'ip';
}

/**
 * Returns a resource's position in the start order, from 0. That is the order of the families, but:
 * - A type may start after all others of a family, as an address in a container does.
 * - A container that joins another container's network starts after those addresses.
 * - Resources inside a container start after all resources outside of it.
 */
export function startRank(resource: ResourceConfig): number {
  const {startsAfter} = traitsOf(resource);
  if (startsAfter !== undefined) return resourceFamilies.indexOf(startsAfter) + 0.3;
  if ('joins' in resource && resource.joins) return resourceFamilies.indexOf('container') + 0.6;
  const rank = resourceFamilies.indexOf(familyOf(resource.type));
  return resource.encap ? resourceFamilies.length + rank : rank;
}
