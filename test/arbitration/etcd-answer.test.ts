/**
 * What is made of answers that Debian's etcd does not give: those of other versions, with the file
 * of etcd-io/etcd or grpc-gateway that makes them, and those of what is no etcd.
 */

import {describe, expect, it} from 'vitest';
import {judgeAnswer} from '../../src/arbitration/etcd-answer.ts';

const path = '/v3/lease/keepalive';
const judge = (status: number, body: unknown, asked = path): unknown =>
  judgeAnswer(asked, {status, text: typeof body === 'string' ? body : JSON.stringify(body)});

const old = 'etcdserver: revision of auth store is old';
const streamed = {grpc_code: 3, http_code: 400, message: old, http_status: 'Bad Request'};

describe('an answer of the JSON gateway', () => {
  it.each<[string, number, unknown, object]>([
    [
      // grpc-gateway 1.x, runtime/handler.go: a stream, as that of keep-alives.
      'an old token in a stream, in 3.4 and 3.5',
      400,
      {error: streamed},
      {fault: 'unreachable', cause: 'log-in', detail: old},
    ],
    [
      // grpc-gateway 2.x, runtime/handler.go.
      'an old token in a stream, in 3.6',
      400,
      {error: {code: 3, message: old, details: []}},
      {fault: 'unreachable', cause: 'log-in', detail: old},
    ],
    [
      // server/auth/store.go before 3.5.5; its code is 2, unknown.
      'an old token, in the words of 3.5.0',
      500,
      {error: 'auth: revision in header is old', code: 2},
      {fault: 'unreachable', cause: 'log-in'},
    ],
    [
      'a token that nobody knows',
      401,
      {error: {grpc_code: 16, message: 'etcdserver: invalid auth token'}},
      {fault: 'credentials', cause: 'log-in'},
    ],
    [
      // v3rpc/lease.go: the leader is lost while the stream is open.
      'a stream that ends with an error after its first message',
      200,
      `{"result":{"TTL":"9"}}\n{"error":{"grpc_code":14,"message":"etcdserver: no leader"}}\n`,
      {fault: 'unreachable', cause: 'other', detail: 'etcdserver: no leader'},
    ],
    [
      'a proxy that lets nobody through',
      403,
      {error: 'forbidden'},
      {fault: 'credentials', cause: 'other', detail: 'forbidden'},
    ],
    ['a page', 502, '<html>\n<body>', {fault: 'unreachable', detail: /<html> \(HTTP 502\)/}],
    ['a page that asks who is there', 401, 'Login\n', {fault: 'credentials', detail: /Login/}],
    ['nothing', 200, '', {fault: 'unreachable', detail: 'the response is empty (HTTP 200)'}],
    ['a number', 200, '7', {fault: 'unreachable', detail: /not JSON: 7/}],
    ['an error without a word', 500, {}, {fault: 'unreachable', detail: 'HTTP 500'}],
    [
      // embed/serve.go: the Host header is not in --host-whitelist.
      'a name that is not allowed',
      421,
      '\netcd received your request, but the Host header was unrecognized.\n\nTo fix this, ...\n',
      {fault: 'unreachable', detail: /the Host header was unrecognized/},
    ],
    [
      // 3.3 has its gateway at /v3beta.
      'etcd 3.3',
      404,
      '404 page not found\n',
      {fault: 'unreachable', detail: /use etcd 3\.4 or newer/},
    ],
  ])('tells of %s', (_title, status, body, expected) => {
    const detail = (expected as {readonly detail?: unknown}).detail;
    const wanted = detail instanceof RegExp ? expect.stringMatching(detail) : detail;
    const rest = detail === undefined ? {} : {detail: wanted};
    expect(judge(status, body)).toMatchObject({ok: false, ...expected, ...rest});
  });

  it('is what was wanted where an earlier try has done it', () => {
    const exists = {error: 'etcdserver: lease already exists', code: 9};
    const gone = {error: 'etcdserver: requested lease not found', code: 5};
    expect(judge(412, exists, '/v3/lease/grant')).toEqual({ok: true, body: {}});
    expect(judge(404, gone, '/v3/lease/revoke')).toEqual({ok: true, body: {}});
    expect(judge(404, gone, '/v3/kv/txn')).toMatchObject({ok: false, fault: 'unreachable'});
  });

  it('is handed on as it is where nothing is wrong', () => {
    expect(judge(200, {result: {TTL: '9'}})).toEqual({ok: true, body: {result: {TTL: '9'}}});
  });
});
