/** The operating system on which this process runs. The code for the others is not loaded. */

import {linux} from './linux/index.ts';
import type {OperatingSystem} from './port.ts';
import {platform} from './platform.ts';

/** `name` is a value of `process.platform`. */
export async function systemOf(name: string): Promise<OperatingSystem> {
  if (name === 'freebsd') return (await import('./freebsd/index.ts')).freebsd;
  return name === 'sunos' ? (await import('./illumos/index.ts')).illumos : linux;
}

export const system = await systemOf(platform);
