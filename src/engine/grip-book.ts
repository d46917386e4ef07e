/**
 * Keeps the guard's knowledge current: how to end each resource of the services that it holds. The
 * daemon and the simulator both use it.
 */

import {leasedResources, reachOf} from '../config/check/guard.ts';
import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import type {PlanProgress} from '../failover/types.ts';
import {canSuspend} from '../guard/suspension.ts';
import type {Grips, GuardOrder, GuardReport, Term} from '../guard/types.ts';
import {noGrip, type Grip} from '../base/common/grip.ts';
import type {ServiceName} from '../base/common/ids.ts';

export interface GripsPorts {
  service(name: ServiceName): ServiceConfig | undefined;
  /** Asks the drivers. Null stands for one that gives no answer: its last one then stays. */
  ask(
    service: ServiceConfig,
    resources: readonly ResourceConfig[],
    done: (grips: readonly (Grip | null)[]) => void,
  ): void;
  /** `isMeasured` is false if the drivers were not asked. */
  changed(service: ServiceName, grips: Grips, isMeasured: boolean): void;
}

interface Entry {
  config: ServiceConfig;
  readonly grips: Map<string, Grip>;
  /** The resources whose stop was confirmed. */
  readonly down: Set<string>;
  /** A stop empties the cgroups, which would look as if they had never held the service. */
  isStopping: boolean;
  /** Counts the measurements, so that only the last one that began is used. */
  round: number;
  told: string;
}

/** Whether a resource has processes can change without any action, so some are asked in turn. */
export const againMs = 2_000;
const againMax = 32;

export class GripBook {
  readonly #ports: GripsPorts;
  readonly #entries = new Map<ServiceName, Entry>();
  readonly #inherited = new Set<ServiceName>();
  #turn = 0;

  constructor(ports: GripsPorts) {
    this.#ports = ports;
  }

  /** The guard has grips on this service from the previous daemon, which are better than none. */
  inherit(name: ServiceName): void {
    this.#inherited.add(name);
  }

  /** Call it before the guard gets the order. Returns the services that are not held any more. */
  follow({terms, released}: GuardOrder): readonly ServiceName[] {
    for (const term of terms) for (const name of term.services) this.#hold(name, term);
    const held = new Set(terms.flatMap(({services}) => services));
    const named = released === 'others' ? [...this.#entries.keys()] : released;
    return named.filter((name) => !held.has(name) && this.#entries.delete(name));
  }

  #hold(name: ServiceName, {isStopping}: Term): void {
    const isKnown = this.#inherited.delete(name);
    const config = this.#ports.service(name);
    const known = this.#entries.get(name);
    if (config === undefined) return;
    const entry = known ?? {
      config,
      grips: new Map(),
      down: new Set(),
      round: 0,
      told: '',
      isStopping,
    };
    entry.isStopping = isStopping;
    if (known?.config === config) return;
    entry.config = config;
    entry.told = '';
    this.#entries.set(name, entry);
    if (known === undefined && !isKnown) this.#tell(entry, false);
    this.#measure(entry);
  }

  /** Tells everything again, for a new guard. */
  repeat(): void {
    for (const entry of this.#entries.values()) {
      entry.told = '';
      if (entry.grips.size > 0) this.#tell(entry, true);
    }
  }

  step({service, rid, action, phase}: PlanProgress): void {
    const entry = this.#entries.get(service);
    if (entry === undefined || phase === 'settling') return;
    if (action === 'start' && phase !== 'begin') this.#measure(entry);
    else if (action === 'start' ? entry.down.delete(rid) : phase === 'done') {
      if (action !== 'start') entry.down.add(rid);
      this.#tell(entry, false);
    }
  }

  /** Call it every `againMs`. */
  again(): void {
    const entries = [...this.#entries.values()].filter(
      ({config, grips, isStopping}) =>
        !isStopping && leasedResources(config).some((one) => mayChange(one, grips.get(one.rid))),
    );
    for (let count = 0; count < Math.min(againMax, entries.length); count += 1) {
      this.#turn = (this.#turn + 1) % entries.length;
      this.#measure(entries[this.#turn]!);
    }
  }

  #measure(entry: Entry): void {
    const {config} = entry;
    const round = (entry.round += 1);
    const resources = leasedResources(config);
    this.#ports.ask(config, resources, (grips) => {
      if (entry.round !== round || this.#entries.get(config.name) !== entry) return;
      for (const [index, {rid}] of resources.entries()) {
        const grip = grips[index] ?? null;
        const isKept = entry.isStopping && entry.grips.has(rid);
        if (grip !== null && !isKept) entry.grips.set(rid, grip);
      }
      this.#tell(entry, true);
    });
  }

  #tell(entry: Entry, isMeasured: boolean): void {
    const left = leasedResources(entry.config).filter(({rid}) => !entry.down.has(rid));
    const grips = Object.fromEntries(left.map(({rid}) => [rid, entry.grips.get(rid) ?? noGrip]));
    const told = `${isMeasured} ${JSON.stringify(grips)}`;
    if (told === entry.told) return;
    entry.told = told;
    this.#ports.changed(entry.config.name, grips, isMeasured);
  }
}

/** What the engine must know of the grips on a service. */
export function reportOf(service: ServiceName, grips: Grips): GuardReport {
  const those = (test: (grip: Grip) => boolean) =>
    Object.keys(grips).filter((rid) => test(grips[rid]!));
  return {
    kind: 'grips',
    service,
    loose: those(({isWhole}) => !isWhole),
    removed: those(({suspend, addresses = []}) => suspend === 'end' || addresses.length > 0),
    canSuspend: canSuspend(Object.values(grips)),
  };
}

function mayChange(resource: ResourceConfig, grip: Grip | undefined): boolean {
  const reach = reachOf(resource);
  // Processes that were not seen in a cgroup may be the next time, and can then be frozen.
  const isRough = grip?.suspend === undefined && grip?.processes?.some((set) => 'marks' in set);
  return (
    reach === 'measured' || (reach === 'always' && (grip?.isWhole !== true || isRough === true))
  );
}
