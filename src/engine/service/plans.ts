/**
 * Starts and cancels the actions on a service, and requests its probes. An action is described by a
 * *plan*, which lists the start or stop steps of the resources in order. Each plan is recorded in
 * the journal BEFORE it begins.
 *
 * Besides a start and a stop there is the *repair*, which restarts the failed resources of a
 * service that stays STARTED. Every start or repair needs a *permit* from the state machine, an
 * object which shows that the safety rules allow it (permits.ts).
 *
 * A *probe* checks which resources are up. A *standby* resource is one that also runs on the nodes
 * where the service is stopped. A `rid` is the id of a resource, such as `ip#1`.
 */

import {failingOf} from './failing.ts';
import {buildPlan, type PlanIntent} from '../../failover/plan.ts';
import {groundsOf} from '../../failover/grounds.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import type {ActionPlan, Round} from '../../failover/types.ts';
import type {Cause} from '../../base/common/words.ts';
import {cause, persistChanged, record} from '../../state/emit.ts';
import type {Engine} from '../../state/state.ts';
import {recoveryGrounds} from './permits.ts';
import {wasStartedHere} from './owed-stop.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {beginRecord, firstRecord} from '../replication/start.ts';
import {recordForDriver} from '../replication/record.ts';
import {whyWatchdogMissing} from '../../ownership/watchdog-rule.ts';
import {assert} from '../../base/common/assert.ts';
import type {Permit} from '../../ownership/permit.ts';
import {rolesToSend} from '../../state/roles.ts';
import {mayStartLeaveAiling} from './ailing.ts';
import {notePlan} from '../inventory/track-use.ts';
import {prepareItems} from '../inventory/edited-scripts.ts';
import {withoutSharedStops} from '../inventory/shared.ts';

/** A request to start, repair or stop a service. A repair has the type `start`. */
type Action =
  | {
      readonly type: 'start';
      readonly cause: Cause;
      readonly permit: Permit;
      /**
       * True if a repair should wait rather than fail, for example because no other node could take
       * over.
       */
      readonly patient?: boolean;
      /**
       * For a repair, `followers` are the resources that are stopped first, and `spared` are those
       * that are left untouched.
       */
      readonly followers?: readonly ResourceId[];
      readonly spared?: readonly ResourceId[];
      /**
       * True if a repair affects only optional resources, so that it does not count as an outage.
       */
      readonly isOptional?: boolean;
    }
  | {readonly type: 'stop'; readonly cause: Cause; readonly permit?: undefined};

/**
 * Builds the plan that starts, stops or repairs the service, and begins to run it. A start whose
 * permit has the scope `repair` is a repair. If no plan can run, the state machine gets the event
 * `plan.failed` instead.
 */
export function startPlan(engine: Engine, service: ServiceRuntime, intent: Action): void {
  const {permit} = intent;
  const repair = permit?.scope === 'repair';
  service.planCount += 1;
  const isStart = intent.type === 'start' && !repair;
  // Fail the start at once if the service needs a watchdog and none is available.
  const watchdogFault = isStart ? whyWatchdogMissing(engine, service) : null;
  if (watchdogFault !== null) return failPlan(engine, service, {clean: true, cause: watchdogFault});
  abortSidePlan(engine, service);
  prepareItems(engine, service);
  const built = buildPlan(service.config, describeAction(engine, service, intent));
  if (!built.ok) {
    const why = cause('plan-impossible', built.error.message);
    // A start that never began has left nothing running, whereas a stop that never began has
    // failed.
    return failPlan(engine, service, {clean: intent.type === 'start', cause: why});
  }
  // Leave out the stops of resources that another service still uses.
  const plan = withoutSharedStops(engine, service, built.value);
  service.plan = {
    id: plan.id,
    kind: plan.kind,
    startedMs: engine.nowMs,
    budgetMs: plan.budgetMs,
    repair,
    aborted: false,
  };
  service.progress = null;
  // Save the service as started before its first script runs, so that the next daemon knows of the
  // start even if this one is killed during it.
  service.lastAction = 'started';
  service.bootId = engine.bootId;
  notePlan(engine, service, plan);
  if (isStart) beginRecord(engine, service);
  persistChanged(engine, service);
  const optional = intent.type === 'start' && intent.isOptional === true && {optional: true};
  runPlan(engine, service, {plan, permit, why: intent.cause, data: {repair, ...optional}});
}

/**
 * Queues the event `plan.failed` for an action that cannot begin. `clean` is true if the failure
 * has left nothing running.
 */
function failPlan(
  engine: Engine,
  service: ServiceRuntime,
  failure: {readonly clean: boolean; readonly cause: Cause},
): void {
  persistChanged(engine, service);
  engine.internal.push({service, event: {type: 'plan.failed', ...failure}});
}

/** Collects what `buildPlan` and the resource drivers need to know about an action. */
function describeAction(engine: Engine, service: ServiceRuntime, intent: Action): PlanIntent {
  const repair = intent.permit?.scope === 'repair';
  const isStart = intent.type === 'start' && !repair;
  return {
    kind: intent.type,
    // The epoch grows with each start of the service, like a term in Raft.
    epoch: service.epoch,
    count: service.planCount,
    // The *grounds* tell the drivers why the start is safe, such as the proof for a takeover.
    ...(isStart ? service.startGrounds : {}),
    // The drivers of a replicated service get the record of which replicas are up to date.
    ...(isStart ? firstRecord(engine, service) : repair && recordForDriver(engine, service)),
    ...rolesToSend(engine, service),
    ...(isForced(service, intent, repair) ? {forced: true} : {}),
    ...(intent.type === 'start' && intent.patient === true ? {patient: true} : {}),
    // Some agents can stop a crashed primary only by starting it first, which must be permitted.
    ...(!isStart && recoveryGrounds(engine, service)),
    // Only a repair covers less than the whole service.
    whole: !repair,
    // `endures` leaves a program running although it fails its health check (ailing.ts).
    endures: intent.type === 'start' && mayStartLeaveAiling(engine, service, repair),
    // `ranHere` runs the stop commands even for a program that appears to be down (owed-stop.ts).
    ranHere: (repair || intent.type === 'stop') && wasStartedHere(engine, service),
    ...brokenAndHungResources(service),
    ...resourcesToActOn(engine, service, intent),
  };
}

/**
 * Returns true if this is a start that an operator requested with `--force`. The option applies
 * only to that one start, not to a later repair or automatic start.
 */
function isForced(service: ServiceRuntime, {type}: Action, repair: boolean): boolean {
  return type === 'start' && !repair && service.pendingStart.isForced;
}

/**
 * Returns which resources the start or stop includes. If an operator starts only a part of the
 * service, this also adds the other resources to `service.stoppedByOperator`. They then count as
 * stopped by the operator, and a repair does not start them.
 */
function resourcesToActOn(
  engine: Engine,
  service: ServiceRuntime,
  intent: Action,
): Pick<PlanIntent, 'rids' | 'force' | 'followers'> {
  if (intent.type === 'stop') return resourcesToStop(engine, service);
  const {followers = [], spared = []} = intent;
  const {stoppedByOperator, config} = service;
  const all = config.resources.filter(({starts}) => starts).map(({rid}) => rid);
  if (intent.permit.scope !== 'repair') {
    stoppedByOperator.clear();
    const {part} = service.pendingStart;
    const omitted = part === null ? [] : all.filter((rid) => !part.has(rid));
    for (const rid of omitted) stoppedByOperator.add(rid);
  }
  const rids = new Set(all.filter((rid) => !stoppedByOperator.has(rid) && !spared.includes(rid)));
  return stoppedByOperator.size + spared.length === 0 ? {followers} : {followers, rids};
}

/**
 * Returns the resources that failed their checks but may still be running (`broken`), and those
 * among them whose checks timed out (`hung`).
 */
export function brokenAndHungResources({
  probe,
  checks,
}: ServiceRuntime): Pick<PlanIntent, 'broken' | 'hung'> {
  const failed = (probe?.resources ?? []).filter(({rid, broken}) => broken && checks.has(rid));
  const hung = failed.filter(({late}) => late);
  return {broken: failed.map(({rid}) => rid), hung: hung.map(({rid}) => rid)};
}

/**
 * Returns which resources a stop includes. `force` also stops the standby resources. The stop of a
 * restart includes the instances of promotable resources, but no other standby resources.
 */
function resourcesToStop(
  engine: Engine,
  service: ServiceRuntime,
): Pick<PlanIntent, 'rids' | 'force'> {
  // Standby resources normally keep running on a passive node. They stop too if an operator has
  // asked for that, or if the daemon is shutting down.
  const force = service.stopAll || engine.leaving === 'stopping';
  if (force || service.pendingStart.kind !== 'restart') return {force};
  // A resource has a `part` if it belongs to a promotable resource, such as a database. This is
  // unrelated to `pendingStart.part`, the resources that an operator has selected.
  const stopped = service.config.resources.filter(({standby, part}) => !standby || part);
  return {force: true, rids: new Set(stopped.map(({rid}) => rid))};
}

/** The reasons for an action that failed health checks have triggered. */
const failedCheckReasons = new Set([
  'restarting-resource',
  'resource-failed',
  'monitor-freezestop',
]);

/** A plan to run, with the reason (`why`) and any further `data` for its journal record. */
interface Run {
  readonly plan: ActionPlan;
  /** Undefined for a stop. */
  readonly permit: Permit | undefined;
  readonly why: Cause;
  readonly data: object;
}

/**
 * Records a plan in the journal and hands it to the daemon, which runs it after the record is on
 * disk. Every plan leaves the engine through this function.
 */
export function runPlan(
  engine: Engine,
  service: ServiceRuntime,
  {plan, permit, why, data}: Run,
): void {
  assert(plan.kind === 'stop' || permit !== undefined, 'a start without a permit');
  permit?.spend(plan);
  // Forget the check results of the resources that the plan stops, and of those that hang.
  const stopSteps = plan.kind === 'stop' ? plan.steps : (plan.stopsFirst ?? []);
  for (const {rid} of [...stopSteps, ...plan.steps.filter(({hangs}) => hangs)])
    service.checks.delete(rid);
  record(engine, {
    kind: 'plan',
    service: service.config.name,
    cause: why,
    data: {
      plan: plan.id,
      kind: plan.kind,
      epoch: plan.epoch,
      ...groundsOf(plan),
      steps: [...(plan.stopsFirst ?? []), ...plan.steps].map(
        (step) => `${step.action} ${step.rid}`,
      ),
      budgetMs: plan.budgetMs,
      ...(failedCheckReasons.has(why.reason) && failingOf(engine, service)),
      ...data,
    },
  });
  engine.out.push({type: 'run-plan', plan});
}

/**
 * Cancels the running action on individual resources (`sidePlan`), if there is one. For example, it
 * must make way for an action on the whole service, which begins once the cancelled action has
 * ended.
 */
export function abortSidePlan(engine: Engine, service: ServiceRuntime): void {
  const {sidePlan} = service;
  if (sidePlan === null || sidePlan.aborted) return;
  service.sidePlan = {...sidePlan, aborted: true};
  engine.out.push({type: 'abort-plan', plan: sidePlan.id, service: service.config.name});
}

/** Cancels the running action of the service, if there is one. A cancelled start is undone. */
export function abortPlan(engine: Engine, service: ServiceRuntime): void {
  const {plan} = service;
  if (plan === null || plan.aborted) return;
  service.plan = {...plan, aborted: true};
  engine.out.push({type: 'abort-plan', plan: plan.id, service: service.config.name});
}

/**
 * Starts a probe, unless one is running or none would be useful now. `round` selects the resources
 * to check, and by default all resources are checked.
 */
export function requestProbe(engine: Engine, service: ServiceRuntime, round?: Round): void {
  // If a probe is running, only make sure that a complete probe follows a partial one.
  if (service.probes.follow('whole')) return;
  // No probe is useful while an action of the previous daemon may still run.
  if (service.leftover !== null) return;
  // A service that was suspended because the lease expired is paused, and cannot answer a check.
  if (service.lease.suspension !== null) return;
  service.probes.begin();
  // The result of this probe determines the time of the next one.
  if (round === undefined) service.probes.planAt(null);
  engine.out.push({
    type: 'probe',
    service: service.config.name,
    ...(round && {round}),
    ...recordForDriver(engine, service),
    ...rolesToSend(engine, service),
  });
}

/**
 * Probes the service after an action, or after an operator has declared the service's state. If a
 * probe is already running, its result may show the old state. That result is discarded, and a new
 * probe follows.
 */
export function probeDiscardingRunning(engine: Engine, service: ServiceRuntime): void {
  if (!service.probes.follow('discard')) requestProbe(engine, service);
}

/**
 * Probes the service after a change. If a probe is already running, it may have begun before the
 * change, so a second probe follows. Unlike with `probeDiscardingRunning`, the first result is
 * still used.
 */
export function probeAfterRunning(engine: Engine, service: ServiceRuntime): void {
  if (!service.probes.follow('repeat')) requestProbe(engine, service);
}
