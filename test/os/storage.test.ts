/** The disks and mounts of illumos, the heartbeat file off Linux, and what each system refuses. */

import {execFileSync} from 'node:child_process';
import {fileURLToPath} from 'node:url';
import {describe, expect, test, vi} from 'vitest';
import type {DiskReport} from '../../src/heartbeat/io/disk-messages.ts';
import type {Query} from '../../src/base/os/parts/storage.ts';
import {systemOf} from './systems.ts';
import {parse, twoLinks} from '../config/support.ts';
import {makeFolder} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';
import {quickNode} from '../quick-node.ts';

// mnttab(5): five fields with tabs between them.
vi.mock('node:fs/promises', async (real) => ({
  ...(await real<object>()),
  readFile: async () =>
    '/dev/dsk/c1t0d0s0\t/my data\tufs\trw,errors=ro,dev=800000\t17\n/a\t/b\tlofs\tro,dev=1\t17\n',
}));

const saying =
  (stdout: string, fault = ''): Query =>
  async () => ({stdout, fault});

describe('illumos', () => {
  const {storage} = systemOf('sunos');

  test('tells what is mounted', async () => {
    expect(await storage.mounts(saying(''))).toMatchObject([
      {source: '/dev/dsk/c1t0d0s0', mountPoint: '/my data', fsType: 'ufs', isReadOnly: false},
      {source: '/a', mountPoint: '/b', fsType: 'lofs', isReadOnly: true},
    ]);
  });

  test('names holders, but not itself, and nobody if fuser fails', async () => {
    const said = `       0 ${process.pid} 9999999`;
    const pids = async (query: Query) =>
      (await storage.holders('/b', 'self', query)).map(({pid}) => pid);
    expect(await pids(saying(said))).toEqual([0, 9_999_999]);
    expect(await pids(saying(said, 'exit code 1'))).toEqual([]);
  });

  // usr/src/cmd/fs.d/ufs/fsck/fsck.h: 32 and 33, which pass on Linux, are failures.
  test('checks the raw device, and mounts only after a clean end', () => {
    const argv = storage.checkCommand('auto', '/dev/dsk/c1t0d0s0');
    expect(argv?.join(' ')).toBe('fsck -F ufs -o p /dev/rdsk/c1t0d0s0');
    expect([0, 1, 32, 33, 36, 39].filter((code) => storage.checkPassed('ufs', code))).toEqual([0]);
  });

  test('reads the host id as a hexadecimal number', async () => {
    const {storage: freebsd} = systemOf('freebsd');
    expect(await storage.hostId('', saying('00000010\n'))).toEqual(
      await freebsd.hostId('', saying('16\n')),
    );
    expect(await storage.hostId('', saying(''))).toMatchObject({kind: 'unreadable'});
  });
});

test('a heartbeat file opens on each system, off Linux with a note about the cache', async () => {
  const folder = await makeFolder();
  const device = await folder.file('disk', '\0'.repeat(8_192));
  const task = {device, own: {node: 'node1', offsetBytes: 4_096, lengthBytes: 4_096}, peers: []};
  const helper = fileURLToPath(new URL('../../src/heartbeat/io/disk-helper.ts', import.meta.url));
  const opened = (platform: string): DiskReport | undefined => {
    const code = `Object.defineProperty(process,'platform',{value:'${platform}'})`;
    const as = `data:text/javascript,${code}`;
    const input = `${JSON.stringify({id: 1, write: null, untilMs: 0})}\n`;
    const [program, ...words] = quickNode('--import', as, helper, JSON.stringify(task));
    const lines = execFileSync(program!, words, {input, encoding: 'utf8'}).trim();
    return lines.split('\n').map((line) => JSON.parse(line) as DiskReport)[1];
  };
  try {
    expect(opened('freebsd')).toMatchObject({type: 'open', note: naming('FreeBSD', 'caches')});
    const onLinux = opened('linux');
    expect(onLinux).toMatchObject({type: 'open'});
    expect(JSON.stringify(onLinux)).not.toContain('caches');
  } finally {
    await folder.remove();
  }
});

const [all, onlyLinux] = [['linux', 'freebsd', 'sunos'], ['linux']];
const fs = (type: string): string => `[fs#1]\ndev = /dev/da1\nmnt = /srv\ntype = ${type}`;

test.each([
  [fs('ext4'), onlyLinux],
  [fs('xfs'), onlyLinux],
  [fs('auto'), all],
  [fs('ufs'), ['freebsd', 'sunos']],
  [`${fs('auto')}\nscsireserv = yes`, onlyLinux],
  ['[disk#1]\ntype = scsireserv\ndevs = /dev/da1', all],
  ['[disk#1]\ntype = vg\nname = data', onlyLinux],
  ['[disk#1]\ntype = hast\nname = data', ['linux', 'freebsd']],
  ['[rc#1]\nservice = redis', ['linux', 'freebsd']],
  ['[sync#1]\ntype = btrfs\nsrc = data:web\ntarget = nodes', onlyLinux],
  ['[disk#1]\ntype = zpool\nname = tank', all],
  ['[share#1]\ntype = nfs\npath = /srv\nopts = *(ro)', ['linux', 'freebsd']],
  ['[share#1]\ntype = nfs\npath = /srv\nopts = *(rw,async)', onlyLinux],
  ['[sync#1]\nsrc = /srv/a/\ndst = /srv/a\ntarget = nodes\nsnap = yes', onlyLinux],
])('%j is accepted on %j', (section, platforms) => {
  const texts = {
    'cluster.conf': twoLinks,
    'web.conf': `[DEFAULT]\nnodes = node1 node2\n${section}`,
  };
  for (const platform of all) {
    const {findings} = parse(texts, {platform, system: systemOf(platform)});
    const errors = findings.filter(({severity}) => severity === 'error').map(({code}) => code);
    expect(errors, platform).toEqual(platforms.includes(platform) ? [] : ['HA_CONF_SYSTEM_LACKS']);
  }
});
