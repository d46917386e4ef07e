/** Stops of a network share whose server answers or not. The program `umount` is emulated. */

import {afterEach, beforeEach, expect, it, vi} from 'vitest';
import {unmount} from '../../../src/drivers/fs/unmount.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {contextFor, makeFolder, type Folder} from '../scripts.ts';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {FsResource} from '../../../src/drivers/fs/mount/type.ts';
import {begun} from '../../../src/drivers/kit/context.ts';

/** How long the server takes for an answer, ms. */
const server = vi.hoisted(() => ({answerMs: 0}));
vi.mock('../../../src/drivers/fs/read-mounts.ts', async (original) => {
  const real = await original<typeof import('../../../src/drivers/fs/read-mounts.ts')>();
  const mountAnswers: typeof real.mountAnswers = async (path, limitMs) =>
    limitMs >= server.answerMs && real.mountAnswers(path, limitMs);
  return {...real, mountAnswers};
});

let folder: Folder;
beforeEach(async () => {
  server.answerMs = 0;
  folder = await makeFolder();
});
afterEach(() => folder.remove());

/** What `umount` was called with. Each call is answered by the lines of `script`. */
async function stop(mountPoint: string, script: string, deadlineMs: number) {
  const resource: FsResource = {
    ...baseDefaults,
    rid: resourceId('fs#1'),
    type: 'fs',
    startMs: deadlineMs,
    stopMs: deadlineMs,
    probeMs: deadlineMs,
    place: {file: 'web.conf', line: 1},
    fsType: 'nfs',
    device: 'server:/data',
    mountPoint,
    options: [],
    statMs: 5_000,
  };
  const umount = await folder.script('umount', `echo "$1" >>${folder.path}/calls\n${script}`);
  const mount = {numbers: '0:99', root: '/', mountPoint, fsType: 'nfs', source: 'server:/data'};
  const fault = await unmount({
    host: {node: nodeName('node1'), programs: {umount}},
    resource,
    context: begun(contextFor(resource, {deadlineMs})),
    mountPoint,
    place: {root: '', process: 'self', mounts: async () => [{...mount, isReadOnly: false}]},
    isRemote: true,
  });
  const calls = (await folder.read('calls')).trim().split('\n');
  return {fault, calls: calls.map((word) => (word === '-f' ? 'forced' : 'normal'))};
}

it('is never forced if the server answers, because data would be lost', async () => {
  const script = `[ $(wc -l <${folder.path}/calls) -ge 4 ]`;
  const {fault, calls} = await stop(folder.path, script, 300_000);
  expect(fault).toBeNull();
  expect(calls).toEqual(Array.from({length: 4}, () => 'normal'));
}, 400_000);

it('is not forced if the server is slow and the share stays busy until the end', async () => {
  server.answerMs = 1_100;
  const {fault, calls} = await stop(folder.path, 'exit 1', 12_000);
  expect(fault?.detail).toContain('failed to umount');
  expect(calls).not.toContain('forced');
}, 90_000);

it('is forced at last if the server does not answer, even if umount hangs', async () => {
  const first = `[ $(wc -l <${folder.path}/calls) = 1 ] && exec sleep 1000`;
  const script = `${first}\n[ "$1" = -f ]`;
  const {fault, calls} = await stop(`${folder.path}/silent`, script, 40_000);
  expect(fault).toBeNull();
  expect(calls).toEqual(['normal', 'normal', 'normal', 'forced']);
}, 90_000);
