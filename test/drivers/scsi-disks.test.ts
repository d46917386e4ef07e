/** Which whole disks something lies on: the tools answer as the real ones, /sys is a folder. */

import {mkdir, symlink} from 'node:fs/promises';
import {dirname, join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {DiskSource} from '../../src/base/common/disk-source.ts';
import {findDisks} from '../../src/drivers/disk/scsireserv/disks.ts';
import {hostTree} from '../../src/drivers/disk/scsireserv/paths.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {contextFor, makeFolder, scriptResource, type Folder} from './scripts.ts';
import {begun} from '../../src/drivers/kit/context.ts';

let folder: Folder;
let programs: Record<string, string>;

beforeEach(async () => {
  folder = await makeFolder();
  programs = {};
  await mkdir(join(folder.path, 'sys'));
  await mkdir(join(folder.path, 'mapper'));
});
afterEach(() => folder.remove());

/** A device with what /sys has of it: `dm/uuid`, or `slaves/sda` for a name below it. */
async function device(name: string, files: Readonly<Record<string, string>> = {}): Promise<void> {
  await folder.file(name, '');
  await mkdir(join(folder.path, 'devices', name), {recursive: true});
  await symlink(`../devices/${name}`, join(folder.path, 'sys', name));
  for (const [path, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder.path, 'sys', name, path)), {recursive: true});
    await folder.file(`sys/${name}/${path}`, `${text}\n`);
  }
}

async function partition(name: string, disk: string): Promise<void> {
  await folder.file(name, '');
  await mkdir(join(folder.path, 'devices', disk, name));
  await folder.file(`devices/${disk}/${name}/partition`, '1\n');
  await symlink(`../devices/${disk}/${name}`, join(folder.path, 'sys', name));
}

/** sda and sdb are the paths of one disk, sdc is another, sdc1 a partition of it. */
async function disks(): Promise<void> {
  await device('dm-0', {
    'dm/uuid': 'mpath-36002',
    'dm/name': 'mpatha',
    'slaves/sda': '',
    'slaves/sdb': '',
  });
  for (const name of ['sda', 'sdb']) await device(name, {'holders/dm-0': ''});
  await device('sdc', {'device/wwid': 'naa.6001'});
  await partition('sdc1', 'sdc');
}

async function answers(name: string, text: string, code = 0): Promise<void> {
  programs[name] = await folder.script(name, `cat <<'END'\n${text}\nEND\nexit ${code}`);
}

async function find(source: DiskSource): Promise<readonly string[] | string> {
  const rid = resourceId('disk#1pr');
  const tree = {...hostTree, sys: join(folder.path, 'sys'), dev: folder.path};
  const host = {node: nodeName('node1'), programs};
  const found = await findDisks([source], {
    host,
    tree,
    rid,
    context: begun(contextFor(scriptResource(''))),
  });
  return typeof found === 'string' ? found : found.map((path) => path.replace(folder.path, '/dev'));
}

const at = (name: string): string => join(folder.path, name);

describe('the disks of', () => {
  test('a partition, an array and a volume are the whole ones at the bottom', async () => {
    await disks();
    await device('md127', {'slaves/sdc1': '', 'slaves/dm-0': ''});
    await device('dm-7', {'dm/uuid': 'LVM-abc', 'dm/name': 'vg1-data', 'slaves/md127': ''});
    expect(await find({kind: 'device', path: at('sdc1')})).toEqual(['/dev/sdc']);
    expect(await find({kind: 'device', path: at('dm-7')})).toEqual([
      '/dev/sdc',
      '/dev/mapper/mpatha',
    ]);
  });

  test('a path of a multipath disk are the multipath disk', async () => {
    await disks();
    expect(await find({kind: 'device', path: at('sda')})).toEqual(['/dev/mapper/mpatha']);
  });

  test('a group are named by vgs', async () => {
    await disks();
    const rows = ['dm-0', 'sdc1'].map((name) => ({vg_name: 'vg1', pv_name: at(name)}));
    await answers('vgs', JSON.stringify({report: [{vg: rows}]}));
    // In the order of what the disks say of themselves, which is the same on all nodes.
    expect(await find({kind: 'group', name: 'vg1'})).toEqual(['/dev/sdc', '/dev/mapper/mpatha']);
  });

  test('a group that lacks one are not known', async () => {
    const row = {vg_name: 'vg1', pv_name: '[unknown]'};
    await answers('vgs', JSON.stringify({report: [{vg: [row]}]}));
    expect(await find({kind: 'group', name: 'vg1'})).toMatchSnapshot();
    await answers('vgs', 'Volume group "vg1" not found', 5);
    expect(await find({kind: 'group', name: 'vg1'})).toContain('exit code 5');
  });

  test('an array are named by its superblocks, assembled or not', async () => {
    await disks();
    const uuid = '3aaa0122:29827cfa:5331ad66:ca767371';
    const line = (id: string, members: string): string =>
      `ARRAY /dev/md/0  level=raid1 metadata=1.2 num-devices=2 UUID=${id} name=any:0\n` +
      `   devices=${members}`;
    const other = line('00000000:29827cfa:5331ad66:ca767371', '/dev/none');
    await answers('mdadm', `${other}\n${line(uuid, `${at('sdc1')},${at('sda')}`)}`);
    expect(await find({kind: 'array', uuid})).toEqual(['/dev/sdc', '/dev/mapper/mpatha']);
    await answers('mdadm', other);
    expect(await find({kind: 'array', uuid})).toMatchSnapshot();
  });

  test('a pool are those that hold its data, imported or not', async () => {
    await disks();
    const status = [
      '  pool: tank',
      ' state: ONLINE',
      'config:',
      '',
      '\tNAME        STATE     READ WRITE CKSUM',
      '\ttank        ONLINE       0     0     0',
      '\t  mirror-0  ONLINE       0     0     0',
      `\t    ${at('sdc1')}  ONLINE       0     0     0`,
      '\tcache',
      `\t  ${at('sda')}    ONLINE       0     0     0`,
      '',
      'errors: No known data errors',
    ];
    await answers('zpool', status.join('\n'));
    expect(await find({kind: 'pool', name: 'tank'})).toEqual(['/dev/sdc']);
    await answers('zpool', "cannot open 'tank': no such pool", 1);
    const member = `DEVNAME=${at('sda')}\nLABEL=tank\nUUID=1\nTYPE=zfs_member`;
    await answers('blkid', `${member}\n\nDEVNAME=/dev/other\nLABEL=tank\nTYPE=ext4`);
    expect(await find({kind: 'pool', name: 'tank'})).toEqual(['/dev/mapper/mpatha']);
  });

  test('what is not there are not known', async () => {
    expect(await find({kind: 'device', path: at('gone')})).toBe(`${at('gone')}: no such device`);
  });
});
