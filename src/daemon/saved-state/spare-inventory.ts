/**
 * A second copy of what runs with its old settings. Only the inventory knows that, and the files
 * can not replace it. The run directory lasts as long as these resources, and is on another disk.
 */

import {join} from 'node:path';
import {anyText, ifFits, object, readOrNull} from '../../base/common/fields.ts';
import {serviceName, type ServiceName} from '../../base/common/ids.ts';
import {servicesMax} from '../../base/common/limits.ts';
import {SavedMap} from '../../base/host/saved-map.ts';
import {noFacts} from '../../state/facts.ts';
import {readItems} from '../../state/inventory.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';

type Spare = Pick<ServiceFacts, 'removed' | 'startedAs'> &
  Required<Pick<ServiceFacts, 'inventory' | 'inventoryBoot'>>;

const spare = object({
  inventory: anyText,
  inventoryBoot: anyText,
  removed: ifFits(anyText),
  startedAs: ifFits(anyText),
});

export class SpareInventory {
  readonly #map: SavedMap<Spare>;

  constructor(run: string) {
    const format = {most: 2 * servicesMax, read: (stored: unknown) => readOrNull(spare, stored)};
    this.#map = new SavedMap(join(run, 'inventory.json'), format);
  }

  /** The saved state, with the inventories of this boot that it has lost. */
  async restore(
    saved: ReadonlyMap<ServiceName, ServiceFacts>,
    bootId: string,
  ): Promise<ReadonlyMap<ServiceName, ServiceFacts>> {
    await this.#map.load();
    const all = new Map(saved);
    for (const [name, kept] of this.#map) {
      const facts = saved.get(serviceName(name)) ?? {...noFacts, lastAction: 'started', bootId};
      const isLost = facts.lastAction === 'started' && readItems(facts.inventory) === null;
      if (isLost && kept.inventoryBoot === bootId) all.set(serviceName(name), {...facts, ...kept});
    }
    return all;
  }

  /** Call it whenever the state of a service is saved. */
  follow(name: ServiceName, facts: ServiceFacts): void {
    const next = readOrNull(spare, facts);
    const isOlder =
      next !== null && (next.removed ?? next.startedAs ?? olderIn(next)) !== undefined;
    if (JSON.stringify(isOlder ? next : undefined) === JSON.stringify(this.#map.get(name))) return;
    if (isOlder) this.#map.put(name, next);
    else this.#map.delete(name);
    void this.#map.save();
  }
}

function olderIn({inventory}: Spare): string | undefined {
  return readItems(inventory)?.find(({resource}) => resource.older)?.resource.older;
}
