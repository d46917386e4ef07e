/**
 * What we rely on of DRBD, asked of Debian's drbdadm and drbdsetup (drbd-utils 9.22) without its
 * module. What the kernel says is in test/vm/drbd.test.ts (8.4), and as recorded for 9 below.
 */

import {execFile} from 'node:child_process';
import {existsSync, readFileSync} from 'node:fs';
import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {withReplicas} from '../../src/drivers/disk/drbd/reading.ts';
import {parseStatusJson} from '../../src/drivers/disk/drbd/status-json.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';

const setup = '/usr/sbin/drbdsetup';
const canAsk = existsSync(setup) && process.getuid?.() === 0;

const conf = `global { usage-count no; }
resource r0 {
  net { fencing resource-and-stonith; }
  handlers { fence-peer "/bin/sh -c 'env >$0; exit 4' /run/told"; }
  volume 0 { device minor 0; disk /dev/vda; meta-disk internal; }
  on node1 { node-id 0; address 127.0.0.1:7789; }
  on node2 { node-id 1; address 127.0.0.1:7790; }
  on tie { node-id 2; address 127.0.0.1:7791; volume 0 { device minor 0; disk none; } }
  connection-mesh { hosts node1 node2 tie; }
}`;

interface Said {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

describe.skipIf(!canAsk)('drbdadm', {timeout: 60_000}, () => {
  let folder: Folder;

  beforeAll(async () => {
    folder = await makeFolder();
    await folder.file('drbd.conf', conf);
  });
  afterAll(() => folder.remove());

  /** As node1, over a drbdsetup that is given; the environment of its handlers is printed last. */
  const ask = async (line: string, below = 'exit 0'): Promise<Said> => {
    const kernel = await folder.script('drbdsetup', below);
    const adm = `drbdadm -c ${folder.path}/drbd.conf --drbdsetup=${kernel}`;
    const script =
      `hostname node1; mount -t tmpfs none /run; ${adm} ${line}; code=$?; ` +
      'cat /run/told 2>/dev/null; exit $code';
    const env = {PATH: '/sbin:/usr/sbin:/bin:/usr/bin', DRBD_PEER_NODE_ID: '2'};
    return new Promise((resolve) => {
      execFile(
        'unshare',
        ['--uts', '--mount', 'sh', '-c', script],
        {env},
        (error, stdout, stderr) => resolve({code: Number(error?.code ?? 0), stdout, stderr}),
      );
    });
  };

  it('tells the kernel which host has no disk by intention', async () => {
    const {stdout} = await ask('-d up r0');
    expect(stdout).toMatch(/peer-device-options r0 2 0 --bitmap=no$/m);
    expect(stdout).not.toMatch(/peer-device-options r0 1 .*--bitmap=no/);
  });

  it('prints each option in a line of its own', async () => {
    const {stdout} = await ask('dump r0');
    expect(stdout).toMatch(/^\s*fencing\s+resource-and-stonith;$/m);
    expect(stdout).toMatch(/^\s*fence-peer\s+".*";$/m);
  });

  it('ends with the code of drbdsetup, and passes its words on', async () => {
    const below = 'echo "r0: State change failed: (-7) Refusing to be Primary" >&2; exit 11';
    const {code, stderr} = await ask('primary r0', below);
    expect(code).toBe(11);
    expect(stderr).toContain('State change failed: (-7) Refusing to be Primary');
  });

  it('does not know a resource that is not in its files', async () => {
    expect(await ask('up r9')).toMatchObject({code: 1, stderr: naming("'r9' not defined")});
  });

  it('names the lost host to its handler by number, and ends with the code of that', async () => {
    const {code, stdout} = await ask('fence-peer r0');
    expect(code).toBe(4);
    expect(stdout).toMatch(/^DRBD_RESOURCE=r0$/m);
    expect(stdout).toMatch(/^DRBD_NODE_ID_2=tie$/m);
    expect(stdout).toMatch(/^DRBD_PEER_NODE_ID=2$/m);
  });
});

describe.skipIf(!canAsk)('drbdsetup', () => {
  it('has the keys that we read in its JSON', () => {
    const program = readFileSync(setup, 'latin1');
    const keys = ['role', 'suspended', 'suspended-fencing', 'disk-state', 'quorum'];
    keys.push('connection-state', 'peer-role', 'replication-state', 'peer-disk-state');
    keys.push('peer-client', 'percent-resync-done', 'peer_devices');
    expect(keys.filter((key) => !program.includes(`"${key}": `))).toEqual([]);
  });
});

describe('DRBD 9', () => {
  it('calls a host without a disk a client, also while it is away', () => {
    // drbd/drbd_state.c of DRBD 9, notify_peer_device_state_change(): by --bitmap=no, not by state.
    const peer = (name: string, isClient: boolean) => ({
      name,
      'connection-state': 'Connecting',
      'peer-role': 'Unknown',
      'peer_devices': [{'volume': 0, 'peer-disk-state': 'DUnknown', 'peer-client': isClient}],
    });
    const connections = [peer('tie', true), peer('node2', false), peer('node3', false)];
    const text = JSON.stringify([{name: 'r0', role: 'Secondary', suspended: false, connections}]);
    const {peers} = withReplicas(parseStatusJson(text, 'r0')!, ['node2']);
    expect(peers.map(({part}) => part)).toEqual(['client', 'node', 'replica']);
  });
});
