/**
 * Defines the groups of stores. A *store* is a heartbeat disk, a bucket or the witness. The disks
 * and buckets form one group, and the witness forms another.
 *
 * A majority of ANY group grants a node its lease, so the node survives the loss of either group.
 * In return, a node that takes over must write to and read from a majority of EVERY group. The two
 * nodes therefore always have one store in common.
 */

import {isMajority, reachedByMajority} from './majority.ts';

/** The stores of a cluster, or anything that is known about each of them. */
export interface Stores<Store> {
  readonly disks: readonly Store[];
  readonly witness: Store | null;
}

/** Returns all stores, with the witness last. */
export function storesOf<Store>({disks, witness}: Stores<Store>): readonly Store[] {
  return witness === null ? disks : [...disks, witness];
}

/** Returns the groups that the cluster has. None of them is empty. */
export function groupsOf<Store>({disks, witness}: Stores<Store>): readonly (readonly Store[])[] {
  return [...(disks.length === 0 ? [] : [disks]), ...(witness === null ? [] : [[witness]])];
}

export function hasStores({disks, witness}: Stores<unknown>): boolean {
  return disks.length > 0 || witness !== null;
}

/** Returns true if a majority of some group passes the test. Without stores, none does. */
export function inAnyGroup<Store>(stores: Stores<Store>, test: (store: Store) => boolean): boolean {
  return groupsOf(stores).some((group) => isMajority(group.filter(test).length, group.length));
}

/** Returns true if a majority of each group passes the test, and also if there are no stores. */
export function inEveryGroup<Store>(
  stores: Stores<Store>,
  test: (store: Store) => boolean,
): boolean {
  return groupsOf(stores).every((group) => isMajority(group.filter(test).length, group.length));
}

/** Returns the latest time that a majority of some group reaches, or -Infinity without stores. */
export function reachedInAnyGroup<Store>(
  stores: Stores<Store>,
  timeOf: (store: Store) => number,
): number {
  return Math.max(...groupsOf(stores).map((group) => reachedByMajority(group.map(timeOf))));
}
