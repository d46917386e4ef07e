/** Which requests of the cluster red reach etcd. */

import {expect, test} from 'vitest';
import {requestReader} from '../../src/witness/requests.ts';

const read = requestReader('red');
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const [key, foreign] = [base64('/red/ab'), base64('/blue/a')];
const step = (one: object): object => ({success: [one]});

test.each<readonly [string, string, object | string]>([
  ['a key of another cluster', 'kv/range', {key: foreign}],
  ['a key of a cluster with a longer name', 'kv/range', {key: base64('/red2/a')}],
  ['a range that ends elsewhere', 'kv/range', {key, range_end: base64('/red0/z')}],
  ['a range without an end', 'kv/range', {key, range_end: 'AA=='}],
  ['another spelling of a field', 'kv/range', {key, rangeEnd: 'AA=='}],
  ['another spelling of a key', 'kv/range', {key: key.replaceAll('=', '')}],
  ['a nested transaction', 'kv/txn', step({request_txn: {}})],
  ['the same in the other spelling', 'kv/txn', step({requestTxn: {}})],
  ['the same with an escape', 'kv/txn', String.raw`{"success":[{"request_\u0074xn":{}}]}`],
  ['a write if the condition fails', 'kv/txn', {failure: [{request_put: {key, value: ''}}]}],
  ['a foreign condition', 'kv/txn', {compare: [{target: 'MOD', result: 'LESS', key: foreign}]}],
  ['a foreign write', 'kv/txn', step({request_put: {key: foreign, value: ''}})],
  ['a foreign deletion', 'kv/txn', step({request_delete_range: {key: foreign}})],
  ['the deletion of a range', 'kv/txn', step({request_delete_range: {key, range_end: 'AA=='}})],
  ['an empty step', 'kv/txn', step({})],
  ['a lease whose id etcd chooses', 'lease/grant', {ID: '0', TTL: 5}],
  ['a lease that is too long', 'lease/grant', {ID: '1', TTL: 601}],
  ['another spelling of a lease', 'lease/revoke', {ID: '01'}],
  ['a stream of renewals', 'lease/keepalive', '{"ID":"1"}\n{"ID":"2"}'],
  ['the log-in of another user', 'auth/authenticate', {name: 'root', password: 'x'}],
  ['the list of leases', 'lease/leases', {}],
])('%s is refused', (_title, path, body) => {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  expect(read(`/v3/${path}`, text).ok).toBe(false);
});

test('of a field that is given twice, only the checked value is passed on', () => {
  const result = read('/v3/kv/range', `{"key":"${foreign}","key":"${key}"}`);
  expect(result.ok && result.value.body).toEqual({key, limit: '64'});
});
