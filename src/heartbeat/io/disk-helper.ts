/**
 * The I/O process for one shared disk. It only reads and writes slots. It is a separate process,
 * because a read may hang for ever and would block a thread of the daemon. The daemon judges the
 * disk by the age of the last report. The process ends when its standard input ends.
 *
 * On Linux the device is opened with O_DIRECT. Otherwise a read could return stale data from this
 * machine's page cache. O_DIRECT needs a buffer whose address is aligned to the blocks of the disk.
 * WebAssembly.Memory provides such buffers.
 */

import {closeSync, constants, fstatSync, openSync, readSync, writeSync} from 'node:fs';
import {mayHoldRequest} from '../../base/common/lease-request.ts';
import {drive, type Work} from '../../base/common/work.ts';
import {system} from '../../base/os/system.ts';
import {Rounds, type WriteSteps} from '../store/round.ts';
import type {DiskCommand, DiskReport, DiskTask, SlotRange} from './disk-messages.ts';
import {machineTimers, orderOf, reportOf} from './disk-messages.ts';

process.title = 'ha-disk';

/** The types for WebAssembly. The type library has them only for browsers. */
declare const WebAssembly: {
  readonly Memory: new (pages: {initial: number; maximum: number}) => {
    readonly buffer: ArrayBuffer;
  };
};

interface OpenDevice {
  readonly fd: number;
  readonly isFile: boolean;
  readonly blockBytes: number;
}

/** A failed system call or check. Its message is shown to the operator. */
class DiskFailure extends Error {}

const pageBytes = 65_536;
const blockBytesSmall = 512;
const blockBytesLarge = 4_096;
const [, , taskText = ''] = process.argv;
const task = JSON.parse(taskText) as DiskTask;
const parent = process.ppid;
const buffer = alignedBuffer(task);
let device: OpenDevice | null = null;
const rounds = new Rounds({
  timers: machineTimers,
  write: (bytes, steps) => access((open) => writeOwn(open, bytes, steps)),
  *readOwn() {
    const bytes = yield* access((open) => readRange(open, task.own));
    return {bytes, isAsked: mayHoldRequest(bytes)};
  },
  readPeer: (name) =>
    access((open) =>
      readRange(
        open,
        task.peers.find(({node}) => node === name)!,
      ),
    ),
});

/**
 * Ignore these signals: the process must only exit when the daemon tells it to. Otherwise a signal
 * at shutdown could kill it before it has written the daemon's last slot.
 */
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const) {
  process.on(signal, () => undefined);
}
serve();

function serve(): void {
  report({type: 'ready'});
  const chunk = Buffer.alloc(pageBytes);
  let pending = '';
  for (;;) {
    const count = readSync(0, chunk);
    if (count === 0) return;
    pending += chunk.toString('latin1', 0, count);
    const lines = pending.split('\n');
    pending = lines.pop() ?? '';
    for (const line of lines) round(JSON.parse(line) as DiskCommand);
  }
}

/** Every access to the disk is synchronous, so the round has ended when this function returns. */
function round(command: DiskCommand): void {
  const work = rounds.run(orderOf(command, task.peers), (step) => report(reportOf(command, step)));
  drive(machineTimers, work, () => undefined);
}

/**
 * Runs one read or write. After a failure the device is reopened, so that the system can switch to
 * another path to the disk.
 */
// oxlint-disable-next-line require-yield
function* access<Value>(work: (open: OpenDevice) => Value): Work<Value> {
  try {
    device ??= openDevice();
    return work(device);
  } catch (error) {
    if (device !== null) closeQuietly(device.fd);
    device = null;
    throw error;
  }
}

function writeOwn(open: OpenDevice, bytes: Uint8Array, steps: WriteSteps): void {
  const {offsetBytes} = task.own;
  const start = alignDown(offsetBytes, open.blockBytes);
  steps.found(readRange(open, task.own));
  // Only whole blocks can be written. `readRange` has just read the blocks that contain our slot
  // into `buffer`. Overwrite our slot in `buffer`, and write the surrounding bytes back unchanged.
  // `checkNeighbours` has made sure that they do not belong to another node's slot.
  buffer.set(bytes, offsetBytes - start);
  // Do not write if the daemon has exited. The other nodes would take the write as a sign that our
  // daemon is alive now.
  if (process.ppid !== parent) process.exit(0);
  steps.sending();
  const length = alignUp(offsetBytes + bytes.length, open.blockBytes) - start;
  const count = writeSync(open.fd, buffer, 0, length, start);
  if (count !== length) throw new DiskFailure(`wrote ${count} of ${length} bytes`);
}

/** Reads the whole blocks around a slot into `buffer`, and returns the bytes of the slot. */
function readRange(open: OpenDevice, range: SlotRange): Buffer {
  const {offsetBytes, lengthBytes} = range;
  const start = alignDown(offsetBytes, open.blockBytes);
  const length = alignUp(offsetBytes + lengthBytes, open.blockBytes) - start;
  const count = readSync(open.fd, buffer, 0, length, start);
  // A short read is normal if the "disk" is a regular file: the slot may lie beyond its end because
  // it was never written. On a device, a short read is an error.
  if (count < length && !open.isFile) {
    const block = offsetBytes / blockBytesSmall;
    throw new DiskFailure(
      `the device is too small for the slot of ${range.node}, which begins at block ${block}`,
    );
  }
  buffer.fill(0, count, length);
  return Buffer.from(buffer.subarray(offsetBytes - start, offsetBytes - start + lengthBytes));
}

function openDevice(): OpenDevice {
  const direct = system.storage.directFlag ?? 0;
  const flags = constants.O_RDWR | (constants.O_DSYNC ?? constants.O_SYNC);
  let note: string | null = null;
  let fd: number;
  try {
    fd = openSync(task.device, flags | direct);
  } catch (error) {
    if (direct === 0 || (error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
    fd = openSync(task.device, flags);
    note =
      'this file does not support direct I/O (O_DIRECT), so only daemons on the same ' +
      'machine can share it';
  }
  try {
    const stat = fstatSync(fd);
    const isFile = stat.isFile();
    if (direct === 0 && stat.isBlockDevice())
      throw new DiskFailure('reads of a block device are cached: use the device in /dev/rdsk');
    if (direct === 0 && isFile)
      note = `${system.title} caches this file, so only daemons on the same machine can share it`;
    const isDevice = direct === 0 ? stat.isCharacterDevice() : stat.isBlockDevice();
    if (!isFile && !isDevice) throw new DiskFailure('the path is not a disk or a regular file');
    if (note !== null && !isFile)
      throw new DiskFailure('the device does not support direct I/O (O_DIRECT)');
    const blockBytes = probeBlockBytes(fd);
    checkNeighbours(blockBytes);
    report({type: 'open', blockBytes, note, identity: system.storage.diskIdentity(fd)});
    return {fd, isFile, blockBytes};
  } catch (error) {
    closeQuietly(fd);
    throw error;
  }
}

/** Finds the smallest block that the device accepts: 512 bytes, or 4,096 on some disks. */
function probeBlockBytes(fd: number): number {
  try {
    readSync(fd, buffer, 0, blockBytesSmall, blockBytesSmall);
    return blockBytesSmall;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
    readSync(fd, buffer, 0, blockBytesLarge, 0);
    return blockBytesLarge;
  }
}

/**
 * Checks that no other slot is in the same block as our own. A write replaces whole blocks, so it
 * would overwrite the other slot with old data.
 */
function checkNeighbours(blockBytes: number): void {
  const start = alignDown(task.own.offsetBytes, blockBytes);
  const end = alignUp(task.own.offsetBytes + task.own.lengthBytes, blockBytes);
  for (const peer of task.peers) {
    if (peer.offsetBytes >= end || peer.offsetBytes + peer.lengthBytes <= start) continue;
    throw new DiskFailure(
      `this node and ${peer.node} have their slots in the same disk block of ${blockBytes} ` +
        `bytes: set each node's "slot" to a multiple of ${blockBytes / blockBytesSmall}`,
    );
  }
}

/**
 * Allocates an aligned buffer for the largest slot. The buffer has room for two extra disk blocks,
 * because a slot may begin and end in the middle of a block.
 */
function alignedBuffer({own, peers}: DiskTask): Buffer {
  const longest = Math.max(...[own, ...peers].map((range) => range.lengthBytes));
  const pages = Math.ceil((longest + 2 * blockBytesLarge) / pageBytes);
  return Buffer.from(new WebAssembly.Memory({initial: pages, maximum: pages}).buffer);
}

function report(message: DiskReport): void {
  const bytes = Buffer.from(`${JSON.stringify(message)}\n`, 'latin1');
  for (let done = 0; done < bytes.length;) done += writeSync(1, bytes, done);
}

function closeQuietly(fd: number): void {
  try {
    closeSync(fd);
  } catch {
    // The device is closed after an error. A second error gives no new information.
  }
}

function alignDown(value: number, unit: number): number {
  return value - (value % unit);
}

function alignUp(value: number, unit: number): number {
  return alignDown(value + unit - 1, unit);
}
