/**
 * Holds the newest replication record of a service that this node knows, and how far this node can
 * rely on it. The record names the last primary (`writer`) and the replicas (`copies`) among
 * which its confirmed writes can be found. Only the primary makes new records. It writes them to
 * the stores, or to a majority of the nodes.
 */

import type {ReplicationRecord} from './record.ts';
import type {NodeName} from '../base/common/ids.ts';

/** The record that this node considers the newest. */
export interface Belief {
  readonly record: ReplicationRecord | null;
  /**
   * True if the record names this node for a period that this node's saved state knows nothing
   * about. The state, and perhaps the data, was then lost or restored from a backup.
   */
  readonly isUnsure: boolean;
}

/**
 * The reason why a peer may have made a record that this node does not know. A doubt is kept as it
 * arose, so that no later configuration change or repair can clear it. Doubts need not be saved,
 * because a new daemon begins with a doubt about every peer.
 */
export interface Doubt {
  /**
   * How the doubt arose:
   * - `unheard`: this daemon has had no report from the peer, and none from a running primary.
   * - `lapsed`: this node has been without its lease since the last such report.
   * - `leased`: the peer, as the primary, may continue alone at any time, once it has stored a new
   *   record on a medium.
   */
  readonly cause: 'unheard' | 'lapsed' | 'leased';
  /**
   * When the doubt arose. Only the disks, the witness and the majority that were in use at that
   * time can show what the peer has done since.
   */
  readonly sinceMs: number;
}

/** The newest record of one service, and this node's doubts about whether a newer one exists. */
export class Replica {
  readonly #node: NodeName;
  #belief: Belief;
  #doubts: Map<NodeName, Doubt>;

  /** `node` is this node. It begins with a doubt about each of the peers in `unheard`. */
  constructor(node: NodeName, belief: Belief, unheard: readonly NodeName[]) {
    this.#node = node;
    this.#belief = belief;
    this.#doubts = new Map(unheard.map((name) => [name, {cause: 'unheard', sinceMs: -Infinity}]));
  }

  get record(): ReplicationRecord | null {
    return this.#belief.record;
  }

  get isUnsure(): boolean {
    return this.#belief.isUnsure;
  }

  /** The peers that may have made a newer record, each with the reason. */
  get doubts(): ReadonlyMap<NodeName, Doubt> {
    return this.#doubts;
  }

  /**
   * Returns the last primary if the local replica is behind it, that is, if the record does not
   * list this node. Otherwise returns null.
   */
  get ahead(): NodeName | null {
    const node = this.#node;
    const {writer = node, copies = []} = this.record ?? {};
    return writer === node || copies.includes(node) ? null : writer;
  }

  /** Adopts a record as the newest one. */
  believe(belief: Belief): void {
    this.#belief = belief;
  }

  /**
   * Returns true if `node` may have started the service without this node's knowledge. If `node` is
   * omitted, it returns true if any node may have. A `leased` doubt does not count, because it is
   * about a node that is already known to be the primary.
   */
  mayHaveMissed(node?: NodeName): boolean {
    return [...this.#doubts].some(
      ([name, {cause}]) => cause !== 'leased' && name === (node ?? name),
    );
  }

  /**
   * Raises a doubt about each of the nodes, because this node has lost its lease, so that any of
   * them may have taken the service over.
   */
  lapse(nodes: readonly NodeName[], nowMs: number): void {
    for (const node of nodes) {
      // An `unheard` doubt stays as it is. The start time says from when a store must have lost
      // nothing. It is kept if the peer could already make records before now, because the lease
      // had lapsed earlier or the peer is the primary.
      const {cause, sinceMs = nowMs} = this.#doubts.get(node) ?? {};
      const keepsSince = cause === 'lapsed' || node === this.record?.writer;
      if (cause === 'unheard') continue;
      this.#doubts.set(node, {cause: 'lapsed', sinceMs: keepsSince ? sinceMs : nowMs});
    }
  }

  /**
   * Updates the doubt about a node. Call this for each new report from it, because any report may
   * be the last. The doubt ends, unless the node is a primary that may continue without this one
   * (`isLeased`).
   */
  hear(node: NodeName, {nowMs, isLeased}: {nowMs: number; isLeased: boolean}): void {
    if (isLeased) this.#doubts.set(node, {cause: 'leased', sinceMs: nowMs});
    else this.#doubts.delete(node);
  }

  /** Clears the doubt about a node that is off, and whose last report is known. */
  settle(node: NodeName): void {
    this.#doubts.delete(node);
  }

  /**
   * Clears `isUnsure` and all doubts except the `leased` ones, because a running primary has
   * reported its record, which is the newest one. Call this after that record was passed to
   * `believe`.
   */
  hearPrimary(): void {
    for (const [node, {cause}] of this.#doubts) if (cause !== 'leased') this.#doubts.delete(node);
    if (this.isUnsure) this.#belief = {...this.#belief, isUnsure: false};
  }

  /** Returns an independent copy of this object. */
  copy(): Replica {
    const copy = new Replica(this.#node, this.#belief, []);
    copy.#doubts = new Map(this.#doubts);
    return copy;
  }
}
