/**
 * Runs triggers: configured commands that run before or after an action, such as `pre_start` or
 * `blocking_pre_sync_nodes`. If a `blocking_` trigger fails, the action is cancelled, unless it is
 * a stop. A stop always goes on, because safety may depend on it.
 */

import type {ActionName} from '../../config/section/action-keys.ts';
import type {Trigger} from '../../config/declare/base.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {Driver, DriverContext, StepOutcome} from '../../failover/types.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {commandLine} from '../../base/common/shell-word.ts';
import {call, type DriverHost} from './call.ts';
import {failed, outcomeOf, refused, type Untimed} from './outcome.ts';
import {begun, restOf, stepOf} from './context.ts';
import type {Caller} from './act.ts';

/**
 * An action on a resource, with everything needed to run the triggers before and after that action.
 * `triggers` holds all triggers of the resource, including those for other actions.
 */
export interface Around {
  readonly host: DriverHost;
  /** The resource to which the commands belong. */
  readonly rid: ResourceId;
  readonly triggers: readonly Trigger[];
  readonly action: ActionName;
  readonly context: DriverContext;
}

export type Side = 'pre' | 'post';
export type Work = (context: DriverContext) => Promise<StepOutcome>;
export type Between = (order: Omit<Around, 'host'>, work: Work) => Promise<StepOutcome>;

/** The fraction of a stop's timeout that the pre-stop triggers may use. */
const preStopShare = 1 / 2;

/**
 * Wraps a driver so that it also runs the resource's triggers. Returns `driver` itself if there are
 * none.
 *
 * A resource with triggers is always probed right before its start (`startsAgain: false`), so that
 * the triggers do not run again if the resource is already up.
 */
export function withTriggers(host: DriverHost, driver: Driver, resource: ResourceConfig): Driver {
  if (resource.triggers.length === 0) return driver;
  const act =
    (action: 'start' | 'stop'): Driver['start'] =>
    (one, context) => {
      const {rid, triggers} = one;
      const name = action === 'start' && context.standby === true ? 'startstandby' : action;
      return actBetween({host, rid, triggers, action: name, context}, (within) =>
        driver[action](one, within),
      );
    };
  return {
    ...driver,
    startsAgain: false,
    describe: (one, action) => [
      ...linesOf(one, action, 'pre'),
      ...driver.describe(one, action),
      ...linesOf(one, action, 'post'),
    ],
    foresee: async (one, action, context) => [
      ...linesOf(one, action, 'pre'),
      ...((await driver.foresee?.(one, action, context)) ?? driver.describe(one, action)),
      ...linesOf(one, action, 'post'),
    ],
    start: act('start'),
    stop: act('stop'),
  };
}

/**
 * Returns the commands to run before or after the action, in order. `blocking_` commands come last.
 */
function triggersOf(
  {triggers, action}: Pick<Around, 'triggers' | 'action'>,
  side: Side,
): readonly Trigger[] {
  return ([side, `blocking_${side}`] as const).flatMap((moment) =>
    triggers.filter((one) => one.action === action && one.moment === moment),
  );
}

function nameOf({moment, action, key}: Trigger): string {
  return key ?? `${moment}_${action}`;
}

function linesOf({triggers}: ResourceConfig, action: ActionName, side: Side): readonly string[] {
  return triggersOf({triggers, action}, side).map(
    (trigger) => `${nameOf(trigger)}: ${commandLine(trigger.command)}`,
  );
}

/**
 * Runs the action with the configured commands before and after it. They all share one timeout. If
 * a command can not be killed, the result is `unknown`, because the command may still use the
 * resource.
 */
export async function actBetween(around: Around, work: Work): Promise<StepOutcome> {
  const {context, action} = around;
  const running = begun(context);
  const ended = (outcome: Untimed): StepOutcome => ({
    ...outcome,
    durationMs: running.deadline.spentMs,
  });
  const share = action === 'stop' ? preStopShare : 1;
  const before = {...context, deadlineMs: context.deadlineMs * share};
  const refusal = await runSide({...around, context: before}, 'pre', isStuck);
  if (refusal !== null && action !== 'stop') {
    return ended(isStuck(refusal) ? refusal : refused(refusal.detail));
  }
  const outcome = await work(restOf(running));
  if (outcome.kind !== 'done') return ended(refusal === null ? outcome : {...outcome, ...stuck});
  const fault = await runSide({...around, context: restOf(running)}, 'post', isStuck);
  const faults = [refusal, fault].filter((one) => one !== null);
  if (faults.length === 0) return ended(outcome);
  const detail = [outcome, ...faults].map((one) => one.detail).join('; ');
  return ended(faults.some(isStuck) ? {...stuck, detail} : failed(detail));
}

const stuck = {kind: 'unknown', lingering: true} as const;

export function isStuck({lingering}: StepOutcome): boolean {
  return lingering === true;
}

/**
 * Runs the triggers for one `side` of an action, before or after. Stops at the first fatal failure
 * and returns that trigger's outcome. Returns null if no failure was fatal. A failure is fatal if:
 * - the trigger's name begins with `blocking_` and the action is not a stop, or
 * - the callback `heeds` returns true for the outcome.
 *
 * Other failures are only logged.
 */
export async function runSide(
  around: Around,
  side: Side,
  heeds: (outcome: StepOutcome) => boolean = () => false,
): Promise<StepOutcome | null> {
  const whole = {host: around.host, resource: {rid: around.rid}, context: begun(around.context)};
  for (const trigger of triggersOf(around, side)) {
    const outcome = await runOne(stepOf(whole), around.action, trigger);
    if (outcome.kind === 'done') continue;
    const isBlocking = trigger.moment.startsWith('blocking_') && around.action !== 'stop';
    if (isBlocking || heeds(outcome)) {
      return {...outcome, detail: `${nameOf(trigger)} failed: ${outcome.detail}`};
    }
    const told = `${nameOf(trigger)} failed, which is ignored: ${outcome.detail}`;
    around.context.log(told);
  }
  return null;
}

async function runOne(step: Caller, action: ActionName, trigger: Trigger): Promise<StepOutcome> {
  const {command} = trigger;
  step.context.log(`${nameOf(trigger)}: ${commandLine(command)}`);
  const isStart = action === 'start' || action === 'startstandby';
  const kind = isStart ? 'start' : action === 'stop' ? 'stop' : 'run';
  const result = await call({...step, action: kind, name: action, argv: command});
  return outcomeOf(command[0] ?? '', result);
}
