/** Keeps the guard's knowledge current: how to end each resource of the services that it holds. */

import {leasedResources, reachOf} from '../../config/guard.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {askDriver} from '../../failover/io/runner.ts';
import type {Driver, PlanProgress} from '../../failover/types.ts';
import type {Grips, Term} from '../../guard/types.ts';
import {noGrip, type Grip} from '../../kernel/grip.ts';
import type {ServiceName} from '../../kernel/ids.ts';

export interface GripsPorts {
  service(name: ServiceName): {readonly config: ServiceConfig; readonly epoch: number} | undefined;
  driverFor(resource: ResourceConfig): Driver;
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

const askMsMax = 5_000;
/** Whether a resource has processes can change without any action, so some are asked in turn. */
const againMs = 2_000;
const againMax = 32;

export class GripBook {
  readonly #ports: GripsPorts;
  readonly #entries = new Map<ServiceName, Entry>();
  readonly #timer = setInterval(() => this.#again(), againMs).unref();
  #turn = 0;

  constructor(ports: GripsPorts) {
    this.#ports = ports;
  }

  /** `isKnown`: the guard has grips from the previous daemon, which are better than none. */
  hold(name: ServiceName, {isStopping}: Pick<Term, 'isStopping'>, isKnown: boolean): void {
    const config = this.#ports.service(name)?.config;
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
    void this.#measure(entry);
  }

  release(name: ServiceName): void {
    this.#entries.delete(name);
  }

  get names(): readonly ServiceName[] {
    return [...this.#entries.keys()];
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
    if (action === 'start' && phase !== 'begin') void this.#measure(entry);
    else if (action === 'start' ? entry.down.delete(rid) : phase === 'done') {
      if (action !== 'start') entry.down.add(rid);
      this.#tell(entry, false);
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #again(): void {
    const entries = [...this.#entries.values()].filter(
      ({config, grips, isStopping}) =>
        !isStopping && leasedResources(config).some((one) => mayChange(one, grips.get(one.rid))),
    );
    for (let count = 0; count < Math.min(againMax, entries.length); count += 1) {
      this.#turn = (this.#turn + 1) % entries.length;
      void this.#measure(entries[this.#turn]!);
    }
  }

  async #measure(entry: Entry): Promise<void> {
    const {config} = entry;
    const round = (entry.round += 1);
    const resources = leasedResources(config);
    const grips = await Promise.all(resources.map((one) => this.#ask(config, one)));
    if (entry.round !== round || this.#entries.get(config.name) !== entry) return;
    for (const [index, {rid}] of resources.entries()) {
      const grip = grips[index] ?? null;
      if (grip !== null && !(entry.isStopping && entry.grips.has(rid))) entry.grips.set(rid, grip);
    }
    this.#tell(entry, true);
  }

  /** Null if the driver gives no answer. Its last one then stays. */
  #ask(service: ServiceConfig, resource: ResourceConfig): Promise<Grip | null> {
    const epoch = this.#ports.service(service.name)?.epoch ?? 0;
    const context = {service, epoch, deadlineMs: askMsMax, log: () => undefined};
    const ask = async (signal: AbortSignal): Promise<Grip | null> =>
      (await this.#ports.driverFor(resource).grip?.(resource, {...context, signal})) ?? noGrip;
    return askDriver(ask, askMsMax, () => null);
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

function mayChange(resource: ResourceConfig, grip: Grip | undefined): boolean {
  const reach = reachOf(resource);
  return reach === 'measured' || (reach === 'always' && grip?.isWhole !== true);
}
