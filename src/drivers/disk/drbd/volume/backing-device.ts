/**
 * Examines the backing device of a volume, and decides whether `ha` may write to it. The decisions
 * need both nodes, so each node reports its device to the other.
 */

import {constants} from 'node:fs';
import {open, readFile, realpath} from 'node:fs/promises';
import {
  choice,
  count,
  flag,
  list,
  object,
  readOrNull,
  text,
} from '../../../../base/common/fields.ts';
import {replaceFile} from '../../../../base/host/replace-file.ts';
import {holdersOf, holdersText} from '../../../fs/holders.ts';
import {lookAt} from '../drbdadm.ts';
import {peerOf, query, VolumeFault, type VolumeAct} from './commands.ts';

/**
 * How far the volume has come, as far as one node has seen. It is `creating` from just before this
 * node's first promotion until the file system exists.
 */
export type Stage = 'new' | 'creating' | 'created';

export interface DeviceReport {
  readonly path: string;
  readonly bytes: number;
  /** The formats that were recognized on the device, except for DRBD's own metadata. */
  readonly signatures: readonly string[];
  /** True if DRBD is using the device. */
  readonly isAttached: boolean;
  readonly stage: Stage;
}

const reportField = object({
  path: text(4_096),
  bytes: count(),
  signatures: list(text(64), 64),
  isAttached: flag,
  stage: choice(['new', 'creating', 'created']),
});

export async function sizeOf(act: VolumeAct, device: string): Promise<number> {
  return Number(await query(act, 'blockdev', '--getsize64', device));
}

export async function signaturesOn(act: VolumeAct, device: string): Promise<readonly string[]> {
  // DRBD's writes bypass the page cache of the backing device, so that cache may be stale.
  await query(act, 'blockdev', '--flushbufs', device);
  const found = await query(act, 'wipefs', '--no-act', '--noheadings', '--output', 'TYPE', device);
  return [...new Set(found.match(/\S+/g))].filter((name) => name !== 'drbd');
}

export async function ownReport(act: VolumeAct): Promise<DeviceReport> {
  const {below: path} = act.resource;
  const reading = await lookAt(act);
  if (typeof reading === 'string') throw new VolumeFault('unreadable', reading);
  return {
    path,
    bytes: await sizeOf(act, path),
    signatures: await signaturesOn(act, path),
    isAttached: reading?.volumes.some(({disk}) => disk !== 'Diskless') === true,
    stage: await stageOf(act),
  };
}

export async function peerReport(act: VolumeAct): Promise<DeviceReport> {
  const {host, resource, context} = act;
  const peer = peerOf(act);
  const answer = await host.dataOn?.(peer, context.service.name, resource.rid);
  const report = readOrNull(reportField, answer);
  if (report !== null) return report;
  const way = `To see why, run: ha status ${context.service.name} --node ${peer}`;
  throw new VolumeFault('unreachable', `${peer} has not reported its device. ${way}`);
}

/** Returns why the device cannot be given to DRBD because something uses it, or null. */
export async function whyInUse({resource: {below}}: VolumeAct): Promise<string | null> {
  const holders = await holdersOf(await realpath(below));
  if (holders.length > 0) return `${below} is in use by the process ${holdersText(holders)}`;
  try {
    // The kernel refuses this for a mounted device, for swap, and for a part of LVM or RAID.
    await (await open(below, constants.O_RDONLY | constants.O_EXCL)).close();
    return null;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error;
    return `${below} is mounted, or is in use by the kernel`;
  }
}

export function signatureText({path, signatures}: DeviceReport, where: string): string {
  return (
    `${path} on ${where} contains ${signatures.join(' and ')}, and ha formats only an empty ` +
    `device. Choose another one. If its data is not needed, run there: wipefs --all ${path}`
  );
}

/** The sizes of two new devices may differ by this fraction, as those of two vendors do. */
const sizeTolerance = 0.01;

/** Returns why the empty local device cannot become a replica of the peer's, or null if it can. */
export function whyUnmatched(own: DeviceReport, other: DeviceReport, peer: string): string | null {
  const hasData = other.signatures.length > 0;
  if (hasData && !other.isAttached) return signatureText(other, peer);
  const sizes = `${own.path} has ${own.bytes} bytes here, but ${other.path} has ${other.bytes} on ${peer}`;
  if (hasData)
    return own.bytes < other.bytes ? `${sizes}. Use a device that is at least as large` : null;
  const isSame = Math.abs(own.bytes - other.bytes) <= sizeTolerance * own.bytes;
  return isSame ? null : `${sizes}. Use devices of the same size`;
}

const stagePath = ({host, resource}: VolumeAct): string =>
  `${host.environment?.['HA_STATE']}/drbd-${resource.name}`;

export async function stageOf(act: VolumeAct): Promise<Stage> {
  const saved = await readFile(stagePath(act), 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return null;
  });
  if (saved === null) return 'new';
  return saved === 'creating\n' ? 'creating' : 'created';
}

export function saveStage(act: VolumeAct, stage: Stage): Promise<void> {
  return replaceFile(stagePath(act), `${stage}\n`, {mode: 0o600});
}
