/** The NFS server and the iSCSI server (LIO) in the kernel. Tests set `root`. */

import {textOf} from './file-text.ts';

/** The file with the number of threads does not exist until a server has started once. */
export async function servesNfs(root: string): Promise<boolean> {
  return Number(await textOf(`${root}/proc/fs/nfsd/threads`)) > 0;
}

export const lioFolder = (root: string): string => `${root}/sys/kernel/config/target`;
