/**
 * Runs the starts and stops of a simulated daemon, by the same rules as src/failover/io:
 * - A resource is probed before and after each action.
 * - A failed start is rolled back in reverse order.
 * - A stop continues with the remaining resources after a failure.
 * Pausing the daemon pauses the runner, but not the scripts that are already running.
 */

import type {ServiceConfig} from '../config/types.ts';
import {ProbesAtRest} from '../failover/probes-at-rest.ts';
import {mergeProbes} from '../failover/merge-probes.ts';
import {StartGate} from '../failover/start-gate.ts';
import type {ActionPlan, PlanOutcome, ProbeOutcome, ServiceProbe} from '../failover/types.ts';
import type {ResourceId, ServiceName} from '../kernel/ids.ts';
import {plansParallelMax} from '../kernel/limits.ts';
import {SimEarlyProbes} from './early-probes.ts';
import type {Ahead} from './early-probes.ts';
import {lookTakesMs, look} from './probe.ts';
import {PlanRun, type Job, type Ended} from './plan-run.ts';
import type {RunnerPorts} from './runner-ports.ts';
import {Signal, refusal} from './script-call.ts';
import {drive} from './work.ts';
import type {Work} from './work.ts';

/**
 * `parallelMax` limits how many starts and stops run at once. Starts can use only this fraction of
 * that limit, as in failover/io, so that the rest is kept free for stops.
 */
const startShare = 7 / 8;

export class SimRunner {
  readonly #ports: RunnerPorts;
  readonly #parallelMax: number;
  readonly #running = new Map<ServiceName, Job>();
  readonly #waiting: Job[] = [];
  readonly #gate = new StartGate();
  readonly #early: SimEarlyProbes;
  readonly #atRest = new ProbesAtRest();

  /** `parallelMax`: maximum number of starts and stops at the same time. */
  constructor(ports: Omit<RunnerPorts, 'lingering' | 'gate'>, parallelMax = plansParallelMax) {
    this.#ports = {...ports, lingering: new Set(), gate: this.#gate};
    this.#parallelMax = parallelMax;
    this.#early = new SimEarlyProbes(ports.life);
  }

  /** The number of running and waiting starts and stops. */
  get planCount(): number {
    return this.#running.size + this.#waiting.length;
  }

  /**
   * Holds back starts until the returned function is called. Call this when the daemon resumes
   * after a pause, because a peer could have taken over in the meantime.
   */
  hold(): () => void {
    return this.#gate.shut();
  }

  run(plan: ActionPlan, service: ServiceConfig): void {
    if (plan.kind === 'stop') this.#overtake(service.name);
    const seenAhead = (): Ahead | null => this.#early.take(plan.id);
    const downAtRest = (rid: ResourceId): ProbeOutcome | null =>
      this.#atRest.down(service, rid, this.#ports.life.nowMs());
    this.#waiting.push({plan, service, signal: new Signal(), seenAhead, downAtRest});
    this.#startWhatFits();
  }

  /**
   * Saves time before a start: probes the first resource already while the decision to start is
   * still being written to disk.
   */
  lookAhead(plan: ActionPlan, service: ServiceConfig): void {
    const [step] = plan.steps;
    const isKnown = [...this.#running.values(), ...this.#waiting].some(
      (job) => job.plan.id === plan.id,
    );
    const isCrowded = this.#running.size >= this.#parallelMax || this.#running.has(service.name);
    if (plan.kind !== 'start' || step === undefined || isKnown || isCrowded) return;
    if (this.#atRest.down(service, step.rid, this.#ports.life.nowMs()) !== null) return;
    this.#early.begin(plan.id, () => look(this.#ports, service, step));
  }

  abort(id: string): void {
    this.#early.forget(id);
    const index = this.#waiting.findIndex((job) => job.plan.id === id);
    if (index >= 0) {
      const [job] = this.#waiting.splice(index, 1);
      if (job !== undefined) this.#refuse(job.plan, 'cancelled before it began');
    }
    for (const job of this.#running.values()) if (job.plan.id === id) job.signal.abort();
  }

  probe(service: ServiceConfig): void {
    const keep = this.#atRest.begin(service, this.#ports.life.nowMs());
    drive(this.#askAll(service), (probe) => {
      keep(probe);
      this.#ports.onProbe(service.name, probe);
    });
  }

  /**
   * Checks whether a refused start could succeed now. `refusedBy` lists the resources that refused
   * it. The result is passed to `onObstacle` after a short delay.
   */
  lookForObstacle(service: ServiceName, refusedBy: readonly ResourceId[]): void {
    const ports = this.#ports;
    const refuses = (rid: ResourceId): boolean => ports.resource(service, rid).refusesStart;
    const say = (): void => ports.onObstacle(service, refusedBy.some(refuses) ? refusal : null);
    ports.life.later(lookTakesMs, say);
  }

  /**
   * Cancels a service's queued starts when a stop is requested. Otherwise they would run after the
   * stop, and the service would come back up.
   */
  #overtake(name: ServiceName): void {
    const isOvertaken = ({plan}: Job): boolean => plan.kind === 'start' && plan.service === name;
    for (const {plan} of this.#waiting.filter(isOvertaken)) {
      this.#refuse(plan, 'cancelled by a stop of the service');
    }
    const left = this.#waiting.filter((job) => !isOvertaken(job));
    this.#waiting.splice(0, this.#waiting.length, ...left);
  }

  #refuse(plan: ActionPlan, detail: string): void {
    const outcome: PlanOutcome = {
      kind: 'failed',
      clean: plan.kind === 'start',
      detail,
      durationMs: 0,
    };
    this.#ports.life.later(0, () => this.#ports.onResult(plan, outcome));
  }

  #startWhatFits(): void {
    for (let job = this.#next(); job !== null; job = this.#next()) this.#begin(job);
  }

  /**
   * Picks the next queued start or stop to run. Stops have priority. A start is picked only if the
   * limit on parallel starts allows it. Each service runs at most one start or stop at a time.
   */
  #next(): Job | null {
    if (this.#running.size >= this.#parallelMax) return null;
    const startsMax = Math.max(1, Math.floor(this.#parallelMax * startShare));
    const starts = [...this.#running.values()].filter((job) => job.plan.kind === 'start').length;
    const kinds = starts < startsMax ? (['stop', 'start'] as const) : (['stop'] as const);
    for (const kind of kinds) {
      const index = this.#waiting.findIndex(
        (job) => job.plan.kind === kind && !this.#running.has(job.service.name),
      );
      if (index >= 0) return this.#waiting.splice(index, 1)[0]!;
    }
    return null;
  }

  #begin(job: Job): void {
    this.#running.set(job.service.name, job);
    const begunMs = this.#ports.life.nowMs();
    drive(this.#runSettled(job), (ended) => {
      this.#running.delete(job.service.name);
      this.#atRest.forget(job.service.name);
      const durationMs = this.#ports.life.nowMs() - begunMs;
      this.#ports.onResult(job.plan, {...ended, durationMs});
      this.#startWhatFits();
    });
  }

  /**
   * Runs a start or stop. If the previous daemon has left scripts of this service running, this
   * daemon tries to kill them. Wait until that attempt is over, because two scripts on the same
   * resource would interfere with each other.
   */
  *#runSettled(job: Job): Work<Ended> {
    yield* this.#ports.leftovers.settled(job.service.name);
    return yield* new PlanRun(this.#ports, job).run();
  }

  *#askAll(service: ServiceConfig): Work<ServiceProbe> {
    const enabled = service.resources.filter((resource) => !resource.disabled);
    const probes = [];
    for (const {rid, probeMs} of enabled) {
      probes.push({rid, ...(yield* look(this.#ports, service, {rid, probeMs}))});
    }
    return mergeProbes(probes, enabled);
  }
}
