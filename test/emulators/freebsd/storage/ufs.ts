/**
 * A stand-in for UFS. The disk has a state in its first block, and then the files as an archive. A
 * mount unpacks them into a tmpfs. What `sync` has not written back is lost in a crash.
 */

import {execFileSync, spawnSync} from 'node:child_process';
import {once} from 'node:events';
import {closeSync, existsSync, fsyncSync, openSync, readSync, writeSync} from 'node:fs';
import {connect} from 'node:net';
import {kernelExports, linesIn, mountAround, setKernelExports} from './exports.ts';

const blockBytes = 512;
const archiveBytesMax = 4 * 1_024 * 1_024;
const extentBytes = 65_536;

export class Refusal extends Error {
  readonly code: number;

  constructor(code: number, text: string) {
    super(text);
    this.code = code;
  }
}

function read(device: string, at: number, bytes: number): Buffer {
  const [file, buffer] = [openSync(device, 'r'), Buffer.alloc(bytes)];
  readSync(file, buffer, 0, bytes, at);
  closeSync(file);
  return buffer;
}

/** sbin/hastd/primary.c: a write ends when both nodes have it. */
async function write(device: string, at: number, data: Buffer): Promise<void> {
  const file = openSync(device, 'r+');
  writeSync(file, data, 0, data.length, at);
  fsyncSync(file);
  closeSync(file);
  if (!device.startsWith('/dev/hast/')) return;
  const extents = Array.from(
    {length: Math.ceil((at + data.length) / extentBytes)},
    (_, one) => one,
  );
  const order = {verb: 'flush', names: [device.slice('/dev/hast/'.length)], extents};
  await once(
    connect('/var/run/hastctl')
      .end(`${JSON.stringify(order)}\n`)
      .resume(),
    'close',
  );
}

/** `clean` or `dirty` (fs_clean in sys/ufs/ffs/fs.h). */
const stateOf = (device: string): string | undefined =>
  /^UFS2 (\w+)/.exec(read(device, 0, blockBytes).toString())?.[1];

const setState = (device: string, state: string): Promise<void> =>
  write(device, 0, Buffer.from(`UFS2 ${state}`.padEnd(blockBytes)));

const isMounted = (device: string): boolean =>
  linesIn('/proc/self/mounts').some((line) => line.startsWith(`${device} `));

export async function sync(path: string): Promise<void> {
  const {source, point} = mountAround(path);
  const archive = execFileSync('tar', ['-cC', point, '.'], {maxBuffer: archiveBytesMax});
  await write(source, blockBytes, archive);
}

/** sbin/newfs/newfs.c */
export async function newfs(device: string): Promise<string> {
  if (!existsSync(device)) throw new Refusal(1, `${device}: could not find special device`);
  await write(device, blockBytes, Buffer.alloc(10_240));
  await setState(device, 'clean');
  return `${device}: block size 32768, fragment size 4096\n`;
}

/** checkfilesys() in sbin/fsck_ffs/main.c with -p. */
export async function fsck(device: string): Promise<string> {
  const state = existsSync(device) ? stateOf(device) : undefined;
  if (state === undefined) throw new Refusal(3, 'Cannot find file system superblock');
  if (isMounted(device)) throw new Refusal(8, `${device}: NO WRITE ACCESS`);
  if (state === 'clean') return `${device}: FILE SYSTEM CLEAN; SKIPPING CHECKS\n`;
  await setState(device, 'clean');
  return `${device}: files checked\n`;
}

/** ffs_mountfs() in sys/ufs/ffs/ffs_vfsops.c. With a journal it mounts nothing that is dirty. */
export async function mount(device: string, point: string): Promise<string> {
  if (!existsSync(device)) throw new Refusal(1, `${device}: No such file or directory`);
  if (isMounted(device)) throw new Refusal(1, `${device}: Device busy`);
  const state = stateOf(device);
  if (state === undefined) throw new Refusal(1, `${device}: Invalid argument`);
  if (state !== 'clean') {
    throw new Refusal(1, `R/W mount of ${point} denied. Filesystem is not clean - run fsck.`);
  }
  await setState(device, 'dirty');
  execFileSync('/usr/bin/mount', ['-ct', 'tmpfs', '-o', 'mode=755', device, point]);
  spawnSync('tar', ['-xC', point], {input: read(device, blockBytes, archiveBytesMax)});
  // restart_mountd() in sbin/mount/mount.c
  const [pid] = linesIn('/var/run/mountd.pid');
  if (pid !== undefined) spawnSync('kill', ['-HUP', pid]);
  return '';
}

/** ffs_unmount(). An export is no obstacle: vfs_mount_destroy() in sys/kern/vfs_mount.c ends it. */
export async function umount(point: string): Promise<string> {
  const {source} = mountAround(point);
  await sync(point);
  if (spawnSync('/usr/bin/umount', [point]).status !== 0) {
    throw new Refusal(1, `unmount of ${point} failed: Device busy`);
  }
  setKernelExports(kernelExports().filter((one) => one.point !== point));
  await setState(source, 'clean');
  return '';
}
