/**
 * During a drill, asks the daemon of each node which services run there. If a daemon does not
 * answer, its services count as running until the deadline that its guard had for them.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {performance} from 'node:perf_hooks';
import {setTimeout as sleep} from 'node:timers/promises';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {Tally, type Tallied} from '../sim/tally.ts';
import type {ServiceView} from '../../state/view-services.ts';

export interface PollerPorts {
  /** Asks the daemon of a node for its status. Returns null if the daemon does not answer. */
  readonly look: (node: NodeName) => Promise<DaemonView | null>;
  readonly onChange: (service: ServiceName, nodes: readonly NodeName[]) => void;
}

/**
 * Interval between two checks of a node, in ms. This is also the precision of the reported times.
 */
const lookMs = 200;

export class Poller {
  readonly #ports: PollerPorts;
  readonly #services: readonly ServiceName[];
  readonly #clones: ReadonlyMap<ServiceName, ServiceView>;
  /** The services that each node runs, and when its guard ends them if the node stays silent. */
  readonly #runs = new Map<NodeName, ReadonlyMap<ServiceName, number>>();
  readonly #silent = new Set<NodeName>();
  /**
   * Maps each node to the peers that it currently reports as alive. `#aliveBefore` is a copy from
   * before the fault.
   */
  readonly #alive = new Map<NodeName, ReadonlySet<NodeName>>();
  #aliveBefore: ReadonlyMap<NodeName, ReadonlySet<NodeName>> = new Map();
  readonly #tally = new Tally();
  /**
   * The node whose power or kernel is ended, or null. Once this node is silent,
   * its services count as stopped.
   */
  readonly #dark: NodeName | null;
  /**
   * What the others have said while that node is being asked. If it does not answer, it was gone
   * before all that.
   */
  #behind: (readonly [NodeName, DaemonView | null, number])[] | null = null;
  #isOver = false;
  #calmSinceMs = Infinity;

  constructor(
    about: {
      readonly services: readonly ServiceName[];
      readonly clones?: readonly ServiceView[];
      readonly dark: NodeName | null;
    },
    ports: PollerPorts,
  ) {
    this.#services = about.services;
    this.#clones = new Map(about.clones?.map((one) => [one.name, one]));
    this.#dark = about.dark;
    this.#ports = ports;
  }

  /** Resolves after the first check of every node. The checks go on until `end`. */
  async begin(nodes: readonly NodeName[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#look(node)));
    this.#aliveBefore = new Map(this.#alive);
    for (const service of this.#services) {
      const {flex} = this.#clones.get(service) ?? {};
      const limits = flex && {min: flex.min, max: flex.max, target: flex.target};
      this.#tally.begin(service, this.#nodesOf(service), performance.now(), limits);
    }
    for (const node of nodes) void this.#follow(node);
  }

  isSilent(node: NodeName): boolean {
    return this.#silent.has(node);
  }

  /**
   * How long the cluster has been stable, in ms. It is stable if every node answers, the nodes see
   * each other as before the fault, and every service has its number of nodes.
   */
  calmMs(): number {
    return Math.max(0, performance.now() - this.#calmSinceMs);
  }

  end(): readonly Tallied[] {
    this.#isOver = true;
    return this.#tally.end(performance.now());
  }

  async #follow(node: NodeName): Promise<void> {
    while (!this.#isOver) {
      await sleep(lookMs);
      await this.#look(node);
    }
  }

  async #look(node: NodeName): Promise<void> {
    const askedMs = performance.now();
    const looking = this.#ports.look(node);
    const isAwaited = node === this.#dark && !this.#silent.has(node);
    if (isAwaited) this.#behind = [];
    const view = await looking;
    if (this.#isOver) return;
    const atMs = isAwaited && view === null ? askedMs : performance.now();
    if (!isAwaited && this.#behind !== null) return void this.#behind.push([node, view, atMs]);
    const behind = this.#behind ?? [];
    this.#behind = null;
    const seen = [[node, view, atMs] as const, ...behind];
    for (const one of seen.toSorted((left, right) => left[2] - right[2])) this.#note(...one);
  }

  #note(node: NodeName, view: DaemonView | null, atMs: number): void {
    if (view === null) this.#silent.add(node);
    else this.#silent.delete(node);
    if (view !== null) {
      this.#runs.set(node, runningOn(node, view));
      this.#alive.set(node, aliveBy(view));
      // A fenced node can no longer report that its services have ended.
      for (const {name, state, fence} of view.nodes) {
        if (state === 'dead' && fence?.state === 'confirmed') this.#runs.set(name, new Map());
      }
    } else if (node === this.#dark) this.#runs.set(node, new Map());
    for (const service of this.#services) this.#turn(service, atMs);
    if (!this.#isCalm()) this.#calmSinceMs = Infinity;
    else if (this.#calmSinceMs === Infinity) this.#calmSinceMs = atMs;
  }

  #turn(service: ServiceName, atMs: number): void {
    const nodes = this.#nodesOf(service);
    if (this.#tally.turn(service, nodes, atMs)) this.#ports.onChange(service, nodes);
  }

  #isCalm(): boolean {
    const isHeard = [...this.#silent].every((node) => node === this.#dark);
    const isWhole = [...this.#aliveBefore].every(([node, before]) => this.#isWhole(node, before));
    return isHeard && isWhole && this.#services.every((service) => this.#hasNumber(service));
  }

  #hasNumber(service: ServiceName): boolean {
    const {flex, nodes = []} = this.#clones.get(service) ?? {};
    const left = nodes.filter((node) => node !== this.#dark).length;
    return this.#nodesOf(service).length === (flex === undefined ? 1 : Math.min(flex.up, left));
  }

  /**
   * True if the node again hears every peer that it heard before the fault. The drill waits for
   * this, because the next drill would be refused while links are still recovering.
   */
  #isWhole(node: NodeName, before: ReadonlySet<NodeName>): boolean {
    if (node === this.#dark) return true;
    return [...before].every((peer) => peer === this.#dark || this.#alive.get(node)?.has(peer));
  }

  #nodesOf(service: ServiceName): readonly NodeName[] {
    const nowMs = performance.now();
    return [...this.#runs]
      .filter(([, services]) => (services.get(service) ?? -Infinity) > nowMs)
      .map(([node]) => node)
      .sort();
  }
}

function aliveBy(view: DaemonView): ReadonlySet<NodeName> {
  return new Set(view.nodes.filter(({state}) => state === 'alive').map(({name}) => name));
}

function runningOn(node: NodeName, view: DaemonView): ReadonlyMap<ServiceName, number> {
  const nowMs = performance.now();
  return new Map(
    view.services.flatMap(({name, serviceClass, instances}) => {
      const {state, local} = instances.find((one) => one.node === node) ?? {};
      if (state !== 'STARTED' && state !== 'FROZEN_START') return [];
      const isEnded = view.guard?.state === 'holding' && serviceClass !== 'address';
      return [[name, nowMs + ((isEnded ? local?.hold?.leftMs : undefined) ?? Infinity)] as const];
    }),
  );
}
