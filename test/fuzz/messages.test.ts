/** What other nodes, clients and etcd send, damaged: it is refused, or it says what was sent. */

import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import {judgeAnswer} from '../../src/arbitration/etcd-answer.ts';
import {readAnswer, readKeepAlive, type WireContext} from '../../src/arbitration/etcd-wire.ts';
import {createSeal} from '../../src/arbitration/io/seal.ts';
import {readForm, readReply, replyText} from '../../src/drivers/array/rules/proxy-wire.ts';
import {LineSplitter} from '../../src/operator/control/line-splitter.ts';
import {parseRequest} from '../../src/operator/control/parse-request.ts';
import {requestBytesMax} from '../../src/operator/control/types.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {encodeSlot} from '../../src/heartbeat/slot.ts';
import {hashName} from '../../src/base/common/hash.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import * as frames from '../heartbeat/cluster-of-frames.ts';
import {expectModest, expectQuick, play} from './play.ts';
import {spoiled} from './spoil.ts';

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

const node1 = nodeName('node1');
const node2 = nodeName('node2');
const context: WireContext = {
  root: '/understudy/blue',
  self: node1,
  nodes: [node1, node2],
  seal: createSeal(() => [key]),
  toBase64: (text) => Buffer.from(text).toString('base64'),
  fromBase64: (text) => Buffer.from(text, 'base64').toString(),
};
const member = {life: 3, ttlMs: 9_000, watchdogMs: 0, keeping: false, held: ['web']};

function entry(name: string, value: object, lease = '0'): object {
  const path = `${context.root}/${name}`;
  const sealed = context.seal.close(path, JSON.stringify(value));
  const [inKey, inValue] = [path, sealed].map(context.toBase64);
  return {key: inKey, value: inValue, mod_revision: '41', lease};
}

const header = {cluster_id: '14841639068965178418', revision: '50', raft_term: '2'};
const kvs = [
  entry('member/node1', member),
  entry('member/node2', member),
  entry('node/node1', {life: 3, nonce: 5}, '77'),
  entry('node/node2', {life: 8, nonce: 6}, '78'),
];
const range = {header, kvs, count: String(kvs.length)};
const changed = {header, succeeded: true, responses: [{response_range: range}]};

function rowsOf(text: string): ReturnType<typeof readAnswer> | null {
  const judged = judgeAnswer('/v3/kv/range', {status: 200, text});
  return judged.ok ? readAnswer(context, judged.body) : null;
}

describe('an answer of etcd', () => {
  it('that is damaged makes up no lease and no mark', () => {
    const whole = [range, changed].map((one) => JSON.stringify(one));
    const [first, second] = whole.map(rowsOf);
    expect(first).toMatchObject({ok: true, reading: {rows: [{node: node1}, {node: node2}]}});
    expect(second).toMatchObject({ok: true, reading: {succeeded: true}});
    const lives = new Map([
      [node1, 3],
      [node2, 8],
    ]);
    play(spoiled(whole), (text) => {
      const read = rowsOf(text);
      for (const row of read?.ok === true ? read.reading.rows : []) {
        expect([undefined, lives.get(row.node)]).toContain(row.present?.life);
        expect([undefined, 3]).toContain(row.member?.life);
      }
    });
  });

  it.each([
    ['an entry', {...range, kvs: kvs.slice(1)}],
    ['all entries', {header, count: '4'}],
    ['its range', {header, succeeded: true, responses: [{}]}],
    ['the answers to its parts', {header, succeeded: true, responses: []}],
  ])('that lacks %s ends no lease', (_what, body) => {
    expect(rowsOf(JSON.stringify(body))).toMatchObject({ok: false});
  });

  it('that is no JSON is not read anew from each blank of a long gap', () => {
    expectQuick(() => expect(rowsOf(`a${' '.repeat(200_000)}b`)).toBeNull());
  });

  it('to a lease that is kept is read, or is none', () => {
    const whole = JSON.stringify({result: {header, ID: '77', TTL: '9'}});
    play(spoiled([whole]), (text) => {
      const judged = judgeAnswer('/v3/lease/keepalive', {status: 200, text});
      expectModest(judged.ok ? readKeepAlive(judged.body) : judged, text);
    });
  });
});
