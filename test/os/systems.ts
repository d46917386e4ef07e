/** All operating systems at once, by the values of `process.platform`. */

import {freebsd} from '../../src/base/os/freebsd/index.ts';
import {illumos} from '../../src/base/os/illumos/index.ts';
import {linux} from '../../src/base/os/linux/index.ts';
import type {OperatingSystem} from '../../src/base/os/port.ts';

export function systemOf(name: string): OperatingSystem {
  if (name === 'freebsd') return freebsd;
  return name === 'sunos' ? illumos : linux;
}
