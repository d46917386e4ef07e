/**
 * Remembers which data has been restored from a backup, and which confirmed positions each node has
 * saved. The rules about lost writes (writes.ts and kept-writes.ts) need both, because a restore
 * can be noticed only by a position that lies within the writes that it has destroyed.
 */

import type {DataPosition} from '../../../replica/position.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {Copy} from '../copies/copy.ts';
import {commonOf, hasPosition, type Point} from '../copies/history.ts';
import type {Observer} from '../observer.ts';
import type {Client} from '../replication.ts';
import type {DurableEffect} from '../storage.ts';

/** A loss of writes, as the exceptions see it. `source` lacks writes that `data` has. */
export interface Gap {
  readonly data: Point;
  readonly source: Point;
  /** The nodes whose saved positions count. */
  readonly nodes: readonly NodeName[];
}

export class Restores implements Observer, Client {
  readonly #all: {readonly before: Point; readonly after: Point}[] = [];
  /** Each position that a node has saved, since its state directory was last replaced. */
  readonly #saved = new Map<NodeName, DataPosition[]>();

  onStateReplaced(node: NodeName): void {
    this.#saved.delete(node);
  }

  onDurable(node: NodeName, effect: DurableEffect): void {
    if (effect.type !== 'persist-service') return;
    const saved = this.#saved.get(node) ?? [];
    for (const {confirmed} of Object.values(effect.facts.copies?.positions ?? {})) {
      if (saved.at(-1) !== confirmed) saved.push(confirmed);
    }
    this.#saved.set(node, saved);
  }

  onRestored(copy: Copy, before: Point): void {
    this.#all.push({before, after: copy.head});
  }

  /** True if a restore has destroyed some of the missing writes, and no saved position shows it. */
  isUnnoticeable({data, source, nodes}: Gap): boolean {
    const sharedAt = (point: Point): number => commonOf(point, data).at;
    const isRestored = this.#all.some(
      ({before, after}) => sharedAt(before) > Math.max(sharedAt(after), sharedAt(source)),
    );
    const showsGap = (one: DataPosition): boolean =>
      hasPosition(data, one) && !hasPosition(source, one);
    return isRestored && !nodes.some((node) => this.#saved.get(node)?.some(showsGap));
  }
}
