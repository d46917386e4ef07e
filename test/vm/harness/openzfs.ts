/** OpenZFS in a virtual machine. It is built once, for the kernel of the image. */

import {basename} from 'node:path';
import {fileURLToPath} from 'node:url';
import {must} from '../../cluster/harness/command.ts';
import type {Image} from './image.ts';
import {online} from '../../online.ts';

const build = fileURLToPath(new URL('./build-zfs.sh', import.meta.url));
export const buildMs = 40 * 60_000;
const modules = 'spl znvpair zcommon zavl icp zlua zunicode zzstd zfs';

/** Debian 12 has 2.1. Its backports have the package of Debian 13. */
export type Version = '2.1' | '2.3';

/** Returns lines of sh for the boot. */
export async function openZfs(image: Image, version: Version): Promise<readonly string[]> {
  const words = [build, basename(image.modules), ...(version === '2.1' ? [] : ['-backports'])];
  const built = (await must(online(words), {deadlineMs: buildMs})).trim();
  return [
    // The machine's root may have zfs-fuse, whose programs have the same names.
    `for part in bin sbin lib; do cp -a --remove-destination '${built}'/root/$part/. /$part/; done`,
    `cp -a '${built}/root/usr/share/zfs' /usr/share`,
    `(cd '${built}/modules' && for one in ${modules}; do [ ! -e $one.ko ] || insmod $one.ko; done)`,
    // udev only makes the links that ZFS waits for. All of its rules would take minutes here.
    'mkdir /run/rules && cp /lib/udev/rules.d/60-zvol.rules /run/rules',
    `echo 'KERNEL=="vd*", SYMLINK+="disk/by-id/%k"' >/run/rules/60-disks.rules`,
    'mount --bind /run/rules /lib/udev/rules.d && /lib/systemd/systemd-udevd --daemon',
    // As another rule of the package does.
    'chmod 666 /dev/zfs',
  ];
}
