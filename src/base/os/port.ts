/**
 * What the product needs from the operating system. Each system has a folder that implements it.
 * Nothing outside of `src/base/os` names /proc, /sys or an option that only one system has.
 */

import type {Lack} from '../common/lack.ts';
import type {Machine} from './parts/machine.ts';
import type {Network} from './parts/network.ts';
import type {Zfs} from './parts/zfs.ts';
import type {Processes} from './parts/processes.ts';
import type {RunningAs} from './parts/run-as.ts';
import type {ArrayDisks} from './parts/array-disks.ts';
import type {Watchdogs} from './parts/watchdog.ts';
import type {Storage} from './parts/storage.ts';
import type {OwnCgroups} from './parts/cgroups.ts';
import type {EventSource} from './parts/events.ts';
import type {ListedWriters} from './parts/access-list.ts';

export type SystemName = 'linux' | 'freebsd' | 'illumos';

export interface OperatingSystem {
  readonly name: SystemName;
  /** As its makers spell it. */
  readonly title: string;
  readonly zfs: Zfs;
  readonly processes: Processes;
  readonly runningAs: RunningAs;
  /** Null if ha can not rescan disks here. */
  readonly arrayDisks: ArrayDisks | null;
  /** The resources that `ha check` refuses here. */
  readonly lacks: readonly Lack[];
  readonly machine: Machine;
  readonly network: Network;
  readonly watchdog: Watchdogs;
  readonly storage: Storage;
  readonly cgroups: OwnCgroups | null;
  readonly events: readonly EventSource[];
  /** Whom the ACL of a file lets write. Nobody if ha can not read ACLs here. */
  listedWriters(path: string): Promise<ListedWriters>;
  /** The folder with the resource agents. */
  readonly ocfRoot: string;
}
