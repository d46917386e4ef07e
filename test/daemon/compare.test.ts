/** What is shown of other nodes where asking them, or reading our own files, throws. */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import type {PeerClient} from '../../src/operator/control/io/peer-client.ts';
import {TreeWatch} from '../../src/daemon/files/tree.ts';
import {Compare, type ComparePorts} from '../../src/daemon/sync/compare.ts';
import type {AlarmView} from '../../src/state/view.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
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
    alarms: () => [],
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

describe('alarms about services', () => {
  const broken: AlarmView = {
    code: 'RESOURCE_BROKEN',
    severity: 'critical',
    text: 'web is broken on node2',
    remedies: ['ha restart web'],
    ageMs: 2_000,
    service: serviceName('web'),
  };

  /** A node that answers with these sums, or not at all. */
  function answering(sums: () => object | null): PeerClient {
    const request = (_: unknown, told: (reply: object) => void): void => {
      const data = sums();
      const text = data === null ? 'nobody answers there' : '';
      told({kind: 'end', exit: data === null ? 3 : 0, text, data});
    };
    return {request} as unknown as PeerClient;
  }

  test('are told, but for those that the state of the service tells', async () => {
    const dual = {...broken, code: 'DUAL_ACTIVE'};
    const {service: _, ...ofNode} = {...broken, code: 'JEOPARDY'};
    compare = compareWith({wallMs: () => 10_000, alarms: () => [broken, dual, ofNode]});
    const {alarms} = await compare.own();
    expect(alarms).toMatchObject([{code: 'RESOURCE_BROKEN', sinceMs: 8_000}]);
  });

  test('of another node are shown while it answers', async () => {
    let isThere = true;
    const {ageMs: _, ...told} = broken;
    const odd = [{code: 'x'}, null, 7, {...told, sinceMs: 'now'}];
    const alarms = [{...told, sinceMs: 4_000}, ...odd];
    const sums = {digest: config.digest, parts: {}, files: {}, alarms};
    const peer = answering(() => (isThere ? sums : null));
    compare = compareWith({wallMs: () => 10_000, peer: () => peer});
    await eventually(() =>
      expect(compare.alarmsOfOthers()).toEqual([{...broken, node: 'node2', ageMs: 6_000}]),
    );
    isThere = false;
    compare.look();
    await eventually(() => expect(compare.alarmsOfOthers()).toEqual([]));
  });

  test('are told at once when one comes or goes', async () => {
    let standing: AlarmView[] = [];
    let seen = '';
    const request = ({seen: digest}: {seen: string}, told: (reply: object) => void): void => {
      seen = digest;
      told({kind: 'end', exit: 0, text: '', data: {digest: config.digest, parts: {}, files: {}}});
    };
    const peer = {request} as unknown as PeerClient;
    compare = compareWith({alarms: () => standing, peer: () => peer});
    await eventually(() => expect(seen).not.toBe(''));
    const before = seen;
    standing = [broken];
    compare.heard();
    await eventually(() => expect(seen).not.toBe(before));
    standing = [];
    compare.heard();
    await eventually(() => expect(seen).toBe(before));
  });
});
