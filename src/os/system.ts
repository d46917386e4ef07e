/** The operating system on which this process runs. */

import {freebsd} from './freebsd/index.ts';
import {illumos} from './illumos/index.ts';
import {linux} from './linux/index.ts';
import type {OperatingSystem} from './port.ts';

/** `platform` is a value of `process.platform`. */
export function systemOf(platform: string): OperatingSystem {
  if (platform === 'freebsd') return freebsd;
  return platform === 'sunos' ? illumos : linux;
}

export const system = systemOf(process.platform);
