/**
 * Judges the status of a replicated group. The messages are the same as OpenSVC's, because
 * operators and their scripts search for these texts. The status is `down` if the array reports
 * that the group does not exist, or reports an unknown status or role. Any other fault gives
 * `warn`.
 */

import type {GroupSight} from './copy-types.ts';
import type {ArrayTime} from './array-time.ts';
import type {CopyGroup} from './remote-copy.ts';

export interface CopyExpectation {
  readonly array: string;
  readonly group: string;
  readonly mode: 'sync' | 'async';
  /** Maximum age of a copy. Null for no limit. */
  readonly delayMs: number | null;
}

export interface CopyStatus {
  readonly state: 'up' | 'warn' | 'down';
  readonly lines: readonly string[];
}

/**
 * Returns the group's status (up, warn or down) with its messages. `nowMs` is the current
 * wall-clock time.
 */
export function judgeCopy(sight: GroupSight, expected: CopyExpectation, nowMs: number): CopyStatus {
  if (sight.kind === 'unreadable') {
    return {state: 'warn', lines: [`array ${expected.array} is not accessible: ${sight.why}`]};
  }
  if (sight.kind === 'missing') {
    return {state: 'down', lines: [`rcopy group ${expected.group} does not exist`]};
  }
  const {group} = sight;
  const isUnexpected = group.status.known === null || group.role.known === null;
  const lines = [...groupLines(group, expected), ...volumeLines(group, expected, nowMs)];
  return {state: isUnexpected ? 'down' : lines.length > 0 ? 'warn' : 'up', lines};
}

function groupLines(group: CopyGroup, {mode}: CopyExpectation): readonly string[] {
  const modes = mode === 'async' ? ['Periodic', 'Async'] : ['Sync'];
  const hasMode = group.mode.known !== null && modes.includes(group.mode.known);
  const needsPeriod = mode === 'async' && group.mode.known !== 'Async';
  const hasPeriod = group.options.some((one) => /^Period \S/.test(one));
  const lines: readonly (readonly [boolean, string])[] = [
    [group.status.known !== 'Started', `rcopy group status is not Started (${group.status.text})`],
    [group.role.known === null, `rcopy group role is not known (${group.role.text})`],
    [!hasMode, `rcopy group mode is not ${modes[0]} (${group.mode.text})`],
    [needsPeriod && !hasPeriod, 'rcopy group period option is not set'],
    [!group.options.includes('auto_recover'), 'rcopy group auto_recover option is not set'],
    [group.volumes.length === 0, 'rcopy group has no volume'],
  ];
  return lines.flatMap(([holds, text]) => (holds ? [text] : []));
}

function volumeLines(
  group: CopyGroup,
  expected: CopyExpectation,
  nowMs: number,
): readonly string[] {
  return group.volumes.flatMap(({local, status, lastSync}) => {
    const state =
      status.known === 'Synced' ? [] : [`vv ${local} SyncStatus is not Synced (${status.text})`];
    const age = ageText(lastSync, expected, nowMs);
    return age === null ? state : [...state, `vv ${local} ${age}`];
  });
}

/**
 * Returns a warning if the last sync is too old, or its timestamp is unreadable. The warning quotes
 * the array's timestamp.
 */
function ageText(last: ArrayTime, expected: CopyExpectation, nowMs: number): string | null {
  if (expected.delayMs === null || last.kind === 'none') return null;
  if (last.kind === 'unreadable') return `last sync time cannot be read (${last.text})`;
  const isOld = last.ms < nowMs - expected.delayMs;
  return isOld ? `last sync too old (${last.text.slice(0, 16)})` : null;
}
