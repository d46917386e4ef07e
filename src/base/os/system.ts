/** The operating system on which this process runs. */

import {freebsd} from './freebsd/index.ts';
import {illumos} from './illumos/index.ts';
import {linux} from './linux/index.ts';
import type {OperatingSystem} from './port.ts';
import {platform} from './platform.ts';

/** `name` is a value of `process.platform`. */
export function systemOf(name: string): OperatingSystem {
  if (name === 'freebsd') return freebsd;
  return name === 'sunos' ? illumos : linux;
}

export const system = systemOf(platform);
