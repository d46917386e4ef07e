/** Opens a store for one of the guard's helper processes. */

import type {DiskClientOptions, StoreClient} from '../../heartbeat/io/disk-client.ts';
import {DiskClient} from '../../heartbeat/io/disk-client.ts';
import {machineMs as nowMs} from '../../guard/io/wire.ts';
import type {HelperInstructions} from './parcel.ts';

export type StoreUse = Pick<DiskClientOptions, 'disk' | 'isWatcher' | 'onSlot' | 'onState'>;

/** The code for etcd loads only if it is needed, because a request for the long lease is urgent. */
export async function openStore(
  {node, config: {name: cluster, witness}}: HelperInstructions,
  use: StoreUse,
): Promise<StoreClient> {
  if (use.disk.id !== witness?.id) return new DiskClient({...use, node, nowMs, onNote: () => null});
  const {WitnessClient} = await import('../../arbitration/io/witness-client.ts');
  return new WitnessClient({...use, disk: {...witness, ...use.disk}, node, cluster, nowMs});
}
