/**
 * Finds the block device for a path that names a DRBD resource. The link that udev creates is
 * either `by-res/NAME/0` or `by-res/NAME`. This depends on drbd.conf.
 */

import {stat} from 'node:fs/promises';
import {dirname} from 'node:path';
import {drbdOfPath} from '../../base/common/drbd-path.ts';
import {run} from '../../base/host/run.ts';

const toolMsMax = 5_000;

/** Resolves a DRBD path to a device that exists. Any other path is returned unchanged. */
export async function devicePath(path: string): Promise<string> {
  const resource = drbdOfPath(path);
  if (resource === null) return path;
  for (const link of [path, dirname(path)]) {
    if (await isDevice(link)) return link;
  }
  // Neither link exists, for example because udev is not running. Ask drbdadm for the device.
  const argv = ['drbdadm', 'sh-dev', resource];
  const result = await run({argv, deadlineMs: toolMsMax});
  if (result.kind !== 'exited' || result.code !== 0) return path;
  const [first = ''] = result.stdout.split('\n');
  return first.startsWith('/dev/') ? first : path;
}

async function isDevice(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isBlockDevice();
  } catch {
    return false;
  }
}
