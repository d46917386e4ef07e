/**
 * Probes resources independently of starts and stops, with a separate limit for parallel probes. So
 * a start that hangs does not prevent probes, and many probes do not delay a start.
 */

import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {settled} from '../../drivers/host/faults.ts';
import type {ResourceId, ServiceName} from '../../kernel/ids.ts';
import {Places} from '../../kernel/places.ts';
import {mergeProbes} from '../merge-probes.ts';
import {ProbesAfterStart, type SeenUp} from '../probes-after-start.ts';
import {ProbesAtRest} from '../probes-at-rest.ts';
import type {Driver, ProbeOutcome, ResourceProbe, ServiceProbe} from '../types.ts';
import {look, type Lingering} from './act.ts';

export interface ProberOptions {
  readonly driverFor: (resource: ResourceConfig) => Driver;
  readonly log: (service: ServiceName, rid: ResourceId, line: string) => void;
  /** The resources with a process that could not be ended. Their keys come from `lingeringKey`. */
  readonly lingering: Lingering;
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
  readonly running: Promise<ServiceProbe>;
  /**
   * A second probe that begins when `running` has ended. All requests that arrive in the meantime
   * get the result of this one probe.
   */
  next: Promise<ServiceProbe> | null;
}

function unseen(detail: string): ProbeOutcome {
  return {state: 'unknown', verifiable: true, detail};
}

/** One prober per daemon. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #places = new Places(probesParallelMax);
  readonly #asked = new Map<ServiceName, Asked>();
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
  probe(service: ServiceConfig): Promise<ServiceProbe> {
    const asked = this.#asked.get(service.name);
    if (asked === undefined) return this.#begin(service);
    asked.next ??= asked.running.then(() => this.#begin(service));
    return asked.next;
  }

  /**
   * Returns the result of the resource's last probe, if that result is "down" and still valid.
   * Otherwise returns null.
   */
  downAtRest(service: ServiceConfig, rid: ResourceId): ProbeOutcome | null {
    return this.#atRest.down(service, rid, performance.now());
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
   * Cancels the running probes. Later requests return `unknown`. Resolves when all probe processes
   * have exited.
   */
  async close(): Promise<void> {
    this.#controller.abort();
    while (this.#asked.size > 0) {
      await Promise.all([...this.#asked.values()].map((asked) => asked.next ?? asked.running));
    }
  }

  #begin(service: ServiceConfig): Promise<ServiceProbe> {
    const keep = this.#atRest.begin(service, performance.now());
    const running = this.#askAll(service).then((probe) => {
      keep(probe);
      if (this.#asked.get(service.name) === asked) this.#asked.delete(service.name);
      return probe;
    });
    const asked: Asked = {running, next: null};
    this.#asked.set(service.name, asked);
    return running;
  }

  async #askAll(service: ServiceConfig): Promise<ServiceProbe> {
    const enabled = service.resources.filter(({disabled}) => !disabled);
    const known = this.#afterStart.take(service, performance.now());
    const probes = await Promise.all(
      enabled.map((resource) => this.#ask(service, resource, known.get(resource.rid))),
    );
    return mergeProbes(probes, enabled);
  }

  async #ask(
    service: ServiceConfig,
    resource: ResourceConfig,
    known: ProbeOutcome | undefined,
  ): Promise<ResourceProbe> {
    const {signal} = this.#controller;
    const lookNow = async (): Promise<ProbeOutcome> => {
      const actor = {
        driver: this.#options.driverFor(resource),
        resource,
        service,
        epoch: 0,
        lingering: this.#options.lingering,
        log: (line: string) => this.#options.log(service.name, resource.rid, line),
      };
      return this.#places.within(() => look(actor, resource.probeMs, signal));
    };
    const what = `the probe of ${resource.rid} of ${service.name}`;
    const seen = known ?? (await settled(what, lookNow, unseen));
    const neutral = resource.neutral ? ({neutral: true} as const) : {};
    return {rid: resource.rid, ...seen, ...neutral};
  }
}
