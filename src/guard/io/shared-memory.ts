/**
 * Provides the shared memory through which the daemon passes lease renewals to the guard, the
 * process that enforces the lease (../renewals.ts). The memory is an unnamed file on a tmpfs, so no
 * disk can block either process, and it disappears when both have exited. Only Linux has such
 * files.
 */

import {closeSync, readvSync, writevSync} from 'node:fs';
import {createNameless, openOf} from '../../base/os/tmpfs.ts';
import type {SharedPlace} from '../messages.ts';
import {sharedSize, type SharedMemory} from '../renewals.ts';

/** Shared memory whose file descriptor the caller must close. */
export interface OpenMemory extends SharedMemory {
  close(): void;
}

/**
 * Creates the shared memory in the guard. Returns null if none of the directories is a tmpfs with
 * free space.
 */
export function createShared(
  directories: readonly string[],
): {readonly memory: SharedMemory; readonly place: SharedPlace} | null {
  for (const directory of directories) {
    const place = createNameless(directory);
    if (place === null) continue;
    const memory = memoryOf(place.fd);
    // Filling the file now allocates its space, so later writes cannot fail on a full tmpfs.
    if (memory.write(0, new Float64Array(sharedSize))) return {memory, place};
    memory.close();
  }
  return null;
}

/** Opens, in the daemon, the shared memory of the guard with this pid. Returns null on failure. */
export function openShared(pid: number, place: SharedPlace): OpenMemory | null {
  const fd = openOf(pid, place);
  return fd === null ? null : memoryOf(fd);
}

/** Wraps the file as an array of numbers. A partial read or write counts as a failure. */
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
