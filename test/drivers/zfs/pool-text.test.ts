/** Texts of zpool: of zfs-fuse 0.7 as it printed them, of OpenZFS as its source has them. */

import {describe, expect, it} from 'vitest';
import {judgeDataset, parseProperties} from '../../../src/drivers/fs/zfs-dataset.ts';
import {judgePool} from '../../../src/drivers/disk/zpool/driver.ts';
import {
  epochText,
  importFault,
  parseEpoch,
  parseStatus,
  saysAbsent,
} from '../../../src/drivers/disk/zpool/pool-text.ts';

const fuseMirror = `  pool: tank
 state: DEGRADED
status: One or more devices has been taken offline by the administrator.
\tSufficient replicas exist for the pool to continue functioning in a
\tdegraded state.
action: Online the device using 'zpool online' or replace the device with
\t'zpool replace'.
 scrub: scrub completed after 0h0m with 0 errors on Sun Nov 29 14:06:17 2026
config:

\tNAME                   STATE     READ WRITE CKSUM
\ttank                   DEGRADED     0     0     0
\t  mirror-0             DEGRADED     0     0     0
\t    /srv/d1            ONLINE       0     0     0
\t    /srv/d2            OFFLINE      0     0     0

errors: No known data errors
`;

const fuseWhole = `  pool: tank
 state: ONLINE
 scrub: none requested
config:

\tNAME      STATE     READ WRITE CKSUM
\ttank      ONLINE       0     0     0
\t  /srv/d1  ONLINE       0     0     0

errors: No known data errors
`;

const openScrub = `  pool: tank
 state: ONLINE
  scan: scrub in progress since Sun Nov 29 03:00:01 2026
\t1.21T / 4.90T scanned at 1.02G/s, 310G / 4.90T issued at 262M/s
\t0B repaired, 6.18% done, 05:06:57 to go
config:

\tNAME        STATE     READ WRITE CKSUM
\ttank        ONLINE       0     0     0
\t  raidz1-0  ONLINE       0     0     0
\t    sda     ONLINE       0     0     0
\t    sdb     ONLINE       0     0     0
\tspares
\t  sdd       AVAIL

errors: No known data errors
`;

const openSuspended = `  pool: dr
 state: SUSPENDED
status: One or more devices are faulted in response to IO failures.
action: Make sure the affected devices are connected, then run 'zpool clear'.
   see: https://openzfs.github.io/openzfs-docs/msg/ZFS-8000-HC
  scan: scrub repaired 0B in 00:00:01 with 3 errors on Sun Nov 29 03:00:01 2026
config:

\tNAME        STATE     READ WRITE CKSUM
\tdr          UNAVAIL      0     0     0  insufficient replicas
\t  sde       FAULTED      6     9     0  too many errors

errors: 12 data errors, use '-v' for a list
`;

describe('zpool status', () => {
  it('is read for one pool of several, in both styles', () => {
    const both = `${openScrub}\n${openSuspended}`;
    expect(parseStatus(fuseMirror, 'tank')).toEqual({
      state: 'DEGRADED',
      scan: 'scrub completed after 0h0m with 0 errors on Sun Nov 29 14:06:17 2026',
      faulty: ['mirror-0 DEGRADED', '/srv/d2 OFFLINE'],
      errors: '',
    });
    expect(parseStatus(fuseWhole, 'tank')).toEqual({
      state: 'ONLINE',
      scan: '',
      faulty: [],
      errors: '',
    });
    expect(parseStatus(both, 'tank')).toMatchObject({
      state: 'ONLINE',
      scan: expect.stringMatching(/^scrub in progress since .* 6\.18% done, 05:06:57 to go$/),
      faulty: [],
    });
    expect(parseStatus(both, 'dr')).toMatchObject({
      state: 'SUSPENDED',
      faulty: ['sde FAULTED'],
      errors: `12 data errors, use '-v' for a list`,
    });
  });

  it.each(['', 'no pools available\n', '  pool: tank\n', '  pool: tan\n state: ONLINE\n'])(
    'is not made up from %j',
    (text) => {
      expect(parseStatus(text, 'tank')).toBeNull();
    },
  );

  it.each([
    [`cannot open 'tank': no such pool`, true],
    ['The ZFS modules are not loaded.\nTry running /sbin/modprobe zfs as root to load them.', true],
    [
      'connect: No such file or directory\nPlease make sure that the zfs-fuse daemon is running.' +
        '\ninternal error: failed to initialize ZFS library',
      true,
    ],
    ['Permission denied the ZFS utilities must be run as root.', false],
    ['internal error: out of memory', false],
    ['', false],
  ])('that fails with %j says for certain that it is not there: %s', (text, expected) => {
    expect(saysAbsent(text)).toBe(expected);
  });
});

describe('zpool import', () => {
  it.each([
    [
      `cannot import 'tank': pool may be in use from other system, it was last accessed by node1 ` +
        `(hostid: 0x4030201) on Sun Nov 29 14:06:19 2026\nuse '-f' to import anyway`,
      {kind: 'foreign', host: 'node1', hostId: '4030201', at: 'Sun Nov 29 14:06:19 2026'},
    ],
    [
      `cannot import 'tank': pool was previously in use from another system.\nLast accessed by ` +
        `alpha.example (hostid=a8c00101) at Fri Nov 20 22:47:07 2026\nThe pool can be imported, ` +
        `use 'zpool import -f' to import the pool.`,
      {kind: 'foreign', host: 'alpha.example', hostId: 'a8c00101', at: 'Fri Nov 20 22:47:07 2026'},
    ],
    [
      `cannot import 'tank': pool was previously in use from another system.`,
      {kind: 'foreign', host: 'unknown', hostId: 'unknown', at: 'unknown'},
    ],
    [
      `cannot import 'tank': pool is imported on alpha (hostid: 0x4030201)\nExport the pool on ` +
        `the other system, then run 'zpool import'.`,
      {kind: 'active', host: 'alpha'},
    ],
    [
      `Cannot import 'tank': pool has the multihost property on and the\nsystem's hostid is not ` +
        'set. Set a unique hostid with the zgenhostid(8) command.',
      {kind: 'no-host-id'},
    ],
    [`cannot import 'tank': no such pool available`, {kind: 'missing'}],
    [
      `cannot import 'tank': a pool with that name is already created/imported,\nand no ` +
        'additional pools with that name were found',
      {kind: 'present'},
    ],
    [`cannot import 'tank': a pool with that name already exists`, {kind: 'present'}],
    [`cannot mount '/srv/tank': directory is not empty`, {kind: 'other'}],
    [`cannot import 'tank': one or more devices is currently unavailable`, {kind: 'other'}],
    ['', {kind: 'other'}],
  ])('that says %j', (text, expected) => {
    expect(importFault(text)).toEqual(expected);
  });
});

describe('a pool', () => {
  const status = (text: string, name = 'tank') => parseStatus(text, name);
  const facts = {name: 'tank', state: 'ONLINE', status: null, multihost: ''};

  it.each([
    [facts, 'up', false, 'tank ONLINE'],
    [
      {...facts, status: status(openScrub), multihost: 'on'},
      'up',
      false,
      /scrub in progress.*multihost on$/,
    ],
    [
      {...facts, state: 'DEGRADED', status: status(fuseMirror)},
      'up',
      true,
      /^tank DEGRADED, mirror-0 DEGRADED, \/srv\/d2 OFFLINE, scrub completed/,
    ],
    [{...facts, status: status(openSuspended, 'dr')}, 'up', true, /sde FAULTED, 12 data errors/],
    [{...facts, state: 'SUSPENDED'}, 'unknown', false, /Reconnect its disks.*zpool clear/],
    [{...facts, state: 'FAULTED'}, 'unknown', false, 'tank FAULTED'],
    [{...facts, state: 'SOMETHING'}, 'unknown', false, 'tank SOMETHING'],
  ])('%j is %s, impaired %s', (one, state, impaired, detail) => {
    const verdict = judgePool(one);
    expect(verdict.state).toBe(state);
    expect(verdict.impaired === true).toBe(impaired);
    expect(verdict.detail).toMatch(detail);
  });
});

describe('the epoch on a pool', () => {
  it.each([
    [epochText('web', 12), 12],
    ['-', null],
    ['other:12', null],
    ['web:', null],
    ['web:1x', null],
    ['web:99999999999999999999', null],
    ['web', null],
    ['', null],
  ])('%j is read as %s', (text, expected) => {
    expect(parseEpoch(text, 'web')).toBe(expected);
  });
});

describe('the properties of a file system', () => {
  const wanted = {device: 'tank/a', mountPoint: '/srv/a'};

  it.each([
    ['mountpoint\t/srv/a\ncanmount\ton\n', {isLegacy: false}],
    ['mountpoint\t/srv/a\ncanmount\tnoauto\n', {isLegacy: false}],
    ['mountpoint\tlegacy\ncanmount\ton\n', {isLegacy: true}],
    ['mountpoint\t/srv/a\ncanmount\toff\n', /canmount=off.*zfs set canmount=noauto tank\/a$/],
    [
      'mountpoint\tnone\ncanmount\ton\n',
      /mountpoint none, but the service needs \/srv\/a\. .*: zfs set mountpoint=/,
    ],
    ['', /"zfs get" did not print the mountpoint property/],
    ['mountpoint\n', /"zfs get" did not print the mountpoint property/],
  ])('%j', (text, expected) => {
    const judged = judgeDataset(wanted, parseProperties(text));
    if (expected instanceof RegExp) expect(judged).toMatch(expected);
    else expect(judged).toEqual(expected);
  });
});

it('names the host that uses a pool, as lib/libzfs/libzfs_pool.c words it', () => {
  const said = "cannot import 'tank': pool is imported on host 'alpha' (hostid=4030201).";
  expect(importFault(said)).toEqual({kind: 'active', host: 'alpha'});
});
