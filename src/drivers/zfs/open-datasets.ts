/**
 * Makes datasets usable after an import or a promotion. ZFS loads no key by itself, and the device
 * of a volume appears later than the command ends.
 */

import {call, withRest} from '../call.ts';
import {sentence} from '../outcome.ts';
import {volumeOf} from '../share/trial-names.ts';
import {untilDevice} from '../share/volume-device.ts';
import type {PlaceJob} from '../sync/place.ts';

function run(job: PlaceJob, action: 'status' | 'start', argv: readonly string[]) {
  const {host, resource} = job;
  return call({host, resource, context: withRest(job.context, job.sinceMs), action, argv});
}

/** Returns null if the dataset has its key now, or needs none. Otherwise a message. */
export async function loadKey(job: PlaceJob, dataset: string): Promise<string | null> {
  const asked = ['zfs', 'get', '-H', '-o', 'value', 'keystatus,encryptionroot', dataset];
  // An older ZFS refuses these names, and has no encryption.
  const [status, root = dataset] = (await run(job, 'status', asked)).stdout.split('\n');
  if (status !== 'unavailable') return null;
  // The standard input is empty, so this fails at once if the key must be typed.
  const argv = ['zfs', 'load-key', root];
  const result = await run(job, 'start', argv);
  if (result.kind === 'exited' && result.code === 0) return null;
  const said = sentence({program: argv.join(' '), result, deadlineMs: job.context.deadlineMs});
  return `the key of ${dataset} can not be loaded from its keylocation: ${said}`;
}

/** Opens the file systems and volumes below `root` that resources name. Null if that worked. */
export async function openDatasets(job: PlaceJob, root: string): Promise<string | null> {
  for (const one of job.context.service.resources) {
    if (one.disabled || (one.type !== 'fs' && one.type !== 'share.iscsi')) continue;
    const volume = volumeOf(one.device);
    const dataset = volume ?? one.device;
    if (!`${dataset}/`.startsWith(`${root}/`)) continue;
    const fault = await loadKey(job, dataset);
    if (fault !== null) return fault;
    if (volume !== null) await untilDevice(one.device, withRest(job.context, job.sinceMs));
  }
  return null;
}
