/** Steps of the drivers of the product, as a service file asks for them, one after the other. */

import {once} from 'node:events';
import {unknownHost} from '../../../src/config/unknown-host.ts';
import {parseConfig} from '../../../src/config/parse.ts';
import type {DataCopyResource} from '../../../src/drivers/types.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import type {DriverHost} from '../../../src/drivers/kit/call.ts';
import {loadDrivers} from '../../../src/drivers/load.ts';
import {createRegistry} from '../../../src/drivers/registry.ts';
import type {Copier} from '../../../src/drivers/copy/copier.ts';
import {groundsOf, type Grounds} from '../../../src/failover/grounds.ts';
import type {DriverContext, StepOutcome} from '../../../src/failover/types.ts';
import {noKillTarget} from '../../../src/base/common/kill-target.ts';
import type {LastRun} from '../../../src/base/common/copy-readiness.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {trialSteps, type TrialOrder} from '../../../src/base/common/trial.ts';
import type {Answer} from './drive.ts';
import {seize, suspend} from './seize.ts';
import {isDataCopy} from '../../../src/drivers/traits.ts';
import {acceptsWeakClass} from '../../accepted-risk.ts';

export interface DriveOrder extends Grounds {
  readonly node: string;
  /** The file without its [DEFAULT]. */
  readonly conf: string;
  /**
   * `probe RID`, `ready RID`, `start RID`, `stop RID`;
   * `note RID` and `copy RID NODES` as the daemon does it;
   * `lose RID` is a copy whose daemon dies before it cleans up; `cancel RID` is a copy with a
   * stop at SIGUSR2; `plan RID` is its dry run;
   * `killTarget RID` tells the guard's kill target, `seize RID` applies it, and `suspend RID`
   * freezes it; `begin|move|end RID [AT]` of a trial.
   */
  readonly steps: readonly string[];
  readonly deadlineMs: number;
  /** Step -> its own deadline. */
  readonly deadlines?: Readonly<Record<string, number>>;
  /** Of the start that all of this belongs to. Default: 1. */
  readonly epoch?: number;
  /** From the step with this index on, the state directory is full: no action is recorded. */
  readonly unrecordedFrom?: number;
  /** Where the service ran last. */
  readonly run?: LastRun;
  /** What else a driver is told of its host. */
  readonly host?: Partial<DriverHost>;
}

export function serviceOf({node, conf}: Pick<DriveOrder, 'node' | 'conf'>): ServiceConfig {
  const outcome = parseConfig({
    texts: new Map([
      ['cluster.conf', '[cluster]\nnodes = node1 node2\n[hb#1]\ntype = multicast\niface = eth0\n'],
      ['web.conf', `[DEFAULT]\nnodes = node1 node2\nclass = none\n${conf}${acceptsWeakClass}`],
    ]),
    directory: '/etc/ha',
    facts: unknownHost(node),
  });
  const [service] = outcome.config?.services ?? [];
  if (service === undefined) throw new Error(JSON.stringify(outcome.findings, null, 1));
  return service;
}

export async function carryOut(order: DriveOrder): Promise<readonly Answer[]> {
  const {node, steps, deadlines = {}, epoch = 1} = order;
  const service = serviceOf(order);
  const record = {mark: 'test', spawned: () => undefined, ended: () => undefined};
  const {unrecordedFrom} = order;
  const actions = {begin: async () => (answers.length < unrecordedFrom! ? record : null)};
  const recording = unrecordedFrom === undefined ? {} : {actions};
  const host: DriverHost = {
    node: nodeName(node),
    lastRun: () => order.run ?? null,
    ...order.host,
    ...recording,
  };
  await loadDrivers(service.resources);
  const {driverFor, copierOf} = createRegistry(host);
  const answers: Answer[] = [];
  for (const step of steps) {
    const [action = '', rid, to] = step.split(' ');
    const resource = service.resources.find((one) => one.rid === rid);
    if (resource === undefined) throw new Error(`no resource ${rid} in the service`);
    const lines: string[] = [];
    const {signal} = new AbortController();
    const deadlineMs = deadlines[step] ?? order.deadlineMs;
    const log = (line: string): void => void lines.push(line);
    const context: DriverContext = {service, epoch, deadlineMs, signal, log, ...groundsOf(order)};
    if (isDataCopy(resource) && ['copy', 'cancel', 'plan', 'lose'].includes(action)) {
      const copier = (action === 'lose' ? createRegistry(host).copierOf : copierOf)(resource);
      answers.push({...(await copyStep(action, copier, {resource, context, to})), lines});
      continue;
    }
    if (isDataCopy(resource) && action === 'note') {
      await copierOf(resource).noteUse?.(resource, context);
      continue;
    }
    if (resource.type === 'task.zfs' && isTrialStep(action)) {
      const wanted = {step: action, at: to ?? null, dryRun: false};
      answers.push({...(await copierOf(resource).tryOut!(resource, wanted, context)), lines});
      continue;
    }
    const driver = driverFor(resource);
    if (['killTarget', 'seize', 'suspend'].includes(action)) {
      const killTarget = (await driver.killTarget?.(resource, context)) ?? noKillTarget;
      const kind =
        action === 'killTarget' ? 'done' : await (action === 'seize' ? seize : suspend)(killTarget);
      answers.push({kind, killTarget, detail: JSON.stringify(killTarget), lines});
      continue;
    }
    if (action === 'ready') {
      const asked = {...context, isElsewhere: true};
      answers.push({...(await driver.ready(resource, asked)), lines});
      continue;
    }
    const answer =
      action === 'probe'
        ? await driver.probe(resource, context)
        : await driver[action as 'start' | 'stop'](resource, context);
    answers.push({...answer, lines});
  }
  return answers;
}

const isTrialStep = (word: string): word is TrialOrder['step'] =>
  trialSteps.some((one) => one === word);

interface CopyStep {
  readonly resource: DataCopyResource;
  readonly context: DriverContext;
  readonly to: string | undefined;
}

async function copyStep(action: string, copier: Copier, step: CopyStep): Promise<StepOutcome> {
  const {resource, context} = step;
  if (action === 'copy') return copyOnce(copier, step);
  if (action === 'lose') return copier.copy(resource, null, context);
  if (action === 'plan') {
    const lines = (await copier.forecast?.(resource, null, context)) ?? [];
    return {kind: 'done', detail: lines.join('\n'), durationMs: 0};
  }
  const told = once(process, 'SIGUSR2');
  const work = (within: DriverContext) => copyOnce(copier, {...step, context: within});
  await Promise.race([told, copier.within(resource, context, work)]);
  return copier.stop(resource, context);
}

async function copyOnce(
  copier: Copier,
  {resource, context, to = 'local'}: CopyStep,
): Promise<StepOutcome> {
  const begun = await copier.begin?.(resource, context);
  if (begun !== undefined && begun.kind !== 'done') return begun;
  const outcomes: StepOutcome[] = [];
  for (const name of to.split(',')) {
    outcomes.push(await copier.copy(resource, name === 'local' ? null : nodeName(name), context));
  }
  await copier.end?.(resource, context);
  return outcomes.find(({kind}) => kind !== 'done') ?? outcomes[0]!;
}
