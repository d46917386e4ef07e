/**
 * The status, role and mode words that an HP 3PAR uses for remote copy groups. Any other word is
 * displayed, but ha takes no action based on it.
 */

import type {ArrayTime} from './array-time.ts';

/** `Failsafe`: the array blocks a primary, because the other side may have been promoted. */
export const groupStatuses = ['Started', 'Stopped', 'Starting', 'Stopping', 'Failsafe'] as const;
export type GroupStatus = (typeof groupStatuses)[number];

/**
 * The roles of a group. The suffix `-Rev` means that a failover has reversed the roles:
 * `Primary-Rev` is the former secondary.
 */
export const groupRoles = ['Primary', 'Secondary', 'Primary-Rev', 'Secondary-Rev'] as const;
export type GroupRole = (typeof groupRoles)[number];

/**
 * The replication modes. With `Async`, the array sends each write immediately, but the host does
 * not wait for it to arrive.
 */
export const groupModes = ['Sync', 'Periodic', 'Async'] as const;
export type GroupMode = (typeof groupModes)[number];

export const volumeStatuses = [
  'New',
  'NotSynced',
  'Syncing',
  'Synced',
  'Stale',
  'Stopped',
] as const;
export type VolumeStatus = (typeof volumeStatuses)[number];

/** A status, role or mode as the array printed it. `known` is null if ha does not recognize it. */
export interface Word<Known extends string> {
  readonly known: Known | null;
  readonly text: string;
}

export interface CopyVolume {
  readonly local: string;
  readonly localId: string;
  readonly remote: string;
  readonly remoteId: string;
  readonly status: Word<VolumeStatus>;
  readonly lastSync: ArrayTime;
}

export interface CopyGroup {
  readonly name: string;
  /** The name that this array uses for the target array. */
  readonly target: string;
  readonly status: Word<GroupStatus>;
  readonly role: Word<GroupRole>;
  readonly mode: Word<GroupMode>;
  readonly options: readonly string[];
  /** Time of the last sync of the whole group; `none` if the array does not report it. */
  readonly lastSync: ArrayTime;
  readonly volumes: readonly CopyVolume[];
  /**
   * Why the group could not be read completely. The state of the group is then unknown. Null if the
   * group was read completely.
   */
  readonly fault: string | null;
}

/** Matches the progress that an array may print after a status: `Syncing (42%)`. */
const progress = /\(\d{1,3}(?:\.\d+)?%\)$/;

export function withoutProgress(text: string): string {
  return progress.test(text) ? text.replace(progress, '').trimEnd() : text;
}

export function wordOf<Known extends string>(list: readonly Known[], text: string): Word<Known> {
  const word = withoutProgress(text);
  return {known: list.find((one) => one === word) ?? null, text};
}

/**
 * The status of an unused standby path. If a primary array replicates a group to two secondary
 * arrays, such a path connects the two secondaries. The path stays unused while the primary works.
 */
export const standbyStatus = 'Backup';

/** True if the host may write to the volumes on this side. */
export function isWritable(role: GroupRole): boolean {
  return role === 'Primary' || role === 'Primary-Rev';
}

/**
 * Whether the links to a target array work: `joined` if at least one is up, `split` if all are
 * down.
 */
export type LinkState = 'joined' | 'split' | 'unknown';
