import {execFileSync, spawn} from 'node:child_process';
import {existsSync, mkdirSync, mkdtempSync, readFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {ownGroups} from '../../src/base/os/linux/cgroups.ts';
import {leaderOf} from '../../src/base/host/find-processes.ts';
import {killAll, membersOf} from '../../src/base/host/process-set.ts';
import {removeGroups} from '../suite/own-cgroup.ts';
import {isRunning, until} from '../drivers/scripts.ts';

const mark = `HA_TEST=${process.pid}`;
const marked = {HA_TEST: String(process.pid)};
const shell = (line: string, env = {}): number =>
  spawn('/bin/sh', ['-c', line], {env, stdio: 'ignore', detached: true}).pid!;

const own = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8');
const homes = process.getuid?.() === 0 ? ownGroups(own('mountinfo'), own('cgroup')) : [];

describe.each(['cgroup2', 'cgroup1'])('a group of %s', (way) => {
  const home = homes.find((one) => one.way === way)?.group;
  test.skipIf(home === undefined)('is killed with the groups below, while they fork', async () => {
    const set = {group: mkdtempSync(`${home}/ha-set-`)};
    mkdirSync(`${set.group}/below`);
    try {
      shell(`echo 0 >${set.group}/below/cgroup.procs; while :; do sleep 5 & sleep 0.002; done`);
      await until('it has forked', () => membersOf(set).length > 20);
    } finally {
      killAll(set);
    }
    await until('the group is empty', () => membersOf(set).length === 0);
    await expect.poll(() => removeGroups(set.group)).toBeUndefined();
    expect([existsSync(set.group), membersOf(set)]).toEqual([false, []]);
  });

  test.skipIf(home === undefined)('is used without root if it is delegated', () => {
    const group = mkdtempSync(`${home}/ha-set-`);
    const module = new URL('../../src/base/host/cgroup-place.ts', import.meta.url).href;
    const code = `const {findTracking} = await import('${module}');
      process.setuid(65534);
      console.log(JSON.stringify(findTracking()));`;
    const line = `echo 0 >${group}/cgroup.procs; exec "$0" --input-type=module -e "$1"`;
    const found = (): unknown =>
      JSON.parse(execFileSync('sh', ['-c', line, process.execPath, code], {encoding: 'utf8'}));
    try {
      expect(found()).toMatchObject({way: 'marks', reason: 'not-permitted'});
      execFileSync('chown', ['-R', '65534', group]);
      expect(found()).toEqual({way, group});
    } finally {
      removeGroups(group);
    }
  });
});

test('a group is not empty where no cgroups are mounted', () => {
  expect(() => membersOf({group: '/proc/none/ha'})).toThrow('/proc/none/ha');
});

describe('processes without a group', () => {
  test('are found by marks and descent, and a zombie is gone', async () => {
    const set = {marks: [mark], leader: null};
    const pid = shell('env -i setsid sleep 30 & true & exec sleep 30', marked);
    const children = (): readonly string[] =>
      readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
    await until(
      'one child is a zombie',
      () => children().length === 2 && membersOf(set).length === 2,
    );
    const members = membersOf(set);
    killAll(set);
    await until(
      'all have ended',
      async () => !(await Promise.all(members.map(isRunning))).includes(true),
    );
    expect(membersOf(set)).toEqual([]);
  });

  test('are found by the session of their leader, but not by its pid alone', async () => {
    const pid = shell('exec sleep 30');
    const leader = (await leaderOf(pid))!;
    expect(membersOf({marks: [mark], leader: {...leader, started: leader.started - 1}})).toEqual(
      [],
    );
    expect(membersOf({marks: [mark], leader})).toEqual([pid]);
    killAll({marks: [mark], leader});
    await until('it has ended', async () => !(await isRunning(pid)));
  });
});

describe('the own cgroups', () => {
  const mount = (root: string, point: string, rest: string): string =>
    `30 20 0:26 ${root} ${point} rw shared:4 - ${rest}\n`;
  const v2 = mount('/', '/sys/fs/cgroup', 'cgroup2 cgroup2 rw');
  const v1 = mount('/docker/a', String.raw`/c\040g`, 'cgroup cgroup rw,cpu,cpuacct');

  test.each([
    ['v2', v2, '0::/system.slice/ha.service', ['/sys/fs/cgroup/system.slice/ha.service']],
    ['v2 before v1', v1 + v2, '2:cpu,cpuacct:/docker/a/b\n0::/', ['/sys/fs/cgroup', '/c g/b']],
    ['a mount of another group', v1, '2:cpu,cpuacct:/docker/ab', []],
    ['a group outside of the namespace', v2, '0::/../other', []],
    ['no mount', '', '0::/', []],
  ])('are read for %s', (_, mounts, cgroup, groups) => {
    expect(ownGroups(mounts, cgroup).map(({group}) => group)).toEqual(groups);
  });
});
