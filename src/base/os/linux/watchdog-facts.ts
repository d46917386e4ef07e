/**
 * Reads the properties of a Linux watchdog without opening the device, which would arm it. Most
 * drivers publish them in a folder in /sys. The IPMI driver has module parameters instead.
 */

import {stat} from 'node:fs/promises';
import {textOf} from './file-text.ts';
import type {WatchdogFacts} from '../parts/watchdog.ts';

/**
 * The major device number of /dev/watchdog. That device is an alias of /dev/watchdog0, so its
 * properties must be read from the /sys folder of watchdog0.
 */
const miscMajor = 10;

export async function watchdogFacts(rdev: number, sys = '/sys'): Promise<WatchdogFacts> {
  const folder = watchdogFolder(rdev, sys);
  const nowayout = await textOf(`${folder}/nowayout`);
  const isFirst = folder.endsWith('/watchdog0');
  // If /sys has no data about watchdog0, the device could be the IPMI watchdog. That driver
  // publishes its properties as module parameters, so read those instead.
  if (nowayout === null && isFirst) return ipmiFacts(`${sys}/module/ipmi_watchdog/parameters`);
  const options = Number((await textOf(`${folder}/options`)) ?? 'not told');
  return {
    identity: await textOf(`${folder}/identity`),
    options: Number.isSafeInteger(options) ? options : null,
    nowayout: nowayout === null ? null : nowayout === '1',
    action: null,
  };
}

/**
 * The shortest and the longest timeout that the driver accepts, ms. 0 if there is no limit, or if
 * it is not reported.
 */
export async function timeoutLimits(rdev: number, sys = '/sys'): Promise<[number, number]> {
  const read = async (name: string): Promise<number> => {
    const seconds = Number((await textOf(`${watchdogFolder(rdev, sys)}/${name}`)) ?? 0);
    return Number.isSafeInteger(seconds) && seconds > 0 ? seconds * 1_000 : 0;
  };
  return [await read('min_timeout'), await read('max_timeout')];
}

/**
 * True if a program has the watchdog open, or has closed the device without disarming the watchdog.
 * False otherwise, or if /sys does not report the watchdog's state.
 */
export async function isCounting(path: string, sys = '/sys'): Promise<boolean> {
  const {rdev} = await stat(path);
  return (await textOf(`${watchdogFolder(rdev, sys)}/state`)) === 'active';
}

export function watchdogFolder(rdev: number, sys = '/sys'): string {
  const major = (rdev >> 8) & 0xfff;
  const minor = (rdev & 0xff) | ((rdev >> 12) & 0xfff00);
  if (major === miscMajor) return `${sys}/class/watchdog/watchdog0`;
  return `${sys}/dev/char/${major}:${minor}`;
}

async function ipmiFacts(folder: string): Promise<WatchdogFacts> {
  const nowayout = await textOf(`${folder}/nowayout`);
  if (nowayout === null) return {identity: null, options: null, nowayout: null, action: null};
  const action = await textOf(`${folder}/action`);
  return {identity: 'IPMI', options: 0, nowayout: nowayout === 'Y', action};
}
