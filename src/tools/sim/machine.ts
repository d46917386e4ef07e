/**
 * A simulated computer: its power, clock and saved state, and the resources that really run on it.
 * The daemon on it can be started and killed.
 */

import type {Chance} from '../../base/common/chance.ts';
import type {NodeName, ResourceId, ServiceName} from '../../base/common/ids.ts';
import {nodeLoad} from '../../base/common/node-load.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import {ByName, ByThing, type Holdings, type HoldingsPorts} from './holdings.ts';
import type {Resource} from './resource.ts';
import {StateDirectory} from './storage.ts';
import {SimWatchdog, type WatchdogKind} from './watchdog.ts';
import type {Copy} from './copies/copy.ts';

export interface MachineOptions extends HoldingsPorts {
  readonly node: NodeName;
  readonly isClone: boolean;
  /** True if the operator edits resources. */
  readonly knowsThings: boolean;
  readonly chance: Chance;
  /** The speed of the clock: 1.0005 is too fast by 500 ppm. */
  readonly rate: number;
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
  /** Its data, if a service has copies. */
  copy: Copy | null = null;
  load = nodeLoad({average: 0, memoryFree: 1, swapFree: 1});
  readonly watchdog: SimWatchdog;
  readonly holdings: Holdings;
  readonly #clock: VirtualClock;
  readonly #chance: Chance;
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
    this.holdings = options.knowsThings ? new ByThing(options) : new ByName(options);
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
    for (const resource of this.holdings.all) resource.powerOff();
  }

  resource(service: ServiceName, rid: ResourceId): Resource {
    return this.holdings.at(`${service}/${rid}`)!;
  }

  resourcesOf(service: ServiceName): readonly Resource[] {
    return this.holdings.of(service);
  }

  /** True if a promotable instance is down here, so that there is nothing to promote. */
  lacksInstance(service: ServiceName): boolean {
    return this.resourcesOf(service).some(({isInstance, up}) => isInstance && !up);
  }

  /** When a start script of the service last began here, apart from its standby instance. */
  lastStartMs(service: ServiceName): number {
    const own = this.resourcesOf(service).filter(({behaviour}) => !behaviour.isStandby);
    return Math.max(...own.map(({startedMs}) => startedMs));
  }

  /** True if any resource of the service runs here, apart from a mere standby. */
  isActive(service: ServiceName): boolean {
    return this.holdings.isActive(service);
  }
}
