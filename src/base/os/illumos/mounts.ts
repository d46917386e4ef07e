/** Disks and mounts of illumos and Solaris, from mnttab(5) and fuser(8). */

import {readFile} from 'node:fs/promises';
import {hostIdOf} from '../../common/host-id.ts';
import {targetPrograms} from '../../common/target-programs.ts';
import type {Mount, Storage} from '../parts/storage.ts';

const types: Readonly<Record<string, string>> = {auto: 'ufs', bind: 'lofs', nfs4: 'nfs'};

export const storage: Storage = {
  diskKind: 'block',
  mountsImages: false,
  directFlag: null,
  diskIdentity: () => undefined,
  diskSize: () => Promise.resolve(undefined),
  mounts: () =>
    readFile('/etc/mnttab', 'utf8').then(
      parseMnttab,
      (error: unknown) => `the mount table cannot be read: ${String(error)}`,
    ),
  // Only the pids are on standard output (usr/src/cmd/fuser/fuser.c).
  async holders(mountPoint, _, query) {
    const {stdout, fault} = await query(['fuser', '-c', mountPoint]);
    const pids = fault === '' ? (stdout.match(/\d+/g) ?? []).map(Number) : [];
    return pids
      .filter((pid) => pid !== process.pid)
      .map((pid) => ({pid, name: 'process', how: 'in use'}));
  },
  checkCommand: (fsType, device) =>
    (types[fsType] ?? fsType) === 'ufs'
      ? ['fsck', '-F', 'ufs', '-o', 'p', device.replace('/dsk/', '/rdsk/')]
      : null,
  checkPassed: (_, code) => code === 0,
  mountType: (fsType) => ({
    words: ['-F', types[fsType] ?? fsType],
    options: fsType === 'nfs4' ? ['vers=4'] : [],
  }),
  mountHelper: () => null,
  mountd: null,
  keepsUnmounted: false,
  iscsiServers: targetPrograms('sunos'),
  async hostId(_, query) {
    const text = (await query(['hostid'])).stdout.trim();
    if (/^[\da-f]{1,8}$/.test(text)) return hostIdOf(BigInt(`0x${text}`));
    return {kind: 'unreadable', why: 'hostid gave no number'};
  },
};

function parseMnttab(text: string): readonly Mount[] {
  return text.split('\n').flatMap((line): readonly Mount[] => {
    const [source = '', mountPoint = '', fsType = '', options] = line.split('\t');
    if (options === undefined) return [];
    const isReadOnly = options.split(',').includes('ro');
    return [{numbers: '', root: '/', mountPoint, fsType, source, isReadOnly}];
  });
}
