/**
 * The copies of one service, and a client that writes wherever one is promoted. A write reaches
 * the other copies a step later, and is acknowledged after one more. Nothing here asks a daemon: a
 * writer confirms by its settings, so whether these are safe is up to the engine.
 */

import {allOf, implies, type Quorum} from '../../base/common/copy-record.ts';
import {nodeName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Action} from './actions.ts';
import type {DaemonEvent, Observer} from './observer.ts';
import type {Machine} from './machine.ts';
import type {ClusterShape} from './shape.ts';
import {Copy, type CopyAction, type Moment} from './copies/copy.ts';
import {commonOf, lackOf, upTo, type Point} from './copies/history.ts';
import type {CopyKind} from './copies/kinds.ts';
import {Mirror, type MirrorPorts} from './mirror.ts';

/** What the replication needs of the world. */
interface Cluster extends MirrorPorts {
  readonly clock: VirtualClock;
  readonly shape: ClusterShape;
  readonly firstConfig: ClusterConfig;
  machine(node: NodeName): Machine;
  connects(left: NodeName, right: NodeName): boolean;
  apply(action: Action): void;
}

export interface Client {
  onPromoted(copy: Copy): void;
  /** The writer has confirmed its writes up to this one, and that is more than before. */
  onConfirmed(copy: Copy, point: Point): void;
}

const stepMs = 200;
/** So many writes wait for their confirmation at most. */
const waitingMax = 3;
/** How many writes a copy receives in a step. A slow one falls behind unless it is awaited. */
const writesPerStep = {ok: 25, slow: 1, cut: 0} as const;
const slowSteps = 4;
const wakingSteps = 3;
/** A mirror repeats its question each second. */
const askSteps = 5;
/** After this time without power, the writes of an agent count without the node. */
const awayMs = 15_000;

export class Replication implements Observer {
  readonly service: ServiceName;
  readonly copies: readonly Copy[];
  client: Client | null = null;
  readonly #world: Cluster;
  readonly #writers = new Set<Copy>();
  readonly #mirror: Mirror;
  /** When each node has lost its power, while it has none. */
  readonly #offMs = new Map<NodeName, number>();
  /** The nodes whose whole machine is paused. */
  readonly #paused = new Set<NodeName>();
  #traps: (CopyAction & {readonly verb: 'crash-after'})[] = [];
  #repairs = 0;
  #lines = 0;
  #steps = 0;

  /** Null unless a service of the world has copies. */
  static of(world: Cluster): Replication | null {
    const index = world.shape.services.findIndex(({copies}) => copies !== undefined);
    if (index < 0) return null;
    const {name} = world.firstConfig.services[index]!;
    return new Replication(world, name, world.shape.services[index]!.copies!);
  }

  constructor(world: Cluster, service: ServiceName, kind: CopyKind) {
    this.#world = world;
    this.service = service;
    this.#mirror = new Mirror(world, service);
    this.copies = world.nodes.map((node) => {
      const machine = world.machine(node);
      const resources = machine.resourcesOf(service);
      const copy: Copy = new Copy({
        kind,
        node,
        writer: resources.at(-1)!,
        instance: resources.find(({isInstance}) => isInstance) ?? null,
        isRunning: () => machine.powered && !this.#paused.has(node),
        reached: () => this.copies.filter((other) => this.connects(copy, other)),
        onAwait: (before) => this.#onAwait(copy, before),
      });
      return (machine.copy = copy);
    });
    this.#step();
  }

  connects(one: Copy, other: Copy): boolean {
    if (one === other || one.supply === 'cut' || other.supply === 'cut') return false;
    return one.answers && other.answers && this.#world.connects(one.node, other.node);
  }

  onAction(_atMs: number, action: Action): void {
    if (action.verb === 'crash-after') this.#traps.push(action);
    if (action.verb === 'copy') this.#copyOn(nodeName(action.node)).supply = action.mode;
    if (action.verb === 'suspend') this.#paused.add(nodeName(action.node));
    if (action.verb === 'wake') this.#wake(nodeName(action.node));
    if (action.verb !== 'repair-all') return;
    for (const node of this.#paused) this.#wake(node);
    this.#traps = [];
    this.#repairs += 1;
    for (const copy of this.copies) copy.supply = 'ok';
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    if (event === 'power-off') this.#offMs.set(node, atMs);
    if (event === 'power-on') this.#offMs.delete(node);
    if (event === 'power-on') this.#paused.delete(node);
  }

  onReply(_node: NodeName, id: number, exit: number): void {
    this.#mirror.onReply(id, exit);
  }

  onTruth(node: NodeName): void {
    const copy = this.#copyOn(node);
    if (copy.isPromoted === this.#writers.has(copy)) return;
    copy.acked.clear();
    copy.streams.clear();
    if (this.#writers.delete(copy)) return this.#spring('demoted', copy);
    this.#lines += 1;
    copy.head = {line: {number: this.#lines, writer: node, fork: copy.head}, at: copy.head.at};
    copy.confirmed = copy.head.at;
    this.#writers.add(copy);
    this.client?.onPromoted(copy);
    this.#write(copy);
    this.#spring('promoted', copy);
  }

  #copyOn(node: NodeName): Copy {
    return this.copies.find((one) => one.node === node)!;
  }

  /**
   * Lets the database of a machine that wakes up run before its guard and its daemon do, for long
   * enough to connect to a standby, send it a write and receive the acknowledgement.
   */
  #wake(node: NodeName): void {
    if (!this.#paused.delete(node)) return;
    for (let step = 0; step < wakingSteps; step += 1) this.#exchange();
  }

  #onAwait(copy: Copy, before: Quorum): void {
    if (!this.#writers.has(copy)) return;
    this.#write(copy);
    this.#spring(implies(copy.awaited, before) ? 'stronger' : 'weaker', copy);
  }

  #spring(moment: Moment, writer: Copy): void {
    const trap = this.#traps.find((one) => one.moment === moment);
    if (trap === undefined) return;
    this.#traps = this.#traps.filter((one) => one !== trap);
    const {clock} = this.#world;
    const repairs = this.#repairs;
    clock.at(clock.nowMs() + trap.ms, () => {
      const node = trap.node === '*' ? writer.node : trap.node;
      if (repairs === this.#repairs) this.#world.apply({verb: 'crash', node});
    });
  }

  #step(): void {
    const {clock} = this.#world;
    this.#exchange();
    clock.at(clock.nowMs() + stepMs, () => this.#step());
  }

  #exchange(): void {
    this.#steps += 1;
    for (const writer of this.#writers) {
      for (const copy of this.copies) this.#replicate(writer, copy);
      if (writer.kind === 'agent') writer.await(allOf(this.#present(writer)));
      if (writer.kind === 'mirror' && this.#steps % askSteps === 0) this.#mirror.tend(writer);
      this.#write(writer);
    }
  }

  /** An agent waits for nobody. Its writes count as confirmed only once these nodes have them. */
  #present(writer: Copy): readonly NodeName[] {
    const sinceMs = this.#world.clock.nowMs() - awayMs;
    return this.#world.nodes.filter(
      (node) =>
        writer.streams.has(node) ||
        (writer.awaited.copies.includes(node) && (this.#offMs.get(node) ?? Infinity) > sinceMs),
    );
  }

  #write(writer: Copy): void {
    if (!writer.answers) return;
    const before = writer.confirmed;
    const {line, at} = writer.head;
    if (at - Math.max(before, writer.confirmable) < waitingMax) writer.head = {line, at: at + 1};
    const {confirmable} = writer;
    if (confirmable <= before) return;
    writer.confirmed = confirmable;
    this.client?.onConfirmed(writer, upTo(writer.head, confirmable));
  }

  #replicate(writer: Copy, copy: Copy): void {
    const follows =
      copy.kind === 'script' || copy.kind === 'mirror' || copy.follows === writer.node;
    const wasStreaming = writer.streams.delete(copy.node);
    if (!follows || copy.isPromoted || !this.connects(writer, copy)) return;
    if (lackOf(writer.head, copy.head) > 0) {
      copy.head = commonOf(copy.head, writer.head);
      return;
    }
    writer.streams.add(copy.node);
    if (wasStreaming) writer.acked.set(copy.node, copy.head.at);
    const supply = writer.supply === 'ok' ? copy.supply : writer.supply;
    if (supply === 'slow' && this.#steps % slowSteps !== 0) return;
    copy.head = upTo(writer.head, copy.head.at + writesPerStep[supply]);
  }
}
