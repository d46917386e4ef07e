import {expect, test} from 'vitest';
import {hangTime} from '../../src/config/times/hang-time.ts';
import {leaseEnds} from '../../src/config/times/lease-ends.ts';
import {accept, twoLinks, webService, withDisk} from './support.ts';

const set = (text: string, line: string): string => text.replace('[hb#1]', `${line}\n[hb#1]`);
const read = (cluster: string): ReturnType<typeof accept> =>
  accept({'cluster.conf': cluster, 'web.conf': webService});

test.each([
  ['the default lease', withDisk, 8_000, false],
  ['a fast lease', set(withDisk, 'profile = fast'), 5_000, false],
  ['a lease that is just too short', `${withDisk}lease = 15s\n`, 15_000, false],
  ['a lease that is just long enough', `${withDisk}lease = 16s\n`, 3_000, true],
  ['a long lease', `${withDisk}lease = 40s\n`, 15_000, true],
  ['a lease that would exceed the unit', `${withDisk}lease = 2m\n`, 30_000, true],
  ['no lease', twoLinks, 5_000, false],
  ['no lease, and a long dead time', set(twoLinks, 'dead = 20s'), 15_850, true],
  ['a tolerated stall', set(twoLinks, 'dead = 30s\nstall = 20s'), 60_000, false],
])('with %s the timeout of a hung daemon fits', (_, cluster, timeoutMs, keepsServices) => {
  expect(hangTime(read(cluster), 30_000)).toEqual({timeoutMs, keepsServices});
});

test('a single node keeps the timeout of the unit', () => {
  const config = accept({'cluster.conf': '[cluster]\nnodes = node1\n'});
  expect(hangTime(config, 30_000).timeoutMs).toBe(30_000);
});

test('the service with the longest reserve decides', () => {
  const quick = webService.replace('[DEFAULT]', '[DEFAULT]\nstop_timeout = 1s');
  const texts = {'cluster.conf': `${withDisk}lease = 40s\n`, 'web.conf': quick};
  const alone = accept(texts);
  const both = accept({...texts, 'zoo.conf': '[app#1]\nscript = /opt/zoo\nstart = yes\n'});
  expect(hangTime(alone).timeoutMs).toBeGreaterThan(30_000);
  expect(hangTime(both).timeoutMs).toBe(leaseEnds(both, both.services[1]!).beginMs[0] - 2_000);
});
