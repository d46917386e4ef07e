/**
 * Engines on desks with one link and a disk each, which is the shared one or a copy. At first node1
 * runs the service. Probes find what the desk began with, and no plan ever ends.
 */

import type {ServiceClass} from '../../src/config/types.ts';
import type {Effect, NodeFacts} from '../../src/engine/index.ts';
import {nodeName, type NodeName} from '../../src/base/common/ids.ts';
import {clusterConfig, Desk} from '../engine/rig.ts';

type Disk = Map<NodeName, Uint8Array>;

interface Saved {
  readonly nodeFacts: NodeFacts;
  readonly facts: Desk['engine']['storedFacts'];
}

interface Machine {
  readonly desk: Desk;
  /** Null: every access fails. */
  disk: Disk | null;
  isCut: boolean;
  /** The identifier that its disk reports. */
  identity?: string;
}

export class Site {
  readonly original: Machine;
  other: Machine;
  readonly #serviceClass: ServiceClass;
  readonly #machines = new Set<Machine>();
  #nowMs = 0;
  /** If set, a write reaches the disks of the other machines after this time. */
  lagMs: number | null = null;
  #replicated: {readonly atMs: number; readonly land: () => void}[] = [];

  constructor(serviceClass: ServiceClass, {lagMs}: {readonly lagMs?: number} = {}) {
    this.#serviceClass = serviceClass;
    const disk: Disk = new Map();
    this.original = this.boot('node1', {incarnation: 1, disk, probed: 'up'});
    this.other = this.boot('node2', {incarnation: 1, disk});
    if (lagMs !== undefined) this.replicate(lagMs);
    this.run(10_000);
  }

  boot(
    name: string,
    how: {incarnation: number; disk: Disk | null; probed?: 'up'} & Partial<Saved>,
  ): Machine {
    const {disk, probed = 'down', ...life} = how;
    const config = clusterConfig({serviceClass: this.#serviceClass, disk: true});
    const desk = new Desk(config, {...life, node: nodeName(name), nowMs: this.#nowMs});
    desk.probe(probed);
    const machine = {desk, disk, isCut: false};
    this.#machines.add(machine);
    return machine;
  }

  /** Gives node2 a replica of the disk, which is kept up to date in both directions. */
  replicate(lagMs: number): void {
    this.other.disk = new Map(this.original.disk);
    this.lagMs = lagMs;
  }

  end(machine: Machine): void {
    this.#machines.delete(machine);
  }

  /** Replaces the daemon of node2 by one with its saved state, on this disk. */
  restartOther(disk: Disk | null): void {
    const {facts: nodeFacts, incarnation} = this.other.desk.engine;
    const {isCut} = this.other;
    this.end(this.other);
    this.other = this.boot('node2', {incarnation: incarnation + 1, disk, nodeFacts});
    this.other.isCut = isCut;
  }

  run(ms: number): void {
    for (const endMs = this.#nowMs + ms; this.#nowMs < endMs;) {
      this.#nowMs += 50;
      for (const {atMs, land} of this.#replicated) if (atMs <= this.#nowMs) land();
      this.#replicated = this.#replicated.filter(({atMs}) => atMs > this.#nowMs);
      for (const {desk} of this.#machines) desk.runUntil(this.#nowMs);
      for (const from of this.#machines) {
        for (const effect of from.desk.effects.splice(0)) this.#carry(from, effect);
      }
    }
  }

  #carry(from: Machine, effect: Effect): void {
    if (effect.type === 'send' && !from.isCut) {
      for (const to of this.#machines) {
        if (to !== from && !to.isCut) to.desk.give({...effect, type: 'packet', from: '::1'});
      }
    }
    if (effect.type !== 'write-slot' && effect.type !== 'read-slots') return;
    const {desk, disk, identity} = from;
    const result = {fault: disk === null ? 'EIO' : null, ...(identity !== undefined && {identity})};
    const state = {
      type: 'disk-state',
      disk: effect.disk,
      issuedMs: this.#nowMs,
      ...result,
    } as const;
    if (effect.type === 'write-slot') {
      this.#write(from, effect.bytes);
      desk.give({...state, action: 'write', sequence: effect.sequence});
    }
    for (const [node, bytes] of disk ?? [])
      desk.give({type: 'slot', disk: effect.disk, node, bytes});
    desk.give({...state, action: 'read'});
  }

  #write({desk, disk}: Machine, bytes: Uint8Array): void {
    const {node} = desk.engine;
    disk?.set(node, bytes);
    if (disk === null || this.lagMs === null) return;
    for (const {disk: replica} of this.#machines) {
      if (replica === disk) continue;
      this.#replicated.push({
        atMs: this.#nowMs + this.lagMs,
        land: () => replica?.set(node, bytes),
      });
    }
  }
}
