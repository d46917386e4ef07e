/**
 * The session of OpenSVC's guide to remote copy, as its users write it: `drpnodes` names the second
 * site. node2 never starts the service by itself. An operator moves it there, planned and after the
 * loss of the first site, and back.
 */

import {existsSync} from 'node:fs';
import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import type {CommandResult} from './harness/command.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';
import {service, Sites} from './kit/sites.ts';
import {prepareZfs} from './kit/zfs-pair.ts';

const options = {disk: 'none', links: 1} as const;
const members = 'nodes = node1\ndrpnodes = node2';

const start = (sites: Sites, node: string, ...flags: readonly string[]): Promise<CommandResult> =>
  sites.run(node, 'start', ...flags);

async function planned(pair: Pair): Promise<void> {
  const sites = await Sites.build(pair, members);
  await sites.openBySsh();
  await pair.start();
  await sites.untilState('node1', 'STARTED');
  expect(await pair.must('node2', 'explain', service)).toEqual(naming('other-site'));

  expect(await sites.run('node1', 'stop')).toMatchObject({code: 0});
  await pair.untilSeen('node2', 'node1', 'FROZEN_STOP', service);
  const unasked = await start(sites, 'node2');
  expect(unasked.code).toBe(107);
  expect(unasked.stderr).toContain('MYRCG');
  expect(unasked.stderr).toContain('needs --yes');
  expect(await start(sites, 'node2', '--yes')).toMatchObject({code: 0});
  expect(await sites.started('node2')).toBe('node1 node2');

  // The first site leaves it alone, also after its daemon has started again.
  await pair.must('node1', 'daemon', 'stop', '--yes');
  await pair.start('node1');
  await sites.untilState('node1', 'STOPPED');
  await pair.untilSeen('node1', 'node2', 'STARTED', service);
  await pair.untilSeen('node2', 'node1', 'STOPPED', service);

  expect(await sites.run('node2', 'sync', 'resume')).toMatchObject({code: 0});
  expect(await pair.ha('node2', 'switch', service, '--to', 'node1')).toMatchObject({code: 0});
  expect(await sites.started('node1')).toBe('node1 node2 node1');
}

async function disaster(pair: Pair): Promise<void> {
  const sites = await Sites.build(pair, members);
  await sites.openBySsh();
  await pair.start();
  await sites.untilState('node1', 'STARTED');
  expect(await sites.run('node1', 'sync', 'update')).toMatchObject({code: 0});
  await sites.loseFirst();
  await waitFor('node1 is silent', async () => {
    return (await pair.status('node2')).nodes['node1']?.state === 'silent';
  });
  const unproved = await start(sites, 'node2', '--yes');
  expect(unproved.code).toBe(106);
  await pair.must('node2', 'confirm-dead', 'node1', '--i-have-checked');
  // The confirmation starts nothing: that is another order.
  await pair.must('node2', 'daemon', 'reload');
  expect((await pair.status('node2')).stateOf(service, 'node2')).toBe('STOPPED');
  const started = await start(sites, 'node2', '--yes');
  expect(started.code).toBe(0);
  expect(started.stderr).toMatch(/ \d{4}-.* \(.+ ago\)/);
  expect(await sites.started('node2')).toBe('node1 node2');

  // The first site is back with older data, and leaves the service where it is.
  await sites.bringFirstBack();
  await pair.start('node1');
  await sites.untilState('node1', 'STOPPED');
  await pair.untilSeen('node1', 'node2', 'STARTED', service);
}

const zfs = {
  ...options,
  timeout: '30s',
  members: ['nodes = node1', 'drpnodes = node2'],
  resources: [
    '[sync#1]',
    'type = zfs',
    'src = tank/web',
    'target = drpnodes',
    'schedule =',
    '[fs#1]',
    'type = zfs',
    'dev = tank/web',
    'mnt = /run/web',
  ],
};

async function withCopies(pair: Pair): Promise<void> {
  await prepareZfs(pair);
  const write = (name: string, text: string): Promise<string> =>
    pair.node(name).must(['sh', '-c', `echo ${text} >>/run/web/file`]);
  const read = (name: string): Promise<string> => pair.node(name).must(['cat', '/run/web/file']);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  // Each command of ZFS may take seconds on a busy machine.
  const ha = (name: string, ...args: readonly string[]): Promise<CommandResult> =>
    pair.node(name).exec(['ha', ...args], {deadlineMs: 300_000});
  await write('node1', 'one');
  expect(await ha('node1', 'switch', 'web', '--to', 'node2')).toMatchObject({code: 0});
  expect(await read('node2')).toBe('one\n');
  await write('node2', 'two');
  await pair.untilRuns('node2', 'node1');
  expect(await ha('node2', 'switch', 'web', '--to', 'node1')).toMatchObject({code: 0});
  expect(await read('node1')).toBe('one\ntwo\n');
  expect(pair.doubleOwners()).toEqual([]);
}

const canCopy = existsSync('/sbin/zfs-fuse') && existsSync('/usr/sbin/tgtd');

describe('a service with a disaster site', () => {
  describe.skipIf(!canCopy)('and copies of ZFS', () => {
    pairTest('takes its data along, there and back', zfs, withCopies);
  });
  pairTest('moves there and back by order', options, planned);
  pairTest('goes on there after the loss of the first site, by order', options, disaster);
});
