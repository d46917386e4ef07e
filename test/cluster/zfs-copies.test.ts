/**
 * A service whose two nodes share no disk: each has a pool of its own, a real ZFS and a real sshd,
 * and the daemons move the data with the service. It serves a disk to other hosts, whose copy is
 * tried out under the same identity, and which then moves with the rest.
 */

import {existsSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {bmcFences} from './kit/bmc-fences.ts';
import {pairTest, type Pair} from './kit/pair.ts';
import {prepareZfs} from './kit/zfs-pair.ts';

const iqn = 'iqn.2026-11.net.example:lun0';
const esx = 'iqn.1998-01.com.vmware:vh';
const inquire = fileURLToPath(new URL('./kit/inquire.ts', import.meta.url));

const options = {
  ...bmcFences,
  timeout: '30s',
  resources: [
    '[sync#1]',
    'type = zfs',
    'src = tank/web',
    'target = nodes',
    'schedule =',
    '[fs#1]',
    'type = zfs',
    'dev = tank/web',
    'mnt = /run/web',
    '[share#1]',
    'type = iscsi',
    'dev = /run/web/lun0',
    `iqn = ${iqn}`,
    'lun = 3',
    'naa = 600144f0c49b910000004cbd12340abc',
    `clients = ${esx}1`,
    `clients@node2 = ${esx}2`,
  ],
};

/** What that client sees of the disk at a node; a sentence where it does not. */
async function seenAt(pair: Pair, name: string, initiator: string): Promise<unknown> {
  const words = [process.execPath, inquire, iqn, '3', initiator];
  return JSON.parse(await pair.node(name).must(words)) as unknown;
}

/** The copy is shown beside the original, goes to another time, and leaves nothing. */
async function tryOut(pair: Pair): Promise<void> {
  const original = await seenAt(pair, 'node1', `${esx}1`);
  expect(original).toMatchObject({naa: '600144f0c49b910000004cbd12340abc'});
  const at = ['--node', 'node2'];
  const datasets = (): Promise<string> =>
    pair.node('node2').must(['zfs', 'list', '-H', '-o', 'name']);
  const begun = await pair.must('node1', 'dr', 'test', 'web', ...at);
  expect(begun).toContain(`${iqn} lun 3, naa.600144f0c49b910000004cbd12340abc, for ${esx}2:`);
  expect(await seenAt(pair, 'node2', `${esx}2`)).toEqual(original);
  expect(await seenAt(pair, 'node2', `${esx}1`)).toMatch(/refused the login|closed/);
  await pair.must('node1', 'dr', 'test', 'web', '--move', '0s', ...at);
  expect(await seenAt(pair, 'node2', `${esx}2`)).toEqual(original);
  expect(await datasets()).toContain('trial');
  await pair.must('node1', 'dr', 'test', 'web', '--end', ...at);
  expect(await seenAt(pair, 'node2', `${esx}2`)).toMatch(/refused the login|closed/);
  expect(await datasets()).not.toContain('trial');
}

const canServe = existsSync('/sbin/zfs-fuse') && existsSync('/usr/sbin/tgtd');

describe.skipIf(!canServe)('a service on copies of ZFS', () => {
  pairTest('moves with its data, and says what a dead node took along', options, async (pair) => {
    await prepareZfs(pair);
    const write = (name: string, text: string): Promise<string> =>
      pair.node(name).must(['sh', '-c', `echo ${text} >>/run/web/file`]);
    const read = (name: string): Promise<string> => pair.node(name).must(['cat', '/run/web/file']);
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await write('node1', 'one');
    expect(await pair.must('node1', 'sync', 'update', 'web', '--rid', 'sync#1')).toMatch(
      /^sync#1: node2: copied \(tank\/web \D+\d{4}-\d\d-\d\dT/,
    );
    await tryOut(pair);
    expect(await pair.must('node1', 'dr', 'status', 'web')).toMatch(
      /sync#1 of web on node2: highest age .*, limit /,
    );
    // The other daemon is asked for its keys.
    const script = await pair.must('node1', 'dr', 'setup-user');
    expect(script).toContain('Match originalhost node2 exec');
    await write('node1', 'two');
    await pair.must('node1', 'dr', 'failover', 'web');
    await pair.untilRuns('node2', 'node1');
    expect(await read('node2')).toBe('one\ntwo\n');
    expect(await seenAt(pair, 'node2', `${esx}2`)).toMatchObject({serial: expect.any(String)});
    await write('node2', 'three');

    await pair.powerOff('node2');
    await waitFor('node2 is known to be off', async () => {
      const state = (await pair.status('node1')).nodes['node2']?.state;
      if (state !== 'dead') throw new Error(`it is ${state}`);
      return true;
    });
    await pair.untilState('node1', 'START_FAILED');
    const why = await pair.must('node1', 'explain', 'web');
    expect(why).toMatch(/tank\/web\s\D+\d{4}-\d\d-\d\dT/);
    await pair.must('node1', 'dr', 'failover', 'web', '--to', 'node1', '--yes');
    await pair.untilState('node1', 'STARTED');
    expect(await read('node1')).toBe('one\ntwo\n');
    expect(pair.doubleOwners()).toEqual([]);
  });
});
