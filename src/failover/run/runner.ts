/**
 * Runs starts and stops from a queue. Only a limited number run in parallel, and only one per
 * service. Stops have priority over starts, so a node can stop a service quickly even while a
 * thousand other services are starting.
 *
 * A start ends with a probe of its last resource. That probe is postponed while other starts are
 * queued, because it does not bring any service up sooner. The start is then called "parked".
 */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {ReplicationRecord} from '../../replica/record.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {plansParallelMax, servicesMax} from '../../base/common/limits.ts';
import {Places} from '../../base/common/places.ts';
import type {Check} from '../../base/common/readiness.ts';
import {all, caught, drive, wait, type Runtime, type Work} from '../../base/common/work.ts';
import type {
  ActionPlan,
  PlanId,
  PlanOutcome,
  PlanProgress,
  ProbeRequest,
  ServiceProbe,
  StepOutcome,
} from '../types.ts';
import type {SeenUp} from '../probes-after-start.ts';
import {look, type Lingering, type WorkDriver} from './act.ts';
import {EarlyProbes} from './early-probes.ts';
import {executePlan} from './execute.ts';
import {Prober, type ProberOptions} from './prober.ts';
import {checkResources, type ReadyQuestion} from './readiness.ts';
import {RecordRequests} from './record-requests.ts';
import {StartSlots} from './start-slots.ts';
import {StartGate} from '../start-gate.ts';
import {actorOf, type Execution} from './execution.ts';

export interface RunnerPorts extends Pick<ProberOptions, 'isBusy' | 'onOverdue'> {
  readonly runtime: Runtime;
  readonly driverFor: (resource: ResourceConfig) => WorkDriver;
  readonly onProgress: (progress: PlanProgress) => void;
  /**
   * Called exactly once for each action that was passed to `run`, even if the action was refused.
   * Never called before `run` has returned.
   */
  readonly onResult: (plan: ActionPlan, outcome: PlanOutcome) => void;
  /** Called when a driver requests a replication record. `giveRecord` answers the request. */
  readonly onRecordRequest?: (plan: ActionPlan) => void;
  readonly onLog: (line: ServiceLine) => void;
  /**
   * Runs the configured commands of a service, such as `pre_start` or `post_stop`. If a command
   * fails and that must make the start or stop fail too, returns the result of that command.
   * Otherwise returns null. If this function is absent, no commands are run.
   */
  readonly runTriggers?: Execution['runTriggers'];
  /** Actions that the previous daemon began, and that may still be running. Default: none. */
  readonly leftovers?: Leftovers;
  /** False only if the process group is known to be gone. Default: that is never known. */
  readonly hasGroup?: (group: number) => boolean;
  /** Maximum number of starts and stops at the same time. Default: `plansParallelMax`. */
  readonly parallelMax?: number;
  /**
   * The final probe of a start is postponed so that queued starts can run first. After waiting this
   * many ms, the probe gets priority over them. Default: 5,000.
   */
  readonly lookWaitsMsMax?: number;
  /** Maximum number of waiting actions. Default: twice the maximum number of services. */
  readonly queueMax?: number;
}

interface Leftovers extends Lingering {
  /**
   * The previous daemon may have left actions of this service running. The work ends once
   * this daemon has tried to kill them.
   */
  settled(service: ServiceName): Work<void>;
}

/** A line for the log of a service. It has no control characters and a limited length. */
export interface ServiceLine {
  readonly service: ServiceName;
  /** The id of the resource. Null for a line about the service as a whole. */
  readonly rid: ResourceId | null;
  readonly level: 'info' | 'error';
  readonly line: string;
}

/** Default of the option `lookWaitsMsMax`, ms. */
const lookWaitsMsMax = 5_000;
/** The share of the parallel slots that starts may use. The rest is reserved for stops. */
const startShare = 7 / 8;
const logCharsMax = 500;
/** So many services are checked for readiness at once. */
const checksParallelMax = 8;

interface Job {
  readonly plan: ActionPlan;
  readonly service: ServiceConfig;
  readonly controller: AbortController;
  /** Resources that this action has started, and whose probe reported up. */
  readonly up: Map<ResourceId, SeenUp>;
}

/**
 * A service start that only lacks its final probe: all its resources have been started. The probe
 * is postponed so that queued starts can run first. Calling `goOn` lets the probe begin.
 */
interface Parked {
  readonly sinceMs: number;
  readonly goOn: () => void;
}

export class PlanRunner {
  readonly #ports: RunnerPorts;
  readonly #prober: Prober;
  readonly #early: EarlyProbes;
  readonly #requests: RecordRequests;
  readonly #parallelMax: number;
  readonly #queueMax: number;
  readonly #lookWaitsMsMax: number;
  /** The waiting actions, in the order in which they arrived. */
  readonly #waiting = {stop: new Map<PlanId, Job>(), start: new Map<PlanId, Job>()};
  readonly #running = new Map<PlanId, Job>();
  /**
   * The parked starts: those that have postponed their last probe to let other starts go first.
   * Ordered by waiting time, longest first.
   */
  readonly #parked = new Map<PlanId, Parked>();
  readonly #busyServices = new Set<ServiceName>();
  readonly #idle: (() => void)[] = [];
  readonly #checks = new Places(checksParallelMax);
  readonly #gate = new StartGate();
  /** The process groups of each resource that have survived SIGKILL. */
  readonly #stuck = new Map<string, readonly (number | undefined)[]>();
  readonly #lingering: Execution['lingering'];
  readonly #slots: StartSlots;
  #isClosed = false;

  constructor(options: RunnerPorts) {
    this.#ports = options;
    this.#parallelMax = options.parallelMax ?? plansParallelMax;
    this.#lookWaitsMsMax = options.lookWaitsMsMax ?? lookWaitsMsMax;
    this.#queueMax = options.queueMax ?? 2 * servicesMax;
    this.#lingering = {
      has: (key) => this.#isStuck(key) || options.leftovers?.has(key) === true,
      add: (key, group) => this.#stuck.set(key, [...(this.#stuck.get(key) ?? []), group]),
    };
    this.#slots = new StartSlots(options.runtime, this.#parallelMax, () =>
      this.#apart('beginning the next start', () => this.#startWhatFits()),
    );
    this.#early = new EarlyProbes(options.runtime);
    this.#requests = new RecordRequests(options.runtime, options.onRecordRequest);
    this.#prober = new Prober({
      runtime: options.runtime,
      driverFor: options.driverFor,
      isBusy: options.isBusy,
      onOverdue: options.onOverdue,
      log: (service, rid, line) => this.#log({service, rid, level: 'info', line}),
      lingering: this.#lingering,
    });
  }

  /**
   * Adds the action to the queue. The result is passed to `onResult`, even if the action is
   * refused.
   */
  run(plan: ActionPlan, service: ServiceConfig): void {
    // If an action with this id is already waiting or running, the new call changes nothing.
    if (this.#isKnown(plan.id)) return;
    const refusal = this.#refusalOf();
    if (refusal !== null) {
      this.#refuse(plan, refusal);
      return;
    }
    if (plan.kind === 'stop') this.#overtake(service.name);
    const job = {plan, service, controller: new AbortController(), up: new Map()};
    this.#waiting[plan.kind].set(plan.id, job);
    this.#startWhatFits();
  }

  /**
   * Speeds up a start: probes its first resource while the daemon is still writing the decision to
   * disk. This is safe, because a probe does not change the resource.
   */
  lookAhead(plan: ActionPlan, service: ServiceConfig): void {
    const [step] = plan.steps;
    const isCrowded =
      this.#activeCount() >= this.#parallelMax || this.#busyServices.has(plan.service);
    if (plan.kind !== 'start' || step === undefined || isCrowded) return;
    if (this.#isKnown(plan.id)) return;
    const job = {plan, service, controller: new AbortController(), up: new Map()};
    const actor = actorOf(this.#executionOf(job), step);
    if (actor === null) return;
    const {driver, resource} = actor;
    const isKnownDown = this.#prober.downAtRest(service, step.rid) !== null;
    if (driver.startsAgain === true && isKnownDown) driver.prepare?.(resource);
    else this.#early.begin(plan.id, (ended) => look(actor, step.probeMs, ended));
  }

  /**
   * Cancels a waiting or running action. A cancelled start of the service is undone. Returns false
   * if there is no such action, or if it has already ended.
   */
  abort(id: PlanId): boolean {
    this.#early.forget(id);
    const waiting = this.#waiting.stop.get(id) ?? this.#waiting.start.get(id);
    if (waiting !== undefined) {
      this.#waiting[waiting.plan.kind].delete(id);
      this.#startWhatFits();
      this.#refuse(waiting.plan, 'cancelled before it began');
      return true;
    }
    const running = this.#running.get(id);
    running?.controller.abort();
    this.#requests.answer(id, null);
    this.#goOn(id);
    return running !== undefined;
  }

  /** Passes the replication record to the driver of this start, if it still waits for one. */
  giveRecord(id: PlanId, record: ReplicationRecord): void {
    this.#requests.answer(id, record);
  }

  /** Probes every enabled resource, or those of a round, with a timeout. */
  probe(service: ServiceConfig, told: ProbeRequest = {}): Work<ServiceProbe> {
    return this.#prober.probe(service, told);
  }

  /** Asks the resources whether they could start. */
  ready(question: ReadyQuestion): Work<Check[]> {
    return this.#checks.during(checkResources(this.#ports, question));
  }

  /**
   * Call this after a stall, a period in which the daemon could not run. It blocks the start of
   * further resources, and returns a function that lifts the block. Call that function once the
   * daemon has processed all messages that arrived during the stall. If `hold` is called again in
   * the meantime, only the function from the latest call lifts the block.
   */
  hold(): () => void {
    const release = this.#gate.shut();
    // Cached probe results may now be outdated. The starts stay blocked even if this throws.
    this.#apart('discarding old results of checks after a stall', () => this.#prober.doubt());
    return release;
  }

  /**
   * True if other work for the service, such as a task, may begin now. False while a start or stop
   * of the service is running or waiting, while starts are blocked after a stall, and after `close`
   * was called.
   */
  isQuiet(service: ServiceName): boolean {
    if (this.#gate.isShut || this.#isClosed || this.#busyServices.has(service)) return false;
    const waiting = [...this.#waiting.stop.values(), ...this.#waiting.start.values()];
    return waiting.every((job) => job.service.name !== service);
  }

  /**
   * Counts the running and the waiting actions. A start can pause before its final probe, to let
   * the queued starts of other services go first. Such a start counts as waiting.
   */
  counts(): {readonly running: number; readonly waiting: number} {
    const parked = this.#parked.size;
    return {running: this.#running.size - parked, waiting: this.#waitingCount() + parked};
  }

  /**
   * Cancels all actions, and accepts no new ones. Ends when all actions have ended and the
   * cancelled starts are undone.
   */
  *close(): Work<void> {
    this.#isClosed = true;
    this.#gate.open();
    const {stop, start} = this.#waiting;
    for (const id of [...stop.keys(), ...start.keys(), ...this.#running.keys()]) this.abort(id);
    yield* all(this.#ports.runtime, [this.#prober.close(), this.#early.close()]);
    if (this.#running.size > 0) yield* wait<void>((resume) => this.#idle.push(resume));
  }

  #isKnown(id: PlanId): boolean {
    return this.#waiting.stop.has(id) || this.#waiting.start.has(id) || this.#running.has(id);
  }

  #waitingCount(): number {
    return this.#waiting.stop.size + this.#waiting.start.size;
  }

  #refusalOf(): string | null {
    if (this.#isClosed) return 'this daemon accepts no more actions: it is shutting down';
    if (this.#waitingCount() < this.#queueMax) return null;
    return `${this.#queueMax} starts and stops are already waiting: try again when some have ended`;
  }

  /**
   * Cancels the queued starts of a service when a stop of that service is requested. Stops have
   * priority, so those starts would otherwise run after the stop and bring the service up again.
   */
  #overtake(name: ServiceName): void {
    for (const {plan} of this.#waiting.start.values()) {
      if (plan.service !== name) continue;
      this.#waiting.start.delete(plan.id);
      this.#refuse(plan, 'cancelled, because a stop of the service was requested');
    }
  }

  /**
   * Reports that an action was refused. Nothing was changed, so a refused start needs no undo.
   * After a refused stop, the service may still be running.
   */
  #refuse(plan: ActionPlan, detail: string): void {
    const clean = plan.kind === 'start';
    // Delay `onResult` to a later turn of the event loop, so that the caller of `run` or `abort`
    // can finish its own work first.
    this.#ports.runtime.later(0, () => {
      this.#ports.onResult(plan, {kind: 'failed', clean, detail, durationMs: 0});
    });
  }

  #startWhatFits(): void {
    while (this.#beginNext());
    const isCrowded = this.#waiting.start.size > 0 || this.#parked.size > 0;
    const givesWay = isCrowded && !this.#hasStartPlace();
    this.#apart('changing the number of parallel checks', () => this.#prober.giveWay(givesWay));
  }

  /**
   * Begins one piece of queued work if the limit on parallel actions allows it. Returns true if it
   * did. Two actions for one service never run at the same time. The order of priority is:
   * - stops
   * - final probes of starts that have been parked for at least `lookWaitsMsMax`
   * - starts
   * - final probes of the other parked starts
   */
  #beginNext(): boolean {
    if (this.#activeCount() >= this.#parallelMax) return false;
    const stop = this.#next('stop');
    if (stop !== null) return this.#begin(stop);
    if (!this.#hasStartPlace()) return false;
    const [[id, parked] = [null, null]] = this.#parked;
    const isLate =
      parked !== null && this.#ports.runtime.nowMs() - parked.sinceMs >= this.#lookWaitsMsMax;
    const start = isLate ? null : this.#next('start');
    if (start !== null) return this.#begin(start);
    return id !== null && this.#goOn(id);
  }

  #begin(job: Job): true {
    this.#waiting[job.plan.kind].delete(job.plan.id);
    this.#running.set(job.plan.id, job);
    this.#busyServices.add(job.service.name);
    if (job.plan.kind === 'start') this.#count('take', job.plan.id);
    const {runtime} = this.#ports;
    drive(runtime, this.#execute(job), (outcome) => {
      this.#apart(`the plan ${job.plan.id}`, () => this.#finish(job, outcome));
    });
    return true;
  }

  /**
   * Resumes a parked start: one that has postponed its last probe to let other starts go first.
   * Returns false if the start is not parked.
   */
  #goOn(id: PlanId): boolean {
    const parked = this.#parked.get(id);
    if (parked === undefined) return false;
    this.#parked.delete(id);
    this.#count('take', id);
    parked.goOn();
    return true;
  }

  /**
   * Postpones the last probe of a start, so that queued starts of other services can begin first.
   * Ends when it is the probe's turn, or at once if no start is queued.
   */
  *#park({plan, controller}: Job): Work<void> {
    if (this.#waiting.start.size === 0 || controller.signal.aborted) return;
    this.#count('leave', plan.id);
    yield* wait<void>((goOn) => {
      this.#parked.set(plan.id, {sinceMs: this.#ports.runtime.nowMs(), goOn});
      this.#startWhatFits();
    });
  }

  /** An error in the count must not keep an action from running or from reporting its result. */
  #count(change: 'take' | 'leave', id: PlanId): void {
    this.#apart('counting the running starts', () => this.#slots[change](id));
  }

  /** Counts the actions that occupy a slot. */
  #activeCount(): number {
    return this.#running.size - this.#parked.size - this.#slots.released;
  }

  #hasStartPlace(): boolean {
    return this.#slots.occupied < this.#startsMax() && this.#activeCount() < this.#parallelMax;
  }

  #startsMax(): number {
    return Math.max(1, Math.floor(this.#parallelMax * startShare));
  }

  #next(kind: 'stop' | 'start'): Job | null {
    for (const job of this.#waiting[kind].values()) {
      if (!this.#busyServices.has(job.service.name)) return job;
    }
    return null;
  }

  #execute(job: Job): Work<PlanOutcome> {
    return caught<PlanOutcome>(
      this.#ports.runtime,
      `the plan ${job.plan.id}`,
      () => this.#executeSettled(job),
      (detail) => ({kind: 'unknown', clean: false, detail, durationMs: 0}),
    );
  }

  #finish(job: Job, outcome: PlanOutcome): void {
    const {plan, service} = job;
    this.#running.delete(plan.id);
    this.#busyServices.delete(service.name);
    this.#apart('updating the stored results of checks', () => {
      this.#prober.forget(service.name);
      if (outcome.kind === 'done') this.#prober.keep(service, job.up);
    });
    this.#count('leave', plan.id);
    this.#apart('reporting the result of a start or stop', () =>
      this.#ports.onResult(plan, outcome),
    );
    this.#startWhatFits();
    if (this.#running.size === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }

  /**
   * Delays an action until this daemon has tried to kill the scripts that the previous daemon left
   * running for the service. Otherwise two scripts could act on one resource at once. If the wait
   * throws an error, a stop runs anyway, but a start does not.
   */
  *#executeSettled(job: Job): Work<PlanOutcome> {
    const {runtime, leftovers} = this.#ports;
    const {service, kind} = job.plan;
    // The caller of `run` finishes its own work first.
    yield* wait<void>((resume) => resume());
    if (leftovers !== undefined) {
      const settled = (): Work<void> => leftovers.settled(service);
      const what = `waiting for the previous daemon's actions on ${service}`;
      yield* kind === 'start' ? settled() : caught(runtime, what, settled, () => undefined);
    }
    return yield* executePlan(this.#executionOf(job));
  }

  /** A process that hangs in the kernel dies when its storage is back. Then probes count again. */
  #isStuck(key: string): boolean {
    const groups = this.#stuck.get(key);
    if (groups === undefined) return false;
    const {hasGroup = () => true} = this.#ports;
    if (groups.some((group) => group === undefined || hasGroup(group))) return true;
    this.#stuck.delete(key);
    return false;
  }

  #executionOf(job: Job): Execution {
    const {plan, service, controller, up} = job;
    return {
      runtime: this.#ports.runtime,
      plan,
      service,
      signal: controller.signal,
      driverFor: this.#ports.driverFor,
      onProgress: (progress) =>
        this.#apart('reporting a step', () => this.#ports.onProgress(progress)),
      requestRecord: this.#requests.of(plan),
      ...this.#triggers(service.name),
      log: (line) => this.#log({service: service.name, level: 'info', ...line}),
      gate: this.#gate,
      lingering: this.#lingering,
      lastLook: () => this.#park(job),
      seenAhead: () => this.#early.take(job.plan.id),
      onSeenUp: (rid, seen) => void up.set(rid, {seen, atMs: this.#ports.runtime.nowMs()}),
      downAtRest: (rid) => this.#prober.downAtRest(service, rid),
    };
  }

  /** Wraps `runTriggers` so that an exception becomes the result `unknown`, a failed trigger. */
  #triggers(service: ServiceName): Pick<Execution, 'runTriggers'> {
    const {runtime, runTriggers} = this.#ports;
    if (runTriggers === undefined) return {};
    const what = `the commands of ${service}`;
    const unknown = (detail: string): StepOutcome => ({kind: 'unknown', detail, durationMs: 0});
    return {runTriggers: (call) => caught(runtime, what, () => runTriggers(call), unknown)};
  }

  /** Calls `run`. An error in it is reported, and does not reach the caller. */
  #apart(place: string, run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#ports.runtime.onFault(place, error);
    }
  }

  #log(line: ServiceLine): void {
    const short = {...line, line: line.line.slice(0, logCharsMax)};
    this.#apart('the log of a service', () => this.#ports.onLog(short));
  }
}
