/** Removes the partitions that kpartx has mapped on volumes. They would keep a volume open. */

import {call} from '../../kit/call.ts';
import {readMappedDevices} from '../mapped-devices.ts';
import {partitionedVolumes} from '../volume-group.ts';
import type {Caller} from '../../kit/act.ts';

/** A failure is only logged: the deactivation that follows says whether the volume is free. */
export async function unmapPartitions(
  {host, resource, context}: Caller,
  group: string,
): Promise<void> {
  const devices = await readMappedDevices();
  for (const volume of typeof devices === 'string' ? [] : partitionedVolumes(devices, group)) {
    const argv = ['kpartx', '-d', `/dev/${group}/${volume}`];
    await call({host, resource, context, action: 'stop', argv});
  }
}
