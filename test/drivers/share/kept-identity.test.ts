/** The identity of a disk that is stored with its data, read by a scripted `zfs`. */

import {afterEach, beforeEach, expect, test} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {IscsiShare} from '../../../src/drivers/share/iscsi/type.ts';
import {keepIdentity, readKept, type Kept} from '../../../src/drivers/share/iscsi/kept-identity.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {contextFor, makeFolder, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';
import {actOf} from '../../../src/drivers/kit/act.ts';

let folder: Folder;
beforeEach(async () => {
  folder = await makeFolder();
});
afterEach(() => folder.remove());

const share: IscsiShare = {
  ...baseDefaults,
  rid: resourceId('share#1'),
  type: 'share.iscsi',
  startMs: 10_000,
  stopMs: 10_000,
  probeMs: 10_000,
  place: {file: 'web.conf', line: 1},
  device: '/dev/zvol/tank/lun0',
  iqn: 'iqn.2026-11.net.example:lun0',
  lun: 3,
  identity: {naa: '600144f0', serial: 'SN0001', vendor: 'SUN', product: 'COMSTAR'},
  clients: [],
  clientsElsewhere: [],
  server: null,
  portals: [],
  chap: null,
};

async function read(script: string, deadlineMs = 15_000): Promise<Kept | string | null> {
  const zfs = await folder.script('zfs', script);
  const host = {node: nodeName('node1'), programs: {zfs}};
  const context = contextFor(share, {deadlineMs});
  return readKept(actOf(host, share, context));
}

test('none, the same and another one are told apart', async () => {
  const dataset = 'tank/lun0';
  const same = `${share.iqn} 3 600144f0 SN0001 SUN COMSTAR`;
  const answer = (value: string): string => `printf '${dataset}\\t%s\\n' '${value}'`;
  expect(await read(answer('-'))).toEqual({dataset, value: '-'});
  expect(await read(answer(same))).toEqual({dataset, value: same});
  expect(await read(answer('another'))).toEqual(naming('tank/lun0', '"another"'));
});

test('a disk that is not on ZFS has none, nor a file on an older ZFS', async () => {
  expect(await read(`echo "'/srv': not a ZFS filesystem" >&2; exit 1`)).toBeNull();
  expect(await read(`echo "cannot open '/srv/a': invalid dataset name" >&2; exit 1`)).toBeNull();
});

test.each([
  ['fails', `echo "cannot open 'tank/lun0': I/O error" >&2; exit 1`, /I\/O error/],
  ['answers nothing', 'exit 0', /exit code 0/],
  ['hangs', 'exec sleep 60', /not finished within 1s/],
])('a zfs that %s is a fault, and not a disk without an identity', async (name, script, why) => {
  const kept = await read(script, name === 'hangs' ? 1_000 : 15_000);
  expect(kept).toEqual(naming(/identity .*tank\/lun0 .*read: /));
  expect(kept).toMatch(why);
});

test('the log says if the identity could not be stored', async () => {
  const lastLine = async (script: string): Promise<string | undefined> => {
    const host = {node: nodeName('node1'), programs: {zfs: await folder.script('zfs', script)}};
    const context = contextFor(share);
    const order = actOf(host, share, context);
    await keepIdentity(order, {dataset: 'tank/lun0', value: '-'});
    return context.lines.at(-1);
  };
  expect(await lastLine('exit 0')).toMatch(/^zfs set ha:lun.share.1=.* tank\/lun0$/);
  expect(await lastLine('echo "out of space" >&2; exit 1')).toEqual(
    naming('tank/lun0', 'zfs set: ', 'out of space'),
  );
});
