/**
 * Makes datasets usable after an import or a promotion. ZFS loads no key by itself, and the device
 * of a volume appears later than the command ends.
 */

import type {ResourceConfig} from '../../../config/types.ts';
import {call, type Call} from '../../kit/call.ts';
import {sentence} from '../../kit/outcome.ts';
import {volumeOf} from '../../share/iscsi/trial-names.ts';
import {untilDevice} from '../../share/iscsi/volume-device.ts';

type Job = Pick<Call, 'host' | 'resource' | 'context'>;

function run(job: Job, action: 'status' | 'start', argv: readonly string[]) {
  const {host, resource} = job;
  return call({host, resource, context: job.context, action, argv});
}

/** Returns null if the dataset has its key now, or needs none. Otherwise a message. */
export async function loadKey(job: Job, dataset: string): Promise<string | null> {
  const asked = ['zfs', 'get', '-H', '-o', 'value', 'keystatus,encryptionroot', dataset];
  // An older ZFS refuses these names, and has no encryption.
  const [status, root = dataset] = (await run(job, 'status', asked)).stdout.split('\n');
  if (status !== 'unavailable') return null;
  // The standard input is empty, so this fails at once if the key must be typed.
  const argv = ['zfs', 'load-key', root];
  const result = await run(job, 'start', argv);
  if (result.kind === 'exited' && result.code === 0) return null;
  const said = sentence(argv.join(' '), result);
  return `the key of ${dataset} can not be loaded from its keylocation: ${said}`;
}

/** False if the service can do without the resource, or its `pre_start` may still load the key. */
function needsKeyNow({optional, starts, triggers}: ResourceConfig): boolean {
  const isPrepared = triggers.some(
    ({action, moment}) => action === 'start' && moment.endsWith('pre'),
  );
  return starts && !optional && !isPrepared;
}

/** Opens the file systems and volumes below `root` that resources name. Null if that worked. */
export async function openDatasets(job: Job, root: string): Promise<string | null> {
  for (const one of job.context.service.resources) {
    if (one.disabled || (one.type !== 'fs' && one.type !== 'share.iscsi')) continue;
    const volume = volumeOf(one.device);
    const dataset = volume ?? one.device;
    if (!`${dataset}/`.startsWith(`${root}/`)) continue;
    // The device of a partition is named after its volume.
    const whole = volume?.replace(/-part\d+$/, '') ?? dataset;
    const fault =
      (await loadKey(job, dataset)) ?? (whole === dataset ? null : await loadKey(job, whole));
    if (fault !== null && needsKeyNow(one)) return fault;
    if (fault !== null) job.context.log(fault);
    else if (volume !== null) await untilDevice(one.device, job.context);
  }
  return null;
}
