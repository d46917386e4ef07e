/** What FreeBSD prints of mounts, and of those who hold one. */

import {describe, expect, it} from 'vitest';
import {parseHolders, parseMountTable, storage} from '../../../src/base/os/freebsd/mounts.ts';

describe('FreeBSD', () => {
  it('tells what is mounted', () => {
    const text = `/dev/ada0p2\t\t/\t\t\tufs\trw\t\t1 1
devfs\t\t\t/dev\t\t\tdevfs\trw,multilabel\t0 0
tank/data\t\t/srv/tank\t\tzfs\tro,nfsv4acls\t0 0
`;
    const seen = parseMountTable(text).map(({source, mountPoint, fsType, isReadOnly}) =>
      [source, mountPoint, fsType, isReadOnly].join(' '),
    );
    expect(seen).toEqual([
      '/dev/ada0p2 / ufs false',
      'devfs /dev devfs false',
      'tank/data /srv/tank zfs true',
    ]);
  });

  it('names each process that holds a mount once', () => {
    const text = `USER     CMD          PID   FD MOUNT      INUM MODE         SZ|DV R/W
root     postgres    1423 text /srv/tank      12 -r-xr-xr-x  7000000  r
root     postgres    1423   wd /srv/tank       4 drwx------       26  r
www      my shell     977    9 /srv/tank      31 -rw-r--r--        0  w
`;
    expect(parseHolders(text, '/srv/tank')).toEqual([
      {pid: 1_423, name: 'postgres', how: 'program'},
      {pid: 977, name: 'my shell', how: 'file'},
    ]);
    expect(parseHolders(text, '/srv')).toEqual([]);
  });

  it('reads names with blanks', () => {
    const text = '/srv/a folder with a long name /srv/my data\t\tnullfs\trw\t\t0 0\n';
    expect(parseMountTable(text)).toMatchObject([
      {source: '/srv/a folder with a long name', mountPoint: '/srv/my data', fsType: 'nullfs'},
    ]);
  });

  it('finds a mapped, deleted file, but nobody once the mount is gone', async () => {
    const holders = (table: string) =>
      storage.holders('/srv', 'self', async (argv) => {
        const mapped = argv.includes('-m') ? 'www db 9999999 mmap -   31 -rw-r--r--   0  r\n' : '';
        return {stdout: argv[0] === 'mount' ? table : mapped, fault: ''};
      });
    expect(await holders('/dev/da1\t/srv\tufs\trw\t2 2\n')).toMatchObject([{pid: 9_999_999}]);
    expect(await holders('/dev/da0\t/\tufs\trw\t1 1\n')).toEqual([]);
  });

  it('checks UFS, and does not mount after a check that was killed', () => {
    expect(storage.checkCommand('auto', '/dev/da1')).toEqual([
      'fsck',
      '-p',
      '-t',
      'ufs',
      '/dev/da1',
    ]);
    expect([0, 1, 8].map((code) => storage.checkPassed('ufs', code))).toEqual([true, false, false]);
  });

  it('knows the size of a disk', async () => {
    const said = {stdout: '/dev/da1\t4096\t8192\t2\t0\t0\n', fault: ''};
    expect(await storage.diskSize('/dev/da1', 0n, async () => said)).toEqual({
      blockBytes: 4_096,
      bytes: 8_192,
    });
  });
});
