/**
 * Computes this node's bid in the election of a primary, for a service with a promotable resource
 * such as a database. The bid says whether the local instance may be promoted, and its score ranks
 * it against the other nodes. Whenever the roles (primary and standbys) change, the local instance
 * is checked again, and the bid is built from the results.
 *
 * The "instance" is the database server on one node, which runs on standbys too. The replication
 * record (`replica.record`) names the node that last wrote the data (the `writer`) and the replicas
 * that are up to date. The roles are "vacant" when a new primary must be chosen. A bid is "final"
 * once the election may count it. `sidePlan` is a running action on individual resources.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {hasRoles, isSameBid, isVacant, type Bid, type Roles} from '../../replica/roles.ts';
import {wakeRelated} from '../placement/relations.ts';
import {isDead} from '../resources/dead-resources.ts';
import {restartsOf} from '../resources/restart-limits.ts';
import {probesOfPart} from '../resources/stray-primary.ts';
import {probeAfterRunning} from '../service/plans.ts';
import {announceService} from '../../state/reports.ts';
import {persistChanged} from '../../state/emit.ts';
import type {Election} from '../../state/readiness.ts';
import {rolesOf} from '../../state/roles.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markDirty, type Engine} from '../../state/state.ts';
import {updateStandbyHealth} from './standby-health.ts';
import {losesInCrash} from '../../replica/scheme.ts';
import {schemeOf} from '../../state/service.ts';
import {isReadReplica} from '../replication/status.ts';

/**
 * Recomputes this node's bid, together with what is known about the local replica, and announces
 * the bid if it has changed. Call this BEFORE a start is proposed, because a bid that was made
 * under earlier roles must not count.
 */
export function updateOwnBid(engine: Engine, service: ServiceRuntime): void {
  if (!hasRoles(service.config)) {
    if (service.ready.election !== undefined) delete service.ready.election;
    return;
  }
  const election = electionOf(engine, service);
  recheckIfRolesChanged(engine, service, election);
  // `stoppedByOperator` lists the resources that an operator has stopped. An operator's start of
  // the whole service takes the database instance off that list, so that it is started too.
  if (service.pendingStart.kind !== null) {
    for (const {rid} of probesOfPart(service, 'instance')) service.stoppedByOperator.delete(rid);
  }
  const {bid, bar} = computeOwnBid(engine, service, election);
  // `bar` is the reason why the local instance must not be promoted, or null.
  election.bar = bar;
  // Update whether the local replica follows the primary, may have lost data, and can serve reads.
  noteFollowing(engine, service, election);
  notePossibleDataLoss(engine, service, election.roles);
  const isStandby = updateStandbyHealth(engine, service, election);
  if (!storeBid(engine, service, engine.node, isStandby ? {...bid, isStandby} : bid)) return;
  // The wait for the other nodes' bids starts over, because our own bid may still change.
  if (!bid.isFinal) election.waitsSinceMs = null;
  announceService(engine, service);
}

/**
 * Records whether the local instance of an OCF agent is replicating from the current primary (the
 * writer). It is assumed to do so if its check passes while that primary runs. The replication
 * record then lists this node as up to date.
 */
function noteFollowing(engine: Engine, service: ServiceRuntime, {roles, measured}: Election): void {
  const {replica, replication, ready} = service;
  const matchesRecord = (one?: Roles): boolean =>
    one?.primary === replica.record?.writer && one?.record?.epoch === replica.record?.epoch;
  const answers = probesOfPart(service, 'instance').map(({rid}) => ready.answers.get(rid)?.check);
  // Both the current roles and those under which the last check ran (`measured`) must match the
  // record.
  const follows =
    schemeOf(service)?.kind === 'agent' &&
    roles.primary !== engine.node &&
    matchesRecord(roles) &&
    matchesRecord(measured?.roles) &&
    !probesOfPart(service, 'instance').some(isDead) &&
    answers.every((check) => check?.word === 'ready');
  if (follows === replication.follows) return;
  replication.follows = follows;
  markDirty(engine, service);
}

/**
 * Records whether the local instance may have lost data since the replication record listed it as
 * up to date, for example because an in-memory database has crashed.
 */
function notePossibleDataLoss(engine: Engine, service: ServiceRuntime, {primary}: Roles): void {
  const {replica, replication, freeze} = service;
  const isInstanceDown = probesOfPart(service, 'instance').some(isDead);
  // `hasRunUninterrupted` means that the instance has run alongside the primary, and has since
  // neither stopped nor been open to manual changes during a freeze.
  if (isInstanceDown || (primary === null && freeze !== null))
    replication.hasRunUninterrupted = false;
  else replication.hasRunUninterrupted ||= primary === replica.record?.writer;
  const isPrimary = primary === engine.node;
  // The last primary's instance saves its data when it is stopped, so that stop loses nothing.
  const isLost = isInstanceDown && (isPrimary || replica.record?.writer !== engine.node);
  // `isReloaded` means that the instance may have lost writes. It stays set until the instance
  // replicates from the primary again, or is the primary.
  const hasAllWrites = replication.follows || isPrimary;
  const isReloaded =
    losesInCrash(schemeOf(service)) && (isLost || (replication.isReloaded && !hasAllWrites));
  if (isReloaded === replication.isReloaded) return;
  replication.isReloaded = isReloaded;
  persistChanged(engine, service);
  markDirty(engine, service);
}

/** Stores the bid from a peer's heartbeat, and re-evaluates the service if it has changed. */
export function storePeerBid(
  engine: Engine,
  service: ServiceRuntime,
  node: NodeName,
  bid: Bid,
): void {
  if (hasRoles(service.config) && storeBid(engine, service, node, bid)) markDirty(engine, service);
}

/** Stores a node's bid. Returns true if it differs from the previous one. */
function storeBid(engine: Engine, service: ServiceRuntime, node: NodeName, bid: Bid): boolean {
  const {bids} = electionOf(engine, service);
  const known = bids.get(node);
  if (isSameBid(known, bid)) return false;
  bids.set(node, bid);
  if (known?.isStandby !== bid.isStandby) wakeRelated(engine, service.config.name);
  return true;
}

/** Returns the service's election state, and creates it at the first use. */
function electionOf(engine: Engine, service: ServiceRuntime): Election {
  return (service.ready.election ??= {
    roles: electionRoles(engine, service),
    measured: null,
    bids: new Map(),
    bar: null,
    waitsSinceMs: null,
    standby: {faultSinceMs: null, end: null},
  });
}

/**
 * Returns the roles whose change makes a check outdated. They include the confirmed positions only
 * while there is no primary, because a running primary advances them all the time.
 */
function electionRoles(engine: Engine, service: ServiceRuntime): Roles {
  const roles = rolesOf(engine, service);
  const {positions: _, ...others} = roles;
  return isVacant(roles) ? roles : others;
}

/** Updates the election's roles, and schedules a new check and probe if they have changed. */
function recheckIfRolesChanged(engine: Engine, service: ServiceRuntime, election: Election): void {
  const roles = electionRoles(engine, service);
  if (JSON.stringify(roles) === JSON.stringify(election.roles)) return;
  election.roles = roles;
  const {ready, plan, sidePlan} = service;
  // An answer that changes together with the roles does not count as flapping.
  for (const [rid, known] of ready.answers) ready.answers.set(rid, {...known, faults: []});
  // Skip the check during a promotion or demotion, because it would only delay the one that
  // follows.
  if (roles.primary === null && !isVacant(roles)) return;
  ready.dueMs = ready.faultCount = 0;
  if (plan === null && sidePlan === null) probeAfterRunning(engine, service);
}

/** Returns this node's bid, and in `bar` the reason if its instance must not be promoted. */
function computeOwnBid(
  engine: Engine,
  service: ServiceRuntime,
  {roles, measured}: Election,
): {readonly bid: Bid; readonly bar: string | null} {
  const {ready, sidePlan, stoppedByOperator, planCount} = service;
  const checks = [...ready.answers.values()].map(({check}) => check);
  const sum = checks.reduce((all, {score = 0}) => all + (score > 0 ? Math.floor(score) : 0), 0);
  // A promotion is barred on a read replica, if the instance is down, if it was never demoted, or
  // if a check forbids it.
  const dead = probesOfPart(service, 'instance').find(isDead);
  const undemotedPrimary = probesOfPart(service, 'primary').find(({state}) => state === 'up');
  const barring = checks.find(({bars}) => bars);
  const bar =
    (isReadReplica(service, engine.node) ? `${engine.node} is a read replica` : null) ??
    (dead && `${dead.rid} does not run: ${dead.detail}`) ??
    (undemotedPrimary && `${undemotedPrimary.rid} was not demoted`) ??
    (barring && `${barring.about}: ${barring.detail}`) ??
    null;
  // A dry run performs no checks, and uses the last answers instead.
  const {isDryRun} = engine;
  // The last check counts if it ran under the current roles, and no action has begun since.
  const isCheckCurrent =
    isDryRun || (measured?.roles === roles && measured.planCount === planCount);
  // The bid of a dead instance is final once no further restart is coming. A service that an
  // operator has stopped (FROZEN_STOP) restarts nothing, so its check decides, as for a live one.
  const isUpToDate =
    dead === undefined || service.state === 'FROZEN_STOP'
      ? isCheckCurrent
      : stoppedByOperator.has(dead.rid) || restartsOf(engine, service, dead.rid).left === 0;
  const isFinal = isVacant(roles) && sidePlan === null && isUpToDate;
  const score = Math.min(sum, Number.MAX_SAFE_INTEGER);
  return {bid: {score, isBarred: bar !== null, isFinal}, bar};
}
