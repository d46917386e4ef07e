/** What is shown of other nodes where asking them, or reading our own files, throws. */

import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import type {PeerClient} from '../../src/operator/control/io/peer-client.ts';
import {TreeWatch} from '../../src/daemon/files/tree.ts';
import {Compare, type ComparePorts} from '../../src/daemon/sync/compare.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {eventually} from '../eventually.ts';
import {naming} from '../naming.ts';

const node2 = nodeName('node2');
let directory: string;
let compare: Compare;
let watch: TreeWatch;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'ha-compare-'));
  watch = new TreeWatch(directory);
});
afterEach(async () => {
  vi.useRealTimers();
  await compare.close();
  rmSync(directory, {recursive: true});
});

const config = accept({
  'cluster.conf': twoLinks,
  'web.conf': '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\n',
});

function compareWith(ports: Partial<ComparePorts>): Compare {
  const unused = (): never => {
    throw new Error('not asked for here');
  };
  const made = new Compare({
    node: nodeName('node1'),
    directory,
    state: directory,
    wallMs: () => 0,
    config: () => config,
    mayRun: unused,
    isUp: unused,
    ownerOf: unused,
    peer: () => null,
    reload: unused,
    log: unused,
    tree: () => watch.tree,
    hide: (value) => value,
    skewed: () => [],
    changed: () => undefined,
    ...ports,
  });
  made.look();
  return made;
}

test('nothing is asked before the first look, when the engine may not exist yet', async () => {
  vi.useFakeTimers();
  const asked = vi.fn<ComparePorts['config']>();
  compare = new Compare({config: asked} as unknown as ComparePorts);
  await vi.advanceTimersByTimeAsync(120_000);
  vi.useRealTimers();
  expect(asked).not.toHaveBeenCalled();
});

test('a question that throws is shown with its reason', async () => {
  const request = (): never => {
    throw new Error('it is broken');
  };
  compare = compareWith({peer: () => ({request}) as unknown as PeerClient});
  await eventually(() =>
    expect(compare.sumsOf(node2)).toMatchObject({
      sums: null,
      fault: naming('node2', 'it is broken'),
    }),
  );
});

test('a look that throws shows nothing as known, and the next one is made', async () => {
  let isBroken = false;
  let looks = 0;
  compare = compareWith({
    config: () => {
      if (isBroken) looks += 1;
      if (isBroken) throw new Error('it is broken');
      return config;
    },
  });
  await eventually(() => expect(compare.ownSums?.digest).toBe(config.digest));
  isBroken = true;
  compare.look();
  await eventually(() => expect(looks).toBeGreaterThan(0));
  await eventually(() => expect(compare.ownSums).toBeNull());
  isBroken = false;
  compare.look();
  await eventually(() => expect(compare.ownSums?.digest).toBe(config.digest));
});

test('files are not read again for each piece of news, but when they may be others', async () => {
  // Only this test reads: the look that follows each piece of news would do so as well.
  vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout']});
  compare = compareWith({});
  const sumOf = async (): Promise<string | undefined> => (await compare.own()).files['web']?.sum;
  const write = (text: string): void => writeFileSync(join(directory, 'web.conf'), text);
  write('# first');
  compare.look();
  const first = await sumOf();
  write('# second');
  expect([typeof first, await sumOf()]).toEqual(['string', first]);
  compare.look();
  const second = await sumOf();
  expect(second).not.toBe(first);
  write('# third');
  expect(await sumOf()).toBe(second);
  await watch.read();
  expect(await sumOf()).not.toBe(second);
});

test('an edit of a file that is copied, but not listed, is seen in the next round', async () => {
  vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout', 'performance']});
  mkdirSync(join(directory, 'web.d'));
  for (const name of ['web.conf', 'web.d/run.bak']) writeFileSync(join(directory, name), '# first');
  compare = compareWith({});
  await compare.close();
  const first = (await compare.own()).files['web']!.sum;
  writeFileSync(join(directory, 'web.d/run.bak'), '# second');
  vi.advanceTimersByTime(59_000);
  expect((await compare.own()).files['web']!.sum).not.toBe(first);
});
