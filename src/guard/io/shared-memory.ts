/**
 * The memory that the guard shares with its daemon: a file without a name on a tmpfs. So no disk
 * can make either of them wait, and nothing of it outlives them. Only Linux has such files.
 */

import {
  closeSync,
  constants,
  fstatSync,
  openSync,
  readvSync,
  statfsSync,
  statSync,
  writevSync,
  type Stats,
} from 'node:fs';
import {isTmpfs} from '../../base/host/tmpfs.ts';
import type {SharedPlace} from '../messages.ts';
import {sharedSize, type SharedMemory} from '../renewals.ts';

/** O_TMPFILE and O_RDWR. */
const nameless = 0o20000000 | constants.O_DIRECTORY | constants.O_RDWR;

export interface OpenMemory extends SharedMemory {
  close(): void;
}

/** For the guard. Null if none of the directories is a tmpfs with room. */
export function createShared(
  directories: readonly string[],
): {readonly memory: SharedMemory; readonly place: SharedPlace} | null {
  for (const directory of directories) {
    try {
      if (!isTmpfs(statfsSync(directory))) continue;
      const fd = openSync(directory, nameless, 0o600);
      const memory = memoryOf(fd);
      // Later writes then need no room.
      const isWhole = memory.write(0, new Float64Array(sharedSize));
      if (isWhole) return {memory, place: {fd, file: identityOf(fstatSync(fd))}};
      memory.close();
    } catch {
      // The next one may serve.
    }
  }
  return null;
}

/** For the daemon. Null if it can not be reached, or if /proc shows other processes than ours. */
export function openShared(pid: number, {fd, file}: SharedPlace): OpenMemory | null {
  const path = `/proc/${pid}/fd/${fd}`;
  try {
    return identityOf(statSync(path)) === file ? memoryOf(openSync(path, 'r+')) : null;
  } catch {
    return null;
  }
}

function identityOf({dev, ino}: Stats): string {
  return `${dev} ${ino}`;
}

function memoryOf(fd: number): OpenMemory {
  let isOpen = true;
  const whole =
    (move: typeof readvSync) =>
    (at: number, numbers: Float64Array): boolean => {
      try {
        return isOpen && move(fd, [numbers], at * numbers.BYTES_PER_ELEMENT) === numbers.byteLength;
      } catch {
        return false;
      }
    };
  return {
    read: whole(readvSync),
    write: whole(writevSync),
    close() {
      if (isOpen) closeSync(fd);
      isOpen = false;
    },
  };
}
