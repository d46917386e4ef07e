/** What is sent to etcd, word for word, and what is made of each answer: whole, odd or foreign. */

import {describe, expect, it} from 'vitest';
import type {WitnessQuestion, MemberEntry} from '../../src/arbitration/witness.ts';
import {
  numberIn,
  rangeBody,
  readAnswer,
  readKeepAlive,
  textIn,
  txnBody,
} from '../../src/arbitration/etcd-wire.ts';
import type {WriteContext} from '../../src/arbitration/etcd-wire.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';

const node1 = nodeName('node1');
const node2 = nodeName('node2');

/** Base64 and seals that can be read in a test. */
const context: WriteContext = {
  stamp: 'f00d',
  stored: new Map(
    Object.entries({'member/node1': 13, 'member/node2': 14, 'term/node1': 22, 'out/node2': 9}).map(
      ([name, revision]) => [`</understudy/blue/${name}>`, {value: '', revision, leaseId: '0'}],
    ),
  ),
  root: '/understudy/blue',
  self: node1,
  nodes: [node1, node2],
  seal: {
    close: (key, text) => `${key}|${text}`,
    open: (key, value) => (value.startsWith(`${key}|`) ? value.slice(key.length + 1) : null),
  },
  toBase64: (text) => `<${text}>`,
  fromBase64: (text) => text.slice(1, -1),
};

const member = {life: 3, ttlMs: 9_000, watchdogMs: 5_000, keeping: false, held: []};
const questions: readonly WitnessQuestion[] = [
  {
    kind: 'acquire',
    leaseId: '77',
    ttlMs: 9_000,
    nodeRevision: 0,
    markRevision: 12,
    entry: {life: 3, nonce: 5},
    member,
  },
  {kind: 'renew', leaseId: '77', member},
  {kind: 'renew', leaseId: '77', member: null},
  {kind: 'mark', peer: node2, leaseId: '77', entry: {by: node1, life: 3}},
  {kind: 'read'},
  {kind: 'release', leaseId: '77'},
  {kind: 'term', leaseId: '77', entry: {life: 3, isShort: false}},
  {kind: 'term', leaseId: '77', entry: {life: 3, isShort: true}, revision: 20},
  {
    kind: 'mark',
    peer: node2,
    leaseId: '77',
    entry: {by: node1, life: 3},
    short: {termRevision: 21, memberRevision: 14},
  },
];

/** An entry as etcd shows it; `value` as text, sealed for its key. */
function kv(name: string, value: unknown, change: object = {}): object {
  const key = `${context.root}/${name}`;
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return {key: `<${key}>`, value: `<${key}|${text}>`, mod_revision: '41', ...change};
}

const header = {cluster_id: '14841639068965178418', revision: '50', raft_term: '2'};
const answer = (...kvs: readonly object[]): object => ({header, kvs});

/** What is known of node1 after an answer with these entries, or the fault. */
function rowOf(...kvs: readonly object[]): unknown {
  const read = readAnswer(context, answer(...kvs));
  return read.ok ? read.reading.rows[0] : read;
}

const none = {node: node1, present: null, member: null, mark: null};

describe('a question to etcd', () => {
  it('reads everything of the cluster, and nothing beside it', () => {
    expect(rangeBody(context)).toEqual({
      key: '</understudy/blue/>',
      range_end: '</understudy/blue0>',
      limit: '64',
    });
  });

  it('is a transaction where something is to change', async () => {
    const sent = questions.map((question) => {
      const body = JSON.stringify(txnBody(context, question), null, 2);
      return `${question.kind}\n${body}\n`;
    });
    await expect(sent.join('')).toMatchFileSnapshot('etcd-questions.txt');
  });
});

describe('the entry of the last node', () => {
  function sent(entry: MemberEntry): string {
    const body = txnBody(context, {kind: 'renew', leaseId: '77', member: entry});
    const [{request_put: put}] = body!['success'] as [{request_put: {value: string}}];
    return put.value.slice(put.value.indexOf('|') + 1, -1);
  }

  it.each([
    ['this release', false],
    ['release 0.5', true],
  ])('says for how long the services keep running, as %s writes it', (_, keeping) => {
    const written: object = JSON.parse(sent({...member, extraMs: 60_000}));
    expect(written).toMatchObject({keeping: false});
    expect(rowOf(kv('member/node1', JSON.stringify({...written, keeping})))).toMatchObject({
      member: {keeping: false, extraMs: 60_000},
    });
  });

  it('holds the confirmed positions', () => {
    const confirmed = {db: {'app#1': {epoch: 3, database: 7, era: 2, offset: 2 ** 40}}};
    const text = sent({...member, confirmed});
    expect(rowOf(kv('member/node1', text))).toMatchObject({member: {confirmed}});
  });

  it('does not hide that the node keeps its services', () => {
    const text = sent({...member, keeping: true, extraMs: 60_000});
    expect(rowOf(kv('member/node1', text))).toMatchObject({member: {keeping: true}});
  });
});

describe('an answer of etcd', () => {
  const stamp = '1641b05b05e6bfeb';

  it('has a row for each node, also for those that are not in it', () => {
    expect(readAnswer(context, {header})).toEqual({
      ok: true,
      reading: {
        clusterId: header.cluster_id,
        revision: 50,
        term: '2',
        succeeded: false,
        rows: [none, {...none, node: node2}],
      },
    });
  });

  it('is the last part of a transaction, which says whether it was made', () => {
    const responses = [{response_put: {}}, {response_range: {kvs: [kv('out/node1', {life: 4})]}}];
    const reading = {
      ok: true,
      reading: {
        succeeded: true,
        rows: [{...none, mark: {by: '', life: 4, revision: 41}}, {node: node2}],
      },
    };
    expect(readAnswer(context, {header, succeeded: true, responses})).toMatchObject(reading);
    expect(readAnswer(context, {header, succeeded: 'true', responses})).toMatchObject({
      reading: {succeeded: false},
    });
  });

  it.each([
    ['nothing', null],
    ['no header', {kvs: []}],
    ['no cluster', {header: {...header, cluster_id: 7}}],
    ['no revision', {header: {...header, revision: '5x'}}],
    ['no term', {header: {...header, raft_term: null}}],
    ['no list of entries', {header, kvs: {}}],
  ])('with %s is none', (_title, body) => {
    expect(readAnswer(context, body)).toEqual({
      ok: false,
      fault: 'unreachable',
      detail: naming('incomplete', 'etcd'),
    });
  });

  it.each<[string, readonly object[], unknown]>([
    [
      'a lease',
      [kv('node/node1', {life: 3, nonce: 5}, {lease: '77'})],
      {...none, present: {life: 3, nonce: 5, revision: 41, leaseId: '77'}},
    ],
    [
      'a lease that says nothing',
      [kv('node/node1', {})],
      {...none, present: {life: 0, nonce: 0, revision: 41, leaseId: '0'}},
    ],
    [
      'a member',
      [kv('member/node1', {...member, stamp, held: ['web']})],
      {...none, member: {...member, held: ['web'], revision: 41}},
    ],
    [
      'a member that says nothing: services that nothing stops, no watchdog',
      [kv('member/node1', {stamp})],
      {
        ...none,
        member: {life: 0, ttlMs: 0, watchdogMs: 0, keeping: true, held: [], revision: 41},
      },
    ],
    [
      'that a member without a stamp is too old',
      [kv('member/node1', member)],
      {...none, member: {...member, isTooOld: true, revision: 41}},
    ],
    [
      'a member with an odd list',
      [kv('member/node1', {...member, stamp, held: ['web', 5]})],
      {...none, member: {...member, keeping: true, revision: 41}},
    ],
    [
      'a mark',
      [kv('out/node1', {by: 'node2', life: 3})],
      {...none, mark: {by: 'node2', life: 3, revision: 41}},
    ],
    [
      'a member that has left, with its configuration',
      [kv('member/node1', {...member, stamp, config: 'a1b2', left: true})],
      {...none, member: {...member, config: 'a1b2', left: true, revision: 41}},
    ],
    [
      'no goodbye where it is odd',
      [kv('member/node1', {...member, stamp, config: 7, left: 'true'})],
      {...none, member: {...member, revision: 41}},
    ],
    [
      'a short lease',
      [kv('term/node1', {life: 3, isShort: true})],
      {...none, term: {life: 3, isShort: true, revision: 41}},
    ],
    [
      'the long lease where the term is odd',
      [kv('term/node1', {isShort: 'true'})],
      {...none, term: {life: 0, isShort: false, revision: 41}},
    ],
    [
      'the long lease where no member wrote the term',
      [kv('term/node1', {}, {value: '<other>'})],
      {...none, term: {life: 0, isShort: false, revision: 41}},
    ],
    ['a node that is no longer configured', [kv('node/node9', {life: 1})], none],
    ['another kind of entry', [kv('else/node1', {life: 1})], none],
    ['an entry without a key', [{value: '<>'}], none],
    [
      'a lease that no member wrote',
      [kv('node/node1', {}, {value: '<other>'})],
      {
        ok: false,
        fault: 'foreign',
        detail:
          'the etcd entry /understudy/blue/node/node1 was written by another cluster, or by a ' +
          'node with a different secret.key',
      },
    ],
    ['a member that no member wrote', [kv('member/node1', {}, {value: '<other>'})], none],
    [
      'a mark that no member wrote: it holds',
      [kv('out/node1', {}, {value: '<other>'})],
      {...none, mark: {by: '', life: 0, revision: 41}},
    ],
    [
      'a mark without a revision, too',
      [kv('out/node1', {}, {value: null, mod_revision: null})],
      {...none, mark: {by: '', life: 0, revision: 0}},
    ],
    [
      'an entry without a revision',
      [kv('node/node1', {life: 1}, {mod_revision: '-1'})],
      {
        ok: false,
        fault: 'unreachable',
        detail: 'the etcd entry /understudy/blue/node/node1 is malformed',
      },
    ],
    ...['null', '7', '{'].map((text): [string, readonly object[], unknown] => [
      `an entry that is ${text}`,
      [kv('node/node1', text)],
      {
        ok: false,
        fault: 'unreachable',
        detail: 'the etcd entry /understudy/blue/node/node1 is malformed',
      },
    ]),
  ])('shows %s', (_title, kvs, expected) => {
    expect(rowOf(...kvs)).toEqual(expected);
  });

  it('to a keep-alive says for how long, and 0 where the lease is gone', () => {
    const result = {header: {raft_term: '2'}, TTL: '9'};
    expect(readKeepAlive({result})).toEqual({term: '2', ttlMs: 9_000});
    expect(readKeepAlive({result: {header: {raft_term: '2'}}})).toEqual({term: '2', ttlMs: 0});
    expect(readKeepAlive({result: {TTL: '9'}})).toBeNull();
    expect(readKeepAlive('no')).toBeNull();
  });

  it.each([
    [7, 7],
    [0, 0],
    ['7', 7],
    ['9007199254740991', 9_007_199_254_740_991],
    ['9007199254740993', null],
    ['12345678901234567', null],
    ['7 ', null],
    [' 7', null],
    ['', null],
    [-1, null],
    [1.5, null],
    [true, null],
    [undefined, null],
  ])('with the number %j has %j', (value, number) => {
    expect(numberIn({value}, 'value')).toBe(number);
    expect(textIn({value}, 'value')).toBe(typeof value === 'string' ? value : null);
  });
});
