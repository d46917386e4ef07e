/** The newest record of a service's copies that this node knows, and how far it can rely on it. */

import type {CopyRecord} from '../base/common/copy-record.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ServiceConfig} from '../config/types.ts';
import type {Copying} from './copies.ts';

/** Null for a service without copies. */
export type CopyingOf = (config: ServiceConfig) => Copying | null;

export interface Belief {
  readonly record: CopyRecord | null;
  /** True if the record names this node for a time that its saved state knows nothing of. */
  readonly isUnsure: boolean;
}

/**
 * Why a node may have made a record that this one does not know. It is kept as it arose, so that no
 * later edit or repair ends it. A new daemon doubts each node, so it needs no file.
 */
export interface Doubt {
  /**
   * - `unheard`: this daemon has heard neither it nor a writer.
   * - `lapsed`: this node has lost its lease since it last did.
   * - `leased`: as the writer it may go on alone at any time, once a medium has the record.
   */
  readonly cause: 'unheard' | 'lapsed' | 'leased';
  /** Only the disks, the arbiter and the majority of that time can tell what it has done since. */
  readonly sinceMs: number;
}

export class Replica {
  /** Told by the types, and no field of a resource: the settings that 0.3 has saved lack it. */
  readonly copyingOf: CopyingOf;
  readonly #node: NodeName;
  #belief: Belief;
  #doubts: Map<NodeName, Doubt>;

  constructor(node: NodeName, copyingOf: CopyingOf, belief: Belief, unheard: readonly NodeName[]) {
    this.copyingOf = copyingOf;
    this.#node = node;
    this.#belief = belief;
    this.#doubts = new Map(unheard.map((name) => [name, {cause: 'unheard', sinceMs: -Infinity}]));
  }

  get record(): CopyRecord | null {
    return this.#belief.record;
  }

  get isUnsure(): boolean {
    return this.#belief.isUnsure;
  }

  get doubts(): ReadonlyMap<NodeName, Doubt> {
    return this.#doubts;
  }

  /** The last writer, if the record leaves this node out. */
  get ahead(): NodeName | null {
    const node = this.#node;
    const {writer = node, copies = []} = this.record ?? {};
    return writer === node || copies.includes(node) ? null : writer;
  }

  believe(belief: Belief): void {
    this.#belief = belief;
  }

  /** True if a node may have started the service unseen. Without a name: any node. */
  mayHaveMissed(node?: NodeName): boolean {
    return [...this.#doubts].some(
      ([name, {cause}]) => cause !== 'leased' && name === (node ?? name),
    );
  }

  lapse(nodes: readonly NodeName[], nowMs: number): void {
    for (const node of nodes) {
      const {cause, sinceMs = nowMs} = this.#doubts.get(node) ?? {};
      const isOfWriter = cause === 'lapsed' || node === this.record?.writer;
      if (cause === 'unheard') continue;
      this.#doubts.set(node, {cause: 'lapsed', sinceMs: isOfWriter ? sinceMs : nowMs});
    }
  }

  /** Call this for each new report of the node. It may be the last one that arrives. */
  hear(node: NodeName, {nowMs, isLeased}: {nowMs: number; isLeased: boolean}): void {
    if (isLeased) this.#doubts.set(node, {cause: 'leased', sinceMs: nowMs});
    else this.#doubts.delete(node);
  }

  /** The node is off, and its last report is known. */
  settle(node: NodeName): void {
    this.#doubts.delete(node);
  }

  /** A writer that runs has the newest record. Call this once that is believed. */
  hearWriter(): void {
    for (const [node, {cause}] of this.#doubts) if (cause !== 'leased') this.#doubts.delete(node);
    if (this.isUnsure) this.#belief = {...this.#belief, isUnsure: false};
  }

  copy(): Replica {
    const copy = new Replica(this.#node, this.copyingOf, this.#belief, []);
    copy.#doubts = new Map(this.#doubts);
    return copy;
  }
}
