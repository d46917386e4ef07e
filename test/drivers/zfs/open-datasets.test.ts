/** Keys and volumes after an import or a promotion. Two scripts play OpenZFS. */

import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import type {FsResource} from '../../../src/drivers/fs/mount/type.ts';
import type {ZpoolResource} from '../../../src/drivers/disk/zpool/type.ts';
import {originOf} from '../../../src/drivers/copy/zfs/type.ts';
import {untilDevice} from '../../../src/drivers/share/iscsi/volume-device.ts';
import {createOriginDriver} from '../../../src/drivers/copy/zfs/origin.ts';
import {createZpoolDriver} from '../../../src/drivers/disk/zpool/driver.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {faultOfTransfer} from '../../../src/drivers/copy/zfs/rules/transfer-faults.ts';
import {naming} from '../../naming.ts';
import {contextFor, fsResource, makeFolder, serviceOf, type Folder} from '../scripts.ts';
import {zfsCopy} from '../sync/zfs-rig.ts';
import {Deadline} from '../../../src/base/os/deadline.ts';

/** The device of a volume is there from the look with the number `comesAt` on. */
const device = vi.hoisted(() => ({looks: 0, comesAt: 1}));
vi.mock('../../../src/drivers/kit/device-identity.ts', async (real) => ({
  ...(await real<object>()),
  identify: async () => {
    device.looks += 1;
    return device.looks < device.comesAt ? 'missing' : {kind: 'block'};
  },
}));

let folder: Folder;
let programs: Record<string, string>;

beforeEach(async () => {
  Object.assign(device, {looks: 0, comesAt: 1});
  folder = await makeFolder();
  // lib/libzfs/libzfs_crypto.c: a key is loaded only for an encryption root, here tank/a.
  const zfs = `cd ${folder.path}; echo "$*" >> calls
    case "$*" in
      *keystatus,encryptionroot*-part1) exit 1;;
      *keystatus,encryptionroot*) [ -e loaded ] || printf un; echo available
        cat root 2>/dev/null || echo tank/a;;
      *' keylocation tank tank/a') printf 'none\\nhttps://example.com/key\\n';;
      'load-key -L https://example.com/key tank/a/v') touch loaded;;
      'load-key tank/a') [ -e key ] && exec touch loaded
        echo 'Key load error: Failed to open key material file' >&2; exit 255;;
      load-key*) exit 255;;
      list*bookmark*) printf 'tank/a\\tfilesystem\\t1\\t1\\t1\\t-\\ton\\tweb/sync#1\\t-\\ton\\t-\\n'
        printf 'tank/a@s\\tsnapshot\\t2\\t2\\t2\\t1\\t-\\t-\\t-\\ton\\t-\\n';;
      get*ha:copy*) printf 'web/sync#1\\tlocal\\n';;
      get*) printf -- '-\\t-\\n';;
    esac`;
  const zpool = "printf '  pool: tank\\n state: ONLINE\\n'";
  programs = {zfs: await folder.script('zfs', zfs), zpool: await folder.script('zpool', zpool)};
});
afterEach(() => folder.remove());

const pool: ZpoolResource = {
  ...fsResource(),
  type: 'disk.zpool',
  name: 'tank',
  devices: [],
  multihost: null,
};

function start(how: string, changes: Partial<FsResource> = {}) {
  const host = {node: nodeName('node1'), programs, root: folder.path};
  const service = serviceOf([fsResource({device: '/dev/zvol/tank/a/v', ...changes})]);
  const context = contextFor(pool, {service, deadlineMs: 60_000, forced: true});
  if (how === 'an import') return createZpoolDriver(host).start(pool, context);
  const origin = originOf(zfsCopy, zfsCopy, true);
  return createOriginDriver(host).start(origin, {...context, gone: [nodeName('node2')]});
}

const isWritable = async (): Promise<boolean> =>
  (await folder.read('calls')).includes('readonly tank/a');

describe.each(['an import', 'a promotion'])('%s', (how) => {
  test('loads the key of the encryption root, and waits for the volume', async () => {
    await folder.file('key', '');
    device.comesAt = 2;
    expect(await start(how)).toMatchObject({kind: 'done'});
    expect(await folder.read('calls')).toContain('load-key tank/a\n');
    expect(device.looks).toBe(2);
    expect(await isWritable()).toBe(how === 'a promotion');
  });

  test('gives a copy that has become an encryption root the key of its parent', async () => {
    await folder.file('root', 'tank/a/v\n');
    expect(await start(how)).toMatchObject({kind: 'done'});
    expect(await folder.read('calls')).toContain('load-key -L https://example.com/key tank/a/v\n');
  });

  test('fails with the reason if the key is missing, and makes nothing writable', async () => {
    expect(await start(how, {fsType: 'zfs', device: 'tank/a/b'})).toMatchObject({
      kind: 'failed',
      detail: naming('tank/a/b', 'key material'),
    });
    expect(await isWritable()).toBe(false);
  });
});

test('a partition needs the key of its volume', async () => {
  const outcome = await start('an import', {device: '/dev/zvol/tank/a/v-part1'});
  expect(outcome).toMatchObject({kind: 'failed', detail: naming('tank/a/v', 'key material')});
});

test.each<Partial<FsResource>>([
  {optional: true},
  {starts: false},
  {disabled: true},
  {triggers: [{action: 'start', moment: 'blocking_pre', command: ['/opt/fetch-key']}]},
  {device: '/dev/zvol/tank2/v'},
])('a missing key does not fail the import for %j', async (changes) => {
  expect(await start('an import', changes)).toMatchObject({kind: 'done'});
  expect(device.looks).toBe(0);
});

test('the wait for a volume that never comes ends, at once if it is aborted', async () => {
  device.comesAt = Infinity;
  await untilDevice('/dev/zvol/tank/v', {
    signal: AbortSignal.abort(),
    deadline: Deadline.in(60_000),
  });
  expect(device.looks).toBe(0);
  await untilDevice('/dev/zvol/tank/v', {
    signal: new AbortController().signal,
    deadline: Deadline.in(300),
  });
  expect(device.looks).toBeLessThan(4);
});

test('a replica with another key needs a new copy, not a loaded key', () => {
  const receiver = 'cannot receive incremental stream: encryption key does not match existing key';
  const {text} = faultOfTransfer({to: 'dr/a', node: 'node2', last: 's', receiver, sender: ''});
  expect(text).toContain('zfs rename dr/a');
});
