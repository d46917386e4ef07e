/** Functions that all decisions about a remote copy group use. */

import type {CopyDecision, CopyOrder, CopyReason, CopySight, GroupAt} from './copy-types.ts';
import {oldestOf} from './array-time.ts';
import type {CopyGroup, GroupRole, GroupStatus} from './remote-copy.ts';
import {formatAge} from '../../../base/common/duration.ts';

/** A group whose role and status are known. */
export interface Known {
  readonly group: CopyGroup;
  readonly role: GroupRole;
  readonly status: GroupStatus;
}

export interface Partner {
  readonly at: GroupAt;
  readonly role: GroupRole;
  readonly status: GroupStatus;
}

export function decide(
  kind: Exclude<CopyDecision['kind'], 'run'>,
  reason: CopyReason,
  text: string,
): CopyDecision {
  return {kind, reason, text};
}

/**
 * Checks the status, role and mode that the array reports for a group, and the status of its
 * volumes. Returns the decision `unknown` if ha does not recognize one of them, otherwise null.
 */
export function wordsUnknown(group: CopyGroup, array: string): CopyDecision | null {
  const words = [
    ['status', group.status],
    ['role', group.role],
    ['mode', group.mode],
    ...group.volumes.map(({local, status}) => [`status of volume ${local}`, status] as const),
  ] as const;
  const odd = words.find(([, word]) => word.known === null);
  if (odd === undefined) return null;
  const text =
    `${array}: the ${odd[0]} of ${group.name} is "${odd[1].text}", ` +
    'and ha does not recognize this value';
  return decide('unknown', 'word-unknown', text);
}

/**
 * Returns the group's counterpart: the group that the service has configured on the array to which
 * `group` replicates. Returns a refusal if the service has no group on that array.
 */
export function otherOf(group: CopyGroup, {others}: CopyOrder): GroupAt | CopyDecision {
  const found = others.find(({array}) => array === group.target);
  if (found !== undefined) return found;
  const names = others.map(({array, group: rcg}) => `${rcg} on ${array}`).join(', ') || 'none';
  const text =
    `${group.name} replicates to the array ${group.target}, ` +
    `but the service has no group on that array (configured peer groups: ${names})`;
  return decide('refused', 'target-unknown', text);
}

/** Returns the name of a node that uses the group's target array, for use in a message. */
export function nodeOf(group: CopyGroup, {others}: CopyOrder): string {
  return others.find(({array}) => array === group.target)?.node ?? `a node of ${group.target}`;
}

/** The command that overwrites the former primary with the data of the promoted array. */
export function recoverLine(service: string, {node}: GroupAt): string {
  return `ha sync recover ${service} --node ${node} --force`;
}

/**
 * Returns the role and status of the group's counterpart on the other array. If the counterpart is
 * missing, unreadable or replicates to a different array, returns a `refused` or `unknown` decision
 * instead.
 */
export function partnerOf(
  {remote}: CopySight,
  order: CopyOrder,
  group: CopyGroup,
): Partner | CopyDecision {
  const at = otherOf(group, order);
  if ('kind' in at) return at;
  if (remote.kind === 'unreadable') {
    return decide('unknown', 'other-unreadable', `${at.array}: ${remote.why}`);
  }
  if (remote.kind === 'missing') {
    return decide('refused', 'other-missing', `${at.array} has no group ${at.group}`);
  }
  const unknown = wordsUnknown(remote.group, at.array);
  if (unknown !== null) return unknown;
  if (remote.group.target !== order.here.array) {
    const text = `${at.group} on ${at.array} replicates to the array ${remote.group.target}`;
    return decide('refused', 'roles-conflict', `${text}, not ${order.here.array}`);
  }
  return {at, role: remote.group.role.known!, status: remote.group.status.known!};
}

/** Says which data is lost if the service continues with the local replica. */
export function lossText(group: CopyGroup, nowMs: number): string {
  const times = group.volumes.map(({lastSync}) => lastSync);
  const volumes = oldestOf(times);
  const last = volumes.kind === 'none' ? group.lastSync : volumes;
  if (last.kind === 'at') {
    const age = formatAge(nowMs - last.ms);
    return `the local replica lacks the data written after ${last.text} (${age} ago)`;
  }
  if (group.mode.known !== 'Periodic')
    return 'the local replica lacks the data written since replication stopped';
  return (
    'the array does not report the last sync time, so the local replica might be far out of ' +
    'date'
  );
}
