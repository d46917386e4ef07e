/**
 * The timing and the slot size of a disk heartbeat. The defaults are those of sanlock: the lease is
 * renewed every 2 I/O timeouts, and lasts 8 I/O timeouts.
 */

import type {DiskId, NodeName} from '../../base/common/ids.ts';
import {slotBlocksMax} from '../findings/limits.ts';
import {diskDeadMsMin} from '../times/inequalities.ts';
import type {Place} from '../findings/place.ts';
import type {DiskConfig} from '../types.ts';
import {leaseWaitMs} from '../../lease/margins.ts';

/** The configured values. Null means the default. */
export interface DiskNumbers {
  readonly ioMs: number;
  readonly renewMs: number | null;
  readonly leaseMs: number | null;
  readonly deadMs: number | null;
  readonly slotBlocks: number | null;
}

export interface DiskPlaces {
  readonly id: DiskId;
  readonly device: ReadonlyMap<NodeName, string>;
  readonly slotBlock: ReadonlyMap<NodeName, number>;
  readonly place: Place;
}

export function diskConfig(
  places: DiskPlaces,
  numbers: DiskNumbers,
  clockErrorRatio: number,
): DiskConfig {
  const {ioMs} = numbers;
  const renewMs = numbers.renewMs ?? 2 * ioMs;
  const leaseMs = numbers.leaseMs ?? renewMs + 6 * ioMs;
  return {
    ...places,
    slotBlocks: numbers.slotBlocks ?? smallestDistance([...places.slotBlock.values()]),
    ioMs,
    renewMs,
    deadMs: numbers.deadMs ?? diskDeadMsMin({ioMs, renewMs}),
    leaseMs,
    waitMs: leaseWaitMs(leaseMs, clockErrorRatio),
  };
}

/**
 * Returns the default slot size in blocks: the largest size at which no two slots overlap, but at
 * most `slotBlocksMax`. `slots` has the first block of each slot.
 */
function smallestDistance(slots: readonly number[]): number {
  const ordered = [...slots].sort((left, right) => left - right);
  let smallest = slotBlocksMax;
  for (let index = 1; index < ordered.length; index += 1) {
    smallest = Math.min(smallest, ordered[index]! - ordered[index - 1]!);
  }
  return Math.max(1, smallest);
}
