/**
 * The copies of one service, and a client that writes wherever one is promoted. A write reaches
 * the other copies a step later, and is acknowledged after one more. Nothing here asks a daemon: a
 * writer confirms by its settings, so whether these are safe is up to the engine.
 */

import {allOf, implies, type SyncSet} from '../../replica/record.ts';
import {nodeName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import {verdictOnCopy} from '../../base/common/overwrite.ts';
import type {VirtualClock} from '../../base/common/virtual-clock.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {Action} from './actions.ts';
import type {DaemonEvent, Observer} from './observer.ts';
import type {Machine} from './machine.ts';
import type {ClusterShape} from './shape.ts';
import {Copy, type CopyAction, type Moment} from './copies/copy.ts';
import {commonOf, lackOf, upTo, type Point} from './copies/history.ts';
import type {CopyKind} from './copies/kinds.ts';
import {surplusOf} from './copies/surplus.ts';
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
  onPromoted?(copy: Copy): void;
  /** The writer has confirmed its writes up to this one, and that is more than before. */
  onConfirmed?(copy: Copy, point: Point): void;
  /** A backup has replaced the data, which reached up to `before`. */
  onRestored?(copy: Copy, before: Point): void;
  /** The data of a PostgreSQL replica, which reached up to `before`, now follows `source`. */
  onRewound?(copy: Copy, before: Point, source: Copy): void;
}

/** A simulated disk always has room for old data. */
const room = {neededBytes: 0, freeBytes: 0};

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
  readonly clients: Client[] = [];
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
    if (action.verb === 'data-back') this.#restore(nodeName(action.node), action.ageMs);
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
    copy.streams.clear();
    if (this.#writers.delete(copy)) return this.#spring('demoted', copy);
    copy.acked.clear();
    this.#lines += 1;
    const forced = copy.isForced && {isForced: true as const};
    const line = {number: this.#lines, writer: node, fork: copy.head, ...forced};
    copy.head = {line, at: copy.head.at};
    copy.confirmed = copy.head.at;
    this.#writers.add(copy);
    for (const client of this.clients) client.onPromoted?.(copy);
    this.#write(copy);
    this.#spring('promoted', copy);
  }

  #copyOn(node: NodeName): Copy {
    return this.copies.find((one) => one.node === node)!;
  }

  #restore(node: NodeName, ageMs: number): void {
    const copy = this.#copyOn(node);
    const before = copy.head;
    if (this.#world.machine(node).powered) return;
    copy.restore(this.#world.clock.nowMs() - ageMs);
    copy.isRestored ||= lackOf(copy.head, before) > 0;
    for (const client of this.clients) client.onRestored?.(copy, before);
  }

  /**
   * Lets the database of a machine that wakes up run before its guard and its daemon do, for long
   * enough to connect to a standby, send it a write and receive the acknowledgement.
   */
  #wake(node: NodeName): void {
    if (!this.#paused.delete(node)) return;
    for (let step = 0; step < wakingSteps; step += 1) this.#exchange();
  }

  #onAwait(copy: Copy, before: SyncSet): void {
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
    for (const copy of this.copies) copy.backUp(clock.nowMs());
    clock.at(clock.nowMs() + stepMs, () => this.#step());
  }

  #exchange(): void {
    this.#steps += 1;
    for (const writer of this.#writers) {
      for (const copy of this.copies) this.#replicate(writer, copy);
      if (writer.kind === 'agent') writer.await(allOf(this.#present(writer)));
      this.#mirror.forgetReconnected();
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
    writer.isAlone ||= writer.awaited.acks === 0;
    const point = upTo(writer.head, confirmable);
    for (const copy of this.copies) copy.isRestored &&= lackOf(copy.head, point) > 0;
    for (const client of this.clients) client.onConfirmed?.(writer, point);
  }

  #replicate(writer: Copy, copy: Copy): void {
    const follows =
      copy.kind === 'script' || copy.kind === 'mirror' || copy.follows === writer.node;
    const wasStreaming = writer.streams.delete(copy.node);
    if (!follows || copy.isPromoted || !this.connects(writer, copy)) return;
    if (lackOf(writer.head, copy.head) > 0) return this.#rewind(copy, writer);
    copy.isAlone = false;
    writer.streams.add(copy.node);
    if (wasStreaming) writer.acked.set(copy.node, copy.head.at);
    const supply = writer.supply === 'ok' ? copy.supply : writer.supply;
    if (supply === 'slow' && this.#steps % slowSteps !== 0) return;
    copy.head = upTo(writer.head, copy.head.at + writesPerStep[supply]);
  }

  /** Removes the writes that the source lacks. Only PostgreSQL can set them aside first. */
  #rewind(copy: Copy, source: Copy): void {
    const before = copy.head;
    const canKeep = copy.kind === 'postgresql';
    if (canKeep && verdictOnCopy(surplusOf(copy, source), room) === 'keep') copy.kept.push(before);
    copy.head = commonOf(before, source.head);
    if (canKeep) for (const client of this.clients) client.onRewound?.(copy, before, source);
  }
}
