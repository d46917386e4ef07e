/** Finds one group among the groups that an array lists. */

import type {Result} from '../../../base/common/result.ts';
import type {GroupSight} from './copy-types.ts';
import {standbyStatus, type CopyGroup} from './remote-copy.ts';

export interface GroupWanted {
  readonly name: string;
  /**
   * The names of the storage arrays that the service's other nodes use. If a group replicates to
   * two arrays, the list of groups has one row for each. A row whose target is named here is
   * preferred.
   */
  readonly targets: readonly string[];
}

/**
 * Finds a group in the array's list. The result is `missing` only if the group is certainly not
 * there. If an unreadable row might be the group, the result is `unreadable`.
 */
export function groupIn(
  read: Result<readonly CopyGroup[], string>,
  {name, targets}: GroupWanted,
): GroupSight {
  if (!read.ok) return {kind: 'unreadable', why: read.error};
  const rows = read.value.filter((one) => one.name === name);
  // Look for a damaged row that could belong to the wanted group: one without a name, or one with
  // the wanted name but no target.
  const odd = [...rows, ...read.value].find(
    (one) => one.fault !== null && (one.name === '' || (one.name === name && one.target === '')),
  );
  if (odd !== undefined && (rows.length === 0 || odd.name === name)) return unreadable(odd);
  const meant = rows.filter(({target}) => targets.includes(target));
  const among = meant.length > 0 ? meant : rows;
  const used = among.filter(({status}) => status.text !== standbyStatus);
  // A group that replicates to two target arrays has one row per target. If one target is promoted,
  // the replication to it stops, but the other row still shows `Started`. So prefer a row that is
  // not `Started`, or the caller would miss the promotion.
  const group = used.find(({status}) => status.known !== 'Started') ?? used[0] ?? among[0];
  if (group === undefined) return {kind: 'missing'};
  return group.fault === null ? {kind: 'group', group} : unreadable(group);
}

const unreadable = ({fault}: CopyGroup): GroupSight => ({kind: 'unreadable', why: fault ?? ''});
