/** Installs the emulators of this folder on a machine. */

import {join} from 'node:path';

const program = (file: string): string => `${process.execPath} ${join(import.meta.dirname, file)}`;

/** Lines of bash. ps(1) shows the daemons under the names that they have on FreeBSD. */
export const storagePrograms = {
  ufs: `exec ${program('ufs-program.ts')} "$@"`,
  fsck: `exec ${program('ufs-program.ts')} fsck "$@"`,
  newfs: `exec ${program('ufs-program.ts')} newfs "$@"`,
  mountd: `exec -a /usr/sbin/mountd ${program('mountd.ts')} "$@"`,
  // usr.sbin/nfsd/nfsd.c: setproctitle()
  nfsd: `exec -a "nfsd: server" ${program('nfsd.ts')}`,
} as const;

/** Lines of sh. */
export const installStorage = (folder: string): readonly string[] =>
  Object.entries(storagePrograms).map(
    ([name, line]) => `printf '%s\\n' '#!/bin/bash' '${line}' >${folder}/${name}`,
  );
