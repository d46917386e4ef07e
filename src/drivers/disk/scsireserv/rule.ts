/**
 * Decides the next step for one disk from its keys and its reservation. If the disk has a key that
 * belongs to none of the service's nodes, nothing is changed, because another cluster may use the
 * disk.
 */

import {isLater, keyOf, ownerOf, type KeyScheme} from '../../../base/common/reservation-key.ts';
import {registrantsOnly, type Holder} from './text.ts';

/**
 * The values from which this node's reservation key is made. Each start of the service has a new
 * `epoch`, and so a new key. A periodic probe does not know the epoch and passes 0, which matches
 * any key of this node.
 */
export interface Self {
  readonly scheme: KeyScheme;
  readonly node: string;
  readonly epoch: number;
}

/** What was read from one disk. */
export interface LunSeen {
  readonly keys: readonly string[];
  readonly holder: Holder | null;
}

export type LunStep =
  | {readonly kind: 'held'}
  | {readonly kind: 'reserve'}
  | {readonly kind: 'preempt'; readonly victim: string}
  | {readonly kind: 'refuse'; readonly why: string};

/**
 * Returns the next step. The goal is that this node holds the reservation and no other node is
 * registered.
 */
export function nextStep(seen: LunSeen, self: Self): LunStep {
  const why = obstacle(seen, self);
  if (why !== null) return {kind: 'refuse', why};
  const own = keyOf(self.scheme, self.node, self.epoch);
  if (!seen.keys.includes(own))
    return {kind: 'refuse', why: `this node's key ${own} is not registered on the disk`};
  const {holder} = seen;
  // If another node holds the reservation, preempt its key first. This one command removes the key
  // and transfers the reservation to this node.
  if (holder !== null && holder.key !== own) return {kind: 'preempt', victim: holder.key};
  if (holder === null) return {kind: 'reserve'};
  const other = seen.keys.find((key) => key !== own);
  return other === undefined ? {kind: 'held'} : {kind: 'preempt', victim: other};
}

/**
 * Returns why this node must not change the disk, or null. This is checked before anything is
 * written.
 */
export function obstacle({keys, holder}: LunSeen, self: Self): string | null {
  if (holder !== null && holder.type !== registrantsOnly) {
    const type = holder.type ?? 'unknown';
    return (
      `the disk has a reservation that this cluster did not make (key ${holder.key}, type ` +
      `${type})`
    );
  }
  const all = holder === null ? keys : [...keys, holder.key];
  for (const key of all) {
    const owner = ownerOf(self.scheme, key);
    if (owner === null) {
      return (
        `the registered key ${key} does not belong to any node of this service. Another cluster ` +
        'might be using the disk'
      );
    }
    if (owner.epoch !== null && self.epoch > 0 && isLater(owner.epoch, self.epoch & 0xffff)) {
      return (
        `${owner.node} has registered its key for a newer start of the service ` +
        `(start ${owner.epoch}), so the start on this node is refused`
      );
    }
  }
  return null;
}

export interface LunVerdict {
  readonly state: 'up' | 'down' | 'unknown';
  /**
   * True if this node does not hold the disk's reservation. For a resource that was up on this
   * node, this means that the reservation was lost, and everything that uses the disk must be
   * stopped.
   */
  readonly lost: boolean;
  readonly says: string;
}

/**
 * Determines the state of the disk for this node. `paths` is the expected number of registrations.
 */
export function judgeLun({keys, holder}: LunSeen, self: Self, paths: number): LunVerdict {
  const isOurs = (key: string): boolean => {
    const owner = ownerOf(self.scheme, key);
    return owner?.node === self.node && (self.epoch === 0 || key === ownKey(self));
  };
  const anyOurs = (key: string): boolean => ownerOf(self.scheme, key)?.node === self.node;
  const ours = keys.filter(isOurs).length;
  const held = holder !== null && holder.type === registrantsOnly && isOurs(holder.key);
  const by = holder === null ? 'nobody' : whose(holder.key, self);
  if (ours > 0 && held)
    return {state: 'up', lost: false, says: coverage(keys, self, {ours, paths})};
  if (holder !== null && holder.type !== registrantsOnly && isOurs(holder.key)) {
    const type = holder.type ?? 'unknown';
    const says = `this node's reservation has type ${type}, but ha uses type ${registrantsOnly}`;
    return {state: 'unknown', lost: true, says};
  }
  if (keys.some(anyOurs) || (holder !== null && anyOurs(holder.key))) {
    const says =
      `the disk has a key of this node (old or current), but the reservation is held by ${by}; ` +
      `this node's current key is registered on ${ours} of ${paths} paths`;
    return {state: 'unknown', lost: true, says};
  }
  return {
    state: 'down',
    lost: true,
    says: `this node's key is not registered on the disk; the reservation is held by ${by}`,
  };
}

function ownKey({scheme, node, epoch}: Self): string {
  return keyOf(scheme, node, epoch);
}

function whose(key: string, {scheme}: Self): string {
  const owner = ownerOf(scheme, key);
  if (owner === null) return `${key}, which does not belong to any node of this service`;
  return owner.epoch === null ? owner.node : `${owner.node} (start ${owner.epoch} of the service)`;
}

/**
 * Builds the status text for a disk that this node has reserved. The text warns if this node's key
 * is not registered on all paths, because the disk refuses writes over an unregistered path. It
 * also names any other nodes that have a key on the disk.
 */
function coverage(
  keys: readonly string[],
  self: Self,
  {ours, paths}: {readonly ours: number; readonly paths: number},
): string {
  const others = keys.filter((key) => ownerOf(self.scheme, key)?.node !== self.node);
  const names = others.map((key) => whose(key, self)).join(', ');
  const beside = names === '' ? '' : `; other nodes are also registered and can write: ${names}`;
  const covered = ours < paths ? `: only ${ours} of ${paths} paths registered` : '';
  return `held here${covered}${beside}`;
}
