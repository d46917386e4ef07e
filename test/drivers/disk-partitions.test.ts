/** The stop of a volume group on whose volumes kpartx has mapped partitions. */

import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import type {VgResource} from '../../src/drivers/disk/vg/type.ts';
import {createVgDriver} from '../../src/drivers/disk/vg/driver.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {contextFor, fsResource, makeFolder, type Folder} from './scripts.ts';

// The uuid of a partition is that of kpartx/devmapper.c in multipath-tools.
vi.mock('../../src/drivers/disk/mapped-devices.ts', () => ({
  readMappedDevices: () =>
    Promise.resolve([
      {name: 'vg1-plain', uuid: 'LVM-a'},
      {name: 'vg1-vm--disk', uuid: 'LVM-b'},
      {name: 'vg1-vm--disk1', uuid: 'part1-LVM-b'},
      {name: 'vg1-vm--disk2', uuid: 'part2-LVM-b'},
      {name: 'vg2-vm', uuid: 'LVM-c'},
      {name: 'vg2-vm1', uuid: 'part1-LVM-c'},
    ]),
}));

let folder: Folder;
beforeEach(async () => (folder = await makeFolder()));
afterEach(() => folder.remove());

test.each([
  ['works', 0, ['kpartx -d /dev/vg1/vm-disk']],
  ['fails', 1, ['kpartx -d /dev/vg1/vm-disk']],
  ['is not installed', null, []],
])('the group is deactivated after kpartx, which %s', async (_how, code, before) => {
  const program = (name: string, exit: number): Promise<string> =>
    folder.script(name, `echo "${name} $*" >>${folder.path}/diary; exit ${exit}`);
  const programs = {
    kpartx: code === null ? `${folder.path}/kpartx` : await program('kpartx', code),
    vgchange: await program('vgchange', 0),
    vgs: await folder.script('vgs', ''),
  };
  const group = {...fsResource(), type: 'disk.vg', name: 'vg1'} as VgResource;
  const driver = createVgDriver({node: nodeName('node1'), programs});
  expect((await driver.stop(group, contextFor(group, {deadlineMs: 60_000}))).kind).toBe('done');
  expect((await folder.read('diary')).trim().split('\n')).toEqual([...before, 'vgchange -a n vg1']);
});
