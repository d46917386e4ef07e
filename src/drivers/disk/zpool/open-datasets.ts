/**
 * Makes datasets usable after an import or a promotion. ZFS loads no key by itself, and the device
 * of a volume appears later than the command ends.
 */

import {call, sentence, succeeded, type Caller, type ResourceConfig} from '../../kit.ts';
import {volumeOf} from '../../share/iscsi/trial-names.ts';
import {untilDevice} from '../../share/iscsi/volume-device.ts';

function run(job: Caller, action: 'status' | 'start', argv: readonly string[]) {
  const {host, resource} = job;
  return call({host, resource, context: job.context, action, argv});
}

/** Returns null if the dataset has its key now, or needs none. Otherwise a message. */
export async function loadKey(job: Caller, dataset: string): Promise<string | null> {
  const asked = ['zfs', 'get', '-H', '-o', 'value', 'keystatus,encryptionroot', dataset];
  // An older ZFS refuses these names, and has no encryption.
  const [status, root = dataset] = (await run(job, 'status', asked)).stdout.split('\n');
  if (status !== 'unavailable') return null;
  // The standard input is empty, so this fails at once if the key must be typed.
  const argv = ['zfs', 'load-key', root];
  const result = await run(job, 'start', argv);
  if (succeeded(result) || (await loadKeyOfParent(job, root))) return null;
  const said = sentence(argv.join(' '), result);
  return `the key of ${dataset} cannot be loaded from its keylocation: ${said}`;
}

/**
 * Datasets are sent one by one. So a copy of one that inherits its key is an encryption root
 * without a keylocation. It still has the key of its parent.
 */
async function loadKeyOfParent(job: Caller, root: string): Promise<boolean> {
  const parts = root.split('/');
  const above = parts.map((_, at) => parts.slice(0, at).join('/')).slice(1);
  if (above.length === 0) return false;
  const asked = ['zfs', 'get', '-H', '-o', 'value', 'keylocation', ...above];
  const locations = (await run(job, 'status', asked)).stdout.split('\n');
  const nearest = locations.findLast((one) => one.includes('://'));
  if (nearest === undefined) return false;
  return succeeded(await run(job, 'start', ['zfs', 'load-key', '-L', nearest, root]));
}

/** False if the service can do without the resource, or its `pre_start` may still load the key. */
function needsKeyNow({optional, starts, triggers}: ResourceConfig): boolean {
  const isPrepared = triggers.some(
    ({action, moment}) => action === 'start' && moment.endsWith('pre'),
  );
  return starts && !optional && !isPrepared;
}

/** Opens the file systems and volumes below `root` that resources name. Null if that worked. */
export async function openDatasets(job: Caller, root: string): Promise<string | null> {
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
