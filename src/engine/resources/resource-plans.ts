/**
 * Runs *side* actions, which start or stop only some resources of a service. Examples are the
 * resources that an operator has named, the replicas on a passive node, and the *standby
 * resources*, which run on every node of the service. A side action does not change the service's
 * state, and an action for the whole service has priority over it. A *plan* is the list of steps of
 * an action.
 */

import {buildPlan} from '../../failover/plan.ts';
import type {PlanOutcome} from '../../failover/types.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import type {HaError} from '../../base/common/result.ts';
import type {Cause} from '../../base/common/words.ts';
import {persistChanged, record, reply} from '../../state/emit.ts';
import {wasStartedHere} from '../service/owed-stop.ts';
import {recoveryGrounds} from '../service/permits.ts';
import {brokenAndHungResources, probeDiscardingRunning, runPlan} from '../service/plans.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {SidePlan} from '../../state/running-plans.ts';
import type {Engine} from '../../state/state.ts';
import type {Answer} from '../../state/commands.ts';
import type {Permit} from '../../ownership/permit.ts';
import {rolesToSend} from '../../state/roles.ts';
import {notePlan} from '../inventory/track-use.ts';
import {prepareItems} from '../inventory/edited-scripts.ts';
import {withoutSharedStops} from '../inventory/shared.ts';

/**
 * A request for a side action. `kind` is `start` or `stop`, and `rids` are the resources. `order`
 * is the operator's command that waits for the result, if any, and `next` is `start` if this stop
 * is the first half of a restart. `purpose` is one of:
 * - `part`: an operator's command, or a stop that frees a resource for another service.
 * - `standby`: starting or stopping standby resources.
 * - `rest`: preparing a replica on a passive node.
 * - `claim`: adopting a CARP address.
 * - `resume`: adding the addresses again after the service was paused for lack of a lease.
 * - `address`: restoring addresses that another program has removed.
 */
export interface SideOrder extends Pick<SidePlan, 'kind' | 'purpose' | 'rids' | 'order' | 'next'> {
  readonly why: Cause;
  /** The state machine's permission, which every start needs. */
  readonly permit?: Permit | undefined;
  /**
   * Only for a stop: true if another node writes data that does not reach this node. The stop then
   * marks the local replica as outdated.
   */
  readonly stale?: boolean;
  /** Only for a start: the resources in `rids` that are stopped first, and so are restarted. */
  readonly followers?: readonly ResourceId[];
}

/**
 * Begins a start or stop of selected resources of a service. Returns an error if no plan can be
 * built. A service tracks only one such action (`service.sidePlan`), so if an earlier one is still
 * running, its result will be ignored.
 */
export function beginSidePlan(
  engine: Engine,
  service: ServiceRuntime,
  order: SideOrder,
): HaError | null {
  const {why, permit, stale = false, followers = [], ...side} = order;
  service.planCount += 1;
  prepareItems(engine, service);
  const built = buildPlan(service.config, {
    kind: side.kind,
    epoch: service.epoch,
    count: service.planCount,
    rids: new Set(side.rids),
    // `within` leaves the service's state unchanged, and `force` lets a stop include standby
    // resources.
    within: true,
    force: true,
    stale,
    followers,
    ...brokenAndHungResources(service),
    resumes: side.purpose === 'resume',
    patient: side.purpose === 'address',
    ...rolesToSend(engine, service),
    // Some agents can stop a crashed primary only by starting it first, which needs a permission.
    ...(side.purpose === 'part' && recoveryGrounds(engine, service)),
    ranHere: side.kind === 'stop' && side.purpose === 'part' && wasStartedHere(engine, service),
    standby: side.kind === 'start' && side.purpose === 'standby',
  });
  if (!built.ok) return built.error;
  // Adjust the plan so that it does not stop anything that another service also uses.
  const plan = withoutSharedStops(engine, service, built.value);
  const {id, budgetMs} = plan;
  const running = {id, startedMs: engine.nowMs, budgetMs, repair: false, aborted: false};
  service.sidePlan = {...side, ...running};
  // Update the inventory, which lists the resources that are in use on this node.
  if (side.purpose !== 'rest') notePlan(engine, service, plan);
  persistChanged(engine, service);
  runPlan(engine, service, {plan, permit, why, data: {purpose: side.purpose}});
  return null;
}

/**
 * Sends the final response to the command that requested the action, unless one was already sent.
 */
export function closeOrder(engine: Engine, order: SidePlan['order'], final: Answer): void {
  if (order === null || !engine.commandsInProgress.delete(order.id)) return;
  reply(engine, order.id, final);
}

/**
 * Records the outcome of a side action that has ended, successfully or not, and requests a new
 * probe to learn the state of the resources.
 */
export function endSidePlan(engine: Engine, service: ServiceRuntime, ended: SideEnd): void {
  const {side, outcome, why} = ended;
  service.sidePlan = null;
  service.progress = null;
  record(engine, {
    kind: 'plan-end',
    service: service.config.name,
    cause: why,
    data: {plan: side.id, ...outcome},
  });
  persistChanged(engine, service);
  probeDiscardingRunning(engine, service);
}

/** A side action that has ended, with its outcome and the reason to record in the journal. */
export interface SideEnd {
  readonly side: SidePlan;
  readonly outcome: PlanOutcome;
  readonly why: Cause;
}

/** Returns the standby resources that are not disabled. */
export function standbyOf({config}: ServiceRuntime): readonly ResourceId[] {
  return config.resources.filter(({standby, disabled}) => standby && !disabled).map(({rid}) => rid);
}
