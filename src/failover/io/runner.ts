/** The runner (run/runner.ts) as the daemon uses it: with the real clock, and with promises. */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {signalGroup} from '../../base/host/process-group.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Check} from '../../base/common/readiness.ts';
import {awaited, promised} from '../../base/common/work.ts';
import {guarded, type Lingering, type WorkDriver} from '../run/act.ts';
import type {ReadyQuestion} from '../run/readiness.ts';
import {PlanRunner, type RunnerPorts} from '../run/runner.ts';
import type {Driver, ProbeRequest, ServiceProbe, StepOutcome, TriggerCall} from '../types.ts';
import {isBusy} from '../../base/host/busy.ts';

export type {ServiceLine} from '../run/runner.ts';

/** The ports of the runner, with promises in place of work. */
export interface RunnerOptions extends Omit<
  RunnerPorts,
  'runtime' | 'driverFor' | 'runTriggers' | 'leftovers' | 'hasGroup'
> {
  readonly driverFor: (resource: ResourceConfig) => Driver;
  readonly runTriggers?: (call: TriggerCall) => Promise<StepOutcome | null>;
  readonly leftovers?: RunnerLeftovers;
}

export interface RunnerLeftovers extends Lingering {
  settled(service: ServiceName): Promise<void>;
}

/** See `PlanRunner`. No promise of it rejects. */
export interface Runner extends Pick<
  PlanRunner,
  'run' | 'lookAhead' | 'abort' | 'giveRecord' | 'hold' | 'isQuiet' | 'counts'
> {
  probe(service: ServiceConfig, told?: ProbeRequest): Promise<ServiceProbe>;
  ready(question: ReadyQuestion): Promise<readonly Check[]>;
  close(): Promise<void>;
}

export function createRunner(options: RunnerOptions): Runner {
  const {driverFor, runTriggers, leftovers, ...others} = options;
  const runner = new PlanRunner({
    ...others,
    runtime: hostRuntime,
    isBusy: options.isBusy ?? (() => awaited(isBusy())),
    hasGroup: (group) => signalGroup(group, 0),
    driverFor: (resource) => asWork(driverFor(resource)),
    ...(runTriggers && {runTriggers: (call) => awaited(runTriggers(call))}),
    ...(leftovers && {
      leftovers: {
        has: (key) => leftovers.has(key),
        settled: (service) => awaited(leftovers.settled(service)),
      },
    }),
  });
  return {
    run: (plan, service) => runner.run(plan, service),
    lookAhead: (plan, service) => runner.lookAhead(plan, service),
    abort: (plan) => runner.abort(plan),
    giveRecord: (plan, record) => runner.giveRecord(plan, record),
    hold: () => runner.hold(),
    isQuiet: (service) => runner.isQuiet(service),
    counts: () => runner.counts(),
    probe: (...asked) => promised(hostRuntime, runner.probe(...asked)),
    ready: (question) => promised(hostRuntime, runner.ready(question)),
    close: () => promised(hostRuntime, runner.close()),
  };
}

function asWork(driver: Driver): WorkDriver {
  return {
    startsAgain: driver.startsAgain === true,
    label: (resource) => driver.label(resource),
    prepare: (resource) => driver.prepare?.(resource),
    probe: (resource, context) => awaited(driver.probe(resource, context)),
    start: (resource, context) => awaited(driver.start(resource, context)),
    stop: (resource, context) => awaited(driver.stop(resource, context)),
    ready: (resource, context) => awaited(driver.ready(resource, context)),
    ...(driver.clear && {clear: (...order) => awaited(driver.clear!(...order))}),
  };
}

/** Asks a driver outside of a start or stop. If it throws or takes too long, `failed` answers. */
export function askDriver<Value>(
  ask: (signal: AbortSignal) => Promise<Value>,
  deadlineMs: number,
  failed: (detail: string) => Value,
): Promise<Value> {
  const work = guarded(hostRuntime, {deadlineMs}, (signal) => awaited(ask(signal)), failed);
  return promised(hostRuntime, work);
}
