/**
 * What we rely on of mount, umount and losetup (util-linux), of e2fsck, and of what the kernel says
 * of mounts and loop devices; all of it asked of the real ones.
 */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {storage} from '../../src/base/os/linux/storage.ts';
import {parseMountInfo} from '../../src/base/os/linux/mounts.ts';
import {mountAt} from '../../src/drivers/kit/mount-table.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {canMount, inNamespace, type Said} from './in-namespace.ts';

/** What is relied on; lines of shell beside an ext4 in `disk` and a folder `m`; how they end. */
type Row = readonly [string, string, Partial<Said> | RegExp];

const busy = 'mount -o loop disk m; exec 9>m/file';
const attach = 'L=$(losetup --find --show "$1/disk")';
const detach = 'losetup -d $L';

const rows: readonly Row[] = [
  ['mount ends with 32 where the device is missing', 'mount /nowhere m', {code: 32}],
  [
    'mount ends with 0 where it mounts a protected disk read-only, and says so on standard error',
    `L=$(losetup -r --find --show disk); mount -t ext4 $L m; echo $?; ${detach}`,
    {stdout: '0\n', stderr: expect.stringContaining('write-protected') as string},
  ],
  [
    'umount ends with 32 where somebody has a file open, and it stays mounted',
    `${busy}; umount m; echo $?; grep -c " $1/m " /proc/self/mountinfo`,
    {stdout: '32\n1\n'},
  ],
  ['umount ends with 32 where nothing is mounted', 'umount m', {code: 32}],
  [
    'after a lazy unmount no table has it, and /sys has it until its last user has ended',
    `${busy}; D=$(findmnt -no SOURCE m); D=/sys/fs/ext4/\${D#/dev/}
     umount -l m; echo $?; grep -c " $1/m " /proc/self/mountinfo
     test -e $D; echo $?; echo more >&9; echo $?
     exec 9>&-; while test -e $D; do sleep 0.05; done; echo gone`,
    {stdout: '0\n0\n0\n0\ngone\n'},
  ],
  [
    'the loop device that mount made goes with the file system',
    `mount -o loop disk m; D=$(findmnt -no SOURCE m); umount m
     while grep -qs "^$1/disk" /sys/block/\${D#/dev/}/loop/backing_file; do sleep 0.05; done`,
    {code: 0},
  ],
  [
    'losetup --find --show prints the device, and /sys has its file, also a deleted one',
    `cp disk other; L=$(losetup --find --show "$1/other"); rm other
     cat /sys/block/\${L#/dev/}/loop/backing_file; ${detach}`,
    /^\/\S+\/other \(deleted\)\n$/,
  ],
  [
    'losetup -d ends with 0 while the device is in use, and it stays until then',
    `${attach}; mount $L m; ${detach}; echo $?; B=/sys/block/\${L#/dev/}/loop/backing_file
     grep -c "^$1/disk" $B; umount m; while grep -qs "^$1/disk" $B; do sleep 0.05; done`,
    {stdout: '0\n1\n', code: 0},
  ],
];

describe.skipIf(!canMount)('mount, umount and losetup', {timeout: 60_000}, () => {
  let folder: Folder;
  beforeAll(async () => {
    folder = await makeFolder();
    const made = await inNamespace(
      folder.path,
      'mkdir m && truncate -s 8M disk && mkfs.ext4 -q disk',
    );
    expect(made).toMatchObject({code: 0});
  });
  afterAll(() => folder.remove());

  it.each(rows)('%s', async (_, script, expected) => {
    const said = await inNamespace(folder.path, script);
    if (expected instanceof RegExp) expect(said.stdout).toMatch(expected);
    else expect(said).toMatchObject(expected);
  });

  it('the table of mounts has any name with escapes that we undo', async () => {
    const name = 'a b\tc\\d#e\nf - g';
    const script = `mkdir "$1/$N"; mount -t tmpfs "$N" "$1/$N"; cat /proc/self/mountinfo`;
    const {stdout} = await inNamespace(folder.path, `N='${name}'; ${script}`);
    const mount = mountAt(parseMountInfo(stdout), `${folder.path}/${name}`);
    expect(mount).toMatchObject({source: name, fsType: 'tmpfs', root: '/', isReadOnly: false});
  });

  it('e2fsck -p ends with 0 where all is well, 1 where it mended, else with more', async () => {
    const cases = [
      ['true', 0, true],
      // An inode that a folder still names is gone.
      ['debugfs -w -R "clri <11>" d; debugfs -w -R "ssv state 0" d', 1, true],
      // A number that can not be: only a person may decide.
      ['debugfs -w -R "ssv inodes_count 1" d', 4, false],
      ['rm d', 8, false],
    ] as const;
    for (const [damage, code, passes] of cases) {
      const script = `cp disk d; { ${damage}; } >/dev/null 2>&1; e2fsck -p d`;
      const said = await inNamespace(folder.path, script);
      expect([damage, said.code, storage.checkPassed('ext4', said.code)]).toEqual([
        damage,
        code,
        passes,
      ]);
    }
  });
});
