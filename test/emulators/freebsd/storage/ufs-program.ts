/** The programs for UFS. The first word is the name of one. Only the paths at its end count. */

import {appendFileSync} from 'node:fs';
import {fsck, mount, newfs, Refusal, umount} from './ufs.ts';

const [name = '', ...words] = process.argv.slice(2);
const [before = '', last = ''] = [words.at(-2), words.at(-1)];

const programs: Record<string, () => Promise<string>> = {
  newfs: () => newfs(last),
  mount: () => mount(before, last),
  umount: () => umount(last),
  // sbin/fsck/fsck.c: fstab does not know the disk, so the type must be named.
  fsck: () =>
    words.join(' ') === `-p -t ufs ${last}`
      ? fsck(last)
      : Promise.reject(new Refusal(1, 'Could not determine filesystem type')),
};

try {
  const said = await programs[name]!();
  appendFileSync('/run/logs/ufs.log', said);
  process.stdout.write(said);
} catch (error) {
  if (!(error instanceof Refusal)) throw error;
  console.error(`${name}: ${error.message}`);
  process.exitCode = error.code;
}
