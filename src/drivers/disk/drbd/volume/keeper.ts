/**
 * Keeps the volumes of this node working between starts and stops. Each check of a volume begins
 * that work in the background, so that a check never waits for it.
 */

import {actOf} from '../../../kit.ts';
import {readMounts} from '../../../fs/read-mounts.ts';
import {volumeDevice} from '../config/volume-section.ts';
import {lookAt} from '../drbdadm.ts';
import type {DrbdReading} from '../reading.ts';
import {peerReport, saveStage, sizeOf, stageOf} from './backing-device.ts';
import {asVolumeFault, change, type VolumeAct, type VolumeFault} from './commands.ts';
import {bringUp} from './create.ts';
import {writeResourceFile} from './resource-file.ts';

/** The pause between two rounds of upkeep. */
const pauseMs = 10_000;
/** The time limit of one round, which may include growing a large file system. */
const roundMs = 600_000;

interface Memory {
  /** Why the last round has failed. */
  fault: VolumeFault | null;
  /** The earliest time for the next round. */
  dueMs: number;
  /** The attempt to bring the resource up that is running. */
  rising: Promise<VolumeFault | null> | null;
  /** The size of the DRBD device to which the file system was last fitted. */
  fittedBytes: number;
}

export class VolumeKeeper {
  readonly #memories = new Map<string, Memory>();

  /** Returns why the volume's set-up or upkeep has last failed, or null. */
  faultOf(act: VolumeAct): string | null {
    return this.#memoryOf(act).fault?.message ?? null;
  }

  /** Brings the resource up unless it is, and returns the fault if that fails. */
  bringUp(act: VolumeAct): Promise<VolumeFault | null> {
    const memory = this.#memoryOf(act);
    // An interrupted command could leave the resource half configured, so it is not cancelled.
    const detached = {...act, context: {...act.context, signal: new AbortController().signal}};
    const attempt = async (): Promise<null> => {
      if ((await lookAt(detached)) === null) await bringUp(detached);
      return null;
    };
    return (memory.rising ??= attempt()
      .catch(asVolumeFault)
      .then((fault) => (memory.fault = fault))
      .finally(() => (memory.rising = null)));
  }

  /** Begins a round of upkeep if one is due. `reading` is null if the resource is down. */
  tend({host, resource, context: {service, log}}: VolumeAct, reading: DrbdReading | null): void {
    const {signal} = new AbortController();
    const act = actOf(host, resource, {service, log, signal, epoch: 0, deadlineMs: roundMs});
    const memory = this.#memoryOf(act);
    if (performance.now() < memory.dueMs || memory.rising !== null) return;
    memory.dueMs = Infinity;
    const round = async (): Promise<void> => {
      if (reading !== null) {
        await maintain(act, reading, memory);
        memory.fault = null;
      } else if ((await stageOf(act)) === 'new') await this.bringUp(act);
    };
    void round()
      .catch((error: unknown) => (memory.fault = asVolumeFault(error)))
      // The other node usually answers within moments, and the first start is waiting for this one.
      .finally(() => {
        const isAwaited = reading === null && memory.fault?.code === 'unreachable';
        memory.dueMs = performance.now() + (isAwaited ? 0 : pauseMs);
      });
  }

  #memoryOf({resource: {name}}: VolumeAct): Memory {
    if (!this.#memories.has(name))
      this.#memories.set(name, {fault: null, dueMs: 0, rising: null, fittedBytes: 0});
    return this.#memories.get(name)!;
  }
}

async function maintain(act: VolumeAct, reading: DrbdReading, memory: Memory): Promise<void> {
  const {name} = act.resource;
  const isUpToDate = reading.volumes.some(({disk}) => disk === 'UpToDate');
  if (isUpToDate && (await stageOf(act)) === 'new') await saveStage(act, 'created');
  // The secret changes with the cluster key, and the addresses with those of the nodes.
  if (await writeResourceFile(act, reading)) await change(act, 'drbdadm', 'adjust', name);
  // DRBD gives up when it meets a former primary that has woken up from a pause. Another attempt is
  // safe, because DRBD never connects replicas that have diverged.
  else if (reading.peers.some(({connection}) => connection === 'StandAlone'))
    await change(act, 'drbdadm', 'connect', name);
  else if (reading.role === 'Primary' && reading.suspended === 'no')
    await grow(act, reading, memory);
}

/** Returns true if a backing device has clearly more room than the volume and its metadata need. */
export const hasRoomToGrow = (backingBytes: number, volumeBytes: number): boolean =>
  backingBytes - volumeBytes > backingBytes / 2 ** 14 + 4 * 2 ** 20;

/** Grows the volume and its file system once the backing devices of both nodes have grown. */
async function grow(act: VolumeAct, {peers}: DrbdReading, memory: Memory): Promise<void> {
  const {name, below, volumePort} = act.resource;
  const device = volumeDevice(volumePort);
  const isInSync = peers.every(({copies}) => copies.some(({disk}) => disk === 'UpToDate'));
  let bytes = await sizeOf(act, device);
  const hasRoom = isInSync && hasRoomToGrow(await sizeOf(act, below), bytes);
  if (hasRoom && hasRoomToGrow((await peerReport(act)).bytes, bytes)) {
    // The new part holds no data, so the replica stays up to date without copying it.
    await change(act, 'drbdadm', '--', '--assume-clean', 'resize', name);
    bytes = await sizeOf(act, device);
  }
  if (bytes === memory.fittedBytes) return;
  const mounts = await readMounts();
  if (typeof mounts === 'string' || !mounts.some(({source}) => source === device)) return;
  await change(act, 'resize2fs', device);
  memory.fittedBytes = bytes;
}
