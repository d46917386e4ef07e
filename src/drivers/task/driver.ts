/**
 * `[task#N]`: a command that runs on a schedule. A task is not started with the service, and has no
 * up or down state. If the command is running when the service is told to stop, the command and all
 * its processes are ended first.
 */

import type {AnyTask} from './type.ts';
import {ok} from '../../base/common/result.ts';
import {hideInOutput} from '../../base/common/secret-names.ts';
import {wordsBefore} from '../../base/host/run-as.ts';
import {inWorker, confirmEnd} from '../worker/worker-runs.ts';
import {removeContainer, runContainer} from '../container/image/run-once.ts';
import {actOf, call, commandLine, Deadline, defineDriver, done, neutral} from '../kit.ts';
import {outcomeOf, refused, stepOf, unmeasured} from '../kit.ts';
import type {Act, DefinedDriver, DriverContext, DriverHost, StepOutcome} from '../kit.ts';
import {keyOf} from '../kit/resource-groups.ts';
import {Runs} from '../kit/runs.ts';
import {aroundService} from '../service/triggers.ts';
import {storedVariables, withStored} from '../kit/stored.ts';
import {actBetween} from '../kit/triggers.ts';

export interface TaskDriver extends DefinedDriver<AnyTask> {
  /**
   * Runs the task once, and waits for it to finish. Configured commands run before and after the
   * task. The same task never runs twice at the same time.
   * `unmet` is called right before the task runs. It returns why the task must not run, or null.
   */
  run(
    resource: AnyTask,
    context: DriverContext,
    unmet?: () => Promise<string | null>,
  ): Promise<StepOutcome>;
}

export function createTaskDriver(host: DriverHost): TaskDriver {
  const runs = new Runs();
  const driver = defineDriver<AnyTask>(host, {
    type: 'task',
    label: taskLabel,
    describe: ({rid}, action) => (action === 'start' ? [] : [`cancel ${rid} if it is running`]),
    probe: async () => neutral('a task has no up or down state'),
    ready: async () => unmeasured('a start does not run it'),
    start: async () => ({...done('nothing to do'), untouched: true}),
    async stop(act) {
      const {resource, context} = act;
      const current = await runs.end(keyOf(act), context.deadline);
      const ended = await confirmEnd(act, current);
      if (resource.type === 'task' || ended.kind !== 'done') return ended;
      // A task that an earlier daemon started may still run in its container.
      const fault = await removeContainer({...act, resource});
      return fault === null ? ended : {...ended, kind: 'unknown', detail: fault, lingering: true};
    },
  });
  return {
    ...driver,
    run: (resource, context, unmet) =>
      runs.run(keyOf({resource, context}), context, async (within) => {
        const refusal = (await unmet?.()) ?? null;
        if (refusal !== null) {
          return {...refused(refusal), durationMs: 0};
        }
        const {rid, triggers} = resource;
        const order = {host, action: 'run', context: within} as const;
        return actBetween(aroundService(order), (whole) =>
          actBetween({...order, rid, triggers, context: whole}, (rest) =>
            runOnce(actOf(host, resource, rest)),
          ),
        );
      }),
  };
}

export function taskLabel(resource: AnyTask): string {
  if (resource.type === 'task') return hideInOutput(commandLine(resource.command));
  const {engine, image, command} = resource.container;
  return hideInOutput(commandLine([engine, image, ...command]));
}

async function runOnce({host, resource, context}: Act<AnyTask>): Promise<StepOutcome> {
  const {onError} = resource;
  const ran =
    resource.type === 'task'
      ? await inWorker('command', callOnce, {host, resource, context}, {argv: resource.command})
      : await containerBeside({host, resource, context});
  if (ran.kind === 'done' || onError === null || context.signal.aborted) return ran;
  const told = await callOnce(stepOf({host, resource, context}), {argv: onError, isReport: true});
  const detail = `${ran.detail}; on_error: ${told.detail}`;
  const lingering = ran.lingering === true || told.lingering === true;
  const durationMs = context.deadline.spentMs;
  return {...ran, detail, durationMs, ...(lingering ? {lingering} : {})};
}

async function containerBeside(job: Parameters<typeof runContainer>[0]): Promise<StepOutcome> {
  const ran = await inWorker('container', runContainer, job, null);
  if (ran.code !== 'signalled') return ran;
  // If it was the worker that was killed, nobody has removed the container.
  const {signal} = new AbortController();
  const deadline = Deadline.in(job.context.deadline.limitMs);
  const fault = await removeContainer({...job, context: {...job.context, deadline, signal}});
  return fault === null ? ran : {...ran, detail: `${ran.detail}; ${fault}`, lingering: true};
}

export async function callOnce(
  job: Act<AnyTask>,
  order: {readonly argv: readonly string[]; readonly isReport?: true},
): Promise<StepOutcome> {
  const {host, resource} = job;
  const runAs = resource.type === 'task' ? resource.runAs : null;
  const before = runAs === null ? ok([]) : await wordsBefore(runAs, job.context);
  const stored = await storedVariables(resource.type === 'task' ? resource : {}, job.context);
  const durationMs = job.context.deadline.spentMs;
  if (!before.ok) return {...refused(before.error), durationMs};
  // Some environment variables are read from files. If such a file can not be read, fail without
  // running the command. The exception is an `on_error` command (`isReport`): its job is to report
  // failures like this one, so it runs without the variable.
  if (stored.fault !== null && order.isReport !== true) {
    return {...refused(stored.fault), durationMs};
  }
  const variables = withStored(runAs?.environment ?? new Map(), stored);
  const own = {context: job.context, before: before.value, ...variables};
  const result = await call({host, resource, argv: order.argv, ...own, action: 'run'});
  return outcomeOf(order.argv[0] ?? '', result);
}
