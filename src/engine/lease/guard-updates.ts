/**
 * Sends the guard the deadlines of this node's services. The guard is a separate process that
 * suspends or kills a service at a deadline, even if the daemon hangs, so that no service outlives
 * this node's lease (docs/safety.md).
 *
 * A deadline message is built at most once in each step of the engine:
 * 1. Choose its extent. A full update covers all services. It is sent with each regular heartbeat,
 *    after a lease renewal, while the daemon exits with `--keep`, and when other code asks for one.
 *    Otherwise a partial update covers the services in `guard.changed`, if there are any.
 * 2. Compute the deadline of each service that is covered (guard-deadline.ts).
 * 3. Group the services with equal deadlines into entries (`terms`). The services that need no
 *    deadline are `released`.
 * 4. While this node may have the short lease, add the times at which the guard must request the
 *    long one in place of a hung daemon (`ask`).
 *
 * For example, while `db` runs on node1, each update moves its deadline to the end of node1's
 * renewed lease. If the daemon hangs, the updates stop, and the guard suspends or kills `db` before
 * node2 may start it.
 *
 * The deadlines are computed from two views of the lease. The `proven` lease is what this daemon
 * has obtained itself. The `presumed` lease also includes the time that a newly started daemon is
 * assumed to have left from its predecessor.
 *
 * The guard's state is `off` if there is no guard, `holding` while it runs, and `failed` if it
 * could not be started.
 */

import {addressHoldMs} from '../../config/times/inequalities.ts';
import type {LeaseRequestTimes, ServiceDeadline} from '../../guard/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {storeMayShowShortLease, isAlone} from '../../ownership/alone.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {longLeaseDeadlines, NodeLease} from '../../ownership/node-lease.ts';
import {isDown} from '../../state/reports.ts';
import type {Engine} from '../../state/state.ts';
import {noteAnnouncedFreezeOrKeep} from './spared.ts';
import {whyGuardCannotReset} from '../guard/guard-abilities.ts';
import {refreshDeadline} from './guard-deadline.ts';
import {storesOf} from '../../lease/groups.ts';

/** One entry of an update: a deadline, and the services to which it applies. */
type SharedDeadline = ServiceDeadline & {readonly services: ServiceName[]};

/**
 * Sends the guard its updated deadlines. A full update covers all services, and a partial update
 * only those that have changed. The engine calls this once per step, before heartbeats are sent.
 * `beat` is true if a regular heartbeat is due.
 */
export function sendGuardDeadlines(engine: Engine, reading: TurnEvidence, beat: boolean): void {
  const {guard, nowMs} = engine;
  if (beat) guard.beatMs = nowMs;
  if (guard.state === 'off') return;
  const {beatMs, stallMs} = engine.config.timing;
  // Check whether a renewal has extended the lease by at least half a heartbeat interval since the
  // last full update. The check is skipped if no deadline depends on the lease (`followsLeases`).
  let proven = guard.followsLeases ? new NodeLease(engine, 'proven') : null;
  const isRenewed =
    proven !== null && Math.abs(proven.sumOfRenewals - guard.lastLeaseSum) >= beatMs / 2;
  // While all other nodes are off, the guard may postpone the deadlines without the daemon
  // (ownership/alone.ts). It must learn of each change, which requires a full update.
  const alone = guard.state === 'holding' && isAlone(engine);
  if (alone !== guard.isAlone) guard.needsFullUpdate = true;
  guard.isAlone = alone;
  const isFullUpdate = beat || isRenewed || guard.needsFullUpdate || engine.leaving === 'keeping';
  if (!isFullUpdate && guard.changed.size === 0) return;
  proven ??= new NodeLease(engine, 'proven');
  const nodeLease = {presumed: reading.nodeLease, proven};
  const ask = longLeaseFallbackOf(engine);
  // `refreshDeadline` sets this flag again if one of the deadlines depends on the lease.
  if (isFullUpdate) guard.followsLeases = ask !== null;
  noteAnnouncedFreezeOrKeep(engine);
  const covered = isFullUpdate
    ? engine.services
    : [...guard.changed].flatMap((name) => engine.byName.get(name) ?? []);
  const {terms, released} = refreshAndGroupDeadlines(engine, covered, nodeLease);
  if (isFullUpdate) forgetRemoved(engine);
  if (isFullUpdate) guard.lastLeaseSum = proven.sumOfRenewals;
  guard.needsFullUpdate = false;
  guard.changed.clear();
  const aloneFlag = alone && guard.deadlines.size > 0 ? {isAlone: true as const} : {};
  const resumed = guard.resumed.size > 0 ? {resumed: [...guard.resumed]} : {};
  guard.resumed.clear();
  engine.out.push({
    type: 'guard',
    order: {
      atMs: nowMs,
      quietMs: beatMs + stallMs,
      mayReset: whyGuardCannotReset(engine) === null,
      terms,
      released: isFullUpdate ? 'others' : released,
      ...(ask && {ask}),
      ...aloneFlag,
      ...resumed,
    },
  });
}

/**
 * Recomputes the deadlines of `services`, and groups the services with equal deadlines into one
 * entry of `terms`. The services that need no deadline are returned in `released`.
 */
function refreshAndGroupDeadlines(
  engine: Engine,
  services: Engine['services'],
  nodeLease: {readonly presumed: NodeLease; readonly proven: NodeLease},
): {readonly terms: readonly SharedDeadline[]; readonly released: readonly ServiceName[]} {
  const terms: SharedDeadline[] = [];
  const released: ServiceName[] = [];
  for (const service of services) {
    const deadline = refreshDeadline(engine, service, nodeLease);
    if (deadline === null) released.push(service.config.name);
    else {
      const same = terms.findLast((one) =>
        deadlineFields.every((key) => one[key] === deadline[key]),
      );
      if (same === undefined) terms.push({services: [service.config.name], ...deadline});
      else same.services.push(service.config.name);
    }
  }
  return {terms, released};
}

/**
 * Returns the instructions with which the guard can extend this node's lease if the daemon hangs.
 *
 * With `lease = short`, a healthy node has a short lease, so that a crash is followed by a fast
 * takeover. A node in trouble asks the heartbeat disks or the witness for a longer one, the long
 * lease (own-lease.ts). A hung daemon cannot ask, so the guard asks in its place at `atMs`. The
 * fields `diskMs`, `arbiterMs` (for the witness) and `addressesMs` are the deadlines that apply if
 * the guard succeeds. `sinceMs` is when the lease became short, which identifies the request.
 *
 * Returns null if the disks and the witness already show the long lease, or if the daemon is
 * exiting and all services are down.
 */
function longLeaseFallbackOf(engine: Engine): LeaseRequestTimes | null {
  const {ownLease, guard, config, leaving, services} = engine;
  if (!storeMayShowShortLease(engine)) return null;
  if (leaving !== 'no' && services.every(({state}) => isDown(state))) return null;
  const {diskMs, witnessMs} = longLeaseDeadlines(engine);
  return {
    sinceMs: ownLease.shortMs,
    atMs: ownLease.guardAsksMs,
    diskMs: Math.max(0, diskMs),
    arbiterMs: Math.max(0, witnessMs),
    addressesMs: guard.beatMs + addressHoldMs(config, storesOf(config)),
  };
}

/** The fields that must be equal for two services to share one entry in an update. */
const deadlineFields = Object.keys({
  stopMs: true,
  endMs: true,
  scope: true,
  isStopping: true,
  suspendMs: true,
  isSuspended: true,
  isTaken: true,
} satisfies Record<DeadlineField, true>) as readonly DeadlineField[];
type DeadlineField = Exclude<keyof ServiceDeadline, 'services'>;

/** Deletes the guard state of services that no longer exist. */
function forgetRemoved({guard, byName}: Engine): void {
  const {deadlines, recovered, expiredDeadlines, doomed, measured, unguarded} = guard;
  for (const known of [deadlines, recovered, expiredDeadlines, doomed, measured, unguarded]) {
    for (const name of known.keys()) if (!byName.has(name)) known.delete(name);
  }
}
