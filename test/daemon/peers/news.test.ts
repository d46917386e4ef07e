/** Alarms, orders and host ids reach the other node. */

import {expect, onTestFinished, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName, serviceName, type NodeName} from '../../../src/base/common/ids.ts';
import {hostIdHere} from '../../../src/base/host/host-id.ts';
import {PeerNews, type NewsPorts} from '../../../src/daemon/peers/news.ts';
import type {Request} from '../../../src/operator/control/types.ts';
import type {AlarmView} from '../../../src/state/view.ts';
import {accept, twoLinks} from '../../config/support.ts';
import {eventually} from '../../eventually.ts';

const [node1, node2] = [nodeName('node1'), nodeName('node2')];
const config = accept({
  'cluster.conf': twoLinks,
  'web.conf': '[DEFAULT]\nnodes = node1 node2\n[disk#1]\ntype = zpool\nname = tank\n',
});
const broken: AlarmView = {
  code: 'RESOURCE_BROKEN',
  severity: 'critical',
  text: 'web is broken',
  remedies: ['ha restart web'],
  ageMs: 2_000,
  service: serviceName('web'),
};

const clocks = {incarnation: 1, nowMs: 0, wallMs: 10_000};

type Answer = (request: Request) => Promise<unknown> | number;

/** `answer` gives the data of the other node's answer, or its exit code. */
function newsOf(node: NodeName, answer: Answer, ports: Partial<NewsPorts> = {}): PeerNews {
  const news = new PeerNews({
    node,
    config: () => config,
    readClocks: () => clocks,
    noteClock: () => undefined,
    journalSeq: () => 0,
    alarms: () => [],
    work: () => [],
    changed: () => undefined,
    peer: () => ({
      forget: () => undefined,
      request(request, listener) {
        const end = answer(request);
        if (typeof end === 'number')
          return listener({kind: 'end', exit: end, text: '', data: null});
        void end.then((data) =>
          listener({kind: 'end', exit: 0, text: '', data: JSON.parse(JSON.stringify(data))}),
        );
      },
    }),
    ...ports,
  });
  onTestFinished(() => news.close());
  return news;
}

function pair(ofOne: Partial<NewsPorts>, ofTwo: Partial<NewsPorts> = {}): [PeerNews, PeerNews] {
  const ask =
    (other: () => PeerNews, node: NodeName): Answer =>
    (request) =>
      request.op === 'node-news' ? other().answer(node, request.seen) : exitCodes.usage;
  const one: PeerNews = newsOf(
    node1,
    ask(() => two, node1),
    ofOne,
  );
  const two: PeerNews = newsOf(
    node2,
    ask(() => one, node2),
    ofTwo,
  );
  return [one, two];
}

test('one question tells both nodes the host ids', async () => {
  const [one, two] = pair({});
  one.poll();
  const id = await hostIdHere();
  await eventually(() => {
    expect(one.hostIds()).toEqual({own: id, others: new Map([[node2, id]])});
    expect(two.hostIds().others.get(node1)).toEqual(id);
  });
});

test('an alarm is told when it comes and goes, unless the states tell it', async () => {
  let standing: AlarmView[] = [];
  const [one, two] = pair({alarms: () => standing});
  one.poll();
  await eventually(() => expect(two.hostIds().others.size).toBe(1));
  const {service: _, ...ofNode} = {...broken, code: 'JEOPARDY'} as const;
  standing = [broken, {...broken, code: 'DUAL_ACTIVE'}, ofNode];
  one.heard();
  await eventually(() => expect(two.reported().alarms).toEqual([{...broken, node: node1}]));
  standing = [];
  one.heard();
  await eventually(() => expect(two.reported().alarms).toEqual([]));
});

test('a request that fails is repeated without waiting for the next round', async () => {
  const other = newsOf(node2, () => exitCodes.unreachable, {alarms: () => [broken]});
  let requests = 0;
  const news = newsOf(node1, () => (++requests === 1 ? exitCodes.unreachable : other.own()));
  news.poll();
  await eventually(() => expect(news.reported().alarms).toEqual([{...broken, node: node2}]));
});

test('an order is reported while it is at work', async () => {
  const order = {service: serviceName('web'), verb: 'restart', by: 'root', node: node1, ageMs: 500};
  let work = [order];
  const [one, two] = pair({work: () => work});
  one.poll();
  await eventually(() => expect(two.reported().work).toEqual([order]));
  work = [];
  one.heard();
  await eventually(() => expect(two.reported().work).toEqual([]));
});

test('a drill is reported until it ends, even if its node no longer answers', async () => {
  const drill = {service: null, verb: 'drill', by: 'root', sinceMs: 0, forMs: 600_000};
  const restart = {service: 'web', verb: 'restart', by: 'root', sinceMs: 0};
  const work = [restart, {...drill, elapsedMs: 0}, {...drill, verb: 'over', elapsedMs: 600_000}];
  let answer: ReturnType<Answer> = Promise.resolve({hostId: {kind: 'none'}, clocks, work});
  const news = newsOf(node1, () => answer);
  const verbs = (): readonly string[] => news.reported().work.map(({verb}) => verb);
  news.poll();
  await eventually(() => expect(verbs()).toEqual(['restart', 'drill']));
  answer = exitCodes.unreachable;
  news.poll();
  await eventually(() => expect(verbs()).toEqual(['drill']));
});

test('of a node that no longer answers, the host id stays and the alarms go', async () => {
  const {ageMs: _, ...told} = broken;
  const alarms = [{...told, sinceMs: 4_000}, {code: 'x'}, null, 7, {...told, sinceMs: 'now'}];
  let answer: ReturnType<Answer> = Promise.resolve({hostId: {kind: 'none'}, clocks, alarms});
  const news = newsOf(node1, () => answer);
  news.poll();
  await eventually(() =>
    expect(news.reported().alarms).toEqual([{...broken, node: node2, ageMs: 6_000}]),
  );
  answer = exitCodes.unreachable;
  news.poll();
  await eventually(() => expect(news.reported().alarms).toEqual([]));
  expect(news.hostIds().others.get(node2)).toEqual({kind: 'none'});
});

test('an alarm of the other node names it where it speaks of "this node"', async () => {
  const [one, two] = pair({alarms: () => [{...broken, text: "renew this node's key"}]});
  one.poll();
  await eventually(() =>
    expect(two.reported().alarms).toMatchObject([{text: "renew node1's key"}]),
  );
});

test('many changes of one step make a node read its alarms once', async () => {
  let readCount = 0;
  const alarms = (): readonly AlarmView[] => {
    readCount += 1;
    return [];
  };
  const [one] = pair({alarms});
  await one.own();
  for (const expected of [2, 3]) {
    for (let count = 0; count < 100; count += 1) one.heard();
    await Promise.resolve();
    expect(readCount).toBe(expected);
  }
});
