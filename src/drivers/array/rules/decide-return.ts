/**
 * The way back after a failover, typed where the group is `Primary-Rev`. The former primary returns
 * as `Primary`, stopped or in `Failsafe`, or as `Secondary-Rev`. `recover` overwrites it with the
 * data of the promoted side. `restore` then gives both sides their old roles.
 */

import {copyCommand, type CopyCommandKind} from './copy-commands.ts';
import type {CopyDecision, CopyOrder, CopySight} from './copy-types.ts';
import {decide, partnerOf, recoverLine, type Known} from './decide-parts.ts';

export function decideReturn(sight: CopySight, order: CopyOrder, known: Known): CopyDecision {
  const {here, service, intent} = order;
  const {group, role, status} = known;
  const partner = partnerOf(sight, order, group);
  if ('kind' in partner) return partner;
  const text = `${here.group} is ${role}, ${status}, and ${partner.at.group} is ${partner.role}`;
  const step = (kind: CopyCommandKind): CopyDecision => {
    return {kind: 'run', reason: 'step', text, command: copyCommand(kind, 'local', here.group)};
  };
  if (role !== 'Primary-Rev') {
    if (partner.role === 'Primary-Rev') {
      const there = `ha sync ${intent} ${service} --node ${partner.at.node}`;
      return decide('refused', 'wrong-role', `${text}. Run: ${there}`);
    }
    const isNatural = [role, partner.role].toSorted().join() === 'Primary,Secondary';
    return isNatural ? decide('done', 'reached', text) : decide('refused', 'roles-conflict', text);
  }
  const isFollowed = status === 'Started' && partner.role === 'Secondary-Rev';
  if (intent === 'recover' && isFollowed) {
    const next = `ha stop ${service}, then ha sync restore ${service} --node ${here.node}`;
    return decide('done', 'reached', `${text}. To go back: ${next}`);
  }
  if (sight.link === 'unknown') return decide('unknown', 'links-unknown', sight.linkWhy);
  if (sight.link === 'split') return decide('refused', 'split', `${text}, but the links are down`);
  if (partner.role !== 'Primary' && partner.role !== 'Secondary-Rev') {
    return decide('refused', 'roles-conflict', text);
  }
  if (intent === 'recover') return step('recover');
  if (!isFollowed) {
    const first = `To overwrite ${partner.at.array} first: ${recoverLine(service, here)}`;
    return decide('refused', 'wrong-status', `${text}. ${first}`);
  }
  const late = group.volumes.find((one) => one.status.known !== 'Synced');
  if (late !== undefined) return decide('wait', 'syncing', `${late.local} is ${late.status.text}`);
  return step(group.mode.known !== 'Sync' && !order.ran.includes('sync') ? 'sync' : 'restore');
}

/** The array blocks these volumes, so `--force` can not help. */
export function refuseFailsafe({here, service, others}: CopyOrder, {group}: Known): CopyDecision {
  const other = others.find(({array}) => array === group.target);
  const back =
    other === undefined
      ? ''
      : `To keep the data of ${other.array}: ${recoverLine(service, other)}. `;
  const text =
    `${here.group} on ${here.array} is Failsafe: the array blocks its volumes, because ` +
    `${group.target} may have been promoted. ${back}If that data is not wanted, run on ` +
    `${here.array}: setrcopygroup override ${here.group}`;
  return decide('refused', 'failsafe', text);
}
