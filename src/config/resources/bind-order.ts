/** The place of bind mounts in the start order. */

import type {ResourceConfig} from '../../drivers/types.ts';

/**
 * Adjusts the start order for bind mounts. A bind mount must start after the file system that holds
 * its source folder, and before any file system that is mounted inside the bind mount. All other
 * resources keep their order.
 */
export function withSourcesFirst<Item>(
  sorted: readonly Item[],
  resourceOf: (item: Item) => ResourceConfig,
): readonly Item[] {
  const isBind = (one: ResourceConfig): boolean => one.type === 'fs' && one.fsType === 'bind';
  if (!sorted.some((item) => isBind(resourceOf(item)))) return sorted;
  const mounts = sorted.filter((item) => resourceOf(item).type === 'fs');
  const begun = new Set<Item>();
  const placed: Item[] = [];
  const place = (item: Item): void => {
    if (begun.has(item)) return;
    begun.add(item);
    for (const other of mounts) if (needs(resourceOf(item), resourceOf(other))) place(other);
    placed.push(item);
  };
  for (const item of sorted) place(item);
  return placed;
}

function needs(one: ResourceConfig, other: ResourceConfig): boolean {
  if (one.type !== 'fs' || other.type !== 'fs' || one === other) return false;
  if (one.subset !== other.subset || one.encap !== other.encap) return false;
  const paths = one.fsType === 'bind' ? [one.mountPoint, one.device] : [one.mountPoint];
  return paths.some((path) => `${path}/`.startsWith(`${other.mountPoint}/`));
}
