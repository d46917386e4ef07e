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
 * Why a node may have written without the knowledge of this one.
 * - `unheard`: this daemon has heard neither it nor a writer.
 * - `lapsed`: this node has lost its lease since it last did.
 */
type Doubt = 'unheard' | 'lapsed';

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
    this.#doubts = new Map(unheard.map((name) => [name, 'unheard']));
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

  lapse(nodes: Iterable<NodeName>): void {
    for (const node of nodes) if (!this.#doubts.has(node)) this.#doubts.set(node, 'lapsed');
  }

  hear(node: NodeName): void {
    this.#doubts.delete(node);
  }

  /** A writer that runs has the newest record. Call this once that is believed. */
  hearWriter(): void {
    this.#doubts.clear();
    if (this.isUnsure) this.#belief = {record: this.record, isUnsure: false};
  }

  copy(): Replica {
    const copy = new Replica(this.#node, this.copyingOf, this.#belief, []);
    copy.#doubts = new Map(this.#doubts);
    return copy;
  }
}
