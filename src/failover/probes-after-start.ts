/**
 * Stores the probe results that confirmed each resource's start. The probe of the whole service
 * right after the start reuses them, so that no resource is probed twice in quick succession.
 */

import type {ServiceConfig} from '../config/types.ts';
import type {ResourceId, ServiceName} from '../base/common/ids.ts';
import type {ProbeOutcome} from './types.ts';

/** For how many ms the probe result that confirmed a start may be reused. */
const countsMsMax = 250;

export interface SeenUp {
  readonly seen: ProbeOutcome;
  /** When the probe ended, in ms on the monotonic clock. */
  readonly atMs: number;
}

export class ProbesAfterStart {
  readonly #kept = new Map<
    ServiceName,
    {readonly service: ServiceConfig; readonly looks: ReadonlyMap<ResourceId, SeenUp>}
  >();

  keep(service: ServiceConfig, looks: ReadonlyMap<ResourceId, SeenUp>): void {
    this.#kept.set(service.name, {service, looks});
  }

  /**
   * Returns the stored probes that are still valid, and deletes all stored probes of the service.
   * So each probe is used only once.
   */
  take(service: ServiceConfig, nowMs: number): ReadonlyMap<ResourceId, ProbeOutcome> {
    const kept = this.#kept.get(service.name);
    this.#kept.delete(service.name);
    // If the configuration was changed after these probes, the resources may have other scripts. So
    // the probes are not valid any more.
    if (kept?.service !== service) return new Map();
    const fresh = [...kept.looks].filter(([, {atMs}]) => nowMs - atMs <= countsMsMax);
    return new Map(fresh.map(([rid, {seen}]) => [rid, seen]));
  }

  /**
   * Removes the stored probes of a service. Call this when an action has changed the service. After
   * a stall of the daemon, call it without an argument to remove the probes of all services.
   */
  forget(service?: ServiceName): void {
    if (service === undefined) this.#kept.clear();
    else this.#kept.delete(service);
  }
}
