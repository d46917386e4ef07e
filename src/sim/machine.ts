/**
 * A simulated computer: its power, clock and saved state, and the resources that really run on it.
 * The daemon on it can be started and killed.
 */

import type {ClusterConfig} from '../config/types.ts';
import type {Chance} from '../base/common/chance.ts';
import type {NodeName, ResourceId, ServiceName} from '../base/common/ids.ts';
import {nodeLoad} from '../base/common/node-load.ts';
import {primaryRid} from '../base/common/roles.ts';
import type {VirtualClock} from '../base/common/virtual-clock.ts';
import {Resource, type Behaviour} from './resource.ts';
import {StateDirectory} from './storage.ts';
import {SimWatchdog, type WatchdogKind} from './watchdog.ts';

export interface MachineOptions {
  readonly node: NodeName;
  readonly isClone: boolean;
  readonly config: ClusterConfig;
  /** The name that a service has in `config`. A renamed service keeps its resources. */
  readonly firstName: (service: ServiceName) => ServiceName;
  readonly clock: VirtualClock;
  readonly chance: Chance;
  /** The speed of the clock: 1.0005 is too fast by 500 ppm. */
  readonly rate: number;
  readonly behaviour: (service: ServiceName, index: number) => Behaviour;
  readonly onTruth: (service: ServiceName) => void;
  /** True if the watchdog stops when the machine is suspended. */
  readonly isVirtual: boolean;
  readonly watchdogKind: WatchdogKind;
  /** Called when the watchdog of the machine expires, because it was not fed. */
  readonly onExpire: () => void;
}

export class Machine {
  readonly node: NodeName;
  /** True for a copy of the node's machine. */
  readonly isClone: boolean;
  readonly storage: StateDirectory;
  /** The difference between the date of this machine and the correct date, ms. */
  dateOffMs = 0;
  /** True if the ping target answers this machine. */
  hasPing = true;
  /** True if the client-facing network interface has a carrier. */
  hasClients = true;
  load = nodeLoad({average: 0, memoryFree: 1, swapFree: 1});
  readonly watchdog: SimWatchdog;
  readonly #clock: VirtualClock;
  readonly #chance: Chance;
  readonly #firstName: (service: ServiceName) => ServiceName;
  readonly #resources = new Map<string, Resource>();
  readonly #services: ReadonlyMap<ServiceName, readonly Resource[]>;
  #rate: number;
  /**
   * The reference point for converting between simulated time and this machine's clock: the moment
   * of the last boot or change of clock speed. `#sinceMs` is that moment in simulated time, and
   * `#sinceLocalMs` is the same moment on the machine's clock.
   */
  #sinceMs = 0;
  #sinceLocalMs = 0;
  #bootCount = 0;
  #powered = false;

  constructor(options: MachineOptions) {
    const {node, config, clock, chance, rate} = options;
    this.node = node;
    this.isClone = options.isClone;
    this.#firstName = options.firstName;
    this.#rate = rate;
    this.#clock = clock;
    this.#chance = chance;
    this.watchdog = new SimWatchdog({
      clock,
      rate: () => this.#rate,
      isVirtual: options.isVirtual,
      kind: options.watchdogKind,
      onExpire: options.onExpire,
    });
    const mine = config.services.filter(({nodes}) => nodes.includes(node)).map(({name}) => name);
    this.storage = new StateDirectory(chance.fork(), clock, mine);
    const services = new Map<ServiceName, readonly Resource[]>();
    for (const {name, resources} of config.services) {
      const own = resources.map(({rid}, index) => {
        const behaviour = options.behaviour(name, index);
        const resource = new Resource(clock, behaviour, () => options.onTruth(name));
        this.#resources.set(`${name}/${rid}`, resource);
        return resource;
      });
      for (const {rid} of resources.filter(({part}) => part === 'instance')) {
        const instance = this.#resources.get(`${name}/${rid}`)!;
        this.#resources.get(`${name}/${primaryRid(rid)}`)!.promotes(instance);
      }
      services.set(name, own);
    }
    this.#services = services;
  }

  get powered(): boolean {
    return this.#powered;
  }

  get bootCount(): number {
    return this.#bootCount;
  }

  get bootId(): string {
    return `${this.node}${this.isClone ? '-clone' : ''}-boot-${this.#bootCount}`;
  }

  /** The monotonic clock since the last boot, ms. */
  localMs(): number {
    return this.#sinceLocalMs + (this.#clock.nowMs() - this.#sinceMs) * this.#rate;
  }

  /** Converts a time on the local clock to simulated time. */
  virtualMs(localMs: number): number {
    return this.#sinceMs + (localMs - this.#sinceLocalMs) / this.#rate;
  }

  get rate(): number {
    return this.#rate;
  }

  /** Changes the speed of the machine's clock from now on. */
  setRate(rate: number): void {
    this.#sinceLocalMs = this.localMs();
    this.#sinceMs = this.#clock.nowMs();
    this.#rate = rate;
  }

  nonce(): number {
    return this.#chance.nextUint32();
  }

  powerOn(): void {
    this.#powered = true;
    this.#bootCount += 1;
    this.#sinceMs = this.#clock.nowMs();
    this.#sinceLocalMs = 0;
  }

  powerOff(): void {
    this.#powered = false;
    this.watchdog.release();
    for (const resource of this.#resources.values()) resource.powerOff();
  }

  resource(service: ServiceName, rid: ResourceId): Resource {
    return this.#resources.get(`${this.#firstName(service)}/${rid}`)!;
  }

  resourcesOf(service: ServiceName): readonly Resource[] {
    return this.#services.get(this.#firstName(service)) ?? [];
  }

  /** True if a promotable instance is down here, so that there is nothing to promote. */
  lacksInstance(service: ServiceName): boolean {
    return this.resourcesOf(service).some(({isInstance, up}) => isInstance && !up);
  }

  /** When a start script of the service last began here, apart from its standby instance. */
  lastStartMs(service: ServiceName): number {
    const own = this.resourcesOf(service).filter(({isInstance}) => !isInstance);
    return Math.max(...own.map(({startedMs}) => startedMs));
  }

  /** True if any resource of the service runs here, apart from a mere standby. */
  isActive(service: ServiceName): boolean {
    return this.resourcesOf(service).some((resource) => resource.active && !resource.isInstance);
  }
}
