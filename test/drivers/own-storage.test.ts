/** Standby storage starts only if the other nodes are known to have their own. */

import {afterEach, beforeEach, expect, it} from 'vitest';
import type {DriverHost} from '../../src/drivers/kit/call.ts';
import {OwnStorage, storageIdsOf} from '../../src/drivers/storage/own-storage.ts';
import {answer} from '../../src/drivers/kit/verdict.ts';
import type {Driver} from '../../src/failover/types.ts';
import type {StorageIds} from '../../src/base/common/disk-source.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accepted} from '../config/opensvc/read.ts';
import {contextFor, makeFolder, until, type Folder} from './scripts.ts';

const service = accepted(`[DEFAULT]
nodes = node1 node2
shared = false
[disk#1]
name = own
standby = true
[fs#1]
dev = /dev/own/a
mnt = /srv/a
standby = true
[fs#2]
dev = /dev/sdb
mnt = /srv/b
standby = true
[fs#3]
dev = /dev/sdc
mnt = /srv/c
disable = true
[app#1]
start = /bin/true
stop = /bin/true
`);
const resource = service.resources.find(({rid}) => rid === 'fs#2')!;
// A start waits half of its time for an answer, and asks again after a second.
const context = contextFor(resource, {service, deadlineMs: 1_999});

let folder: Folder;
let host: DriverHost;
let theirs: StorageIds | null;
let startCount: number;

const blkid = (text: string): Promise<string> => folder.script('blkid', text);

beforeEach(async () => {
  folder = await makeFolder();
  startCount = 0;
  const report = JSON.stringify({report: [{vg: [{vg_name: 'own', vg_uuid: 'group-1'}]}]});
  const programs = {
    blkid: await blkid('echo disk-1'),
    vgs: await folder.script('vgs', `echo '${report}'`),
  };
  const environment = {HA_STATE: folder.path};
  host = {node: nodeName('node1'), programs, environment, storageOn: async () => theirs};
});

afterEach(() => folder.remove());

/** The driver of a daemon that has just started. */
function driver(): Driver {
  const inner: Pick<Driver, 'probe' | 'start'> = {
    probe: async () => answer('up', 'mounted'),
    start: async () => ({kind: 'done', detail: `start ${(startCount += 1)}`, durationMs: 0}),
  };
  return new OwnStorage(host).guard(inner as Driver, resource);
}

async function starts(ids: StorageIds | null): Promise<boolean> {
  theirs = ids;
  const before = startCount;
  const {kind, untouched} = await driver().start(resource, context);
  const isStarted = startCount > before;
  expect([kind, untouched]).toEqual(isStarted ? ['done', undefined] : ['failed', true]);
  return isStarted;
}

it('answers with the UUIDs, and for a volume with that of its group', async () => {
  expect(await storageIdsOf(host, service)).toEqual({
    'disk#1': 'vg:group-1',
    'fs#1': 'vg:group-1',
    'fs#2': 'fs:disk-1',
    'fs#3': 'unused',
  });
});

it.each([
  ['another UUID', {'fs#2': 'fs:disk-2'}, true],
  ['a disabled resource', {'fs#2': 'unused'}, true],
  ['the same UUID', {'fs#2': 'fs:disk-1'}, false],
  ['the same UUID under another name', {'fs#2': 'fs:disk-2', 'fs#1': 'fs:disk-1'}, false],
  ['the UUID of a group', {'fs#2': 'vg:group-2'}, false],
  ['no UUID', {}, false],
  ['silence', null, false],
])('the other node answers with %s', async (_, ids, isStarted) => {
  expect(await starts(ids)).toBe(isStarted);
});

it.each(['exit 2', 'echo'])('does not start if its own blkid does: %s', async (text) => {
  await blkid(text);
  expect(await starts({'fs#2': 'fs:disk-2'})).toBe(false);
});

it('remembers an answer for a silent node, as long as the own disk is the same', async () => {
  expect([await starts({'fs#2': 'fs:disk-2'}), await starts(null)]).toEqual([true, true]);
  await blkid('echo disk-3');
  expect(await starts(null)).toBe(false);
});

it('forgets that answer when the other node shows the same disk', async () => {
  const answers = [{'fs#2': 'fs:disk-2'}, {'fs#2': 'fs:disk-1'}, null];
  const started = [];
  for (const ids of answers) started.push(await starts(ids));
  expect(started).toEqual([true, false, false]);
});

it('warns of shared storage that something else has started', async () => {
  theirs = {'fs#2': 'fs:disk-1'};
  const one = driver();
  const isImpaired = async (): Promise<boolean> =>
    (await one.probe(resource, context)).impaired === true;
  await expect(until('the probe warns', isImpaired)).resolves.toBeUndefined();
});
