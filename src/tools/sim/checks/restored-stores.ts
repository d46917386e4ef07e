/**
 * Tracks when a node may expect leases again from a disk, bucket or witness that was restored from
 * a backup ("A replaced or restored medium" in docs/reference/rules.md). Its peers might still be
 * using the original, so the node first has to see that they use the restored medium too.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import {leasesOf} from '../../../config/times/inequalities.ts';
import type {Command} from '../../../state/commands.ts';
import type {Action} from '../actions.ts';
import type {Heard, Observer} from '../observer.ts';
import type {World} from '../world.ts';
import type {History} from './history.ts';

/** One node's wait for its peers on one restored medium. */
interface Wait {
  readonly node: NodeName;
  readonly medium: string;
  readonly restoredMs: number;
  /** When each peer was first seen to use the medium after the restore. */
  readonly firstSeenMs: Map<NodeName, number>;
  /** The peers that have gone on using it for one lease time, in which every node reads it. */
  readonly sharing: Set<NodeName>;
}

export class RestoredStores implements Observer {
  readonly #world: World;
  readonly #history: History;
  readonly #waits = new Set<Wait>();
  readonly #endedMs = new Map<NodeName, number>();
  /** The medium of each `ha hb --reset` that has no answer yet. */
  readonly #resets = new Map<number, string>();

  constructor(world: World, history: History) {
    this.#world = world;
    this.#history = history;
  }

  /** When the node last had to wait for a peer on a restored medium. Infinity while it waits. */
  waitedUntilMs(node: NodeName): number {
    const isWaiting = [...this.#waits].some((wait) => wait.node === node);
    return isWaiting ? Infinity : (this.#endedMs.get(node) ?? -Infinity);
  }

  onAction(restoredMs: number, action: Action): void {
    for (const medium of this.#restoredBy(action)) {
      for (const node of this.#world.nodes)
        this.#waits.add({node, medium, restoredMs, firstSeenMs: new Map(), sharing: new Set()});
    }
  }

  onHeard(heard: Heard): void {
    for (const wait of this.#waits) {
      // A peer shows its use of a store by writing to it.
      const isWrite = heard.medium === wait.medium && heard.sentMs > wait.restoredMs;
      if (wait.node !== heard.to || !isWrite) continue;
      const firstMs = wait.firstSeenMs.get(heard.from) ?? heard.atMs;
      wait.firstSeenMs.set(heard.from, firstMs);
      const leasesMs = leasesOf(this.#world.config).map(({leaseMs}) => leaseMs);
      if (heard.sentMs - firstMs >= Math.max(...leasesMs)) wait.sharing.add(heard.from);
      if (this.#isOver(wait)) this.#end(wait);
    }
  }

  onAsked(_node: NodeName, id: number, command: Command): void {
    if (command.verb === 'reset-medium') this.#resets.set(id, command.medium);
  }

  onReply(node: NodeName, id: number, exit: number): void {
    const reset = exit === 0 ? this.#resets.get(id) : undefined;
    for (const wait of this.#waits) {
      if (wait.node === node && (wait.medium === reset || this.#isOver(wait))) this.#end(wait);
    }
  }

  #restoredBy(action: Action): readonly string[] {
    const {disks, witness} = this.#world.config;
    const witnessIds = witness === null ? [] : [witness.id];
    if (action.verb === 'etcd-members') return action.state === 'empty' ? witnessIds : [];
    if (action.verb !== 'rollback') return [];
    if (action.disk === 'etcd') return witnessIds;
    return disks.map(({id}) => id).filter((id) => action.disk === '*' || id === action.disk);
  }

  /**
   * A peer that an operator has confirmed dead is not waited for. Nor is one that has shut down, if
   * another peer shares the medium.
   */
  #isOver({node, sharing}: Wait): boolean {
    return this.#world.config.nodes.every((peer) => {
      if (peer === node || sharing.has(peer)) return true;
      const {isConfirmedDead, hasLeft} = this.#history.known(node, peer);
      return isConfirmedDead || (hasLeft && sharing.size > 0);
    });
  }

  #end(wait: Wait): void {
    this.#waits.delete(wait);
    this.#endedMs.set(wait.node, this.#world.clock.nowMs());
  }
}
