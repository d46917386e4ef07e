/**
 * Defines and checks the minimum permissions (`zfs allow`) that the replication account needs on
 * the receiver. A permission on a dataset also applies to its descendants and snapshots, unless it
 * was granted only locally or only for descendants.
 */

/** The permissions needed on the replica and all its descendants. */
export const copyRights = [
  'create',
  'destroy',
  'hold',
  'mount',
  'readonly',
  'receive',
  'release',
  'rollback',
  'userprop',
] as const;
/**
 * `zfs receive` needs these for encrypted data: it makes a dataset an encryption root if it is one
 * on the sender, and sets its keylocation. A ZFS without encryption refuses these names.
 */
export const keyRights = 'change-key,keylocation';
/** The permissions needed on the replica's parent, until the first transfer creates the replica. */
export const makerRights = ['create', 'mount', 'receive'] as const;

export interface Grants {
  readonly dataset: string;
  /**
   * `local` holds the rights on `dataset` itself. `below` holds the rights on the descendants and
   * snapshots of `dataset`.
   */
  readonly local: ReadonlySet<string>;
  readonly below: ReadonlySet<string>;
}

/**
 * Parses one user's rights from the output of `zfs allow DATASET`. The result lists DATASET first,
 * then its ancestors.
 */
export function readGrants(text: string, user: string): readonly Grants[] {
  const all: {dataset: string; local: Set<string>; below: Set<string>}[] = [];
  let title = '';
  for (const line of text.split('\n')) {
    const [, dataset] = /^---- Permissions on (.+?) -*$/.exec(line) ?? [];
    if (dataset !== undefined) all.push({dataset, local: new Set(), below: new Set()});
    else if (/^\S.*:$/.test(line)) title = line;
    const [, who, rights = ''] = /^\tuser (.+) (\S+)$/.exec(line) ?? [];
    const last = all.at(-1);
    if (who !== user || last === undefined) continue;
    for (const right of rights.split(',')) {
      if (title.startsWith('Local')) last.local.add(right);
      if (title.includes('Descendent')) last.below.add(right);
    }
  }
  return all;
}

/**
 * Returns a message about missing or excess rights, or null if the account has the rights that it
 * needs. `exists` is true if the first transfer has already created the replica.
 */
export function rightsFault(
  grants: readonly Grants[],
  {dataset, exists}: {readonly dataset: string; readonly exists: boolean},
): string | null {
  const parent = dataset.slice(0, dataset.lastIndexOf('/'));
  const onCopy = grants.filter((one) => `${dataset}/`.startsWith(`${one.dataset}/`));
  const has = (right: string): boolean =>
    onCopy.some((one) => one.below.has(right) && (one.dataset !== dataset || one.local.has(right)));
  const mayMake = (right: string): boolean =>
    onCopy.some((one) => (one.dataset === parent ? one.local : one.below).has(right));
  const lacks = [
    ...copyRights.filter((right) => !has(right)),
    ...(exists ? [] : makerRights.filter((right) => !mayMake(right))),
  ];
  if (lacks.length > 0)
    return `the account lacks these ZFS permissions: ${[...new Set(lacks)].join(',')}`;
  const wide = onCopy.find((one) => one.dataset !== dataset && one.below.size > 0);
  if (!exists || wide === undefined) return null;
  return (
    `the account still has rights on all datasets below ${wide.dataset}, ` +
    'although only the first transfer needed these rights. Remove them with "zfs unallow"'
  );
}
