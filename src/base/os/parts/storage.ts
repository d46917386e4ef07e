/** Disks, mounts and the processes that use them. */

import type {HostId} from '../../common/host-id.ts';
import type {TargetProgram} from '../../common/target-programs.ts';

type Argv = readonly string[];

/** Runs a program that only reads, with a deadline. `fault` is empty after the exit code 0. */
export type Query = (argv: Argv) => Promise<{readonly stdout: string; readonly fault: string}>;

export interface DiskSize {
  readonly blockBytes: number;
  readonly bytes: number;
}

export interface Storage {
  /** The kind of device on which a file system is mounted. */
  readonly diskKind: 'block' | 'character';
  /** True if mount(8) also takes an image file. */
  readonly mountsImages: boolean;
  /** The flag of open(2) that bypasses the cache. Null if only character devices bypass it. */
  readonly directFlag: number | null;
  /** Undefined if the sizes are not known. */
  diskSize(path: string, rdev: bigint, query: Query): Promise<DiskSize | undefined>;
  /**
   * The identifier of the open disk or file, which survives a reboot and differs for a clone.
   * Undefined if there is none. The call may block, so only a disk's I/O process makes it.
   */
  diskIdentity(fd: number): string | undefined;
  /** The mounts, or why they can not be read. */
  mounts(query: Query): Promise<readonly Mount[] | string>;
  /** `member` is a process that sees the mount: a pid, or `self`. */
  holders(mountPoint: string, member: string, query: Query): Promise<readonly Holder[]>;
  /** The check before a mount. Null if the type has none. */
  checkCommand(fsType: string, device: string): Argv | null;
  checkPassed(fsType: string, code: number | null): boolean;
  /** The words of mount(8) that select the type, and the options that it implies. */
  mountType(fsType: string): {readonly words: Argv; readonly options: Argv};
  /** The program that mount(8) calls for a network share. Null if it is part of the system. */
  mountHelper(fsType: string): string | null;
  /** Null if NFS exports do not go through the files of mountd(8). */
  readonly mountd: Mountd | null;
  /** True if a file system can stay in use after its unmount: in a container, or lazily. */
  readonly keepsUnmounted: boolean;
  /** In the order in which they are looked for. */
  readonly iscsiServers: readonly TargetProgram[];
  /** The host id as ZFS uses it. Tests set `root`, a prefix for paths. */
  hostId(root: string, query: Query): Promise<HostId>;
}

export interface Mountd {
  /** Why it would not export for us. Undefined if it would, or if that is not known. */
  obstacle(query: Query): Promise<{readonly fault: string; readonly hint: string} | undefined>;
  readonly listCommand: Argv;
  /** The clients of each folder. Null if the text is no answer to `listCommand`. */
  parseExportList(text: string): ReadonlyMap<string, readonly string[]> | null;
  /** `text` comes from mount(8). Null if it has no file system around `path`. */
  isExportedByKernel(text: string, path: string): boolean | null;
}

/** A process that prevents an unmount. */
export interface Holder {
  readonly pid: number;
  readonly name: string;
  /** How the process uses the mount: `folder`, `root`, `program`, `file` or `mapped file`. */
  readonly how: string;
}

export interface Mount {
  /**
   * `MAJOR:MINOR` of the file system. For btrfs, nfs and tmpfs this is not the number of a device.
   */
  readonly numbers: string;
  /**
   * The folder inside the file system whose content appears at the mount point. This is usually
   * `/`. For a bind mount it can be another folder.
   */
  readonly root: string;
  readonly mountPoint: string;
  readonly fsType: string;
  /** The source that was given to mount: a device, HOST:/PATH or any other word. */
  readonly source: string;
  /** True if this mount or its file system is read-only. */
  readonly isReadOnly: boolean;
  /** Set if the kernel says that it has shut the file system down, as newer versions of ext4 do. */
  readonly isShutDown?: true;
}

export function isWithin(path: string, folder: string): boolean {
  return folder === '/' || path === folder || path.startsWith(`${folder}/`);
}

/** The mount that contains a path: the one with the longest matching mount point. */
export function mountAround(mounts: readonly Mount[], path: string): Mount | null {
  let around: Mount | null = null;
  for (const mount of mounts) {
    if (!isWithin(path, mount.mountPoint)) continue;
    if (around === null || mount.mountPoint.length >= around.mountPoint.length) around = mount;
  }
  return around;
}
