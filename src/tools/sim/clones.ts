/**
 * Clones of simulated machines. A clone has the name, the files and the saved state of its node,
 * and copies of the shared disks. It is on the same switches, and runs a real engine.
 */

import type {LinkId, NodeName} from '../../base/common/ids.ts';
import type {Sender} from './network.ts';
import {SimNode, type NodePorts} from './node.ts';
import type {Observer} from './observer.ts';
import {combine} from './observers.ts';

/** How long a packet takes between a node and its clone, ms. */
const echoMs = 0.2;

interface Clone {
  readonly node: SimNode;
  readonly original: SimNode;
}

export class Clones {
  readonly #ports: NodePorts;
  readonly #pace: Observer;
  readonly #clones = new Map<NodeName, Clone>();

  constructor(ports: NodePorts, pace: Observer) {
    this.#ports = ports;
    this.#pace = pace;
  }

  get all(): readonly SimNode[] {
    return [...this.#clones.values()].map(({node}) => node);
  }

  of(name: NodeName): SimNode | undefined {
    return this.#clones.get(name)?.node;
  }

  /** Does nothing if the node has a clone already. */
  boot(original: SimNode): void {
    const {name, files, machine} = original;
    if (this.#clones.has(name)) return;
    const ports = this.#ports;
    const disks = ports.disks.map((disk) => disk.forClone(name, ports.chance.fork()));
    const {onTruth, onCloneEffects: onEffects, onWire} = ports.observer();
    const onDaemon: Observer['onDaemon'] = (_node, event) => {
      if (event === 'down') ports.clock.at(ports.clock.nowMs(), () => this.#end(node));
    };
    const observer = combine([this.#pace, {onTruth, onEffects, onWire, onDaemon}]);
    const own = {files, disks, isClone: true, observer: () => observer, onReply: () => undefined};
    const node: SimNode = new SimNode(name, {...ports, ...own});
    node.machine.storage.replaceBy(machine.storage);
    this.#clones.set(name, {node, original});
    node.boot();
  }

  /** The daemon of the clone says goodbye, and then the clone switches itself off. */
  shutDown(name: NodeName): void {
    this.of(name)?.daemon?.command(0, {verb: 'shutdown', keep: false, keepMs: 0}, 'operator');
  }

  crash(name: NodeName): void {
    const node = this.of(name);
    if (node !== undefined) this.#end(node);
  }

  /** Passes a packet from a node to its clone, or from the clone to the node. */
  echo(link: LinkId, from: Sender, bytes: Uint8Array): void {
    const clone = this.#clones.get(from.node);
    if (clone === undefined) return;
    const {clock, config, isCut} = this.#ports;
    if (config.nodes.every((to) => to === from.node || isCut(link, from.node, to))) return;
    const packet = {link, from, to: from.node, bytes, sentMs: clock.nowMs()};
    const twin = from.isClone ? clone.original : clone.node;
    clock.at(clock.nowMs() + echoMs, () => twin.deliver(packet));
  }

  #end(node: SimNode): void {
    if (this.of(node.name) !== node) return;
    this.#clones.delete(node.name);
    node.discard();
  }
}
