/**
 * Creates a volume, in steps that can each be repeated after an interruption:
 * 1. Each node writes DRBD's metadata to its empty device, and brings the resource up. This also
 *    adds a replaced device to an existing volume, which DRBD then fills from the other node.
 * 2. The node that starts the service declares its replica up to date, if both are still empty.
 * 3. That node creates the file system, while DRBD synchronizes the other replica.
 */

import {call, succeeded} from '../../../kit.ts';
import {volumeDevice} from '../config/volume-section.ts';
import {versionOf} from '../drbdadm.ts';
import {isConnected} from '../judge.ts';
import type {DrbdReading} from '../reading.ts';
import {ownReport, peerReport, saveStage, signaturesOn, stageOf} from './backing-device.ts';
import {signatureText, whyInUse, whyUnmatched, type DeviceReport} from './backing-device.ts';
import {asVolumeFault, change, peerOf, query, VolumeFault, type VolumeAct} from './commands.ts';
import {writeResourceFile} from './resource-file.ts';

/** Step 1: brings the resource up as a secondary. */
export async function bringUp(act: VolumeAct): Promise<void> {
  const {host, resource} = act;
  await loadModule(act);
  await writeResourceFile(act, null);
  const own = await ownReport(act);
  const isEmpty = own.signatures.length === 0;
  const isUnknown = await lacksMetadata(act);
  const foreign = new VolumeFault('mismatch', signatureText(own, host.node));
  if (isUnknown && isEmpty) await createMetadata(act, own);
  // The metadata lies at the end of the device. If a replica's device has grown while DRBD was down,
  // only `drbdadm up` finds it. That command does not touch a device that has none.
  else if (isUnknown && own.stage === 'new') throw foreign;
  const fault = await change(act, 'drbdadm', 'up', resource.name).catch(asVolumeFault);
  if (fault === undefined) return;
  await change(act, 'drbdadm', 'down', resource.name).catch(asVolumeFault);
  throw isUnknown && !isEmpty ? foreign : fault;
}

async function loadModule(act: VolumeAct): Promise<void> {
  if ((await versionOf(act.host)) !== null) return;
  const fault = await query(act, 'modprobe', 'drbd').catch(asVolumeFault);
  if (typeof fault === 'string') return;
  const way = 'Install a kernel that has it, such as linux-image-amd64 on Debian';
  throw new VolumeFault('absent', `DRBD's kernel module is missing (${fault.message}). ${way}`);
}

/** Returns true only if DRBD says so. Metadata that cannot be read must not be overwritten. */
async function lacksMetadata(act: VolumeAct): Promise<boolean> {
  const argv = ['drbdadm', 'dstate', act.resource.name];
  const result = await call({...act, action: 'status', argv});
  return !succeeded(result) && result.stderr.includes('No valid meta data found');
}

async function createMetadata(act: VolumeAct, own: DeviceReport): Promise<void> {
  const inUse = await whyInUse(act);
  if (inUse !== null) throw new VolumeFault('busy', `${inUse}, so ha does not format it`);
  const unmatched = whyUnmatched(own, await peerReport(act), peerOf(act));
  if (unmatched !== null) throw new VolumeFault('mismatch', unmatched);
  await change(act, 'drbdadm', 'create-md', '--force', act.resource.name);
}

/** Returns true if no replica that this node can see holds a usable state of the volume. */
export function isUninitialized({volumes, peers}: DrbdReading): boolean {
  const copies = peers.filter(isConnected).flatMap((peer) => peer.copies);
  return volumes.length > 0 && [...volumes, ...copies].every(({disk}) => disk === 'Inconsistent');
}

/** Step 2: promotes the local replica of a volume that `isUninitialized`. */
export async function initialize(act: VolumeAct, reading: DrbdReading): Promise<void> {
  const {host, resource, context} = act;
  const peer = peerOf(act);
  const [own, other] = [await ownReport(act), await peerReport(act)];
  if (own.signatures.length > 0 || other.signatures.length > 0) {
    const why = `the local replica of ${resource.name} is incomplete, and ${peer} offers no other`;
    throw new VolumeFault('unreachable', why);
  }
  if (!reading.peers.every(isConnected)) {
    const way = `Check that TCP port ${resource.volumePort} is open between the nodes`;
    throw new VolumeFault('unreachable', `DRBD is not connected to ${peer}. ${way}`);
  }
  const hadData = own.stage !== 'creating' && [own.stage, other.stage].includes('created');
  if (hadData && context.forced !== true) {
    throw new VolumeFault(
      'outdated',
      `${resource.name} has held data, but its devices on both nodes are empty now. Check the ` +
        'key "disk". To begin with an empty volume, run: ' +
        `ha start ${context.service.name} --node ${host.node} --force`,
    );
  }
  await saveStage(act, 'creating');
  await change(act, 'drbdadm', 'primary', '--force', resource.name);
}

/** Step 3: creates the file system, but only on a volume that this node has just initialized. */
export async function formatIfNew(act: VolumeAct): Promise<void> {
  if ((await stageOf(act)) !== 'creating') return;
  const device = volumeDevice(act.resource.volumePort);
  // mkfs writes the superblock last, so an interrupted run leaves no signature.
  if ((await signaturesOn(act, device)).length === 0)
    await change(act, 'mkfs.ext4', '-q', '-E', 'nodiscard', device);
  await saveStage(act, 'created');
}
