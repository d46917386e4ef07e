/**
 * Probes resources independently of starts and stops, with a separate limit for parallel probes. So
 * a start that hangs does not prevent probes, and many probes do not delay a start.
 */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {Places} from '../../base/common/places.ts';
import {all, caught, Task, wait, type Runtime, type Work} from '../../base/common/work.ts';
import {groundsOf, type Grounds} from '../grounds.ts';
import {mergeProbes} from '../merge-probes.ts';
import {ProbesAfterStart, type SeenUp} from '../probes-after-start.ts';
import {ProbesAtRest} from '../probes-at-rest.ts';
import type {OverdueCheck, ProbeRequest, ProbeOutcome, ResourceProbe} from '../types.ts';
import type {Round, ServiceProbe} from '../types.ts';
import type {Lingering, WorkDriver} from './act.ts';
import {check, type Checking} from './check.ts';
import {roundWaitMs} from '../../base/common/ending.ts';

export interface ProberOptions extends Pick<Checking, 'isBusy'> {
  readonly runtime: Runtime;
  readonly driverFor: (resource: ResourceConfig) => WorkDriver;
  readonly log: (service: ServiceName, rid: ResourceId, line: string) => void;
  /** The resources with a process that could not be ended. Their keys come from `lingeringKey`. */
  readonly lingering: Lingering;
  /** Called when a check has timed out, while its result still waits for a second check. */
  readonly onOverdue?: ((check: OverdueCheck) => void) | undefined;
}

/**
 * Maximum number of resources that are probed at the same time. A probe is short, so half as many
 * are enough as for starts and stops (`plansParallelMax`).
 */
const probesParallelMax = 16;
/**
 * Replaces `probesParallelMax` as long as starts are waiting in the queue. With fewer parallel
 * probes, the starts finish sooner.
 */
const probesCrowdedMax = 4;

interface Asked {
  readonly running: Task<ServiceProbe>;
  /**
   * A second probe that begins when `running` has ended. All requests that arrive in the meantime
   * get the result of this one probe.
   */
  next: Task<ServiceProbe> | null;
}

/** The check of one resource. */
interface Look {
  readonly rid: ResourceId;
  /** Ends when it has its place among the parallel probes. */
  readonly placed: Task<void>;
  readonly seen: Task<ResourceProbe>;
}

function unseen(detail: string): ProbeOutcome {
  return {state: 'unknown', verifiable: true, detail};
}

interface Question {
  readonly grounds: Grounds;
  /** An answer that is fresh enough. */
  readonly known?: ProbeOutcome | undefined;
  readonly onPlaced?: () => void;
}

const hasEnded = ({seen}: Look): boolean => seen.hasEnded;

/** One prober per daemon. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #places = new Places(probesParallelMax);
  readonly #asked = new Map<ServiceName, Asked>();
  /** The checks for which the last round of each service has not waited. */
  readonly #slow = new Map<ServiceName, readonly Look[]>();
  readonly #atRest = new ProbesAtRest();
  readonly #afterStart = new ProbesAfterStart();
  readonly #controller = new AbortController();

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /**
   * Probes the service. If a probe is already running, its result may miss recent changes, so a new
   * probe begins after it has ended. Right after the service has started, the results that
   * confirmed its resources as up are reused (see `keep`).
   */
  *probe(service: ServiceConfig, request: ProbeRequest): Work<ServiceProbe> {
    const asked = this.#asked.get(service.name);
    const grounds = groundsOf(request);
    if (asked === undefined) return yield* this.#begin(service, grounds, request.round).result();
    asked.next ??= new Task(this.#options.runtime, this.#after(asked.running, service, grounds));
    return yield* asked.next.result();
  }

  /**
   * Returns the result of the resource's last probe, if that result is "down" and still valid.
   * Otherwise returns null.
   */
  downAtRest(service: ServiceConfig, rid: ResourceId): ProbeOutcome | null {
    return this.#atRest.down(service, rid, this.#options.runtime.nowMs());
  }

  /** Discards the stored probes of the service. Call this when a start or stop has ended. */
  forget(service: ServiceName): void {
    this.#atRest.forget(service);
    this.#afterStart.forget(service);
  }

  /**
   * A start probes its resources to confirm that they are up. This method caches those results
   * (`looks`), so that a call of `probe` right after the start need not probe the same resources
   * again.
   */
  keep(service: ServiceConfig, looks: ReadonlyMap<ResourceId, SeenUp>): void {
    this.#afterStart.keep(service, looks);
  }

  /**
   * Discards the probe results stored by recent starts. Call this after a stall, because they may
   * then be out of date.
   */
  doubt(): void {
    this.#afterStart.forget();
  }

  /** Reduces the number of parallel probes while starts are waiting. */
  giveWay(isCrowded: boolean): void {
    this.#places.resize(isCrowded ? probesCrowdedMax : probesParallelMax);
  }

  /**
   * Cancels the running probes. Later requests return `unknown`. Ends when all probe processes
   * have exited.
   */
  *close(): Work<void> {
    this.#controller.abort();
    for (const {running, next} of this.#asked.values()) yield* (next ?? running).result();
    for (const {seen} of [...this.#slow.values()].flat()) yield* seen.result();
  }

  *#after(
    running: Task<ServiceProbe>,
    service: ServiceConfig,
    grounds: Grounds,
  ): Work<ServiceProbe> {
    yield* running.result();
    return yield* this.#begin(service, grounds).result();
  }

  #begin(service: ServiceConfig, grounds: Grounds, round?: Round): Task<ServiceProbe> {
    // A reload may have taken a resource of the round away.
    const isThere = (rid: ResourceId): boolean =>
      service.resources.some((one) => one.rid === rid && !one.disabled);
    const work = round?.rids.every(isThere)
      ? this.#askSome(service, {...grounds, regular: true}, round)
      : this.#askAll(service, grounds);
    const running = new Task(this.#options.runtime, work);
    const asked: Asked = {running, next: null};
    this.#asked.set(service.name, asked);
    running.onEnd(() => {
      if (this.#asked.get(service.name) === asked) this.#asked.delete(service.name);
    });
    return running;
  }

  *#askAll(service: ServiceConfig, grounds: Grounds): Work<ServiceProbe> {
    const {runtime} = this.#options;
    // What they find may be older than the reason for this probe.
    for (const {seen} of this.#takeSlow(service)) yield* seen.result();
    const keep = this.#atRest.begin(service, runtime.nowMs());
    const enabled = service.resources.filter(({disabled}) => !disabled);
    const known = this.#afterStart.take(service, runtime.nowMs());
    // The probe that confirmed a promotion was told other roles.
    const works = enabled.map((resource) =>
      this.#ask(service, resource, {
        grounds,
        known: resource.part ? undefined : known.get(resource.rid),
      }),
    );
    const probe = mergeProbes(yield* all(runtime, works), enabled);
    keep(probe);
    return probe;
  }

  /** A check that is slow goes on, and gives its answer to a later round. */
  *#askSome(service: ServiceConfig, grounds: Grounds, round: Round): Work<ServiceProbe> {
    const {runtime} = this.#options;
    const keep = this.#atRest.begin(service, runtime.nowMs());
    const enabled = service.resources.filter(({disabled}) => !disabled);
    const slow = this.#takeSlow(service);
    const begun = enabled
      .filter(({rid}) => round.rids.includes(rid) && slow.every((one) => one.rid !== rid))
      .map((resource) => this.#look(service, resource, grounds));
    const looks = [...slow, ...begun];
    for (const {placed} of begun) yield* placed.result();
    const untilMs = runtime.nowMs() + roundWaitMs;
    for (const {rid, seen} of looks) {
      const leftMs = Math.max(0, untilMs - runtime.nowMs());
      yield* round.awaited.includes(rid) ? seen.result() : seen.within(leftMs, () => null);
    }
    const [ended, open] = [looks.filter(hasEnded), looks.filter((one) => !hasEnded(one))];
    if (open.length > 0) this.#slow.set(service.name, open);
    const answers = yield* all(
      runtime,
      ended.map(({seen}) => seen.result()),
    );
    const probe = mergeProbes(answers, enabled);
    keep(probe);
    const isWhole = open.length === 0 && begun.length === enabled.length;
    return isWhole ? probe : {...probe, pending: open.map(({rid}) => rid)};
  }

  #takeSlow({name}: ServiceConfig): readonly Look[] {
    const slow = this.#slow.get(name) ?? [];
    this.#slow.delete(name);
    return slow;
  }

  #look(service: ServiceConfig, resource: ResourceConfig, grounds: Grounds): Look {
    const {runtime} = this.#options;
    let onPlaced!: () => void;
    const placed = new Task(
      runtime,
      wait<void>((resume) => (onPlaced = resume)),
    );
    const seen = new Task(runtime, this.#ask(service, resource, {grounds, onPlaced}));
    seen.onEnd(onPlaced);
    return {rid: resource.rid, placed, seen};
  }

  *#ask(
    service: ServiceConfig,
    resource: ResourceConfig,
    {grounds, known, onPlaced}: Question,
  ): Work<ResourceProbe> {
    const {signal} = this.#controller;
    const {runtime, isBusy} = this.#options;
    const onOverdue = ({detail}: ProbeOutcome): void =>
      this.#options.onOverdue?.({service: service.name, rid: resource.rid, detail});
    const lookNow = (): Work<ProbeOutcome> => {
      const actor = {
        ...grounds,
        runtime,
        driver: this.#options.driverFor(resource),
        resource,
        service,
        epoch: 0,
        lingering: this.#options.lingering,
        log: (line: string) => this.#options.log(service.name, resource.rid, line),
      };
      function* inPlace(): Work<ProbeOutcome> {
        onPlaced?.();
        return yield* check(actor, {signal, isBusy, onOverdue});
      }
      return this.#places.during(inPlace());
    };
    const what = `the check of ${resource.rid} of ${service.name}`;
    const seen = known ?? (yield* caught(runtime, what, lookNow, unseen));
    const neutral = resource.neutral ? ({neutral: true} as const) : {};
    return {rid: resource.rid, ...seen, ...neutral};
  }
}
