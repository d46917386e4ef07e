/**
 * Records what a node knew, and what it could not know, when it decided to start a service. If the
 * service then runs twice, this tells the cause. The facts come from the events of the simulation.
 */

import type {ServiceClass} from '../../../config/types.ts';
import type {Command} from '../../../state/commands.ts';
import type {Effect} from '../../../state/effects.ts';
import {nodeName, type NodeName, type ServiceName} from '../../../base/common/ids.ts';
import type {Action} from '../actions.ts';
import type {Machine} from '../machine.ts';
import type {Sender} from '../network.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import {startsService} from './rule.ts';
import {PairMap} from './pair-map.ts';

/** Another machine, as a node saw it when it decided to start a service. */
export interface Sight {
  /** The proof and the reason of the verdict about that node. Null if the start had none. */
  readonly proof: string | null;
  readonly reason: string | null;
  /** True if a frame of that very machine had arrived within the dead time. */
  readonly isHeard: boolean;
  /** True if one of the two machines is a clone, or that machine has had a clone. */
  readonly isCloned: boolean;
  /** True if it was heard after it was confirmed dead. */
  readonly contradicts: boolean;
  /** True if that node was running when an operator last confirmed it dead. */
  readonly isWronglyConfirmed: boolean;
  /** True if that machine was told that this node is dead, and has not heard it since. */
  readonly believesUsDead: boolean;
  /** True if one of them uses a copy of a shared disk, and there was no time to notice that. */
  readonly hasUnseenCopy: boolean;
  /** True if the files in force on that machine do not list this node. */
  readonly hasRemovedUs: boolean;
}

export interface Start {
  readonly atMs: number;
  /** The class in the configuration of the node that started the service. */
  readonly serviceClass: ServiceClass;
  readonly sights: ReadonlyMap<Machine, Sight>;
}

/** What the machine `to` has learned about the machine `from`. */
interface Knowledge {
  heardMs: number;
  confirmedMs: number;
  /** When a confirmation was typed that has no answer yet. It may start a service before that. */
  confirmingMs: number;
  /** Since when it has been heard without a gap, while both had working copies of a disk. */
  comparedSinceMs: number;
  isCopyEvident: boolean;
}

interface Confirmation {
  readonly over: NodeName;
  /** True if a machine of that name was running when the operator gave the command. */
  readonly isWrong: boolean;
}

export class Circumstances implements Observer {
  readonly #ledger: Ledger;
  readonly #starts = new Map<Machine, Map<ServiceName, Start>>();
  readonly #known = new PairMap<Knowledge>(() => ({
    heardMs: -Infinity,
    confirmedMs: Infinity,
    confirmingMs: -Infinity,
    comparedSinceMs: Infinity,
    isCopyEvident: false,
  }));
  /** The `confirm-dead` commands that have no answer yet. */
  readonly #confirming = new Map<number, Confirmation>();
  /** The last accepted confirmation about each node. The nodes pass it on to each other. */
  readonly #confirmed = new Map<NodeName, Confirmation>();
  readonly #cloned = new Set<string>();
  readonly #suspendedUntilMs = new Map<string, number>();
  /** The nodes whose guard a fault has hit, and that may not have a new one yet. */
  readonly #hurtGuards = new Set<NodeName>();
  readonly #unwatchedMs = new Map<NodeName, number>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** The last start of the service on the machine, under any of its names. A repair is no start. */
  start(machine: Machine, service: ServiceName): Start | undefined {
    return this.#starts.get(machine)?.get(this.#ledger.world.firstName(service));
  }

  /** When the last pause of the whole machine ended. Infinity while it is paused. */
  suspendedUntilMs(node: NodeName): number {
    return this.#suspendedUntilMs.get(node) ?? -Infinity;
  }

  /** When a fault last left the node with neither a daemon nor a guard at work. */
  unwatchedMs(node: NodeName): number {
    this.#noteUnwatched();
    return this.#unwatchedMs.get(node) ?? -Infinity;
  }

  onDaemon(node: NodeName, event: DaemonEvent): void {
    this.#noteUnwatched();
    // A machine that boots is running, even if it was paused when it lost power.
    if (event === 'power-on') this.#suspendedUntilMs.delete(node);
    if (event === 'power-off') this.#unwatchedMs.delete(node);
    if (event === 'power-off') this.#hurtGuards.delete(node);
  }

  #noteUnwatched(): void {
    const {world} = this.#ledger;
    for (const node of this.#hurtGuards) {
      if (world.daemon(node)?.paused !== false && !world.hasGuard(node)) {
        this.#unwatchedMs.set(node, world.clock.nowMs());
      }
    }
  }

  onAction(atMs: number, action: Action): void {
    this.#noteUnwatched();
    for (const node of this.#hurtGuards) {
      if (this.#ledger.world.hasGuard(node)) this.#hurtGuards.delete(node);
    }
    if (action.verb === 'guard') this.#hurtGuards.add(nodeName(action.node));
    if (action.verb === 'clone') this.#cloned.add(action.node);
    else if (action.verb === 'suspend') this.#suspendedUntilMs.set(action.node, Infinity);
    else if (action.verb === 'copy-disks') {
      for (const node of this.#ledger.world.nodes) this.onStateReplaced(node);
    }
    for (const [node, untilMs] of this.#suspendedUntilMs) {
      const wakes =
        action.verb === 'repair-all' || (action.verb === 'wake' && action.node === node);
      if (wakes && untilMs === Infinity) this.#suspendedUntilMs.set(node, atMs);
    }
  }

  onStateReplaced(node: NodeName): void {
    for (const known of this.#known.allOf(node)) {
      Object.assign(known, {isCopyEvident: false, comparedSinceMs: Infinity});
    }
  }

  onAsked(node: NodeName, id: number, command: Command, atMs: number): void {
    if (command.verb !== 'confirm-dead') return;
    const isWrong = this.#ledger.world.machines.some(
      (one) => one.node === command.node && one.powered,
    );
    this.#confirming.set(id, {over: command.node, isWrong});
    this.#known.of(node, command.node).confirmingMs = atMs;
  }

  onReply(node: NodeName, id: number, exit: number): void {
    const confirmation = this.#confirming.get(id);
    if (confirmation === undefined) return;
    this.#confirming.delete(id);
    if (exit === 0) this.#confirmed.set(confirmation.over, confirmation);
    const known = this.#known.of(node, confirmation.over);
    known.confirmingMs = -Infinity;
    if (exit === 0) known.confirmedMs = this.#ledger.world.clock.nowMs();
  }

  onWire(from: Sender, to: Sender, atMs: number): void {
    if (from.ports !== to.ports) return;
    const known = this.#known.of(keyOf(to), keyOf(from));
    const {timing, disks} = this.#ledger.world.config;
    const isSteady = atMs - known.heardMs < 2.5 * timing.beatMs;
    known.heardMs = atMs;
    if (!isSteady || !this.#compares(to.node, from.node)) known.comparedSinceMs = Infinity;
    else {
      known.comparedSinceMs = Math.min(known.comparedSinceMs, atMs);
      const needsMs = 2 * Math.max(...disks.map(({deadMs}) => deadMs));
      known.isCopyEvident ||= atMs - known.comparedSinceMs > needsMs;
    }
  }

  onDecision(turn: Turn): void {
    this.#noteStarts(turn, false);
  }

  onCloneEffects(turn: Turn): void {
    this.#noteStarts(turn, true);
  }

  /** True if both nodes can use all their disks, but one has a copy. */
  #compares(node: NodeName, other: NodeName): boolean {
    const {disks} = this.#ledger.world;
    return (
      this.#hasCopy(node, other) &&
      disks.every((disk) => disk.mode(node) === 'ok' && disk.mode(other) === 'ok')
    );
  }

  #hasCopy(node: NodeName, other: NodeName): boolean {
    return this.#ledger.world.disks.some((disk) => disk.isCopy(node) || disk.isCopy(other));
  }

  #noteStarts(turn: Turn, isClone: boolean): void {
    const {world} = this.#ledger;
    for (const effect of turn.effects) {
      if (effect.type !== 'run-plan' || !startsService(effect.plan)) continue;
      const {service, id} = effect.plan;
      const records = recordsOf(turn.effects, service);
      if (records.some(({data}) => data['plan'] === id && data['repair'] === true)) continue;
      const {machines} = world;
      const own = machines.find((one) => one.node === turn.node && one.isClone === isClone)!;
      const sights = machines.map((other) => {
        const verdict = records.find(
          ({kind, data}) => kind === 'verdict' && data['over'] === other.node,
        );
        const proof = verdict === undefined ? null : String(verdict.data['proof']);
        const reason = verdict?.cause.reason ?? null;
        return [other, {proof, reason, ...this.#sight(own, other)}] as const;
      });
      const {serviceClass} = turn.engine.byName.get(service)!.config;
      const starts = this.#starts.get(own) ?? new Map<ServiceName, Start>();
      starts.set(world.firstName(service), {
        atMs: turn.atMs,
        serviceClass,
        sights: new Map(sights),
      });
      this.#starts.set(own, starts);
    }
  }

  #sight(own: Machine, other: Machine): Omit<Sight, 'proof' | 'reason'> {
    const ledger = this.#ledger;
    const {world} = ledger;
    const nowMs = world.clock.nowMs();
    const known = this.#known.of(keyOf(own), keyOf(other));
    const back = this.#known.of(keyOf(other), keyOf(own));
    const mine = world.configured(own.node);
    const isCloned = own.isClone || this.#cloned.has(other.node);
    const hasCopy = this.#hasCopy(own.node, other.node);
    // A copy may hold a last slot that is read after newer heartbeats have arrived on a link.
    const readMs = ledger[hasCopy ? 'latestMs' : 'heardMs'](own.node, other.node);
    const slotMs = own.isClone || other.isClone ? -Infinity : readMs;
    const heardMs = Math.max(known.heardMs, slotMs);
    return {
      isHeard: nowMs - heardMs < mine.config.timing.deadMs,
      isCloned,
      contradicts: heardMs > Math.max(known.confirmedMs, known.confirmingMs),
      isWronglyConfirmed: [...this.#confirmed.values(), ...this.#confirming.values()].some(
        ({over, isWrong}) => over === other.node && isWrong,
      ),
      believesUsDead: back.confirmedMs < Infinity && back.heardMs <= back.confirmedMs,
      hasUnseenCopy: hasCopy && !known.isCopyEvident,
      hasRemovedUs: !world.configured(other.node).config.nodes.includes(own.node),
    };
  }
}

function keyOf({node, isClone}: {readonly node: NodeName; readonly isClone: boolean}): NodeName {
  return isClone ? (`${node}-clone` as NodeName) : node;
}

function recordsOf(effects: readonly Effect[], service: ServiceName) {
  return effects.flatMap((effect) =>
    effect.type === 'record' && effect.entry.service === service ? [effect.entry] : [],
  );
}
