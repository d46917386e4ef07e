/** Removes an address of a service without its driver. The guard uses this at its deadline. */

import {spawn} from 'node:child_process';
import {networkInterfaces} from 'node:os';
import type {HeldAddress} from '../../kernel/grip.ts';
import {fixedPath} from './fixed-path.ts';

/** Begins the removal, and does not wait. `hasAddress` shows the result. */
export function removeAddress({address}: HeldAddress): void {
  const options = {stdio: 'ignore', env: {PATH: fixedPath}, timeout: 1_000} as const;
  spawn('ip', ['addr', 'flush', 'to', address], options).on('error', () => undefined);
}

/** Throws if the addresses can not be listed. */
export function hasAddress({address}: HeldAddress): boolean {
  const all = Object.values(networkInterfaces()).flat();
  return all.some((one) => one?.address === address);
}
