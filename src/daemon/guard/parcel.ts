/** What the daemon gives the guard for its helper processes. */

import {deserialize, serialize} from 'node:v8';
import type {SealKey} from '../../arbitration/io/seal.ts';
import type {DriverHost} from '../../drivers/kit/call.ts';
import type {LeaseRequestInstructions} from '../../guard/lease-request.ts';
import type {WatchOrder} from '../../guard/lease-watcher.ts';

export type StopHelperSetup = Pick<DriverHost, 'node' | 'environment'>;

export type WithKeys<Order extends WatchOrder | LeaseRequestInstructions> = Order & {
  readonly keys: readonly SealKey[];
  /** The state directory, which has the last known addresses of the bucket and the witness. */
  readonly state?: string;
};

export function pack(order: object): string {
  return serialize(order).toString('base64');
}

export function unpack(text: string): unknown {
  return deserialize(Buffer.from(text, 'base64'));
}
