/** What other nodes, clients and etcd send, damaged: it is refused, or it says what was sent. */

import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import {judgeAnswer} from '../../src/arbitration/etcd-answer.ts';
import {readForm, readReply, replyText} from '../../src/drivers/array/rules/proxy-wire.ts';
import {LineSplitter} from '../../src/operator/control/line-splitter.ts';
import {parseRequest} from '../../src/operator/control/parse-request.ts';
import {requestBytesMax} from '../../src/operator/control/types.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {encodeSlot} from '../../src/heartbeat/slot.ts';
import {hashName} from '../../src/base/common/hash.ts';
import * as frames from '../heartbeat/cluster-of-frames.ts';
import {expectModest, expectQuick, play} from './play.ts';
import {spoiled} from './spoil.ts';
import {Etcd} from '../../src/arbitration/io/etcd.ts';
import {OldWitnessEntries} from '../../src/daemon/migration/witness-entries.ts';
import {createSeal} from '../../src/daemon/migration/witness-seal.ts';

const key = {id: 1, secret: new Uint8Array(32).fill(7)};
const auth = new HmacAuthenticator('blue', [key]);

/** Some bytes of it are others, or it is shorter, or longer. */
function damaged(whole: Uint8Array): fc.Arbitrary<Uint8Array> {
  const change = fc.tuple(fc.nat(whole.length - 1), fc.integer({min: 1, max: 255}));
  const changes = fc.uniqueArray(change, {selector: ([at]) => at, minLength: 1, maxLength: 5});
  const flipped = changes.map((list) => {
    const bytes = whole.slice();
    for (const [at, bits] of list) bytes[at]! ^= bits;
    return bytes;
  });
  const cut = fc.nat(whole.length - 1).map((length) => whole.slice(0, length));
  const longer = fc
    .uint8Array({minLength: 1, maxLength: 40})
    .map((more) => new Uint8Array([...whole, ...more]));
  return fc.oneof({arbitrary: flipped, weight: 4}, cut, longer);
}

describe('a heartbeat', () => {
  it('that is damaged is never taken for a whole one', () => {
    const whole = frames.bytesOf({reports: frames.reportsOf(9), load: {steps: 1, score: 2}}, auth);
    expect(decodeFrame(whole, auth).ok).toBe(true);
    play(damaged(whole), (bytes) => expect(decodeFrame(bytes, auth).ok).toBe(false));
  });

  it('on a disk that is damaged says of no service what it did not say', () => {
    const frame = frames.frameOf({medium: hashName(frames.disk), reports: frames.reportsOf(60)});
    const whole = encodeSlot(frame, {slotBlocks: 3, auth}).bytes;
    const told = new Set(frame.reports.map((report) => JSON.stringify(report)));
    const where = {disk: frames.disk, node: frames.node2};
    play(damaged(whole), (bytes) => {
      const got = frames.viewOf({auth}).receiveSlot(where, bytes, 1_000, frames.now);
      const reports = got.kind === 'accepted' ? got.frames.flatMap((one) => one.reports) : [];
      expect(reports.filter((report) => !told.has(JSON.stringify(report)))).toEqual([]);
    });
  });
});

const base = {v: 1, id: 7, node: null, actor: 'root@pts/1'};
const freeze = {by: '', why: 'disk swap', since: '', untilMs: 7_200_000, until: null};
const scope = {kind: 'service', service: 'web'};
const requests = [
  {...base, op: 'view', about: 'web'},
  {...base, op: 'events', service: 'web', sinceSeq: 4, limit: 10, follow: true},
  {...base, op: 'command', command: {verb: 'freeze', scope, freeze}, wait: true},
  {...base, op: 'plan', command: {verb: 'start', service: 'web'}},
  {...base, op: 'copy-done', service: 'web', rid: 'sync#1', ageMs: 60_000},
  {...base, op: 'fence-copy', disk: 'r0', peers: ['node2']},
].map((one) => JSON.stringify(one));

describe('a request', () => {
  it('that is taken says the same when it is passed on', () => {
    for (const line of requests) expect(parseRequest(line), line).toMatchObject({ok: true});
    play(spoiled(requests), (line) => {
      const read = parseRequest(line);
      if (!read.ok) expect(read.error.message.length).toBeLessThan(1_000);
      else expect(parseRequest(JSON.stringify(read.value))).toEqual(read);
    });
  });

  it('is the same in whatever pieces it comes', () => {
    const pieces = fc.tuple(spoiled(requests), fc.integer({min: 1, max: 5_000}));
    play(pieces, ([text, size]) => {
      const bytes = Buffer.from(`${text}\n`);
      const atOnce = new LineSplitter(requestBytesMax);
      const inParts = new LineSplitter(requestBytesMax);
      const lines: string[] = [];
      for (let at = 0; at < bytes.length; at += size) {
        lines.push(...inParts.push(bytes.subarray(at, at + size)));
      }
      expect(lines).toEqual(atOnce.push(bytes));
      expect(inParts.broken).toBe(atOnce.broken);
    });
  });

  it('of another daemon to the proxy of an array is a form or none', () => {
    const form = 'service=web&uuid=a1b2&array=hp1&command=showrcopy+groups';
    play(spoiled([form]), (text) => expectModest(readForm(text), text));
    const reply = replyText({code: 0, stdout: 'a\n', stderr: ''});
    expect(readReply(reply)).toEqual({code: 0, stdout: 'a\n', stderr: ''});
    play(spoiled([reply]), (text) => expectModest(readReply(text), text));
  });
});

const root = '/understudy/blue/';
const toBase64 = (text: string): string => Buffer.from(text).toString('base64');
const header = {cluster_id: '14841639068965178418', revision: '50', raft_term: '2'};
const kvs = ['slot/node1.slot', 'slot/node2.slot'].map((name) => ({
  key: toBase64(root + name),
  value: toBase64('a slot'),
  mod_revision: '41',
}));
const range = {header, kvs, count: String(kvs.length)};

/** Returns a client that gets this response to every request, and connects to nothing. */
function answering(body: unknown): Etcd {
  const witness = {endpoints: ['http://127.0.0.1:1'], prefix: '/understudy', ioMs: 1_000};
  const etcd = new Etcd({witness, files: {} as never, cluster: 'blue', nowMs: () => 0});
  etcd.ask = () => Promise.resolve({ok: true, body});
  return etcd;
}

describe('an answer of etcd', () => {
  it('that is damaged is read, or is a fault', () => {
    play(spoiled([JSON.stringify(range)]), (text) => {
      expectModest(judgeAnswer({status: 200, text}), text);
    });
  });

  it('that is whole has every entry', async () => {
    const entries = await answering(range).read();
    expect([...entries.keys()]).toEqual(['slot/node1.slot', 'slot/node2.slot']);
  });

  it.each([
    ['an entry', {...range, kvs: kvs.slice(1)}],
    ['all entries', {header, count: '2'}],
    ['its header', {kvs, count: '2'}],
  ])('that lacks %s is a fault, and does not look like a lost slot', async (_what, body) => {
    await expect(answering(body).read()).rejects.toThrow('may not come from etcd');
  });

  it('that is no JSON is not read anew from each blank of a long gap', () => {
    const text = `a${' '.repeat(200_000)}b`;
    expectQuick(() => expect(judgeAnswer({status: 200, text}).ok).toBe(false));
  });
});

describe('an entry of release 0.6 on the witness', () => {
  const keys = () => [key];
  const old = new OldWitnessEntries({node: 'node1', waitMs: 0, keys, nowMs: () => 0});
  const record = {epoch: 4, version: 2, writer: 'node2', copies: ['node1'], acks: 1};
  const content = JSON.stringify({life: 3, copies: {web: {record}}});
  const whole = createSeal(keys).close(`${root}member/node2`, content);

  function recordsIn(text: string): readonly unknown[] | undefined {
    const etcd = answering(null);
    const entry = {text, revision: 41, createdRevision: 2, writeCount: 9};
    etcd.entries = new Map([['member/node2', entry]]);
    return old.entryOf(etcd, 'node2')?.services.map((service) => service.record);
  }

  it('that is damaged makes up no record', () => {
    expect(recordsIn(whole)).toEqual([record]);
    play(spoiled([whole]), (text) => expect([[], [record]]).toContainEqual(recordsIn(text)));
  });
});
