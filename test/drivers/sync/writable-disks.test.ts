/** Write-protected disks before a start. The files are those of Linux's block/genhd.c. */

import {mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {dirname} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import type {ResourceConfig} from '../../../src/config/types.ts';
import {withWritableDisks} from '../../../src/drivers/storage/writable-disks.ts';
import type {Driver, StepOutcome} from '../../../src/failover/types.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {naming} from '../../naming.ts';
import {contextFor, fsResource, makeFolder, serviceOf, type Folder} from '../scripts.ts';

let folder: Folder;
beforeEach(async () => (folder = await makeFolder()));
afterEach(() => folder.remove());

/** It exists on every machine, and stands for the disk. All programs that get it are emulated. */
const device = '/dev/null';
const block = (path: string): string => `${folder.path}/sys/block/${path}`;
const array = {type: 'sync.hp3par', rid: resourceId('sync#1')} as ResourceConfig;

function lay(files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(block(path)), {recursive: true});
    writeFileSync(block(path), text);
  }
}

interface Start {
  readonly others?: readonly ResourceConfig[];
  /** What the driver of the resource answers. */
  readonly kind?: StepOutcome['kind'];
  readonly isStuck?: boolean;
}

async function start(own: ResourceConfig, {others = [], kind = 'done', isStuck}: Start = {}) {
  const diary = `${folder.path}/diary`;
  const program = (name: string, work = ''): Promise<string> =>
    folder.script(name, `echo "${name} $*" >>${diary}\n${work}`);
  const lift = isStuck === true ? '' : `echo 0 >${block('${2##*/}/ro')}`;
  const programs = {
    blockdev: await program('blockdev', lift),
    multipath: await program('multipath'),
    sg_turs: await program('sg_turs'),
  };
  const inner = {
    start() {
      writeFileSync(diary, `start ${own.rid}\n`, {flag: 'a'});
      return Promise.resolve({kind, detail: '', durationMs: 0});
    },
  } as unknown as Driver;
  const host = {node: nodeName('node1'), root: folder.path, programs};
  const context = contextFor(own, {service: serviceOf([own, ...others]), deadlineMs: 60_000});
  const outcome = await withWritableDisks(host, inner, own).start(own, context);
  return {...outcome, calls: (await folder.read('diary')).trim().split('\n')};
}

test('after a promotion each path is rescanned and set writable, and the map too', async () => {
  lay({'null/dm/uuid': 'mpath-1', 'null/ro': '1', 'null/slaves/p1': '', 'null/slaves/p2': ''});
  lay({'p1/ro': '1', 'p1/device/rescan': '', 'p2/ro': '0', 'p2/device/rescan': ''});
  expect(await start(array, {others: [fsResource({device})]})).toMatchObject({
    kind: 'done',
    calls: [
      'start sync#1',
      `sg_turs ${device}`,
      'blockdev --setrw /dev/p1',
      `blockdev --setrw ${device}`,
      `multipath -v0 -r ${device}`,
    ],
  });
  const rescans = ['p1', 'p2'].map((one) => readFileSync(block(`${one}/device/rescan`), 'utf8'));
  expect(rescans).toEqual(['1', '1']);
});

test.each<readonly [string, string, Start]>([
  ['the promotion has failed', '1', {kind: 'failed', others: [fsResource({device})]}],
  ['it is writable', '0', {others: [fsResource({device})]}],
  ['it is mounted read-only', '1', {others: [fsResource({device, options: ['ro']})]}],
  ['its resource is disabled', '1', {others: [fsResource({device, disabled: true})]}],
])('a disk is left alone if %s', async (_why, flag, how) => {
  lay({'null/ro': flag});
  const expected = {kind: how.kind ?? 'done', calls: ['start sync#1']};
  expect(await start(array, how)).toMatchObject(expected);
});

test('promote_rw makes the disk writable before the start', async () => {
  lay({'null/ro': '1'});
  expect((await start(fsResource({device}))).calls).toEqual(['start fs#1']);
  const {kind, calls} = await start(fsResource({device, promoteRw: true}));
  expect([kind, calls.at(-1), calls[2]]).toEqual(['done', 'start fs#1', naming('--setrw')]);
});

test('a disk that stays protected fails the start, whatever blockdev says', async () => {
  lay({'null/ro': '1'});
  const failed = {kind: 'failed', detail: naming(device)};
  const own = await start(fsResource({device, promoteRw: true}), {isStuck: true});
  expect(own).toMatchObject(failed);
  expect(own.calls).not.toContain('start fs#1');
  expect(await start(array, {others: [fsResource({device})], isStuck: true})).toMatchObject(failed);
});
