/** Requests that a page of another site makes a browser send. */

import {expect, test} from 'vitest';
import {strangerFault, withLocalNames, type CallerHeaders} from '../../src/operator/web/callers.ts';

const settings = {names: ['node1', 'ha.example.net']};
const statusOf = (headers: CallerHeaders): number | null =>
  strangerFault(headers, settings)?.status ?? null;

test.each([
  [{host: '127.0.0.1:7780'}, null],
  [{host: '[::1]:7780'}, null],
  [{host: 'localhost:7780'}, null],
  [{host: 'NODE1:7780'}, null],
  [{host: 'ha.example.net'}, null],
  [{host: 'ha.example.net.:7780'}, null],
  [{host: 'ha.example.net', origin: 'https://ha.example.net'}, null],
  [
    {'host': '127.0.0.1:7780', 'origin': 'http://127.0.0.1:7780', 'sec-fetch-site': 'same-origin'},
    null,
  ],
  // A name of the attacker that leads to our address.
  [{host: 'evil.example:7780'}, 421],
  [{host: 'node1.evil.example'}, 421],
  [{host: '127.0.0.1.evil.example'}, 421],
  [{host: '127.0.0.1:7780', origin: 'http://evil.example'}, 403],
  [{host: '127.0.0.1:7780', origin: 'null'}, 403],
  [{host: '127.0.0.1:7780', origin: 'http://127.0.0.1:8080'}, 403],
  [{'host': '127.0.0.1:7780', 'sec-fetch-site': 'cross-site'}, 403],
  [{}, 400],
  [{host: '<script>'}, 400],
] as const)('%j gets %s', (headers, status) => {
  expect(statusOf(headers)).toBe(status);
});

test('the full names of a node come from the local files', () => {
  const hosts = '192.0.2.1 Node1.dc.example node1 # not.this\n0.0.0.0 ads.example\n';
  const resolver = 'nameserver 192.0.2.53\nsearch corp.example. .\n';
  expect(withLocalNames(['node1', 'ha.example.net'], {hosts, resolver})).toEqual([
    'node1',
    'ha.example.net',
    'node1.dc.example',
    'node1.corp.example',
  ]);
});
