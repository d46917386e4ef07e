/**
 * Keys for SCSI persistent reservations. A key encodes the cluster, the node, and the service's
 * epoch, which grows with each start. So the keys registered on a disk show which node uses the
 * disk, and whether another cluster uses it.
 */

import {hashName, hex32} from './hash.ts';

/**
 * The inputs for computing each node's reservation key. For a node listed in `fixed`, the key is
 * not computed but taken from the configuration.
 */
export interface KeyScheme {
  readonly cluster: string;
  readonly nodes: readonly string[];
  /** The configured keys by node, in the format of `parseKey`. */
  readonly fixed: ReadonlyMap<string, string>;
}

/**
 * The information that a key encodes: the node that owns it, and the lower 16 bits of the epoch.
 * `epoch` is null if the key was set in the configuration.
 */
export interface KeyOwner {
  readonly node: string;
  readonly epoch: number | null;
}

/**
 * Normalises a key to the form that tools print: `0x` and 1 to 16 lower-case hexadecimal digits
 * without leading zeros. Returns null if the text is not a key.
 */
export function parseKey(text: string): string | null {
  const digits = /^(?:0x)?0*([0-9a-f]{1,16})$/i.exec(text.trim())?.[1];
  return digits === undefined || digits === '0' ? null : `0x${digits.toLowerCase()}`;
}

/** The key that `node` registers when it starts the service with this epoch. */
export function keyOf(scheme: KeyScheme, node: string, epoch: number): string {
  return scheme.fixed.get(node) ?? derivedKey(scheme.cluster, node, epoch);
}

/**
 * Computes a key from three parts: 32 bits for the cluster, 16 bits for the node, and the lower 16
 * bits of the epoch.
 */
export function derivedKey(cluster: string, node: string, epoch: number): string {
  return parseKey(`0x${prefixOf(cluster)}${hex16(node16(node))}${hex16(epoch)}`)!;
}

/** The node to which a key belongs. Null if it belongs to no node of this service. */
export function ownerOf(scheme: KeyScheme, key: string): KeyOwner | null {
  for (const [node, fixed] of scheme.fixed) if (fixed === key) return {node, epoch: null};
  const digits = key.slice(2).padStart(16, '0');
  if (digits.slice(0, 8) !== prefixOf(scheme.cluster)) return null;
  const node = scheme.nodes.find((name) => hex16(node16(name)) === digits.slice(8, 12));
  return node === undefined ? null : {node, epoch: Number.parseInt(digits.slice(12), 16)};
}

/**
 * Looks for a key collision. Returns two nodes that would get the same key, or null if all keys
 * differ. To fix a collision, rename one node or configure another key for it.
 */
export function keyTwins(scheme: KeyScheme): readonly [string, string] | null {
  const seen = new Map<string, string>();
  for (const node of scheme.nodes) {
    const id = scheme.fixed.get(node) ?? hex16(node16(node));
    const other = seen.get(id);
    if (other !== undefined) return [other, node];
    seen.set(id, node);
  }
  return null;
}

/**
 * True if the epoch `left` is later than the epoch `right`. Keys hold only the lower 16 bits of an
 * epoch, so the comparison handles wrap-around as in RFC 1982: 0 comes after 65,535.
 */
export function isLater(left: number, right: number): boolean {
  const ahead = (left - right) & 0xffff;
  return ahead > 0 && ahead < 0x8000;
}

function prefixOf(cluster: string): string {
  return hex32(hashName(`reservations of ${cluster}`));
}

function node16(node: string): number {
  const hash = hashName(`node ${node}`);
  return ((hash >>> 16) ^ hash) & 0xffff || 1;
}

function hex16(value: number): string {
  return (value & 0xffff).toString(16).padStart(4, '0');
}
