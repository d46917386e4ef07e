/**
 * ZFS identifies hosts only by a number, the host id. If two hosts have the same host id, or none,
 * both can import the same pool at the same time. This destroys the pool.
 */

export type HostId =
  /** Hexadecimal without leading zeros, as ZFS prints it. */
  | {readonly kind: 'set'; readonly id: string}
  | {readonly kind: 'none'}
  | {readonly kind: 'unreadable'; readonly why: string};

/** The host that used a pool last, according to the label on the disks. */
export interface PoolUser {
  /** The name of the host. */
  readonly name: string;
  readonly hostId: HostId;
}

/** Converts a number to a host id. As in ZFS, 0 means that no host id is set. */
export function hostIdOf(value: number | bigint): HostId {
  const id = BigInt.asUintN(32, BigInt(value));
  return id === 0n ? {kind: 'none'} : {kind: 'set', id: id.toString(16)};
}

export function isSameId(one: HostId, other: HostId | undefined): boolean {
  return one.kind === 'set' && other?.kind === 'set' && one.id === other.id;
}

/**
 * Checks that this host has a unique host id. ZFS needs one to refuse the import of a pool that
 * another host uses. Returns an error message, or null if the id is fine.
 */
export function hostIdFault(
  own: HostId,
  others: readonly (Pick<PoolUser, 'name'> & {readonly hostId: HostId | undefined})[],
): string | null {
  if (own.kind === 'none') return 'this host has no host id';
  if (own.kind === 'unreadable') return `the host id of this machine cannot be read (${own.why})`;
  const twin = others.find(({hostId}) => isSameId(own, hostId));
  return twin === undefined ? null : `this host and ${twin.name} have the same host id, ${own.id}`;
}

/**
 * Parses the host id received from a peer. Returns undefined if it is invalid or missing.
 */
export function readHostId(value: unknown): HostId | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const {kind, id, why} = value as Readonly<Record<string, unknown>>;
  if (kind === 'none') return {kind};
  if (kind === 'set' && typeof id === 'string' && /^[1-9a-f][\da-f]{0,7}$/.test(id)) {
    return {kind, id};
  }
  return kind === 'unreadable' ? {kind, why: String(why).slice(0, 200)} : undefined;
}
