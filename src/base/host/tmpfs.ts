import type {StatsFs} from 'node:fs';

/** True for a tmpfs of Linux. No call on its files waits for a disk. */
export function isTmpfs({type}: StatsFs): boolean {
  return type === 0x01021994;
}
