/**
 * What a type may say about itself. Other modules ask `kindOf(resource)` for these, and never test
 * for the name of a type.
 */

import type {DiskSource} from '../../base/common/disk-source.ts';
import type {ResourceFamily} from '../../base/common/families.ts';
import type {HostFacts} from '../check/host-facts.ts';
import type {Report} from '../findings/findings.ts';

export type Traits<Config> = StorageTraits<Config> &
  ProgramTraits<Config> &
  CopyTraits<Config> &
  GeneralTraits<Config>;

interface StorageTraits<Config> {
  /** What it is stored on. The physical disks are looked up from there. */
  storedOn?(resource: Config): readonly DiskSource[];
  /** True if the device `path` lies on the same storage, and may not exist before the start. */
  makes?(resource: Config, path: string): boolean;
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
  /** Set if messages call its command a script. */
  readonly isScript?: true;
  /** Set if its commands get the name of the service, and may depend on it. */
  readonly isToldName?: true;
  /** Set if its process is only known under the name of the service that started it. */
  readonly isKnownByService?: true;
  /** Set if a probe may find it broken. It is then stopped before its start. */
  readonly mayBreak?: true;
  /** True if it runs on every node, and is promoted on one. Its driver then reads `part`. */
  isPromotable?(resource: Config): boolean;
  /** Set if other resources can run inside of it. */
  readonly encloses?: true;
  /** The ports at which clients of a share are held back during a start or stop. */
  sharePorts?(resource: Config): readonly number[];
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
  /** True if a takeover loses the writes since the last copy, and only an operator may do so. */
  needsOrder?(resource: Config): boolean;
}

interface GeneralTraits<Config> {
  /**
   * Names what the resource is on the host, such as an address, whichever service it belongs to.
   * Absent if the settings alone do not tell.
   */
  thing?(resource: Config): string;
  /**
   * Whether each instance of a clone may have it. A text names what no two nodes may share, such as
   * an address. If absent, `mayStandBy` decides.
   */
  inClone?(resource: Config): boolean | string;
  /** The interface that this host must have for it. */
  hostInterface?(resource: Config): string | null;
  /** The interface through which clients reach it. The service tracks its carrier. */
  trackedInterface?(resource: Config): string | null;
  /** Its place in the start order, if that is behind all others of a family. */
  readonly startsAfter?: ResourceFamily;
  /** What its start makes for later resources, if that is unusual for its family. */
  provides?(resource: Config): Provided | null;
  /**
   * Whether the guard can end it: `always`, or if the daemon knows its processes, from the driver
   * (`measured`) or only from its `cgroup`. If absent, only its own stop or a reset ends it.
   */
  readonly guardReach?: 'always' | 'measured' | 'cgroup';
  /** Checks the enabled resources of this type against the host. There may be none. */
  checkHost?(resources: readonly Config[], facts: HostFacts, report: Report): void;
}

interface Mount {
  readonly path: string;
  readonly device: string;
  readonly isBind: boolean;
  readonly isReadOnly: boolean;
}

/** The content of a folder, block devices, or things that ha does not know. */
export type Provided = {readonly folder: string} | 'devices' | 'anything';
