import {mkdtempSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, onTestFinished, test, vi} from 'vitest';
import {tryCgroups} from '../../src/base/host/try-cgroups.ts';
import {ownGroups} from '../../src/base/os/linux/cgroups.ts';
import {naming} from '../naming.ts';
import {removeGroups} from '../suite/own-cgroup.ts';

/** The end of the path that a security module would deny, and the files that the kernel lacks. */
const system = vi.hoisted(() => ({denied: 'nothing', lacked: /^$/}));
vi.mock('node:fs', async (original) => {
  const real = await original<typeof import('node:fs')>();
  const write: typeof real.writeFileSync = (path, ...rest) => {
    if (!String(path).endsWith(system.denied)) return real.writeFileSync(path, ...rest);
    throw Object.assign(new Error('denied'), {code: 'EACCES'});
  };
  const exists = (path: string): boolean => !system.lacked.test(path) && real.existsSync(path);
  return {...real, writeFileSync: write, existsSync: exists};
});

const own = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8');
const homes = process.getuid?.() === 0 ? ownGroups(own('mountinfo'), own('cgroup')) : [];
const unified = homes.find(({way}) => way === 'cgroup2')?.group;

async function trial(spoil: (home: string) => unknown) {
  const home = mkdtempSync(`${unified}/ha-home-`);
  onTestFinished(() => {
    Object.assign(system, {denied: 'nothing', lacked: /^$/});
    removeGroups(home);
  });
  spoil(home);
  const faults = await tryCgroups(home);
  expect(readdirSync(home, {withFileTypes: true}).filter((one) => one.isDirectory())).toEqual([]);
  return faults;
}

describe.skipIf(unified === undefined)('the trial of cgroups leaves nothing, and', () => {
  test.each([/^$/, /cgroup\.kill$/])('finds no fault in a kernel that lacks %s', async (lacked) => {
    const faults = await trial(() => (system.lacked = lacked));
    expect(faults).toEqual({noCgroups: null, noFreezer: null});
  });

  test('finds that no group can be made', async () => {
    const faults = await trial((home) => writeFileSync(`${home}/cgroup.max.descendants`, '0'));
    expect(faults).toEqual({noCgroups: naming('EAGAIN'), noFreezer: null});
  });

  test('finds that there is no freezer', async () => {
    const faults = await trial(() => (system.lacked = /freeze/));
    expect(faults).toEqual({noCgroups: null, noFreezer: naming('freezer')});
  });

  test.each([
    ['cgroup.procs', 'noCgroups'],
    ['cgroup.freeze', 'noFreezer'],
    ['cgroup.kill', 'noFreezer'],
  ])('finds that a write to %s is denied', async (file, fault) => {
    const faults = await trial(() => (system.denied = file));
    expect(faults).toEqual({noCgroups: null, noFreezer: null, [fault]: naming('EACCES')});
  });
});
