/** What a ZFS copy says about its origin, and the starts that it refuses. Against an emulator. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {originOf} from '../../../src/drivers/copy/zfs/type.ts';
import {createOriginDriver} from '../../../src/drivers/copy/zfs/origin.ts';
import type {LastRun} from '../../../src/base/common/copy-readiness.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {emptyDataset} from '../../emulators/openzfs/dataset.ts';
import {asking, runOn} from '../scripts.ts';
import {makeZfsRig, zfsCopy, type ZfsRig} from './zfs-rig.ts';

let rig: ZfsRig;

beforeEach(async () => {
  rig = await makeZfsRig();
});
afterEach(() => rig.end());

function on(name: 'node1' | 'node2', run: LastRun | null, maxDelayMs = 3_600_000) {
  const {programs} = rig.pair;
  const zfs = programs[name === 'node1' ? 'zfs' : 'far-zfs']!;
  const host = {node: nodeName(name), programs: {...programs, zfs}, lastRun: () => run};
  const own = name === 'node1' ? {} : {src: zfsCopy.dst, dst: zfsCopy.src};
  const resource = originOf({...zfsCopy, ...own, maxDelayMs}, zfsCopy, true);
  const driver = createOriginDriver(host);
  const gone = run === null ? [] : [run.node];
  return {
    ready: () => driver.ready(resource, asking(rig.context())),
    start: (epoch: number) => driver.start(resource, rig.context({epoch, gone, proof: 'P4'})),
    stop: (epoch: number) => driver.stop(resource, rig.context({epoch})),
  };
}

const never = {word: 'not-ready', isMendedByMove: true, copy: {writer: 'node1', isWhole: false}};

describe('the readiness of a ZFS copy', {timeout: 90_000}, () => {
  test('begins with its first transfer, and ends when it is late', async () => {
    await on('node1', null).start(1);
    const passive = on('node2', runOn('node1'));
    expect(await passive.ready()).toMatchObject(never);
    expect(await passive.start(2)).toMatchObject({kind: 'failed', code: 'outdated'});
    await rig.copy();
    const {word, copy} = await passive.ready();
    expect(word).toBe('ready');
    expect(copy?.lacks?.ms).toBeGreaterThan(0);
    const late = await on('node2', runOn('node1'), 0).ready();
    expect(late).toMatchObject({...never, copy: {isWhole: true}});
    await on('node1', runOn('node1')).stop(1);
    const stopped = await on('node2', runOn('node1', {upMs: null}), 0).ready();
    expect(stopped.copy).toEqual({writer: 'node1', isWhole: true, lacks: {}});
  });

  test('lacks a first transfer that ended between two datasets', async () => {
    rig.pair.node1.datasets.set('tank/a/db', emptyDataset({data: 'rows'}));
    await on('node1', null).start(1);
    rig.pair.meanwhile = (call) => {
      if (/zfs receive .*\/db/.test(call)) rig.pair.cut = {at: 0, how: 'before'};
    };
    await rig.copy();
    rig.pair.node2.datasets.delete('dr/site/a/db');
    expect(rig.target().snapshots).toHaveLength(1);
    const passive = on('node2', runOn('node1'));
    expect(await passive.ready()).toMatchObject(never);
    expect(await passive.start(2)).toMatchObject({kind: 'failed', code: 'outdated'});
  });

  test('names the last writer on the failed node, also if the service runs nowhere', async () => {
    await on('node1', null).start(1);
    await rig.copy();
    const failed = on('node1', runOn('node2', {epoch: 2, upMs: null}));
    const copy = {writer: 'node2', isDiverged: true};
    expect(await failed.ready()).toMatchObject({word: 'not-ready', copy});
    expect(await failed.start(3)).toMatchObject({kind: 'failed', untouched: true});
  });
});
