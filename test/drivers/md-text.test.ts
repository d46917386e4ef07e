/** What the kernel and mdadm print about arrays. */

import {describe, expect, it} from 'vitest';
import {parseMdstat, parseUuid} from '../../src/drivers/disk/md/text.ts';

const mdstat = `Personalities : [raid1] [raid6] [raid5] [raid4] [raid0]
md127 : active raid1 sdb1[1] sda1[0]
      1046528 blocks super 1.2 [2/2] [UU]
      bitmap: 0/1 pages [0KB], 65536KB chunk

md0 : active (auto-read-only) raid5 sdc1[3] sdb2[1](F) sda2[0]
      2093056 blocks super 1.2 level 5, 512k chunk, algorithm 2 [3/2] [U_U]
      [===>.................]  recovery = 18.6% (195200/1046528) finish=0.1min speed=97600K/sec

md1 : inactive sdd1[0](S)
      1046528 blocks super 1.2

md_d2 : active raid0 sde[0] sdf[1]
      2093056 blocks super 1.2 512k chunks

md3 : active raid1 sdg[0] sdh[1]
      1046528 blocks super 1.2 [2/2] [UU]
      \tresync=DELAYED

unused devices: <none>
`;

describe('/proc/mdstat', () => {
  it('is read array by array', () => {
    expect(parseMdstat(mdstat)).toEqual([
      {name: 'md127', isActive: true, missing: 0, sync: ''},
      {name: 'md0', isActive: true, missing: 1, sync: 'recovery = 18.6%'},
      {name: 'md1', isActive: false, missing: 0, sync: ''},
      {name: 'md_d2', isActive: true, missing: 0, sync: ''},
      {name: 'md3', isActive: true, missing: 0, sync: ''},
    ]);
  });

  it.each(['', 'Personalities : \nunused devices: <none>\n', 'md0\n', 'md0 : broken raid1\n'])(
    'has none in %j',
    (text) => {
      expect(parseMdstat(text)).toEqual([]);
    },
  );
});

describe('mdadm --detail --export', () => {
  it.each([
    [
      'MD_LEVEL=raid1\nMD_UUID=8c9a6b3e:1c2d3e4f:01234567:89abcdef\n',
      '8c9a6b3e:1c2d3e4f:01234567:89abcdef',
    ],
    ['MD_UUID=8c9a6b3e\n', null],
    ['', null],
  ])('%j has the UUID %s', (text, expected) => {
    expect(parseUuid(text)).toBe(expected);
  });
});
