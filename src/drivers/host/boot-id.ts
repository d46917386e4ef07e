/**
 * Reads an id that changes with each boot of the machine. It is used to recognize records that a
 * reboot has made obsolete, for example that a file system was mounted.
 */

import {readFile} from 'node:fs/promises';
import {run} from './run.ts';
import {err, ok} from '../../kernel/result.ts';
import type {Result} from '../../kernel/result.ts';

const linuxPath = '/proc/sys/kernel/random/boot_id';
const sysctlDeadlineMs = 5_000;

/**
 * Reads the boot id. On Linux this is a random id. On FreeBSD it is the time of the boot, as the
 * kernel stores it.
 */
export async function readBootId(platform: string): Promise<Result<string>> {
  try {
    if (platform === 'linux') return ok((await readFile(linuxPath, 'utf8')).trim());
  } catch (cause) {
    const message = `${linuxPath}: ${cause instanceof Error ? cause.message : String(cause)}`;
    return err({code: 'HA_BOOT_ID', message, hint: 'Mount /proc.'});
  }
  const asked = await run({argv: ['sysctl', '-n', 'kern.boottime'], deadlineMs: sysctlDeadlineMs});
  return parseBootTime(asked.stdout);
}

/**
 * Parses the time of the boot as sysctl(8) prints it: `{ sec = 1795176000, usec = 5021 } Fri Nov 20
 * ...`.
 */
export function parseBootTime(text: string): Result<string> {
  const match = /\bsec = (\d+)/.exec(text);
  if (match !== null) return ok(`boottime-${match[1]!}`);
  const message = `the output of "sysctl -n kern.boottime" is not a boot time: "${text.trim()}"`;
  return err({code: 'HA_BOOT_ID', message});
}
