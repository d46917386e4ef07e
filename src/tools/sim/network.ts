/**
 * The links between the simulated machines. Each direction of each link can be cut, and can lose,
 * delay, reorder and duplicate packets. Some packets are recorded, so that a simulated attacker can
 * replay them.
 */

import type {Chance} from '../../base/common/chance.ts';
import type {LinkId, NodeName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';

export interface PathState {
  cut: boolean;
  lossPercent: number;
  duplicatePercent: number;
  delayMs: number;
  /** A random additional delay, so that packets can overtake each other. */
  jitterMs: number;
}

/** The machine that sent a packet. */
export interface Sender {
  readonly node: NodeName;
  /** True for a clone of the node. It shares the node's paths. */
  readonly isClone: boolean;
  /** See `Files.ports`. */
  readonly ports: number;
}

/** A packet as it was on the wire. */
export interface Packet {
  readonly link: LinkId;
  readonly from: Sender;
  readonly to: NodeName;
  readonly bytes: Uint8Array;
  readonly sentMs: number;
}

interface Route {
  readonly to: NodeName;
  readonly path: PathState;
  readonly chance: Chance;
}

/** The number of packets that an attacker records. */
const recordedMax = 256;
const lanDelayMs = 0.2;

export class Network {
  readonly #clock: VirtualClock;
  readonly #deliver: (packet: Packet) => void;
  /** The routes for each link and sender. They are cached, because every packet needs them. */
  readonly #routes = new Map<LinkId, Map<NodeName, readonly Route[]>>();
  readonly #recorded: Packet[] = [];
  #recordAt = 0;

  constructor(options: {
    readonly clock: VirtualClock;
    readonly chance: Chance;
    readonly links: readonly LinkId[];
    readonly nodes: readonly NodeName[];
    readonly deliver: (packet: Packet) => void;
  }) {
    this.#clock = options.clock;
    this.#deliver = options.deliver;
    for (const link of options.links) {
      const senders = new Map<NodeName, readonly Route[]>();
      this.#routes.set(link, senders);
      for (const from of options.nodes) {
        const others = options.nodes.filter((to) => to !== from);
        const routes = others.map((to) => ({to, path: goodPath(), chance: options.chance.fork()}));
        senders.set(from, routes);
      }
    }
  }

  path(link: LinkId, from: NodeName, to: NodeName): PathState {
    return this.#routesOf(link, from).find((route) => route.to === to)!.path;
  }

  /** Repairs all connections. */
  heal(): void {
    for (const senders of this.#routes.values()) {
      for (const {path} of [...senders.values()].flat()) Object.assign(path, goodPath());
    }
  }

  send(link: LinkId, from: Sender, bytes: Uint8Array): void {
    const sentMs = this.#clock.nowMs();
    for (const route of this.#routesOf(link, from.node)) {
      const packet = {link, from, to: route.to, bytes, sentMs};
      this.#recorded[this.#recordAt] = packet;
      this.#recordAt = (this.#recordAt + 1) % recordedMax;
      this.#travel(packet, route);
    }
  }

  /** A recorded packet. Null if none was sent yet. */
  recorded(chance: Chance): Packet | null {
    return this.#recorded.length === 0 ? null : chance.pick(this.#recorded);
  }

  #routesOf(link: LinkId, from: NodeName): readonly Route[] {
    return this.#routes.get(link)!.get(from)!;
  }

  #travel(packet: Packet, route: Route): void {
    const {path, chance} = route;
    if (path.cut) return;
    if (path.lossPercent > 0 && chance.percent(path.lossPercent)) return;
    this.#arrive(packet, route);
    if (path.duplicatePercent > 0 && chance.percent(path.duplicatePercent)) {
      this.#arrive(packet, route);
    }
  }

  #arrive(packet: Packet, {path, chance}: Route): void {
    const jitterMs = path.jitterMs > 0 ? chance.between(0, path.jitterMs) : 0;
    const dueMs = packet.sentMs + path.delayMs + jitterMs;
    this.#clock.at(dueMs, () => this.#deliver(packet));
  }
}

function goodPath(): PathState {
  return {cut: false, lossPercent: 0, duplicatePercent: 0, delayMs: lanDelayMs, jitterMs: 0};
}
