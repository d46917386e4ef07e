/** What hastctl, mount and zpool print, by generation; what is not understood is not made up. */

import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import {
  describeSync,
  parseHastList,
  type HastReading,
} from '../../../src/drivers/disk/hast/hastctl-text.ts';
import {judgeSights, type HastSight} from '../../../src/drivers/disk/hast/judge.ts';
import {SplitBrains} from '../../../src/drivers/disk/hast/split-brain.ts';
import {usersOf} from '../../../src/drivers/disk/hast/device-users.ts';
import {naming} from '../../naming.ts';

const newest = `disk1:
  role: primary
  provname: data
  localpath: /dev/ada1
  extentsize: 2097152 (2.0MB)
  keepdirty: 64
  remoteaddr: tcp4://172.16.0.2
  sourceaddr: tcp4://172.16.0.1
  replication: memsync
  status: complete
  workerpid: 1423
  dirty: 41943040 (40MB)
  statistics:
    reads: 812
    writes: 53410
    local errors: read: 0, write: 0, delete: 0, flush: 0
    queues: local: 0, send: 0, recv: 0, done: 0, idle: 255
disk2:
  error: 1
`;
const oldest = `disk1:
  role: secondary
  provname: disk1
  localpath: /dev/ad1
  extentsize: 0 (0B)
  keepdirty: 0
  remoteaddr: hast2
  replication: fullsync
  dirty: 0 (0B)
`;

function reading(changes: Partial<HastReading> = {}): HastReading {
  const own = parseHastList(newest).get('disk1')!;
  return {...own, ...changes};
}

describe('a list of hastctl', () => {
  it('is read in the newest form, with a resource that hastd does not know', () => {
    expect([...parseHastList(newest).values()]).toEqual([
      {
        name: 'disk1',
        role: 'primary',
        status: 'complete',
        device: 'data',
        local: '/dev/ada1',
        remote: 'tcp4://172.16.0.2',
        replication: 'memsync',
        dirtyBytes: 41_943_040,
        extentBytes: 2_097_152,
        error: 0,
      },
      expect.objectContaining({name: 'disk2', role: null, device: null, error: 1}),
    ]);
  });

  it('is read in the oldest form', () => {
    expect(parseHastList(oldest).get('disk1')).toMatchObject({
      role: 'secondary',
      status: null,
      remote: 'hast2',
      dirtyBytes: 0,
    });
  });

  it.each([
    ['a role that nobody knows', 'role: primary', 'role: leader', {role: null}],
    ['a number that is none', 'dirty: 41943040 (40MB)', 'dirty: 40MB', {dirtyBytes: null}],
    ['a truncated field', 'status: complete', 'status: compl', {status: null}],
  ])('has no guess for %s', (_, from, to, expected) => {
    expect(parseHastList(newest.replace(from, to)).get('disk1')).toMatchObject(expected);
  });

  it('is never an exception, and without a block it is empty', () => {
    expect(parseHastList('Name\tStatus\t Role\t\tComponents\n').size).toBe(0);
    const part = fc.nat({max: newest.length});
    fc.assert(
      fc.property(part, part, fc.string(), (from, to, noise) => {
        const text = newest.slice(0, from) + noise + newest.slice(to);
        return [...parseHastList(text).values()].every(({role}) => role !== undefined);
      }),
    );
  });
});

describe('how far the other node is', () => {
  const extent = 2_097_152;
  it.each([
    [{dirtyBytes: 0}, 'connected'],
    [{dirtyBytes: 16 * extent}, 'connected'],
    [{dirtyBytes: 17 * extent}, 'connected, 34 MB to go'],
    [{status: 'degraded', dirtyBytes: extent}, 'degraded, 2 MB not yet replicated'],
    [{status: 'degraded', dirtyBytes: null}, 'degraded'],
    [{status: null}, 'not connected'],
    [{dirtyBytes: null}, 'connected'],
  ] as const)('%j: %s', (changes, expected) => {
    expect(describeSync(reading(changes))).toBe(expected);
  });
});

describe('the state of a service on its roles', () => {
  const sight = (name: string, role: HastReading['role'], hasDevice = false): HastSight => ({
    name,
    reading: reading({name, role, dirtyBytes: 0, status: role === 'init' ? null : 'complete'}),
    hasDevice,
  });
  const lead = (name: string): HastSight => sight(name, 'primary', true);
  const follow = (name: string): HastSight => sight(name, 'secondary');

  it.each([
    ['up', [lead('a'), lead('b')], 'a primary (connected), b primary (connected)'],
    ['down', [follow('a'), sight('b', 'init')], 'a secondary (connected), b without a role'],
    [
      'unknown',
      [lead('a'), follow('b')],
      'some of the resources are primary and others are not: a primary',
    ],
    [
      'unknown',
      [lead('a'), sight('b', 'primary')],
      'a primary resource has no device in /dev/hast: ',
    ],
    ['unknown', [sight('a', 'secondary', true)], 'a device still exists in /dev/hast: '],
    ['unknown', [follow('a'), sight('b', null)], 'hastd does not report the role: '],
    [
      'unknown',
      [{name: 'a', reading: null, hasDevice: false}],
      'hastd does not report the role: a',
    ],
    [
      'unknown',
      [{name: 'a', reading: reading({role: null, error: 1}), hasDevice: false}],
      'hastd does not report the role: a error 1',
    ],
  ] as const)('is %s', (state, sights, detail) => {
    const verdict = judgeSights(sights);
    expect(verdict.state).toBe(state);
    expect(verdict.detail).toContain(detail);
  });

  it.each([
    [{}, false],
    [{dirtyBytes: 17 * 2_097_152}, true],
    [{status: 'degraded'}, true],
    [{dirtyBytes: null}, true],
    [{status: 'degraded', remote: 'none'}, false],
  ] as const)('is impaired with %j: %j', (changes, expected) => {
    const whole = reading({dirtyBytes: 0, ...changes});
    expect(judgeSights([{name: 'a', reading: whole, hasDevice: true}]).impaired).toBe(expected);
  });

  it('is up or down only where every role is known', () => {
    const roles = fc.constantFrom('primary', 'secondary', 'init', null);
    const sights = fc.array(fc.tuple(roles, fc.boolean()), {minLength: 1, maxLength: 5});
    fc.assert(
      fc.property(sights, (list) => {
        const {state} = judgeSights(list.map(([role, has], at) => sight(`d${at}`, role, has)));
        if (list.some(([role]) => role === null)) return state === 'unknown';
        const isUp = list.every(([role, has]) => role === 'primary' && has);
        const isDown = list.every(([role, has]) => role !== 'primary' && !has);
        return state === (isUp ? 'up' : isDown ? 'down' : 'unknown');
      }),
    );
  });
});

describe('a hint', () => {
  it.each([
    ['hast', ['role', 'disk1', 'init', 'primary'], true],
    ['hast', ['role', 'disk2', 'init', 'primary'], false],
    ['hast', [], false],
    ['carp', ['1@em0', 'MASTER'], true],
    ['devd', ['CARP', '1@em0', 'MASTER'], true],
    ['devd', ['DEVFS', 'CDEV', 'CREATE', 'hast/disk1'], true],
    ['devd', ['IFNET', 'em0', 'LINK_DOWN'], false],
    ['udev', ['change', 'hast/disk1'], false],
  ] as const)('of %s with %j concerns disk1: %j', (source, words, expected) => {
    expect(new SplitBrains().heed(['disk1'], {source, words})).toBe(expected);
  });
});

describe('the users of a device', () => {
  const pools = (device: string): string => `  pool: zhast
 state: ONLINE
  scan: none requested
config:

	NAME            STATE     READ WRITE CKSUM
	zhast           ONLINE       0     0     0
	  raidz1-0      ONLINE       0     0     0
	    ${device}  ONLINE       0     0     0
`;

  it.each([
    ['', '', []],
    ['/dev/hast/disk1 on /data (ufs, local)', '', ['hast/disk1 is mounted on /data']],
    ['/dev/hast/disk1 on /my data type ext4 (rw)', '', ['hast/disk1 is mounted on /my data']],
    ['/dev/hast/disk1p2 on /data (ufs, local)', '', ['hast/disk1 is mounted on /data']],
    ['/dev/hast/disk1s1a.eli on /data (ufs, local)', '', ['hast/disk1 is mounted on /data']],
    ['', pools('hast/disk1.eli'), ['hast/disk1 is in the pool zhast']],
    ['/dev/hast/disk1-old on /data (ufs, local)', pools('hast/disk1x'), []],
    ['/dev/hast/disk11 on /data (ufs, local)', pools('hast/disk11'), []],
    ['', pools('hast/disk1'), ['hast/disk1 is in the pool zhast']],
    ['', pools('/dev/hast/disk1'), ['hast/disk1 is in the pool zhast']],
  ])('are found in %j', (mounts, text, expected) => {
    expect(usersOf(['disk1'], {mounts, pools: text})).toEqual(expected);
  });

  it('are found by their labels', () => {
    const labels =
      ' ufs/data  N/A  hast/disk1\n gpt/tank  N/A  hast/disk2p1\ngpt/boot  N/A  ada0p1\n';
    const mounts = '/dev/ufs/data on /srv (ufs, local)\n/dev/gpt/boot on /boot (ufs, local)\n';
    const texts = {mounts, pools: pools('gpt/tank'), labels};
    expect(usersOf(['disk1', 'disk2', 'disk3'], texts)).toEqual([
      naming('hast/disk1', '/srv'),
      naming('hast/disk2', 'zhast'),
    ]);
  });

  it.each([
    ['gpt/tank.eli', 'disk1'],
    ['gpt/tankp2', 'disk1'],
    ['gpt/tanks1', 'disk2'],
    ['gpt/tanks1.eli', 'disk2'],
    ['ufs/data', 'disk1'],
    ['gpt/tank-old', null],
    ['gpt/loop', null],
  ])('are found on top of a label: %s', (name, device) => {
    const labels = [
      'gpt/tank  N/A  hast/disk1',
      'gpt/tanks1  N/A  hast/disk2',
      'ufs/data  N/A  gpt/tank.eli',
      'gpt/loop  N/A  gpt/loop',
    ].join('\n');
    const texts = {mounts: `/dev/${name} on /srv (ufs, local)\n`, pools: '', labels};
    const expected = device === null ? [] : [`hast/${device} is mounted on /srv`];
    expect(usersOf(['disk1', 'disk2'], texts)).toEqual(expected);
  });
});
