/**
 * The memory that the guard shares with its daemon: a file without a name on a tmpfs. So no disk
 * can make either of them wait, and nothing of it outlives them. Only Linux has such files.
 */

import {closeSync, readvSync, writevSync} from 'node:fs';
import {createNameless, openOf} from '../../base/os/tmpfs.ts';
import type {SharedPlace} from '../messages.ts';
import {sharedSize, type SharedMemory} from '../renewals.ts';

export interface OpenMemory extends SharedMemory {
  close(): void;
}

/** For the guard. Null if none of the directories is a tmpfs with room. */
export function createShared(
  directories: readonly string[],
): {readonly memory: SharedMemory; readonly place: SharedPlace} | null {
  for (const directory of directories) {
    const place = createNameless(directory);
    if (place === null) continue;
    const memory = memoryOf(place.fd);
    // Later writes then need no room.
    if (memory.write(0, new Float64Array(sharedSize))) return {memory, place};
    memory.close();
  }
  return null;
}

/** For the daemon. Null if it can not be reached. */
export function openShared(pid: number, place: SharedPlace): OpenMemory | null {
  const fd = openOf(pid, place);
  return fd === null ? null : memoryOf(fd);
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
