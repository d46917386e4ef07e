/** Replicas below an encrypted dataset, and what may leave an encrypted one. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {emptyDataset} from '../../emulators/openzfs/dataset.ts';
import {naming} from '../../naming.ts';
import {makeZfsRig, type ZfsRig} from './zfs-rig.ts';

let rig: ZfsRig;

beforeEach(async () => {
  rig = await makeZfsRig();
});
afterEach(() => rig.end());

const encryptPool = (): void => void (rig.pair.node2.find('dr').encrypted = true);
const sends = (): string =>
  rig.pair.calls
    .splice(0)
    .filter((line) => line.includes('zfs send'))
    .join('\n');
const quiet = {kind: 'done', detail: expect.not.stringContaining('warning')};

describe('a replica of plain data below an encrypted dataset', {timeout: 90_000}, () => {
  test('is encrypted and marked, needs the key, and is continued', async () => {
    encryptPool();
    rig.pair.node1.datasets.set('tank/a/b', emptyDataset());
    rig.pair.node2.hasKeys = false;
    expect(await rig.copy()).toMatchObject({kind: 'failed', detail: naming('zfs load-key')});
    rig.pair.node2.hasKeys = true;
    rig.source().data = 'two';
    expect(await rig.copy()).toMatchObject(quiet);
    const marked = {encrypted: true, properties: {'ha:plain': 'on'}};
    expect(rig.target()).toMatchObject({data: 'two', ...marked});
    expect(rig.pair.node2.find('dr/site/a/b')).toMatchObject(marked);

    // Another such replica runs the service now. It has another key.
    Object.assign(rig.source(), {data: 'three', encrypted: true}).properties['ha:plain'] = 'on';
    expect(await rig.copy()).toMatchObject(quiet);
    expect(rig.target().data).toBe('three');
  });

  test('that 0.2 stored in clear goes on, with a warning', async () => {
    expect(await rig.copy()).toMatchObject(quiet);
    rig.pair.node2.find('dr/site').encrypted = true;
    rig.source().data = 'two';
    const detail = naming('unencrypted', 'rename dr/site/a dr/site/a.old');
    expect(await rig.copy()).toMatchObject({kind: 'done', detail});
    expect(rig.target().data).toBe('two');
  });
});

describe('an encrypted dataset', {timeout: 90_000}, () => {
  test('goes to a plain one only with a mark that was set on its own host', async () => {
    await rig.copy();
    Object.assign(rig.source(), {data: 'secret', encrypted: true}).received['ha:plain'] = 'on';
    rig.target().properties['ha:plain'] = 'on';
    sends();
    expect(await rig.copy()).toMatchObject({kind: 'failed', detail: naming('ha:plain=on tank/a')});
    expect(sends()).toBe('');

    rig.source().properties['ha:plain'] = 'on';
    const {node1, node2} = rig.pair;
    node1.datasets.set('tank/a/new', emptyDataset({encrypted: true, inheritsKey: true}));
    node1.datasets.set('tank/a/own', emptyDataset({encrypted: true}));
    node1.datasets.set('tank/a/own/open', emptyDataset());
    const detail = naming('own/open', 'unencrypted');
    expect(await rig.copy()).toMatchObject({kind: 'done', detail});
    expect(rig.target()).toMatchObject({data: 'secret', encrypted: false});
    expect(node2.find('dr/site/a/new').encrypted).toBe(false);
    expect(node2.find('dr/site/a/own').encrypted).toBe(true);
  });

  test('is not decrypted for the token of a receiver', async () => {
    const {node1} = rig.pair;
    Object.assign(rig.source(), {encrypted: true});
    node1.breakAt = 1;
    await rig.copy();
    const {stream, got} = rig.target().partial!;
    rig.target().partial = {stream: stream.replace('"raw":true', '"raw":false'), got};
    node1.breakAt = 2;
    await rig.copy();
    expect(rig.target().partial!.stream).toContain('"raw":true');

    // The token names a snapshot of another dataset.
    node1.datasets.set('tank/other', rig.source());
    node1.datasets.set('tank/a', emptyDataset());
    expect(await rig.copy()).toMatchObject({kind: 'failed', detail: naming('receive -A')});
    expect(rig.target().partial!.got).toBe('on');
  });
});
