/**
 * Decides whether the local volumes may be promoted (made writable), and with which command. Both a
 * service start and a swap of the replication direction use this decision. The status of a volume
 * can restrict the promotion:
 * - `New`, `NotSynced`: never promoted.
 * - `Stale`: promoted only with `--force`.
 * - `Syncing`: ha waits until the sync is complete. If the other array is unreachable, the volume
 *   is promoted only with `--force`.
 */

import {copyCommand, type CopyCommandKind} from './copy-commands.ts';
import type {CopyDecision, CopyOrder, CopySight} from './copy-types.ts';
import {
  decide,
  lossText,
  nodeOf,
  partnerOf,
  recoverLine,
  type Known,
  type Partner,
} from './decide-parts.ts';
import {isWritable, type CopyGroup, type VolumeStatus} from './remote-copy.ts';

export function decidePromotion(sight: CopySight, order: CopyOrder, known: Known): CopyDecision {
  if (isWritable(known.role)) return primary(sight, order, known);
  const unfit = neverPromoted(known.group);
  if (unfit !== null) return unfit;
  if (sight.link === 'unknown') return decide('unknown', 'links-unknown', sight.linkWhy);
  return sight.link === 'joined' ? reverse(sight, order, known) : failover(order, known);
}

/**
 * Decides whether the service may start when the local volumes are already writable, so that no
 * promotion is needed. The start can still be refused if the volumes on the other array are
 * writable too, because they might have newer data.
 */
function primary({remote, link}: CopySight, order: CopyOrder, known: Known): CopyDecision {
  const {here, service} = order;
  const {group, role, status} = known;
  const done = decide('done', 'primary', `role of ${here.group} is already ${role}. skip`);
  // There is no need to check the other array if the local array is replicating to it, or if this
  // request has just promoted the local array.
  if ((role === 'Primary' && status === 'Started') || order.ran.includes('promote')) return done;
  if (remote.kind !== 'group') {
    const text = `role of ${here.group} is already ${role}, and replication is ${status}`;
    return decide('done', 'primary', `${text}; the array ${group.target} does not answer`);
  }
  const theirs = remote.group.role;
  const where = `${remote.group.name} on ${group.target}`;
  if (theirs.known === null) {
    return decide(
      'unknown',
      'word-unknown',
      `the role of ${where} is "${theirs.text}", which ha does not recognize`,
    );
  }
  if (!isWritable(theirs.known)) return done;
  // `Primary-Rev` means that a failover promoted the local array, so it has the current data. The
  // other array still reports `Primary`, but its data is outdated.
  if (role === 'Primary-Rev' && theirs.known === 'Primary') return done;
  const text =
    `both arrays are writable: ${here.group} on ${here.array} is ${role}, and ${where} ` +
    `is ${theirs.known}`;
  // Both arrays are writable, and their data might differ. A forced start uses the data on the
  // local array. That array is already writable, so no command needs to be sent to it.
  if (order.forced)
    return decide(
      'done',
      'primary',
      `${text}. The forced start uses ${here.array}, ` +
        `which lacks the data written on ${group.target}`,
    );
  const wasPromoted = theirs.known === 'Primary-Rev' && role === 'Primary';
  const reason = wasPromoted ? 'promoted-elsewhere' : 'roles-conflict';
  const force = wasPromoted ? '' : ' --force';
  const there =
    `To use the data on ${group.target}, run: ` +
    `ha start ${service} --node ${nodeOf(group, order)}${force}`;
  const ways =
    `${there}. To use the data on ${here.array} and lose what was written on ` +
    `${group.target}, run: ${forcedStart(order)}`;
  const other = order.others.find(({array}) => array === group.target);
  const back =
    wasPromoted && link === 'joined' && other !== undefined
      ? `. To overwrite ${here.array} with the other side's data: ${recoverLine(service, other)}`
      : '';
  return decide('refused', reason, `${text}. ${ways}${back}`);
}

const forcedStart = ({service}: CopyOrder): string => `ha start ${service} --force`;

function volumesIn(group: CopyGroup, ...statuses: readonly VolumeStatus[]): string {
  return group.volumes
    .filter(({status}) => status.known !== null && statuses.includes(status.known))
    .map(({local, status}) => `${local} ${status.text}`)
    .join(', ');
}

/**
 * Refuses to promote a group that is empty, or has a volume that was never fully copied. `--force`
 * does not override this.
 */
function neverPromoted(group: CopyGroup): CopyDecision | null {
  if (group.volumes.length === 0) {
    return decide('refused', 'no-volumes', `${group.name} has no volume`);
  }
  const never = volumesIn(group, 'New', 'NotSynced');
  if (never === '') return null;
  return decide(
    'refused',
    'never-synced',
    `${group.name} has volumes that were never fully copied: ${never}`,
  );
}

function run(
  kind: CopyCommandKind,
  where: {readonly at: 'local' | 'remote'; readonly group: string},
  sentence: Pick<CopyDecision, 'reason' | 'text'>,
): CopyDecision {
  return {kind: 'run', ...sentence, command: copyCommand(kind, where.at, where.group)};
}

function reverse(sight: CopySight, order: CopyOrder, known: Known): CopyDecision {
  const {group, status} = known;
  const partner = partnerOf(sight, order, group);
  if ('kind' in partner) return partner;
  const conflict = conflictOf(known, partner, order);
  if (conflict !== null) return conflict;
  const syncing = volumesIn(group, 'Syncing');
  if (syncing !== '') return decide('wait', 'syncing', `${group.name}: ${syncing}`);
  const stale = volumesIn(group, 'Stale');
  if (stale !== '' && !order.forced) {
    const text = `${group.name} has outdated volumes (${stale}); ${lossText(group, order.nowMs)}`;
    return decide(
      'refused',
      'copy-stale',
      `${text}. To start with this copy anyway: ${forcedStart(order)}`,
    );
  }
  return status === 'Started'
    ? whileStarted(order, group, partner)
    : whileStopped(order, group, partner);
}

const oppositeRoles: Readonly<Record<string, string>> = {
  'Secondary': 'Primary',
  'Secondary-Rev': 'Primary-Rev',
};

function conflictOf({role}: Known, partner: Partner, order: CopyOrder): CopyDecision | null {
  if (oppositeRoles[role] === partner.role) return null;
  const {at} = partner;
  const text =
    `the roles on the two arrays do not match (${order.here.group} is ${role}, ` +
    `and ${at.group} on ${at.array} is ${partner.role})`;
  return decide(
    'refused',
    'roles-conflict',
    `${text}: an operator must decide which side has the valid data`,
  );
}

function whileStarted(order: CopyOrder, group: CopyGroup, partner: Partner): CopyDecision {
  const where = {at: 'remote', group: partner.at.group} as const;
  const needsSync = order.finalSync && group.mode.known === 'Periodic';
  if (needsSync && !order.ran.includes('sync')) {
    return run('sync', where, {reason: 'final-sync', text: `updating the copy of ${group.name}`});
  }
  const text =
    `the array ${order.here.array} can reach the array ${partner.at.array}: ` +
    'stopping replication to reverse its direction';
  return run('stop', where, {reason: 'step', text});
}

/**
 * Decides whether to promote the local volumes while replication is stopped. If this request
 * stopped the replication, as the first step of a planned role swap, the promotion is safe. If
 * replication had stopped before the request, the other array might have newer data, so `--force`
 * is required.
 */
function whileStopped(order: CopyOrder, group: CopyGroup, partner: Partner): CopyDecision {
  if (partner.status !== 'Stopped') {
    const text = `${partner.at.group} on ${partner.at.array} is ${partner.status}`;
    return decide('wait', 'changing', text);
  }
  const isOurs = order.ran.includes('stop');
  const loss = lossText(group, order.nowMs);
  if (isOurs || order.forced) {
    const text = isOurs
      ? `${group.name} is Stopped`
      : `replication of ${group.name} was already stopped: ${loss}`;
    return run('reverse', {at: 'local', group: group.name}, {reason: 'reverse', text});
  }
  const {array} = partner.at;
  const text = `replication of ${group.name} was already stopped, so ${array} may have newer data`;
  const {service} = order;
  // Tell the operator how to get the newer data from the other array. The command depends on that
  // array's role: resume replication for `Primary`, or `recover` for `Primary-Rev`.
  const resume =
    partner.role === 'Primary'
      ? `ha sync resume ${service} --node ${partner.at.node}`
      : recoverLine(service, partner.at);
  const again = order.intent === 'swap' ? `ha sync swap ${service}` : `ha start ${service}`;
  const whole = `To fetch that data: ${resume}, then ${again}`;
  const ways =
    order.intent === 'swap' ? '' : `. To start without that data (${loss}): ${forcedStart(order)}`;
  return decide('refused', 'stopped-before', `${text}. ${whole}${ways}`);
}

function failover(order: CopyOrder, {group, role, status}: Known): CopyDecision {
  const loss = lossText(group, order.nowMs);
  const unfit = volumesIn(group, 'Syncing', 'Stale');
  if (unfit !== '' && !order.forced) {
    const text =
      `the links to ${group.target} are down, and the copy of ${group.name} is not ` +
      `complete (volume status: ${unfit}); ${loss}`;
    return decide(
      'refused',
      'copy-stale',
      `${text}. To start with this copy anyway: ${forcedStart(order)}`,
    );
  }
  if (!order.forced && !order.autoTakeover) {
    const text =
      `the array ${order.here.array} cannot reach the array ${group.target}, so an ` +
      `operator must confirm the failover: ${loss}`;
    return decide(
      'refused',
      'no-order',
      `${text}. To continue with this copy: ${forcedStart(order)}`,
    );
  }
  if (status === 'Started') {
    const text =
      `the links to ${group.target} are down; ` +
      `waiting for the array to stop ${group.name}, whose status is still "Started"`;
    return decide('wait', 'changing', text);
  }
  const kind = role === 'Secondary-Rev' ? 'promote' : 'failover';
  const text = `the array ${order.here.array} cannot reach the array ${group.target}; ${loss}`;
  return run(kind, {at: 'local', group: group.name}, {reason: 'failover', text});
}
