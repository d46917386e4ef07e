/** The client against a real etcd, behind a gateway that lies, or delays and repeats requests. */

import {once} from 'node:events';
import {createServer} from 'node:http';
import type {AddressInfo} from 'node:net';
import {text} from 'node:stream/consumers';
import {afterAll, beforeAll, describe, expect, it, onTestFinished} from 'vitest';
import type {WitnessQuestion} from '../../../src/arbitration/witness.ts';
import {acquire, ask, client, closeClients, good, mark, member} from './etcd-client.ts';
import {node2, rowOf} from './etcd-client.ts';
import {hasEtcd, startEtcd} from './members.ts';

afterAll(closeClients);

interface Passed {
  readonly path: string;
  readonly body: string;
  readonly answer: string;
}

/** Returns the gateway's own answer, undefined to pass the request on, or null to hang up. */
type Lie = (path: string, body: string) => string | null | undefined;

describe.skipIf(!hasEtcd)('etcd behind a gateway', {timeout: 30_000}, () => {
  let url = '';
  let close = async (): Promise<void> => undefined;
  let count = 0;

  beforeAll(async () => {
    const started = await startEtcd({count: 1});
    [url, close] = [started.members[0]!.url, started.close];
  }, 60_000);
  afterAll(async () => close());

  const deliver = async (path: string, body: string): Promise<string> =>
    (await fetch(url + path, {method: 'POST', body})).text();

  /** node1 and node2 hold a lease, and reach etcd through the gateway. */
  async function pair() {
    const cluster = `c${++count}`;
    const gateway = {passed: [] as Passed[], lie: (() => undefined) as Lie};
    const answerTo = async (path: string, body: string): Promise<string | null> => {
      const lie = gateway.lie(path, body);
      if (lie !== undefined) return lie;
      const answer = await deliver(path, body);
      gateway.passed.push({path, body, answer});
      return answer;
    };
    const server = createServer((request, response) => {
      void text(request)
        .then((body) => answerTo(request.url!, body))
        .then((answer) => (answer === null ? response.destroy() : response.end(answer)));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close().closeAllConnections());
    const front = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const [own, other] = [client([front], {cluster}), client([front], {cluster, self: node2})];
    const [leaseId, otherId] = [`${count}01`, `${count}02`];
    await good(own, acquire(leaseId, {ttlMs: 60_000}));
    await good(other, acquire(otherId, {ttlMs: 60_000}));
    const renew = (entry: typeof member | null = null): WitnessQuestion => ({
      kind: 'renew',
      leaseId,
      member: entry,
    });
    const long: WitnessQuestion = {kind: 'term', leaseId, entry: {life: 1, isShort: false}};
    const direct = client([url], {cluster});
    /** The gateway keeps the question's transaction. Returns a function that delivers it. */
    const delay = async (from: typeof own, question: WitnessQuestion) => {
      let kept = '';
      gateway.lie = (path, body) => (path === '/v3/kv/txn' ? ((kept = body), null) : undefined);
      await ask(from, question);
      gateway.lie = () => undefined;
      expect(kept).not.toBe('');
      return () => deliver('/v3/kv/txn', kept);
    };
    const read = () => good(direct, {kind: 'read'});
    return {gateway, front, cluster, own, other, leaseId, otherId, renew, long, delay, read};
  }

  const lies: Readonly<Record<string, (passed: readonly Passed[]) => Lie>> = {
    'a page of apology': () => () => 'Back soon.',
    'a claim of success': () => () => '{"succeeded":true}',
    'the last answer for the path': (passed) => (path) =>
      passed.findLast((one) => one.path === path)?.answer,
    'the first answer for the path': (passed) => (path) =>
      passed.find((one) => one.path === path)?.answer,
    'the last answer to the same JSON': (passed) => (path, body) =>
      passed.findLast((one) => one.path === path && one.body.trim() === body.trim())?.answer ??
      null,
  };

  it.each(Object.entries(lies))('counts nothing that is answered with %s', async (_, lieOf) => {
    const {gateway, own, other, leaseId, otherId, renew, long} = await pair();
    // The gateway only remembers answers that were given while the node had its lease.
    gateway.passed.length = 0;
    const questions = [renew(), renew(member), long, renew()];
    for (const question of questions) expect((await good(own, question)).done).toBe(true);
    for (const question of questions) {
      expect((await good(own, question)).done).toBe(true);
      gateway.lie = lieOf(gateway.passed);
      expect(await ask(own, question)).toMatchObject({ok: false, fault: 'unreachable'});
      gateway.lie = () => undefined;
    }
    const release = {kind: 'release', leaseId} as const;
    for (const [from, question] of [
      [own, acquire(leaseId)],
      [other, mark(otherId)],
    ] as const) {
      await good(own, release);
      expect((await good(from, question)).done).toBe(true);
      gateway.lie = lieOf(gateway.passed);
      expect(await ask(from, question)).toMatchObject({ok: false, fault: 'unreachable'});
      gateway.lie = () => undefined;
    }
  });

  it('counts no renewal that the gateway has confirmed without passing it on', async () => {
    const {gateway, own, leaseId, renew} = await pair();
    await good(own, renew());
    const confirmed = gateway.passed.findLast(({path}) => path.endsWith('/keepalive'))!;
    gateway.lie = (path) => (path === confirmed.path ? confirmed.answer : undefined);
    const secondsLeft = async (): Promise<number> => {
      const left = await deliver('/v3/lease/timetolive', JSON.stringify({ID: leaseId}));
      return Number((JSON.parse(left) as {TTL: string}).TTL);
    };
    await expect.poll(secondsLeft, {timeout: 10_000}).toBeLessThan(58);
    expect(await ask(own, renew())).toMatchObject({ok: false, fault: 'unreachable'});
    gateway.lie = () => undefined;
    expect((await good(own, renew())).done).toBe(true);
  });

  it('does not take a repeated answer to the read of one entry for all entries', async () => {
    const {gateway, own, renew} = await pair();
    await good(own, renew());
    gateway.lie = (path) => {
      const last = gateway.passed.at(-1)!;
      return path === '/v3/kv/range' && last.path === path ? last.answer : undefined;
    };
    expect(await ask(own, renew())).toMatchObject({ok: false, fault: 'unreachable'});
  });

  it('never sends the same text twice, so a cache has no answer', async () => {
    const {gateway, own, renew} = await pair();
    for (const question of [renew(), renew()]) await good(own, question);
    expect(new Set(gateway.passed.map(({body}) => body)).size).toBe(gateway.passed.length);
  });

  it('turns to another member after an answer that it cannot believe', async () => {
    const {gateway, front, cluster, renew} = await pair();
    const own = client([front, url], {cluster});
    await good(own, renew());
    gateway.lie = lies['the last answer for the path']!(gateway.passed);
    expect((await ask(own, renew())).ok).toBe(false);
    expect((await good(own, renew())).done).toBe(true);
  });

  it('changes nothing when any transaction is delivered again, at any later time', async () => {
    const {gateway, own, other, leaseId, otherId, renew, long, read} = await pair();
    const repeatAll = async (): Promise<void> => {
      const before = await read();
      for (const {path, body} of gateway.passed)
        if (/txn|grant/.test(path)) await deliver(path, body);
      expect(await read()).toEqual(before);
    };
    const play = async (from: typeof own, question: WitnessQuestion) => {
      const outcome = await good(from, question);
      expect(outcome.done, question.kind).toBe(true);
      await repeatAll();
      return rowOf(outcome, 'node1');
    };
    await play(own, renew());
    await play(own, renew({...member, keeping: true}));
    await play(own, renew(member));
    const {revision} = (await play(own, long)).term!;
    const row = await play(own, {...long, entry: {life: 1, isShort: true}, revision});
    const short = {termRevision: row.term!.revision, memberRevision: row.member!.revision};
    const marked = await play(other, {...mark(otherId), short} as WitnessQuestion);
    await play(own, acquire(`${leaseId}3`, {markRevision: marked.mark!.revision, ttlMs: 60_000}));
    await play(own, {kind: 'release', leaseId: `${leaseId}3`, member: {...member, left: true}});
    const again = await play(other, mark(otherId));
    await play(own, acquire(`${leaseId}4`, {markRevision: again.mark!.revision, ttlMs: 60_000}));
    await play(own, {kind: 'release', leaseId: `${leaseId}4`});
  });

  it('does not let a late renewal replace a newer entry of the member', async () => {
    const {own, renew, delay, read} = await pair();
    const late = await delay(own, renew({...member, watchdogMs: 1}));
    await good(own, renew({...member, watchdogMs: 2}));
    await late();
    expect(rowOf(await read(), 'node1').member).toMatchObject({watchdogMs: 2});
  });

  it('writes the newer entry all the same if the late one arrives first', async () => {
    const {own, renew, long, delay, read} = await pair();
    for (const question of [renew({...member, watchdogMs: 1}), long]) {
      const late = await delay(own, question);
      expect(await late()).toContain('"succeeded":true');
    }
    expect((await good(own, long)).done).toBe(true);
    await (
      await delay(own, renew(member))
    )();
    expect((await good(own, renew({...member, watchdogMs: 2}))).done).toBe(true);
    expect(rowOf(await read(), 'node1').member).toMatchObject({watchdogMs: 2});
  });

  it("stores the guard's request, which goes to several members at once", async () => {
    const {cluster, long} = await pair();
    const asked = await Promise.all([1, 2, 3].map(() => ask(client([url], {cluster}), long)));
    expect(asked).toMatchObject([{done: true}, {done: true}, {done: true}]);
  });
});
