/** The demo tolerates delays, but still rejects a wrong order of events and a failed request. */

import {once} from 'node:events';
import {createServer, type ServerResponse} from 'node:http';
import type {AddressInfo} from 'node:net';
import {expect, onTestFinished, test, vi} from 'vitest';
import type {RecordEntry} from '../../src/state/effects.ts';
import {
  answers,
  answersThroughout,
  leaseExpiredBeforeStart,
  type Expectation,
} from '../../src/tools/demo/expect.ts';
import {HttpWatch, type HttpSeen} from '../../src/tools/demo/http-watch.ts';
import type {DemoNodeName} from '../../src/tools/demo/layout.ts';
import {hangMs} from '../../src/tools/demo/patience.ts';
import {play, type PlayOptions} from '../../src/tools/demo/player.ts';
import type {NodeSight, Sight} from '../../src/tools/demo/sight.ts';
import type {World} from '../../src/tools/demo/world.ts';

function sightOf(http: Partial<HttpSeen>, journal: readonly RecordEntry[] = []): Sight {
  const node = (name: DemoNodeName): NodeSight => {
    return {name, daemonPids: [], hasAnswered: false, webPids: [], view: null, journal};
  };
  return {
    http: {node: null, ageMs: 0, silenceMs: 0, failed: 0, answered: [], ...http},
    nodes: {node1: node('node1'), node2: node('node2')},
  };
}

function record(
  kind: RecordEntry['kind'],
  reason: RecordEntry['cause']['reason'],
  data: RecordEntry['data'] = {},
): RecordEntry {
  return {kind, cause: {reason, detail: ''}, data} as RecordEntry;
}

function playStep(expected: Expectation, nextSight: PlayOptions['nextSight']) {
  return play({
    world: {} as World,
    steps: [{title: '', why: '', act: null, expected: [expected]}],
    signal: new AbortController().signal,
    nextSight,
    onBegin: () => {},
    onProof: () => {},
  });
}

const wait = record('judged', 'disk-wait');
const verdict = record('verdict', 'disk-lease-expired');
const start = record('transition', 'disk-lease-expired', {to: 'STARTING'});

test.each([
  ['a wait, the expiry and a start', true, [wait, verdict, start]],
  ['the expiry and a start, but no wait', true, [verdict, start]],
  ['only a wait', false, [wait]],
  ['a start before the expiry', false, [wait, start, verdict]],
  ['a takeover for another reason', false, [record('verdict', 'operator-order'), start]],
])('a journal with %s confirms the proof: %s', (_title, isConfirmed, journal) => {
  expect(leaseExpiredBeforeStart('node2').holds(sightOf({}, journal))).toBe(isConfirmed);
});

test.each([
  ['slow', true, (response: ServerResponse) => response.end('node1\n')],
  ['cut off', false, (response: ServerResponse) => response.destroy()],
])('a response that is %s counts as answered: %s', async (_title, isAnswered, finish) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const watch = new HttpWatch((server.address() as AddressInfo).port);
  onTestFinished(() => {
    watch.close();
    server.close();
  });
  const [, held] = (await once(server, 'request')) as [unknown, ServerResponse];
  server.on('request', (_request, response) => response.end('node1\n'));
  await expect.poll(() => watch.seen.silenceMs, {timeout: 30_000}).toBeGreaterThan(0);
  finish(held);
  await expect.poll(() => watch.seen.node, {timeout: 30_000}).toBe('node1');
  expect(answersThroughout('node1').holds(sightOf(watch.seen))).toBe(isAnswered);
});

test.each([
  ['node1', true],
  [null, false],
])('after a delay past its deadline, a step looks again and finds %s', async (node, isMet) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const sights = [sightOf({node: null}), sightOf({node})];
  const failure = await playStep(answers('node1'), () => {
    now.mockReturnValue(hangMs + 1);
    return Promise.resolve(sights.shift()!);
  });
  expect([failure === null, sights]).toEqual([isMet, []]);
});

test('a failed request fails its step without a wait for the deadline', async () => {
  const sights = [sightOf({node: 'node1', answered: ['node1'], failed: 1})];
  const next = (): Promise<Sight> => Promise.resolve(sights.shift()!);
  expect((await playStep(answersThroughout('node1'), next))?.missing).toHaveLength(1);
});
