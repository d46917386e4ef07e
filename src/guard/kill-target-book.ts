/**
 * Keeps the guard's kill targets up to date. The guard is the process that suspends or kills a
 * service when the node's lease expires, and a kill target tells it how to do that for one
 * resource, for example which cgroup to kill. This file asks the resource drivers for these
 * targets, which it calls measuring, and passes on each change. The daemon and the simulator both
 * use it.
 *
 * A kill target is complete (`isWhole`) if applying it leaves nothing of the resource running.
 */

import {leasedResources, reachOf} from '../config/times/guard.ts';
import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import {traitsOf} from '../drivers/traits.ts';
import type {PlanProgress} from '../failover/types.ts';
import {canSuspend} from './suspension.ts';
import type {KillTargets, DeadlineMessage, GuardReport, ServiceDeadline} from './types.ts';
import {noKillTarget, type KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';

export interface KillTargetsPorts {
  service(name: ServiceName): ServiceConfig | undefined;
  /**
   * Asks the drivers for the kill targets of `resources`. A driver that gives no answer yields
   * null, and its previous target is then kept.
   */
  ask(
    service: ServiceConfig,
    resources: readonly ResourceConfig[],
    done: (killTargets: readonly (KillTarget | null)[]) => void,
  ): void;
  /**
   * Called with a service's new kill targets. `isMeasured` is false if the drivers were not asked.
   */
  changed(service: ServiceName, killTargets: KillTargets, isMeasured: boolean): void;
}

interface Entry {
  config: ServiceConfig;
  readonly killTargets: Map<string, KillTarget>;
  /** The resources whose stop was confirmed. */
  readonly down: Set<string>;
  /**
   * True while the service is stopping. The known targets are then kept, because the stop empties
   * the cgroups, which would look as if they had never contained the service.
   */
  isStopping: boolean;
  /** Counts the measurements, so that only the result of the most recently started one is used. */
  round: number;
  /** What was last passed to `changed`, as text, so that it is not sent twice. */
  publishedText: string;
}

/**
 * A resource can gain or lose processes without any action of the daemon. So every `remeasureMs`,
 * up to `remeasuredMax` services are measured again, in rotation.
 */
export const remeasureMs = 2_000;
const remeasuredMax = 32;

/** Holds the kill targets of every service that has a deadline. */
export class KillTargetBook {
  readonly #ports: KillTargetsPorts;
  readonly #entries = new Map<ServiceName, Entry>();
  readonly #inherited = new Set<ServiceName>();
  #rotationIndex = 0;

  constructor(ports: KillTargetsPorts) {
    this.#ports = ports;
  }

  /**
   * Notes that the guard still has the previous daemon's kill targets for this service. They stay
   * in use until the first measurement, because they are better than none.
   */
  inherit(name: ServiceName): void {
    this.#inherited.add(name);
  }

  /**
   * Tracks the services to which a deadline message gives a deadline (`terms`), and stops tracking
   * those that it releases, which are returned. The value `others` releases every service that
   * `terms` does not name. Call this before the guard receives the deadline message.
   */
  trackOrder({terms, released}: DeadlineMessage): readonly ServiceName[] {
    for (const term of terms) for (const name of term.services) this.#track(name, term);
    const held = new Set(terms.flatMap(({services}) => services));
    const named = released === 'others' ? [...this.#entries.keys()] : released;
    return named.filter((name) => !held.has(name) && this.#entries.delete(name));
  }

  /**
   * Begins or continues to track a service, and measures it if it is new or its configuration has
   * changed. Until then, a new service gets empty targets, unless the guard has inherited some.
   */
  #track(name: ServiceName, {isStopping}: ServiceDeadline): void {
    const isInherited = this.#inherited.delete(name);
    const config = this.#ports.service(name);
    const known = this.#entries.get(name);
    if (config === undefined) return;
    const entry = known ?? {
      config,
      killTargets: new Map(),
      down: new Set(),
      round: 0,
      publishedText: '',
      isStopping,
    };
    entry.isStopping = isStopping;
    if (known?.config === config) return;
    entry.config = config;
    entry.publishedText = '';
    this.#entries.set(name, entry);
    if (known === undefined && !isInherited) this.#publish(entry, false);
    this.#measure(entry);
  }

  /** Sends all kill targets again, for a new guard. */
  resendAll(): void {
    for (const entry of this.#entries.values()) {
      entry.publishedText = '';
      if (entry.killTargets.size > 0) this.#publish(entry, true);
    }
  }

  /** Updates the kill targets when a resource is being started or has been stopped. */
  step({service, rid, action, phase}: PlanProgress): void {
    const entry = this.#entries.get(service);
    if (entry === undefined || phase === 'settling' || phase === 'working') return;
    if (action === 'start' && phase === 'begin') {
      // A resource that was stopped needs its kill target again.
      if (entry.down.delete(rid)) this.#publish(entry, false);
    } else if (action === 'start') {
      // The start has ended, so the resource may have new processes.
      this.#measure(entry);
    } else if (phase === 'done') {
      // The resource has stopped, so there is nothing left to kill.
      entry.down.add(rid);
      this.#publish(entry, false);
    }
  }

  /** True if any kill target may change without an action of the daemon. */
  get mayChange(): boolean {
    return [...this.#entries.values()].some(hasChangeableTarget);
  }

  /** Measures the next services again. Call this every `remeasureMs` while `mayChange` is true. */
  measureNext(): void {
    const entries = [...this.#entries.values()].filter(hasChangeableTarget);
    for (let count = 0; count < Math.min(remeasuredMax, entries.length); count += 1) {
      this.#rotationIndex = (this.#rotationIndex + 1) % entries.length;
      this.#measure(entries[this.#rotationIndex]!);
    }
  }

  /** Asks the drivers for the service's kill targets, and publishes them when they arrive. */
  #measure(entry: Entry): void {
    const {config} = entry;
    const round = (entry.round += 1);
    const resources = leasedResources(config);
    this.#ports.ask(config, resources, (killTargets) => {
      if (entry.round !== round || this.#entries.get(config.name) !== entry) return;
      for (const [index, {rid}] of resources.entries()) {
        const killTarget = killTargets[index] ?? null;
        const isKept = entry.isStopping && entry.killTargets.has(rid);
        if (killTarget !== null && !isKept) entry.killTargets.set(rid, killTarget);
      }
      this.#publish(entry, true);
    });
  }

  /** Passes the targets of the resources that have not stopped to `changed`, if they differ. */
  #publish(entry: Entry, isMeasured: boolean): void {
    const left = leasedResources(entry.config).filter(({rid}) => !entry.down.has(rid));
    const killTargets = Object.fromEntries(
      left.map(({rid}) => [rid, entry.killTargets.get(rid) ?? noKillTarget]),
    );
    const text = `${isMeasured} ${JSON.stringify(killTargets)}`;
    if (text === entry.publishedText) return;
    entry.publishedText = text;
    this.#ports.changed(entry.config.name, killTargets, isMeasured);
  }
}

/**
 * Summarizes for the engine which resources the guard cannot stop completely, which ones a
 * suspension removes, and whether the service can be suspended.
 */
export function reportOf(service: ServiceName, killTargets: KillTargets): GuardReport {
  const resourcesWhere = (test: (killTarget: KillTarget) => boolean) =>
    Object.keys(killTargets).filter((rid) => test(killTargets[rid]!));
  return {
    kind: 'kill-targets',
    service,
    loose: resourcesWhere(({isWhole}) => !isWhole),
    removed: resourcesWhere(
      ({suspend, addresses = []}) => suspend === 'end' || addresses.length > 0,
    ),
    canSuspend: canSuspend(Object.values(killTargets)),
  };
}

/** Returns true if the service is not stopping, and one of its targets may change by itself. */
function hasChangeableTarget({config, killTargets, isStopping}: Entry): boolean {
  if (isStopping) return false;
  return leasedResources(config).some((one) => mayChange(one, killTargets.get(one.rid)));
}

/** Returns true if the resource's kill target may change without an action of the daemon. */
function mayChange(resource: ResourceConfig, killTarget: KillTarget | undefined): boolean {
  // `reach` says whether the guard can `always` stop this type of resource, or whether that must be
  // `measured` on the running resource.
  const reach = reachOf(resource);
  // Processes that are only known by their environment (`marks`) may be found in a cgroup next
  // time, and could then be paused.
  const lacksCgroup =
    killTarget?.suspend === undefined && killTarget?.processes?.some((set) => 'marks' in set);
  // A wrapper program may at any time turn into a mere client of a server that runs elsewhere.
  const mayBeOutdated = lacksCgroup === true || traitsOf(resource).mayHide === true;
  return (
    reach === 'measured' || (reach === 'always' && (killTarget?.isWhole !== true || mayBeOutdated))
  );
}
