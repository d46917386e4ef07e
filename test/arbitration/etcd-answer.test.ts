/**
 * What is made of answers that Debian's etcd does not give: those of other versions, with the file
 * of etcd-io/etcd or grpc-gateway that makes them, and those of what is no etcd.
 */

import {describe, expect, it} from 'vitest';
import {judgeAnswer} from '../../src/arbitration/etcd-answer.ts';

const judge = (status: number, body: unknown): unknown =>
  judgeAnswer({status, text: typeof body === 'string' ? body : JSON.stringify(body)});

const old = 'etcdserver: revision of auth store is old';

describe('an answer of the JSON gateway', () => {
  it.each<[string, number, unknown, object]>([
    [
      // grpc-gateway 1.x, runtime/errors.go.
      'an old token, in 3.4 and 3.5',
      400,
      {error: old, message: old, code: 3},
      {fault: 'unreachable', cause: 'log-in', detail: old},
    ],
    [
      // grpc-gateway 2.x, runtime/errors.go.
      'an old token, in 3.6',
      400,
      {code: 3, message: old, details: []},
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
      {code: 16, message: 'etcdserver: invalid auth token'},
      {fault: 'credentials', cause: 'log-in'},
    ],
    [
      'a member without a leader',
      503,
      {code: 14, message: 'etcdserver: no leader'},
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

  it('is handed on as it is where nothing is wrong', () => {
    expect(judge(200, {count: '9'})).toEqual({ok: true, body: {count: '9'}});
  });
});
