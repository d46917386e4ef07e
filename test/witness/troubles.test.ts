/** What a witness reports about itself. */

import {readFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {clustersMax} from '../../src/witness/record.ts';
import {quotaBytes, share} from '../../src/witness/share.ts';
import {troublesOf, type Facts} from '../../src/witness/troubles.ts';
import {naming} from '../naming.ts';

const both = (running: string | null, installed = running) => ({running, installed});
const well: Facts = {
  nowMs: Date.parse('2027-03-01'),
  certificateUntilMs: Date.parse('2027-04-01'),
  databaseBytes: 161_000_000,
  diskFreeBytes: 256_000_000,
  etcd: both('3.4.23'),
  port: both('0.3.0'),
};

test.each<Partial<Facts>>([{}, {etcd: both('3.10.1')}, {etcd: both(null, '3.4.23')}])(
  'nothing is wrong with %j',
  (change) => {
    expect(troublesOf({...well, ...change})).toEqual([]);
  },
);

test.each<readonly [Partial<Facts>, string, boolean, string]>([
  [{nowMs: Date.parse('2027-03-02')}, 'certificate', false, '2027-04-01'],
  [{nowMs: Date.parse('2027-04-01')}, 'certificate', true, 'ha witness renew'],
  [{databaseBytes: 162_000_000}, 'database', false, 'ha witness create'],
  [{diskFreeBytes: 255_000_000}, 'disk', false, '/var/lib'],
  [{etcd: both('3.3.25')}, 'etcd-version', false, '3.3.25'],
  [{etcd: both('3.4.23', '3.5.16')}, 'etcd-version', false, 'ha-witness-etcd'],
  [{port: both('0.3.0', '0.4.0')}, 'port-version', false, '0.4.0'],
])('%j is a trouble: %s', (change, code, isFault, named) => {
  expect(troublesOf({...well, ...change})).toEqual([{code, isFault, text: naming(named)}]);
});

test('the quota of etcd has room for all shares, even on pages that are mostly empty', () => {
  const unit = new URL('../../conf/witness/ha-witness-etcd.service', import.meta.url);
  expect(readFileSync(unit, 'utf8')).toContain(`--quota-backend-bytes=${quotaBytes} `);
  expect(clustersMax * share.bytes).toBeLessThan(quotaBytes / 4);
});
