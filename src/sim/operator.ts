/**
 * The simulated operator, who gives commands on the nodes. The operator never lies, and confirms
 * that a node is dead or a service is stopped only when that is true.
 */

import type {Answer, Command} from '../engine/state/types.ts';
import {assert} from '../kernel/assert.ts';
import type {NodeName, ServiceName} from '../kernel/ids.ts';
import type {VirtualClock} from '../kernel/virtual-clock.ts';
import {parseCommand} from './command-line.ts';
import type {Observer} from './observer.ts';

/** What the operator can see. */
interface Cluster {
  readonly clock: VirtualClock;
  readonly nodes: readonly NodeName[];
  machine(node: NodeName): {readonly powered: boolean; isActive(service: ServiceName): boolean};
  /** The daemon of the node. Null if none runs. */
  daemon(node: NodeName): {command(id: number, command: Command, actor: string): void} | null;
}

type Listener = Pick<Required<Observer>, 'onAsked' | 'onReply'>;

export class SimOperator {
  readonly #cluster: Cluster;
  readonly #observer: Listener;
  readonly #asked = new Map<number, string>();
  #orderCount = 0;

  constructor(cluster: Cluster, observer: Listener) {
    this.#cluster = cluster;
    this.#observer = observer;
  }

  order(node: NodeName, text: string): void {
    const command = parseCommand(text);
    assert(command !== null, `no command: ${text}`);
    const {clock} = this.#cluster;
    const daemon = this.#cluster.daemon(node);
    if (daemon === null || !isHonest(this.#cluster, command)) return;
    this.#orderCount += 1;
    const id = this.#orderCount;
    this.#asked.set(id, text);
    this.#observer.onAsked(node, id, command, clock.nowMs());
    daemon.command(id, command, 'operator');
  }

  /**
   * Receives the answer to a command. If the answer redirects to another node, the command is
   * repeated there, as `ha` does.
   */
  onReply(node: NodeName, id: number, answer: Answer): void {
    const {clock} = this.#cluster;
    this.#observer.onReply(node, id, answer.exit, answer.text);
    const text = this.#asked.get(id);
    this.#asked.delete(id);
    const {askNode} = answer;
    if (askNode === null || text === undefined) return;
    clock.at(clock.nowMs() + 1, () => this.order(askNode, text));
  }
}

/** False if the command would confirm something that is not true. */
export function isHonest(cluster: Cluster, command: Command): boolean {
  if (command.verb === 'confirm-dead') {
    return !cluster.nodes.includes(command.node) || !cluster.machine(command.node).powered;
  }
  if (command.verb !== 'clear' || !command.confirmStopped) return true;
  return !cluster.nodes.some((node) => cluster.machine(node).isActive(command.service));
}
