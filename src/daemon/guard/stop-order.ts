/** What the guard keeps for its stop helper. The guard passes it on without reading it. */

import {deserialize, serialize} from 'node:v8';
import type {ServiceConfig} from '../../config/types.ts';
import type {DriverHost} from '../../drivers/kit/call.ts';

export type StopHelperSetup = Pick<DriverHost, 'node' | 'environment'>;

export interface StopOrder {
  readonly config: ServiceConfig;
  readonly epoch: number;
}

export function packStop({config, epoch}: StopOrder): string {
  return serialize({config, epoch}).toString('base64');
}

export function unpackStop(text: string): StopOrder {
  return deserialize(Buffer.from(text, 'base64')) as StopOrder;
}
