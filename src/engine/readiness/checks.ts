/**
 * Collects the readiness checks of a passive node, that is, everything that determines whether this
 * node could start a service that it does not run. The result of each check is a `word`, such as
 * `ready`, `not-ready` or `unknown`.
 *
 * A standby resource is one that must run on passive nodes too, such as DRBD. A check with
 * `isMendedByMove` hinders only a takeover, and does not block a switchover.
 */

import {notChecked, type AgedCheck, type Check} from '../../base/common/readiness.ts';
import {isPlain, parentOf} from '../../config/options/placement.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {whyAffinityForbids, upNode} from '../placement/relations.ts';
import {isDead} from '../resources/dead-resources.ts';
import {standbyOf} from '../resources/resource-plans.ts';
import {isAsyncReplica, isReadReplica} from '../replication/status.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {changesOf, isFlapping, type Answered} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {roundOverdueMs} from './rounds.ts';
import {schemeOf} from '../../state/service.ts';

/**
 * Returns the current results of all checks on whether this node could start the service. It only
 * reads stored results, and runs nothing.
 */
export function readinessChecksOf(engine: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  // A read replica never starts the service, so only its standby matters.
  if (isReadReplica(service, engine.node)) {
    const standby = standbyOf(service);
    const ofStandby = ({about}: AgedCheck): boolean => standby.some((rid) => rid === about);
    return [
      ...standbyChecks(engine, service),
      ...resourceChecks(engine, service).filter(ofStandby),
    ];
  }
  return [
    ...stateChecks(engine, service),
    ...standbyChecks(engine, service),
    ...requiredChecks(engine, service),
    ...resourceChecks(engine, service),
    ...replicaChecks(engine, service),
    ...failureChecks(engine, service),
    ...placementChecks(engine, service),
  ];
}

/** Reports a local state that prevents a start: UNKNOWN, START_FAILED or STOP_FAILED. */
function stateChecks(engine: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  const {node, nowMs} = engine;
  const {state, cause, waiting, retry, config} = service;
  const found = {about: 'state', ageMs: nowMs - service.sinceMs};
  if (state === 'UNKNOWN') {
    const {detail} = waiting ?? cause;
    return [{...found, word: 'unknown', detail, ...partlyUp(engine, service)}];
  }
  if (state !== 'START_FAILED' && state !== 'STOP_FAILED') return [];
  const what = state === 'STOP_FAILED' ? 'its stop has failed there' : 'it has failed there';
  const detail = retry.obstacle?.detail ?? `${what}: ${cause.detail}`;
  return [
    {...found, word: 'not-ready', detail, remedy: `ha explain ${config.name} --node ${node}`},
  ];
}

/**
 * Returns the command to suggest if only some of the service's resources are up here, for example
 * after half of a manual move. The other nodes show it in their status. Returns null otherwise.
 */
function partlyUp(engine: Engine, service: ServiceRuntime): Pick<AgedCheck, 'remedy'> | null {
  const {probe, leftover, interrupted, config} = service;
  if (probe?.partial !== true || (leftover ?? interrupted) !== null) return null;
  const standby = standbyOf(service);
  const ridsThatAre = (wanted: string): readonly string[] =>
    probe.resources.flatMap(({rid, state}) =>
      state === wanted && !standby.includes(rid) ? rid : [],
    );
  const [up, down] = [ridsThatAre('up'), ridsThatAre('down')];
  if (up.length === 0 || down.length === 0) return null;
  const command =
    config.flex !== undefined || peerRunningService(engine, service) === null
      ? `ha restart ${config.name}`
      : `ha stop ${config.name} --rid ${up.join(',')}`;
  return {remedy: `${command} --node ${engine.node}`};
}

/**
 * Reports the standby resources that are down, because they must run before the service can start.
 */
function standbyChecks({node, nowMs}: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  const standby = standbyOf(service);
  const {probe, probeAtMs, restarts, stoppedByOperator, sidePlan, config} = service;
  if (standby.length === 0 || probe === null) return [];
  const isNeeded = (rid: string): boolean =>
    config.resources.some((one) => one.rid === rid && !one.optional);
  return probe.resources
    .filter((one) => standby.includes(one.rid) && isDead(one) && isNeeded(one.rid))
    .map(({rid, detail, ailing}) => {
      const found = {about: rid, ageMs: nowMs - (probeAtMs ?? nowMs)};
      const tries = restarts.get(rid)?.count ?? 0;
      // The first attempt to start it is still running (`sidePlan`), so this is no fault yet.
      // `stoppedByOperator` lists the resources that an operator has stopped.
      if (!stoppedByOperator.has(rid) && tries === 1 && sidePlan !== null) {
        return {...found, word: 'unknown', detail: 'its standby is being started'};
      }
      // The daemon restarts this resource by itself, so do not suggest a manual start.
      if (ailing === true && !stoppedByOperator.has(rid)) {
        return {...found, word: 'not-ready', detail: `its standby fails its check: ${detail}`};
      }
      const why = stoppedByOperator.has(rid) ? 'was stopped by an operator' : `is down: ${detail}`;
      const remedy = `ha start ${config.name} --rid ${rid} --node ${node}`;
      return {...found, word: 'not-ready', detail: `its standby ${why}`, remedy};
    });
}

/**
 * Reports the `[track#N]` checks with `required = yes` that do not pass, because they prevent a
 * start.
 */
function requiredChecks({nowMs}: Engine, {config, tracking}: ServiceRuntime): readonly AgedCheck[] {
  return (config.trackChecks ?? []).flatMap(({id: about, required}): readonly AgedCheck[] => {
    const {fault, sinceMs = nowMs} = tracking.checks.get(about) ?? {};
    // `fault` is null if the check passes, and undefined if it has no result yet.
    if (!required || fault === null) return [];
    const word = fault === undefined ? 'unknown' : 'not-ready';
    return [{about, word, detail: fault ?? notChecked, ageMs: nowMs - sinceMs}];
  });
}

/** Reports the last answer of each enabled resource's driver, or `unknown` if there is none. */
function resourceChecks({nowMs}: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  const {answers} = service.ready;
  const isOverdue = nowMs >= roundOverdueMs(service);
  return service.config.resources
    .filter(({disabled}) => !disabled)
    .map(({rid}) => {
      const known = answers.get(rid);
      if (known === undefined) {
        return {about: rid, word: 'unknown', detail: notChecked, ageMs: 0};
      }
      return {...effectiveCheckResult(known, isOverdue), ageMs: nowMs - known.atMs};
    });
}

/** Returns a check's last result, downgraded to `unknown` if it is flapping or overdue. */
export function effectiveCheckResult(answered: Answered, isOverdue: boolean): Check {
  const {check, faults} = answered;
  const {about, word, detail} = check;
  if (isFlapping(answered)) {
    const count = `${changesOf(answered)} times in the last ${faults.length} checks`;
    return {about, word: 'unknown', detail: `its answer has changed ${count}; now: ${detail}`};
  }
  if (!isOverdue || (word !== 'ready' && word !== 'n/a')) return check;
  return {about, word: 'unknown', detail: 'its check is overdue, because other checks hang'};
}

/**
 * Reports a local replica that lacks the last writes of the owner, the node that started the
 * service last. The owner's report decides, because it knows best whether its writes arrive here.
 */
function replicaChecks({node}: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  // A replica for which the primary is not meant to wait is not expected to be current.
  if (isAsyncReplica(service, node)) return [];
  const {replica} = service;
  // `ahead` names the node that has writes which the local replica lacks.
  const {ahead} = replica;
  // Scheduled replication is always behind, and a planned move brings it up to date.
  if (ahead === null || (schemeOf(service)?.kind ?? 'scheduled') === 'scheduled') return [];
  const detail = `its replica lacks the last writes of ${ahead}`;
  return [{about: 'copy', word: 'behind', detail, ageMs: 0}];
}

/**
 * Reports an earlier failure of the service on this node. It does not block a planned move, because
 * only a start can show that the cause is gone.
 */
function failureChecks({node, nowMs}: Engine, service: ServiceRuntime): readonly AgedCheck[] {
  const {failureMark} = service.retry;
  if (failureMark === null || service.state === 'START_FAILED') return [];
  return [
    {
      about: 'failure',
      word: 'not-ready',
      detail:
        `it has failed there (${failureMark.detail}), ` +
        'and nothing shows that the cause is gone',
      remedy: `ha clear ${service.config.name} --node ${node}`,
      ageMs: nowMs - failureMark.sinceMs,
      isMendedByMove: true,
    },
  ];
}

/** Reports a placement rule that would keep the service from starting here in a takeover. */
function placementChecks(engine: Engine, {config}: ServiceRuntime): readonly AgedCheck[] {
  const {placement} = config;
  if (isPlain(placement)) return [];
  const found = {about: 'placement', word: 'not-ready', ageMs: 0} as const;
  // Leave out the rules that need not hold yet (`awaited`). Services named in `hard_affinity` are
  // taken over too, so they need not run here now. `hardStandby` names services whose standby must
  // run on the same node. It is no fault that the primary's node has no such standby, and a standby
  // reports its own faults.
  const awaited = [...placement.hardAffinity, ...(placement.hardStandby ?? [])];
  const barred = whyAffinityForbids(engine, config, engine.node, awaited);
  if (barred !== null) return [{...found, detail: barred}];
  const lost = whyDependencyWouldBeLost(engine, config);
  return lost === null ? [] : [{...found, detail: lost, isMendedByMove: true}];
}

/**
 * Describes a service that this one depends on and that would not survive the loss of the owner.
 * Returns null if there is none.
 */
function whyDependencyWouldBeLost(engine: Engine, {name, placement}: ServiceConfig): string | null {
  const active = upNode(engine, name);
  for (const other of placement.hardAffinity) {
    if (engine.byName.get(other)?.config.nodes.includes(engine.node) === true) continue;
    return `hard_affinity requires ${other}, which is not configured for ${engine.node}`;
  }
  // A parent on the owner's node (`active`) fails with that node. It must be able to fail over too,
  // so it must not be required on one particular `node`.
  for (const text of active === null ? [] : placement.parents) {
    const {service: other, node} = parentOf(text);
    if (upNode(engine, other) !== active) continue;
    const parent = engine.byName.get(other)?.config;
    const moves = node === null && parent?.orchestrate === 'ha' && parent.nodes.length > 1;
    if (!moves) return `its parent ${text} would not be taken over from ${active}`;
  }
  return null;
}
