/**
 * Plans a start or stop as a list of steps. `--dry-run` only shows this list. Otherwise, the list
 * is recorded in the journal before the first step begins. If a start fails or is cancelled, the
 * resources are stopped in reverse order.
 */

import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import {assert} from '../base/common/assert.ts';
import {formatDuration} from '../base/common/duration.ts';
import {actionMsMax} from '../base/common/ending.ts';
import {familyOf} from '../base/common/families.ts';
import {resourceId, type ResourceId} from '../base/common/ids.ts';
import {plural} from '../base/common/plural.ts';
import {instanceOf} from '../replica/roles.ts';
import {err, ok, type HaError, type Result} from '../base/common/result.ts';
import type {Selection} from '../base/common/selection.ts';
import {groundsOf, type Grounds} from './grounds.ts';
import {selectResources} from './selection.ts';
import {stagesOf} from './stages.ts';
import type {ActionPlan, PlanStep} from './types.ts';
import {startRank, traitsOf} from '../drivers/traits.ts';
import {policyOf} from '../config/service/repair-policy.ts';
import {isRetired} from '../config/service/as-started.ts';

/** Maximum number of steps. A service with more resources must be split into several ones. */
export const planStepsMax = 64;

/**
 * The longest allowed timeout for one action: 24 hours, in ms. There must be a maximum, because
 * Node.js timers can not wait longer than 24 days.
 */
export const deadlineMsMax = 86_400_000;

/**
 * Maximum number of attempts to stop a resource. If all attempts fail, an operator must act, or
 * another node fences this node.
 */
export const stopTriesMax = 2;

export interface PlanIntent extends Grounds {
  readonly kind: 'start' | 'stop';
  readonly epoch: number;
  /** The part of the service that an operator has selected. Absent for the whole service. */
  readonly selection?: Selection;
  /** The ids of the resources to start or stop. All others are not changed. */
  readonly rids?: ReadonlySet<ResourceId>;
  /**
   * True for a start or stop of individual resources, which leaves the service's state unchanged.
   */
  readonly within?: boolean;
  /** False for a repair, which only restarts the failed resources of a running service. */
  readonly whole?: boolean;
  /** True if a stop also stops the standby resources. */
  readonly force?: boolean;
  /** True if this node has started or adopted the service, and has not stopped it since. */
  readonly ranHere?: boolean;
  /** The resources that have failed by not answering. */
  readonly hung?: readonly ResourceId[];
  /** Those that have failed, but may still run. */
  readonly broken?: readonly ResourceId[];
  /** For a start: true if a program is left running although it fails its check. */
  readonly endures?: boolean;
  /** For a restart: the resources that are stopped before it (`followersOf`). */
  readonly followers?: readonly ResourceId[];
  /** A number that makes the id of this action unique. */
  readonly count: number;
}

/**
 * Returns the plan for a start or stop. Returns an error if the selection or a resource is not
 * valid.
 */
export function buildPlan(service: ServiceConfig, intent: PlanIntent): Result<ActionPlan> {
  assert(Number.isInteger(intent.epoch) && intent.epoch >= 0, `plan: epoch ${intent.epoch}`);
  assert(Number.isInteger(intent.count) && intent.count >= 0, `plan: count ${intent.count}`);
  const isStarted = (one: ResourceConfig): boolean =>
    one.starts && (intent.resumes === true || !isRetired(one));
  const enabled = service.resources.filter(
    (one) => !one.disabled && (intent.kind === 'stop' || isStarted(one)),
  );
  const impossible = faultOf(service, enabled, intent.kind);
  if (impossible !== null) return err(impossible);
  const ordered = enabled.toSorted(byFamily);
  if (intent.kind === 'stop') ordered.reverse();
  const chosen = chosenOf(ordered, intent);
  if (!chosen.ok) return chosen;
  const stages = stagesOf(enabled.toSorted(byFamily));
  const step = (resource: ResourceConfig): PlanStep =>
    stepOf(resource, {service, intent, stage: stages.get(resource.rid)!});
  const steps = chosen.value.map(step);
  const within = intent.within ?? false;
  const isPart = intent.kind === 'start' && !within;
  const others = isPart ? ordered.filter((one) => !chosen.value.includes(one)).map(step) : [];
  const followers = chosen.value.filter(({rid}) => intent.followers?.includes(rid)).toReversed();
  const stopsFirst = followers.map((one) =>
    stepOf(one, {service, intent: {...intent, kind: 'stop'}, stage: stages.get(one.rid)!}),
  );
  return ok({
    id: `${service.name}/${intent.epoch}/${intent.kind}/${intent.count}`,
    service: service.name,
    kind: intent.kind,
    epoch: intent.epoch,
    ...groundsOf(intent),
    steps,
    others,
    ...(stopsFirst.length > 0 && {stopsFirst}),
    whole: intent.whole ?? true,
    within,
    budgetMs:
      budgetOf(followers, stopsFirst) + budgetOf(chosen.value, steps) + triggersMs(service, steps),
  });
}

/** The resources that restart with these: those with `restart_after` that start later. */
export function followersOf(
  service: ServiceConfig,
  rids: readonly ResourceId[],
): readonly ResourceConfig[] {
  const enabled = service.resources.filter(({disabled}) => !disabled).toSorted(byFamily);
  const stages = stagesOf(enabled);
  const first = Math.min(...rids.map((rid) => stages.get(rid) ?? Infinity));
  return enabled.filter((one) => {
    // To stop one of these would let go of the data.
    const {reserves = false, handsOver = false} = traitsOf(one);
    const mayFollow = one.starts && !one.neutral && !reserves && !handsOver && !isRetired(one);
    return mayFollow && stages.get(one.rid)! > first && policyOf(service, one).follows;
  });
}

/**
 * Sorts resources in the order in which they start, for example addresses before disks. Resources
 * of the same family, such as all disks, stay in the order of the configuration file.
 */
function byFamily(left: ResourceConfig, right: ResourceConfig): number {
  return startRank(left) - startRank(right);
}

/** Returns the selected resources that may be started or stopped, in the order of `ordered`. */
function chosenOf(
  ordered: readonly ResourceConfig[],
  intent: PlanIntent,
): Result<readonly ResourceConfig[]> {
  const {kind, selection = null, rids = null, force = false} = intent;
  const named = selection === null ? ok(ordered) : selectResources(ordered, kind, selection);
  if (!named.ok) return named;
  const listed = rids === null ? named.value : named.value.filter(({rid}) => rids.has(rid));
  const left = kind === 'start' || force ? listed : listed.filter(({standby}) => !standby);
  if (left.length > 0 || selection === null) return ok(left);
  const names = listed.map(({rid}) => rid).join(' ');
  return err({
    code: 'HA_PLAN_SELECTION',
    message: `standby resources run on every node, so a normal stop skips them: ${names}`,
    hint: 'To stop them anyway, add --force.',
  });
}

/**
 * Returns how many ms the service's triggers, such as `pre_start` in `[DEFAULT]`, add to a plan. In
 * a start, the `pre` triggers may take as long as the first step, and the `post` triggers as long
 * as the last step. In a stop they add nothing, because they share the steps' timeouts.
 */
function triggersMs({triggers = []}: ServiceConfig, steps: readonly PlanStep[]): number {
  const [first, last] = [steps[0], steps.at(-1)];
  if (first?.action !== 'start' || last === undefined) return 0;
  if (triggers.every(({action}) => action !== 'start')) return 0;
  return actionMsMax(first.deadlineMs) + actionMsMax(last.deadlineMs);
}

/**
 * Returns the longest total duration of the steps, ms. Steps of one group run in parallel, so only
 * each group's slowest step counts.
 */
function budgetOf(resources: readonly ResourceConfig[], steps: readonly PlanStep[]): number {
  const ofStage = new Map<number, number>();
  for (const [at, step] of steps.entries()) {
    const ownMs = budgetMs(resources[at]!, step);
    ofStage.set(step.stage, Math.max(ofStage.get(step.stage) ?? 0, ownMs));
  }
  return [...ofStage.values()].reduce((sumMs, stageMs) => sumMs + stageMs, 0);
}

/** Describes the steps as text: first a summary, then one line per step. */
export function describePlan(plan: ActionPlan): readonly string[] {
  const most = `at most ${formatDuration(plan.budgetMs)}`;
  const head = `${plan.kind} ${plan.service}: ${stepCount(plan)}, ${most}`;
  const lines = plan.steps.map((step, index) => {
    const within = `within ${formatDuration(step.deadlineMs)}`;
    const probe = `checked within ${formatDuration(step.probeMs)}`;
    const optional = step.optional ? ', optional' : '';
    const together = plan.steps.filter(({stage}) => stage === step.stage).length > 1;
    const parallel = together ? '+ ' : '';
    const needs = step.requires.map(({rid, states}) => `, requires ${rid} ${states.join(' or ')}`);
    const rest = [optional, ...needs].join('');
    return `  ${index + 1}. ${parallel}${step.action} ${step.rid} ${within}, ${probe}${rest}`;
  });
  return [head, ...lines];
}

function stepCount(plan: ActionPlan): string {
  return plural(plan.steps.length, 'step');
}

interface StepPlace {
  readonly service: ServiceConfig;
  readonly intent: PlanIntent;
  /** The stage to which the step belongs. The steps of one stage run in parallel. */
  readonly stage: number;
}

function stepOf(resource: ResourceConfig, {service, intent, stage}: StepPlace): PlanStep {
  const action = intent.kind;
  const {rid: heldBy} = (action === 'stop' && instanceOf(service, resource)) || resource;
  const hangs = intent.hung?.some((rid) => rid === resource.rid || rid === heldBy) === true;
  const isBroken = intent.broken?.includes(resource.rid) === true;
  return {
    rid: resource.rid,
    action,
    deadlineMs: action === 'start' ? resource.startMs : resource.stopMs,
    probeMs: resource.probeMs,
    optional: resource.optional,
    stage: action === 'start' ? stage : service.resources.length - stage,
    standby: resource.standby,
    owesStop: intent.ranHere === true && mayLiveUnseen(resource),
    ...(hangs && {hangs}),
    ...(isBroken && policyOf(service, resource).timeoutFails && {mayHang: true}),
    ...(action === 'start' && intent.endures === true && !resource.optional && {endures: true}),
    requires: action === 'start' ? conditionsOf(resource, service) : [],
  };
}

/**
 * True if the resource may run although its probe says "down". The probe of a program often asks
 * whether it answers. The probe of an address, a disk or a mount reads the state of the kernel.
 */
export function mayLiveUnseen({type}: ResourceConfig): boolean {
  return ['script', 'app', 'container'].includes(familyOf(type));
}

/**
 * Returns the conditions that must be met before the resource starts. If a condition refers to a
 * resource that does not exist, it is never met. Normally the configuration check has already
 * rejected such a condition.
 */
function conditionsOf(resource: ResourceConfig, service: ServiceConfig): PlanStep['requires'] {
  return resource.requires.map(({rid, states}) => {
    const name = rid ?? 'impossible';
    const needed = service.resources.find((one) => one.rid === name);
    return {rid: resourceId(name), states, probeMs: needed?.probeMs ?? resource.probeMs};
  });
}

/**
 * The longest duration of one step: probe, action and second probe. For a start, this includes the
 * time to undo it.
 */
function budgetMs(resource: ResourceConfig, {action, requires, owesStop, hangs}: PlanStep): number {
  const probeMs = actionMsMax(resource.probeMs);
  const stopMs = stopTriesMax * (actionMsMax(resource.stopMs) + probeMs);
  if (action === 'stop') return probeMs + stopMs;
  const lookMs = requires.reduce((sumMs, one) => sumMs + actionMsMax(one.probeMs), probeMs);
  // A resource in a failed state is stopped before it is started, so allow time for that stop.
  const clearMs = owesStop || hangs || traitsOf(resource).mayBreak === true ? stopMs : 0;
  return lookMs + clearMs + actionMsMax(resource.startMs) + probeMs + probeMs + stopMs;
}

function faultOf(
  service: ServiceConfig,
  enabled: readonly ResourceConfig[],
  kind: 'start' | 'stop',
): HaError | null {
  const where = `${service.place.file}:${service.place.line}: service ${service.name}`;
  if (enabled.length === 0 && kind === 'start') {
    return {
      code: 'HA_PLAN_EMPTY',
      message: `${where} has no enabled resource to start`,
      hint: 'add a script or an [app#1] section, or remove "disable" from a resource',
    };
  }
  if (enabled.filter((one) => one.older === undefined).length > planStepsMax) {
    return {
      code: 'HA_PLAN_STEPS',
      message: `${where} has ${enabled.length} resources, but at most ${planStepsMax} are allowed`,
      hint: 'split it into several services',
    };
  }
  if (new Set(enabled.map((resource) => resource.rid)).size !== enabled.length) {
    return {
      code: 'HA_PLAN_DUPLICATE',
      message: `${where} has two resources with the same id`,
      hint: 'rename one of the sections',
    };
  }
  return deadlineFault(enabled);
}

function deadlineFault(enabled: readonly ResourceConfig[]): HaError | null {
  for (const resource of enabled) {
    for (const key of ['startMs', 'stopMs', 'probeMs'] as const) {
      const valueMs = resource[key];
      if (Number.isFinite(valueMs) && valueMs >= 1 && valueMs <= deadlineMsMax) continue;
      const where = `${resource.place.file}:${resource.place.line}: [${resource.rid}]`;
      const what = `${key.slice(0, -2)} time-out`;
      return {
        code: 'HA_PLAN_DEADLINE',
        message: `${where}: the ${what} is ${valueMs} ms, but must be between 1ms and 24h`,
        hint: 'write a duration such as "30s"',
      };
    }
  }
  return null;
}
