/** The process in which a simulated guard runs ordinary stops, with the real runner. */

import type {ServiceConfig} from '../../config/types.ts';
import {buildPlan} from '../../failover/plan.ts';
import {PlanRunner} from '../../failover/run/runner.ts';
import type {PlanId} from '../../failover/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {plansParallelMax} from '../../base/common/limits.ts';
import type {Machine} from '../machine.ts';
import {SimScripts} from '../scripts.ts';
import type {SimProcess} from './process.ts';

export interface StopOrder {
  readonly config: ServiceConfig;
  readonly epoch: number;
}

export interface StopHelperListener {
  ready(): void;
  stepDone(service: ServiceName, rid: string): void;
  stopEnded(service: ServiceName, isClean: boolean): void;
}

/** How long the stop helper takes to load the drivers, ms. */
const loadMs = 300;
/** How long it waits for a start that it has ended, ms. */
const dyingMs = 50;

export class SimStopHelper {
  readonly process: SimProcess;
  isReady = false;
  readonly #runner: PlanRunner;
  readonly #listener: StopHelperListener;
  readonly #machine: Machine;
  /** The services of which a start may still run. Their stop confirms nothing. */
  readonly #doubtful = new Set<ServiceName>();
  readonly #plans = new Map<ServiceName, PlanId>();

  constructor(process: SimProcess, machine: Machine, listener: StopHelperListener) {
    this.process = process;
    this.#listener = listener;
    this.#machine = machine;
    const scripts = new SimScripts({
      life: process,
      resource: (service, rid) => machine.resource(service, rid),
      onScript: () => undefined,
      failsTrigger: () => false,
      isRecorded: false,
    });
    this.#runner = new PlanRunner({
      runtime: process,
      driverFor: () => scripts,
      runTriggers: (call) => scripts.runTriggers(call),
      parallelMax: plansParallelMax,
      onProgress: ({service, rid, phase}) => {
        if (phase === 'done' && !this.#doubtful.has(service)) listener.stepDone(service, rid);
      },
      onResult: ({service}, {kind}) => {
        this.#plans.delete(service);
        listener.stopEnded(service, kind === 'done' && !this.#doubtful.has(service));
      },
      onLog: () => undefined,
    });
    process.later(loadMs, () => {
      this.isReady = true;
      listener.ready();
    });
  }

  get isBusy(): boolean {
    return this.#plans.size > 0;
  }

  stop({config, epoch}: StopOrder): void {
    const plan = buildPlan(config, {kind: 'stop', epoch, ranHere: true, count: 0});
    if (!plan.ok) {
      this.process.later(0, () => this.#listener.stopEnded(config.name, false));
      return;
    }
    this.#plans.set(config.name, plan.value.id);
    const starting = this.#machine
      .resourcesOf(config.name)
      .filter((one) => one.running('start') > 0);
    for (const resource of starting) resource.endLeft();
    this.process.later(starting.length > 0 ? dyingMs : 0, () => {
      if (starting.some((one) => one.running('start') > 0)) this.#doubtful.add(config.name);
      else this.#doubtful.delete(config.name);
      this.#runner.run(plan.value, config);
    });
  }

  cancel(service: ServiceName): void {
    const plan = this.#plans.get(service);
    if (plan !== undefined) this.process.later(0, () => this.#runner.abort(plan));
  }
}
