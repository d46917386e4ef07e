/** Disks and mounts of Linux. */

import {constants} from 'node:fs';
import {readFile} from 'node:fs/promises';
import {endianness} from 'node:os';
import {hostIdOf, type HostId} from '../../common/host-id.ts';
import {targetPrograms} from '../../common/target-programs.ts';
import type {Storage} from '../parts/storage.ts';
import {blockDevice, textOf} from './disk-facts.ts';
import {holdersOf} from './holders.ts';
import {mountsOf} from './mounts.ts';

const idBytes = 4;

export const storage: Storage = {
  diskKind: 'block',
  mountsImages: true,
  directFlag: constants.O_DIRECT,
  diskSize: (_, rdev) => blockDevice(rdev),
  mounts: () => mountsOf('self'),
  holders: holdersOf,
  checkCommand,
  checkPassed,
  mountType: (fsType) => ({words: fsType === 'bind' ? ['--bind'] : ['-t', fsType], options: []}),
  mountHelper: (fsType) => `mount.${fsType}`,
  mountd: null,
  keepsUnmounted: true,
  iscsiServers: targetPrograms('linux'),
  hostId: hostIdOfLinux,
};

/**
 * The command that checks a file system before it is mounted. `e2fsck -p` makes all repairs that
 * need no confirmation.
 */
function checkCommand(fsType: string, device: string): readonly string[] | null {
  if (/^ext[234]$/.test(fsType)) return ['e2fsck', '-p', device];
  // fsck(8) detects the file system type and calls the checker for that type. The checkers for xfs
  // and btrfs do nothing.
  if (fsType === 'auto') return ['fsck', '-T', '-a', device];
  // Before a btrfs file system can be mounted, the kernel must know all of its devices.
  return fsType === 'btrfs' ? ['btrfs', 'device', 'scan'] : null;
}

/**
 * True if the exit code of the file system check allows mounting. For e2fsck, the accepted codes
 * are 0 (clean), 1 (repaired), 32 (cancelled) and 33 (cancelled after a repair). As in OpenSVC, an
 * operator can thus skip a long check by interrupting it. A check that has reached its timeout is
 * refused by the caller. For btrfs, every exit code is accepted: its "check" is only a scan of all
 * devices, and an unrelated device can make the scan fail.
 */
function checkPassed(fsType: string, code: number | null): boolean {
  return fsType === 'btrfs' || (code !== null && [0, 1, 32, 33].includes(code));
}

/**
 * Reads the host id as ZFS does: from the module parameter `spl_hostid` if it is set, otherwise
 * from /etc/hostid. The program `hostid` is not used, because it invents an id if there is none.
 */
async function hostIdOfLinux(root: string): Promise<HostId> {
  const parameters = `${root}/sys/module/spl/parameters`;
  const given = Number((await textOf(`${parameters}/spl_hostid`)) ?? '0');
  if (Number.isSafeInteger(given) && given !== 0) return hostIdOf(given);
  const path = (await textOf(`${parameters}/spl_hostid_path`)) ?? '/etc/hostid';
  try {
    const bytes = await readFile(`${root}${path}`);
    if (bytes.length < idBytes) return {kind: 'none'};
    return hostIdOf(endianness() === 'LE' ? bytes.readUInt32LE() : bytes.readUInt32BE());
  } catch (error) {
    const {code = 'no answer'} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? {kind: 'none'} : {kind: 'unreadable', why: `${path}: ${code}`};
  }
}
