/** The rows of test/conformance/watchdog-rows.ts, asked of the kernel that runs here. */

import {stat} from 'node:fs/promises';
import {textOf} from '../../../src/base/os/linux/file-text.ts';
import {kernelOf} from '../../../src/base/os/linux/watchdog-device.ts';
import {watchdogFolder} from '../../../src/base/os/linux/watchdog-facts.ts';
import {watchdogRows} from '../../conformance/watchdog-rows.ts';

const path = '/dev/watchdog';
const {rdev} = await stat(path);
const state = (): Promise<string | null> => textOf(`${watchdogFolder(rdev)}/state`);
const kernel = {...(await kernelOf(path, rdev)), state};
for (const {says, holds} of watchdogRows) {
  const outcome = await holds(kernel).then(
    () => 'holds',
    (error: unknown) => `broken (${String(error).replaceAll('\n', ' ')})`,
  );
  console.log(`vm: ${outcome}: ${says}`);
}
console.log('vm: all rows asked');
