/** The driver as FreeBSD. Scripts play fsck, mount and umount, and /dev/null plays the disk. */

import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {deviceFact} from '../../../src/config/io/host.ts';
import type {FsResource} from '../../../src/drivers/fs/mount/type.ts';
import {createFsDriver} from '../../../src/drivers/fs/mount/driver.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {parse, twoLinks} from '../../config/support.ts';
import {naming} from '../../naming.ts';
import {contextFor, fsResource, makeFolder, type Folder} from '../scripts.ts';

let folder: Folder;
let programs: Record<string, string>;

vi.mock('../../../src/base/os/system.ts', async (real) => {
  const {systemOf} = await real<{systemOf: (platform: string) => Promise<unknown>}>();
  return {systemOf, system: await systemOf('freebsd')};
});
vi.mock('../../../src/base/host/query.ts', () => ({
  query: async (argv: readonly string[]) => ({stdout: await folder.read(argv[0]!), fault: ''}),
}));

beforeEach(async () => {
  folder = await makeFolder();
  const script = (name: string, text: string): Promise<string> =>
    folder.script(`${name}.sh`, `cd ${folder.path}; echo "${name} $*" >> calls; ${text}`);
  programs = {
    fsck: await script('fsck', '[ ! -e code ] || exit "$(cat code)"'),
    // putfsent in sbin/mount/mount.c
    mount: await script('mount', 'printf "$3\\t$4\\t$2\\trw\\t0 0\\n" > mount'),
    umount: await script('umount', 'rm mount'),
  };
});
afterEach(() => folder.remove());

function rig(changes: Partial<FsResource> = {}) {
  const mountPoint = `${folder.path}/data`;
  const resource = fsResource({fsType: 'ufs', device: '/dev/null', mountPoint, ...changes});
  const driver = createFsDriver({node: nodeName('node1'), programs});
  const act = (action: 'start' | 'probe' | 'stop') =>
    driver[action](resource, contextFor(resource, {deadlineMs: 60_000}));
  return {act, mountPoint};
}

const calls = async (): Promise<readonly string[]> =>
  (await folder.read('calls')).split('\n').slice(0, -1);

test.each(['ufs', 'auto'] as const)('%s is checked, mounted once and unmounted', async (fsType) => {
  const {act, mountPoint} = rig({fsType});
  expect(await act('start')).toMatchObject({kind: 'done'});
  expect(await act('start')).toMatchObject({kind: 'done'});
  expect(await act('probe')).toMatchObject({state: 'up'});
  expect(await act('stop')).toMatchObject({kind: 'done'});
  expect(await act('probe')).toMatchObject({state: 'down'});
  expect(await calls()).toEqual([
    'fsck -p -t ufs /dev/null',
    `mount -t ufs /dev/null ${mountPoint}`,
    `umount ${mountPoint}`,
  ]);
});

// fsck_ffs(8): killed, no superblock, damaged, to be checked again. On Linux 1 means repaired.
test.each([1, 3, 8, 16])('nothing is mounted after the exit code %i of fsck', async (code) => {
  await folder.file('code', String(code));
  expect(await rig().act('start')).toMatchObject({kind: 'failed', detail: naming('fsck', code)});
  expect(await calls()).toHaveLength(1);
});

test('an image file is refused', async () => {
  const {act} = rig({device: await folder.file('image', '')});
  expect(await act('start')).toMatchObject({kind: 'failed', detail: naming('character device')});
  expect(await calls()).toEqual([]);
});

test('a bind mount is nullfs, and that of another folder is left alone', async () => {
  const {act, mountPoint} = rig({fsType: 'bind', device: folder.path});
  expect(await act('start')).toMatchObject({kind: 'done'});
  expect(await act('probe')).toMatchObject({state: 'up'});
  const other = rig({fsType: 'bind', device: '/etc'});
  expect(await other.act('probe')).toMatchObject({state: 'down'});
  expect(await other.act('start')).toMatchObject({kind: 'failed', code: 'busy'});
  await other.act('stop');
  expect(await calls()).toEqual([`mount -t nullfs ${folder.path} ${mountPoint}`]);
});

test('the size of a heartbeat disk comes from diskinfo, or is not known', async () => {
  expect(await deviceFact('/dev/null')).toBeUndefined();
  await folder.file('diskinfo', '/dev/null\t4096\t1048576\t256\t0\t0\n');
  expect(await deviceFact('/dev/null')).toEqual({blockBytes: 4_096, bytes: 1_048_576});
});

test('ha check refuses a heartbeat file on NFS, but not one on a local disk', async () => {
  const path = await folder.file('beats', ' '.repeat(65_536));
  const slots = `[hb#3]\ntype = disk\ndev = ${path}\n`;
  const codesOn = async (type: string): Promise<readonly string[]> => {
    await folder.file(
      'mount',
      `zroot\t/\tzfs\trw\t0 0\nnas:/a\t${folder.path}\t${type}\trw\t0 0\n`,
    );
    const devices = new Map([[path, (await deviceFact(path)) ?? null]]);
    return parse({'cluster.conf': `${twoLinks}\n${slots}`}, {devices}).findings.map(
      ({code}) => code,
    );
  };
  expect(await codesOn('nfs')).toContain('HA_CONF_SYSTEM_LACKS');
  expect(await codesOn('ufs')).not.toContain('HA_CONF_SYSTEM_LACKS');
});
