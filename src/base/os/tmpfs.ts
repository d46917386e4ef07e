/** Files in memory, on which no call waits for a disk. Only the tmpfs of Linux is recognised. */

import {constants, fstatSync, openSync, statfsSync, statSync} from 'node:fs';
import type {Stats, StatsFs} from 'node:fs';
import {platform} from './platform.ts';

/** O_TMPFILE and O_RDWR. */
const nameless = 0o20000000 | constants.O_DIRECTORY | constants.O_RDWR;

/** A descriptor, and the identity of its file. */
export interface OpenFile {
  readonly fd: number;
  readonly file: string;
}

export function isTmpfs({type}: StatsFs): boolean {
  // Other systems number their file systems differently.
  return platform === 'linux' && type === 0x01021994;
}

/** Null if the directory is no tmpfs, or takes no file. */
export function createNameless(directory: string): OpenFile | null {
  try {
    if (!isTmpfs(statfsSync(directory))) return null;
    const fd = openSync(directory, nameless, 0o600);
    return {fd, file: identityOf(fstatSync(fd))};
  } catch {
    return null;
  }
}

/** Opens the file of another process. Null if that fails, or if /proc is of another namespace. */
export function openOf(pid: number, {fd, file}: OpenFile): number | null {
  const path = `/proc/${pid}/fd/${fd}`;
  try {
    return identityOf(statSync(path)) === file ? openSync(path, 'r+') : null;
  } catch {
    return null;
  }
}

function identityOf({dev, ino}: Stats): string {
  return `${dev} ${ino}`;
}
