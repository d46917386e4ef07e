/**
 * Decides whether the database standby on this node is healthy enough to serve read-only clients.
 * placement/standbys.ts uses the result to place the services that follow a standby.
 *
 * There are two thresholds. Services that already read from the standby stay until
 * `election.standby.end` gives a reason to leave. New readers are sent to it only if it passes all
 * its checks.
 */

import {standbysOf} from '../../config/options/placement.ts';
import {weakestOf} from '../../base/common/readiness.ts';
import type {Part} from '../../replica/roles.ts';
import {plainStates} from '../../base/common/words.ts';
import {countsAtAll} from '../../failover/merge-probes.ts';
import {wakeRelated} from '../placement/relations.ts';
import {isDead} from '../resources/dead-resources.ts';
import {probesOfPart} from '../resources/stray-primary.ts';
import {isDown} from '../../state/reports.ts';
import type {Election} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * A standby's fault counts only after a grace period of this many dead times (heartbeat timeouts),
 * because a standby notices the loss of its primary before the heartbeats do.
 */
const deadTimes = 2;

/**
 * Updates `election.standby`, and returns true if new read-only clients may be directed to the
 * standby. It also schedules the check that must confirm a fault, and has the related services
 * evaluated again if their reason to leave appears or disappears. Only a service whose standbys
 * another service depends on is checked.
 */
export function updateStandbyHealth(
  engine: Engine,
  service: ServiceRuntime,
  election: Election,
): boolean {
  const {config, ready, state} = service;
  const hasDependents = engine.services.some((one) =>
    standbysOf(one.config.placement).includes(config.name),
  );
  if (!hasDependents) return false;
  // A database has two parts: `instance` is the running server, and `primary` is its promotion.
  const probesOf = (part: Part) => probesOfPart(service, part).filter(countsAtAll);
  const instances = probesOf('instance');
  const checks = instances.flatMap(({rid}) => ready.answers.get(rid)?.check ?? []);
  // Faults that only hinder a takeover (`isMendedByMove`) and replication lag (`behind`) do not
  // drive readers away. Without a primary, the standby cannot replicate, so all its checks are
  // ignored.
  const forReaders = checks.filter(({isMendedByMove}) => isMendedByMove !== true);
  const weakest = election.roles.primary === null ? null : weakestOf(forReaders);
  const fault = weakest?.word === 'behind' ? null : weakest;
  // A fault counts once a check that began after the grace period still finds it.
  const before = election.standby;
  const faultSinceMs = fault === null ? null : (before.faultSinceMs ?? engine.nowMs);
  const countsMs = (faultSinceMs ?? Infinity) + deadTimes * engine.config.timing.deadMs;
  const lastingFault = ready.beganMs >= countsMs ? fault : null;
  // Unless a check is running (`asked`), make sure that one begins when the grace period ends.
  if (lastingFault === null && ready.asked === null) ready.dueMs = Math.min(ready.dueMs, countsMs);
  const dead = instances.find(isDead);
  const mayBeStandby = isDown(state) || state === 'UNKNOWN' || state === 'START_READY';
  // `end` is the reason why services that already read from this standby must leave, or null.
  const end =
    (mayBeStandby ? null : `it is ${plainStates(state)}`) ??
    (dead && `${dead.rid} does not run`) ??
    (lastingFault && `${lastingFault.about}: ${lastingFault.detail}`);
  election.standby = {faultSinceMs, end};
  if ((end === null) !== (before.end === null)) wakeRelated(engine, config.name);
  // New readers need more: the instance must be up, not promoted, and pass all its checks. The
  // service itself is down on a standby's node, because it counts as running only on the primary's.
  const isUp =
    instances.every((one) => one.state === 'up') &&
    probesOf('primary').every((one) => one.state === 'down');
  const isMeasured = checks.length > 0 && checks.length === instances.length;
  return isDown(state) && end === null && isUp && isMeasured && weakest === null;
}
