/**
 * Decides the next step for a remote copy group. The arrays are queried again before every command,
 * so an interrupted operation can be resumed at any point. No command is sent if a state that the
 * decision needs is unknown.
 */

import {copyCommand, type CopyCommandKind} from './copy-commands.ts';
import type {CopyDecision, CopyOrder, CopySight} from './copy-types.ts';
import {decidePromotion} from './decide-promotion.ts';
import {decideReturn, refuseFailsafe} from './decide-return.ts';
import {
  decide,
  nodeOf,
  otherOf,
  partnerOf,
  recoverLine,
  wordsUnknown,
  type Known,
} from './decide-parts.ts';
import {isWritable} from './remote-copy.ts';

/** Returns the next step: send a command, wait, or finish with a result. */
export function decideCopy(sight: CopySight, order: CopyOrder): CopyDecision {
  const {here} = order;
  if (sight.local.kind === 'unreadable') {
    return decide('unknown', 'array-unreadable', `${here.array}: ${sight.local.why}`);
  }
  if (sight.local.kind === 'missing') {
    return decide('refused', 'group-missing', `rcopy group ${here.group} does not exist`);
  }
  const {group} = sight.local;
  const unknown = wordsUnknown(group, here.array);
  if (unknown !== null) return unknown;
  const known = {group, role: group.role.known!, status: group.status.known!};
  if (known.status === 'Starting' || known.status === 'Stopping') {
    return decide('wait', 'changing', `${here.group} is ${known.status}`);
  }
  if (known.status === 'Failsafe') return refuseFailsafe(order, known);
  return onlyOnce(next(sight, order, known), order);
}

/**
 * Refuses to send a command a second time. This prevents an endless loop if the command does not
 * change the state of the array.
 */
function onlyOnce(decision: CopyDecision, order: CopyOrder): CopyDecision {
  if (decision.kind !== 'run' || !order.ran.includes(decision.command.kind)) return decision;
  const words = decision.command.words.join(' ');
  return decide(
    'unknown',
    'no-effect',
    `"${words}" was sent, but the group's state has not changed`,
  );
}

function next(sight: CopySight, order: CopyOrder, known: Known): CopyDecision {
  switch (order.intent) {
    case 'start':
      return decidePromotion(sight, order, known);
    case 'swap':
      return swap(sight, order, known);
    case 'update':
      return update(order, known);
    case 'break':
    case 'quiesce':
      return halt(order, known);
    case 'resume':
      return resume(sight, order, known);
    case 'revert':
      return revert(sight, order, known);
    case 'recover':
    case 'restore':
      return decideReturn(sight, order, known);
  }
}

function step(kind: CopyCommandKind, order: CopyOrder, text: string): CopyDecision {
  const command = copyCommand(kind, 'local', order.here.group);
  return {kind: 'run', reason: 'step', text, command};
}

function swap(sight: CopySight, order: CopyOrder, known: Known): CopyDecision {
  const {here, service} = order;
  const hasTurned = order.ran.includes('reverse');
  if (known.role === 'Secondary-Rev') {
    const text =
      `cannot swap ${here.group}: its role is Secondary-Rev, ` +
      'but a swap needs the role Secondary';
    return decide('refused', 'wrong-role', text);
  }
  if (!isWritable(known.role)) {
    if (sight.link !== 'split') return decidePromotion(sight, order, known);
    const text =
      `a swap of ${here.group} needs both arrays, but the links to ${known.group.target} ` +
      'are down';
    return decide('refused', 'split', text);
  }
  if (!hasTurned) {
    const rest =
      known.status === 'Started'
        ? 'there is nothing to do. To reverse replication, ' +
          `run the swap on ${nodeOf(known.group, order)}`
        : `replication is ${known.status}. To start it: ha sync resume ${service}`;
    const text = `role of ${here.group} is already ${known.role} on ${here.array}: ${rest}`;
    return decide('refused', 'wrong-role', text);
  }
  return resume(sight, order, known);
}

function update(order: CopyOrder, {group, role, status}: Known): CopyDecision {
  const {here, scheduled} = order;
  if (group.mode.known !== 'Periodic') {
    const text = `${here.group} replicates continuously: there is nothing to update`;
    return decide('done', 'not-needed', text);
  }
  if (order.ran.includes('sync')) return decide('done', 'reached', `${here.group} is updated`);
  if (!isWritable(role)) {
    const text =
      'cannot update the replica from this array: ' +
      `the role of ${here.group} is ${role}, not Primary`;
    return decide(scheduled ? 'done' : 'refused', 'wrong-role', text);
  }
  if (scheduled && group.options.some((one) => one.startsWith('Period '))) {
    const text =
      'no update is needed: ' +
      `the array updates ${here.group} on its own schedule (option Period)`;
    return decide('done', 'not-needed', text);
  }
  if (status !== 'Started') {
    const text =
      `${here.group} is ${status}. Start replication first: ha sync resume ` + order.service;
    return decide('refused', 'wrong-status', text);
  }
  return step('sync', order, `updating the copy of ${here.group}`);
}

/**
 * Stops the group's replication. Only the sending array can do this, so if the local array is the
 * receiver, the command goes to the other array.
 */
function halt(order: CopyOrder, {group, role, status}: Known): CopyDecision {
  const {here} = order;
  if (status === 'Stopped') return decide('done', 'reached', `${here.group} is Stopped`);
  if (isWritable(role)) return step('stop', order, `${here.group} is ${role}`);
  const other = otherOf(group, order);
  if ('kind' in other) return other;
  const command = copyCommand('stop', 'remote', other.group);
  return {kind: 'run', reason: 'step', text: `${here.group} is ${role}`, command};
}

function resume(sight: CopySight, order: CopyOrder, {group, role, status}: Known): CopyDecision {
  const {here} = order;
  if (status === 'Started') return decide('done', 'reached', `${here.group} is Started`);
  if (role !== 'Primary') {
    const loss = `ha sync revert ${order.service} --force`;
    const hint =
      role === 'Primary-Rev'
        ? '. The group was promoted by a failover. To discard the data written ' +
          `on ${here.array} since the failover, run: ${loss}. To keep that data and overwrite ` +
          'the copy on the other array, run: ' +
          recoverLine(order.service, here)
        : '';
    const text =
      'cannot start replication from this array: ' +
      `the role of ${here.group} is ${role}, not Primary${hint}`;
    return decide('refused', 'wrong-role', text);
  }
  const partner = partnerOf(sight, order, group);
  if ('kind' in partner) return partner;
  if (partner.role !== 'Secondary') {
    const text = `${here.group} is Primary and ${partner.at.group} on ${partner.at.array} is`;
    const why =
      `${text} ${partner.role}: starting replication would overwrite ` +
      `the data on ${partner.at.array}`;
    return decide('refused', 'roles-conflict', why);
  }
  if (sight.link === 'joined') return step('start', order, `${here.group} is Primary`);
  if (sight.link === 'unknown') return decide('unknown', 'links-unknown', sight.linkWhy);
  return decide(
    'refused',
    'split',
    `the array ${here.array} cannot reach the array ${group.target}`,
  );
}

/**
 * Discards what was written on the local array since the failover. The caller must already have the
 * operator's confirmation.
 */
function revert(sight: CopySight, order: CopyOrder, {group, role}: Known): CopyDecision {
  const {here} = order;
  if (order.ran.some((kind) => kind.startsWith('revert')) && !isWritable(role)) {
    return decide('done', 'reached', `${here.group} is ${role}`);
  }
  if (role !== 'Primary-Rev') {
    const text =
      `cannot revert ${here.group}: its role is ${role}, ` +
      'but a revert needs the role Primary-Rev';
    return decide('refused', 'wrong-role', text);
  }
  const partner = partnerOf(sight, order, group);
  if ('kind' in partner) return partner;
  if (partner.role === 'Primary') return step('revert', order, `${here.group} is Primary-Rev`);
  // The former primary has turned by itself. Its data is whole unless a copy was broken off.
  const theirs = sight.remote.kind === 'group' ? sight.remote.group.volumes : [];
  const isWhole = theirs.every(({status}) => status.known === 'Stopped');
  const isTurned = partner.role === 'Secondary-Rev' && partner.status === 'Stopped';
  if (isTurned && isWhole && sight.link === 'joined') {
    return step('revert-both', order, `${here.group} is Primary-Rev`);
  }
  const text = `${partner.at.group} on ${partner.at.array} is ${partner.role}, not Primary`;
  return decide('refused', 'roles-conflict', text);
}
