/** What the daemon gives the guard for its helper processes. */

import {deserialize, serialize} from 'node:v8';
import type {DriverHost} from '../../drivers/kit/call.ts';
import type {WatchInstructions} from '../../guard/lease-watcher.ts';
import type {ClusterKey} from '../../base/host/key-file.ts';

export type StopHelperSetup = Pick<DriverHost, 'node' | 'environment'>;

/** What the instructions of every helper that reads the disks or the witness have in common. */
export type HelperInstructions = Pick<WatchInstructions, 'node' | 'config'>;

export type WithKeys<Order extends HelperInstructions> = Order & {
  readonly keys: readonly ClusterKey[];
  /** The state directory, which has the last known addresses of the bucket and the witness. */
  readonly state?: string;
};

export function pack(order: object): string {
  return serialize(order).toString('base64');
}

export function unpack(text: string): unknown {
  return deserialize(Buffer.from(text, 'base64'));
}
