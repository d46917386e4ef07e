/**
 * An address comes before the other resources of its service, and goes after them. In between a
 * client would get errors, such as "Permission denied" from NFS. So its packets are dropped
 * meanwhile, and it sends them again. A hold that fails is logged, and fails no start or stop.
 */

import {
  heldAddresses,
  promotedPortOf,
  type HeldAddress,
} from '../../config/service/held-clients.ts';
import type {ResourceConfig} from '../../config/types.ts';
import {apart, settled} from '../../base/host/faults.ts';
import {filter} from '../../base/host/packet-filter.ts';
import type {RunnerOptions} from '../../failover/io/runner.ts';
import type {ActionPlan, Driver, DriverContext} from '../../failover/types.ts';
import {familyOf, resourceFamilies} from '../../base/common/families.ts';
import {holdsAny, type Hold} from '../../base/common/hold.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {parseAddress} from '../../base/common/ip-address.ts';
import type {Holds} from '../../base/os/parts/holds.ts';
import {system} from '../../base/os/system.ts';
import {Deadline} from '../../base/os/deadline.ts';
import {begun, restOf} from '../../drivers/kit/context.ts';
import {startRank} from '../../drivers/traits.ts';

interface HoldPorts {
  readonly holds: Holds | null;
  readonly filter: typeof filter;
  /** The kernel ends a hold after this time. It is renewed three times as often. */
  readonly lastsMs: number;
  /** No step waits longer for the packet filter, nor for more than a quarter of its timeout. */
  readonly waitMsMax: number;
}

const ofHost: HoldPorts = {holds: system.network.holds, filter, lastsMs: 15_000, waitMsMax: 3_000};
const shareRank = resourceFamilies.indexOf('share');
const holding = 'holding the clients back';

/** Adds the holds to the ports of a runner. A service without any gets no wait and no process. */
export function withHolds(options: RunnerOptions, changes: Partial<HoldPorts> = {}): RunnerOptions {
  const ports = {...ofHost, ...changes};
  const {holds} = ports;
  if (holds === null) return options;
  const holders = new Map<ServiceName, Holder>();
  const act =
    (driver: Driver, action: 'start' | 'stop'): Driver['start'] =>
    (resource, context) => {
      const {name, resources} = context.service;
      const all = heldAddresses(resources);
      if (all.length === 0) return driver[action](resource, context);
      const holder = holders.get(name) ?? new Holder(name, {...ports, holds}, options.driverFor);
      holders.set(name, holder);
      const databases = action === 'start' ? portsAwaitingPromotion(resource, resources) : [];
      const running = begun(context);
      return Deadline.in(context.deadlineMs / 4)
        .race(
          holder.before(
            resource,
            all.map((one) => ({...one, databases})),
            context,
          ),
        )
        .then(() => driver[action](resource, restOf(running)))
        .finally(() => holder.ended(resource));
    };
  return {
    ...options,
    driverFor(resource) {
      const driver = options.driverFor(resource);
      return {...driver, start: act(driver, 'start'), stop: act(driver, 'stop')};
    },
    onResult(plan, outcome) {
      const tell = (): void => options.onResult(plan, outcome);
      const holder = holders.get(plan.service);
      if (holder === undefined) tell();
      else holder.after(plan, outcome.kind === 'done', tell);
    },
  };
}

/** Returns the ports of the databases that are still standbys while `resource` is being started. */
function portsAwaitingPromotion(
  resource: ResourceConfig,
  resources: readonly ResourceConfig[],
): readonly number[] {
  const rest = resources.slice(resources.findIndex(({rid}) => rid === resource.rid));
  return rest.flatMap((one) => (one.disabled ? [] : (promotedPortOf(one) ?? [])));
}

/** The holds of one service. One call of the packet filter runs at a time. */
class Holder {
  readonly #name: ServiceName;
  readonly #ports: HoldPorts & {readonly holds: Holds};
  readonly #driverFor: RunnerOptions['driverFor'];
  #wanted: readonly HeldAddress[] = [];
  #context: DriverContext | null = null;
  #calls = Promise.resolve();
  /** Set while a result waits. Later results must not overtake it. */
  #told: Promise<void> | null = null;
  #changed = Promise.resolve();
  #callCount = 0;
  #renewal: NodeJS.Timeout | undefined;
  #ending: NodeJS.Timeout | undefined;
  /** Why the present hold has failed. It is said once. */
  #fault: string | null = null;

  constructor(
    name: ServiceName,
    ports: HoldPorts & {readonly holds: Holds},
    driverFor: RunnerOptions['driverFor'],
  ) {
    this.#name = name;
    this.#ports = ports;
    this.#driverFor = driverFor;
  }

  /**
   * Shares are not held while a later resource acts, because that may be one of their clients.
   * A service is whole without its optional resources, so these begin no hold, except a share.
   */
  before(
    resource: ResourceConfig,
    all: readonly HeldAddress[],
    context: DriverContext,
  ): Promise<void> {
    const isNeeded = !resource.optional || familyOf(resource.type) === 'share';
    const isLater = startRank(resource) > shareRank;
    const wanted = (isNeeded ? all : this.#wanted).map((one) =>
      isLater ? {...one, shares: []} : one,
    );
    this.#context = context;
    return this.#want(wanted.filter(holdsAny));
  }

  /** The clients of a database are let in as soon as its promotion has ended. */
  ended(resource: ResourceConfig): void {
    const port = promotedPortOf(resource);
    if (!this.#wanted.some(({databases}) => databases.some((one) => one === port))) return;
    const rest = this.#wanted.map((one) => ({
      ...one,
      databases: one.databases.filter((other) => other !== port),
    }));
    void this.#want(rest.filter(holdsAny));
  }

  /**
   * A start is reported when its clients are let in, so that those who are woken then can answer.
   * A stop that leaves the address may be half of a restart, so its hold stays a little longer.
   */
  after(plan: ActionPlan, isDone: boolean, tell: () => void): void {
    const stays = ({resource}: HeldAddress) => plan.steps.every(({rid}) => rid !== resource.rid);
    const release = (): void => void this.#want([]);
    if (plan.kind !== 'stop' || !this.#wanted.some(stays)) release();
    else this.#ending ??= setTimeout(release, this.#ports.lastsMs / 3).unref();
    const open = plan.kind === 'start' && isDone ? this.#changed : null;
    if (open === null && this.#told === null) return tell();
    const told = Promise.all([this.#told, open]).then(() => {
      if (this.#told === told) this.#told = null;
      return apart('reporting a result', tell);
    });
    this.#told = told;
  }

  /** A step waits only for a change, so a packet filter that hangs delays no further step. */
  #want(wanted: readonly HeldAddress[]): Promise<void> {
    clearTimeout(this.#ending);
    this.#ending = undefined;
    if (JSON.stringify(wanted) === JSON.stringify(this.#wanted)) return this.#changed;
    this.#wanted = wanted;
    clearInterval(this.#renewal);
    const renew = (): void => void (this.#callCount === 0 && this.#call());
    if (wanted.length > 0) this.#renewal = setInterval(renew, this.#ports.lastsMs / 3).unref();
    return (this.#changed = Deadline.in(this.#ports.waitMsMax).race(this.#call()));
  }

  #call(): Promise<void> {
    this.#callCount += 1;
    return (this.#calls = this.#calls.then(async () => {
      const what = this.#wanted.length > 0 ? 'are not held back' : 'may be held a little longer';
      const fault = await settled(holding, () => this.#apply(), String);
      this.#callCount -= 1;
      if (fault !== null && fault !== this.#fault) {
        apart(holding, () => this.#context?.log(`the clients ${what}: ${fault}`));
      }
      this.#fault = this.#wanted.length > 0 ? fault : null;
    }));
  }

  async #apply(): Promise<string | null> {
    const {holds, lastsMs, waitMsMax} = this.#ports;
    if (this.#wanted.length === 0) return this.#ports.filter(holds.release(this.#name));
    const all: Hold[] = [];
    for (const {resource, ...held} of this.#wanted) {
      const context = {...this.#context!, signal: AbortSignal.timeout(waitMsMax)};
      const killTarget = resource.address
        ? null
        : this.#driverFor(resource).killTarget?.(resource, context);
      const address =
        resource.address ?? parseAddress((await killTarget)?.addresses?.[0]?.address ?? '');
      if (address === null) return `${resource.name} has no address`;
      all.push({...held, address});
    }
    return this.#ports.filter(holds.hold(this.#name, all, lastsMs));
  }
}
