/** The real runner in a simulated daemon. The engine gets its progress and its results. */

import type {ReplicationRecord} from '../../replica/record.ts';
import type {ServiceConfig} from '../../config/types.ts';
import type {Input} from '../../state/inputs.ts';
import type {ReadyQuestion} from '../../failover/run/readiness.ts';
import {PlanRunner} from '../../failover/run/runner.ts';
import type {ActionPlan, PlanId, ProbeRequest} from '../../failover/types.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {drive} from '../../base/common/work.ts';
import {CopyDriver} from './copies/driver.ts';
import type {DaemonPorts} from './daemon-ports.ts';
import type {SimSupervisor} from './guard/supervisor.ts';
import type {SimLeftovers} from './leftovers.ts';
import type {Life} from './life.ts';
import type {Roughness} from './rough.ts';
import {SimScripts} from './scripts.ts';

type Process = Life & {give(input: Input): void};

/** The other parts of the daemon. */
export interface Helpers {
  readonly rough: Roughness;
  readonly leftovers: SimLeftovers;
  readonly supervisor: SimSupervisor;
}

export class LocalServices {
  readonly #process: Process;
  readonly #runner: PlanRunner;
  /** The plans that have no result yet, and for each service the one that runs. */
  readonly #open = new Map<PlanId, ActionPlan>();
  readonly #running = new Map<ServiceName, ActionPlan>();

  constructor(
    process: Process,
    {machine, observer, clock, parallelMax}: DaemonPorts,
    {rough, leftovers, supervisor}: Helpers,
  ) {
    this.#process = process;
    const scripts = new SimScripts({
      life: process,
      holdings: machine.holdings,
      onScript: (service, action, rid) => {
        const plan = this.#running.get(service)!;
        observer.onScript({node: machine.node, plan, action, rid, atMs: clock.nowMs()});
      },
      failsTrigger: () => rough.failsTrigger(),
      isRecorded: true,
    });
    const driver = machine.copy === null ? scripts : new CopyDriver(scripts, machine.copy);
    this.#runner = new PlanRunner({
      runtime: process,
      driverFor: () => driver,
      runTriggers: (call) => scripts.runTriggers(call),
      leftovers,
      hasGroup: (group) => scripts.stuck[group]!.isRunning(),
      parallelMax,
      onProgress: (progress) => {
        this.#running.set(progress.service, this.#open.get(progress.plan)!);
        supervisor.step(progress);
        process.give({type: 'plan-progress', progress});
      },
      onResult: ({id, service}, outcome) => {
        this.#open.delete(id);
        process.give({type: 'plan-result', plan: id, service, outcome});
      },
      onRecordRequest: ({id, service}) =>
        process.give({type: 'record-requested', plan: id, service}),
      onLog: () => undefined,
    });
  }

  /** The number of running and waiting starts and stops. */
  get planCount(): number {
    const {running, waiting} = this.#runner.counts();
    return running + waiting;
  }

  run(plan: ActionPlan, service: ServiceConfig): void {
    this.#open.set(plan.id, plan);
    this.#runner.run(plan, service);
  }

  lookAhead(plan: ActionPlan, service: ServiceConfig): void {
    this.#runner.lookAhead(plan, service);
  }

  abort(plan: PlanId): void {
    this.#runner.abort(plan);
  }

  giveRecord(plan: PlanId, record: ReplicationRecord): void {
    this.#runner.giveRecord(plan, record);
  }

  hold(): () => void {
    return this.#runner.hold();
  }

  probe(service: ServiceConfig, told: ProbeRequest): void {
    drive(this.#process, this.#runner.probe(service, told), (probe) =>
      this.#process.give({type: 'probe-result', service: service.name, probe}),
    );
  }

  checkReady(question: ReadyQuestion): void {
    drive(this.#process, this.#runner.ready(question), (checks) =>
      this.#process.give({type: 'ready-result', service: question.service.name, checks}),
    );
  }
}
