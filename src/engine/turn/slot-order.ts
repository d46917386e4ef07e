/**
 * Makes sure that this node never overwrites its slot, the area of a shared disk that holds its
 * heartbeat, with older content. Writes can get out of order, because one may be waiting for a
 * journal record while a newer one goes ahead. The older write is then dropped. If it were written,
 * the other nodes would conclude that the disk was restored from an old image, and would treat the
 * disk as faulty.
 */

import type {DiskId} from '../../base/common/ids.ts';

export class SlotOrder {
  readonly #written = new Map<DiskId, number>();

  /**
   * Accepts the write of the heartbeat with this sequence number, and returns true. Returns false
   * if the same or a newer heartbeat has already been accepted for this disk.
   */
  take({disk, sequence}: {readonly disk: DiskId; readonly sequence: number}): boolean {
    if (sequence <= (this.#written.get(disk) ?? 0)) return false;
    this.#written.set(disk, sequence);
    return true;
  }
}
