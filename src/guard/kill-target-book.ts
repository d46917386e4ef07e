/**
 * Keeps the guard's knowledge current: how to end each resource of the services that it holds. The
 * daemon and the simulator both use it.
 */

import {leasedResources, reachOf} from '../config/times/guard.ts';
import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import {traitsOf} from '../drivers/traits.ts';
import type {PlanProgress} from '../failover/types.ts';
import {canSuspend} from './suspension.ts';
import type {KillTargets, GuardOrder, GuardReport, Term} from './types.ts';
import {noKillTarget, type KillTarget} from '../base/common/kill-target.ts';
import type {ServiceName} from '../base/common/ids.ts';

export interface KillTargetsPorts {
  service(name: ServiceName): ServiceConfig | undefined;
  /** Asks the drivers. Null stands for one that gives no answer: its last one then stays. */
  ask(
    service: ServiceConfig,
    resources: readonly ResourceConfig[],
    done: (killTargets: readonly (KillTarget | null)[]) => void,
  ): void;
  /** `isMeasured` is false if the drivers were not asked. */
  changed(service: ServiceName, killTargets: KillTargets, isMeasured: boolean): void;
}

interface Entry {
  config: ServiceConfig;
  readonly killTargets: Map<string, KillTarget>;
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

export class KillTargetBook {
  readonly #ports: KillTargetsPorts;
  readonly #entries = new Map<ServiceName, Entry>();
  readonly #inherited = new Set<ServiceName>();
  #turn = 0;

  constructor(ports: KillTargetsPorts) {
    this.#ports = ports;
  }

  /**
   * The guard has kill targets on this service from the previous daemon, which are better than
   * none.
   */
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
      killTargets: new Map(),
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
      if (entry.killTargets.size > 0) this.#tell(entry, true);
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

  get mayChange(): boolean {
    return [...this.#entries.values()].some(isUnsettled);
  }

  /** Call it every `againMs` while something `mayChange`. */
  again(): void {
    const entries = [...this.#entries.values()].filter(isUnsettled);
    for (let count = 0; count < Math.min(againMax, entries.length); count += 1) {
      this.#turn = (this.#turn + 1) % entries.length;
      this.#measure(entries[this.#turn]!);
    }
  }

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
      this.#tell(entry, true);
    });
  }

  #tell(entry: Entry, isMeasured: boolean): void {
    const left = leasedResources(entry.config).filter(({rid}) => !entry.down.has(rid));
    const killTargets = Object.fromEntries(
      left.map(({rid}) => [rid, entry.killTargets.get(rid) ?? noKillTarget]),
    );
    const told = `${isMeasured} ${JSON.stringify(killTargets)}`;
    if (told === entry.told) return;
    entry.told = told;
    this.#ports.changed(entry.config.name, killTargets, isMeasured);
  }
}

/** What the engine must know of the kill targets of a service. */
export function reportOf(service: ServiceName, killTargets: KillTargets): GuardReport {
  const those = (test: (killTarget: KillTarget) => boolean) =>
    Object.keys(killTargets).filter((rid) => test(killTargets[rid]!));
  return {
    kind: 'kill-targets',
    service,
    loose: those(({isWhole}) => !isWhole),
    removed: those(({suspend, addresses = []}) => suspend === 'end' || addresses.length > 0),
    canSuspend: canSuspend(Object.values(killTargets)),
  };
}

function isUnsettled({config, killTargets, isStopping}: Entry): boolean {
  if (isStopping) return false;
  return leasedResources(config).some((one) => mayChange(one, killTargets.get(one.rid)));
}

function mayChange(resource: ResourceConfig, killTarget: KillTarget | undefined): boolean {
  const reach = reachOf(resource);
  // Processes that were not seen in a cgroup may be the next time, and can then be frozen.
  const isRough =
    killTarget?.suspend === undefined && killTarget?.processes?.some((set) => 'marks' in set);
  // A wrapper may become a client at any time.
  const isOpen = isRough === true || traitsOf(resource).mayHide === true;
  return reach === 'measured' || (reach === 'always' && (killTarget?.isWhole !== true || isOpen));
}
