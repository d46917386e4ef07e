/** Names in pools that other tools use too: only our own snapshots are ever destroyed. */

import {expect, test} from 'vitest';
import {
  bookmarkName,
  isOwnBookmark,
  isOwnSnapshot,
  snapshotName,
} from '../../src/drivers/copy/zfs/rules/copy-names.ts';

const copy = {service: 'web', rid: 'sync#1'};

test('a snapshot names its service, its copy and its time, and is known again', () => {
  const name = snapshotName(copy, Date.UTC(2026, 10, 20, 22, 47, 7, 123));
  expect(name).toBe('ha.web.sync.1.2026-11-20T22:47:07.123Z');
  expect(isOwnSnapshot(copy, name)).toBe(true);
});

test.each([
  ['sync.1.sent', true],
  ['sync.1.tosend', true],
  ['sync.2.sent', false],
  ['ha.web.sync.10.2026-11-20T22:47:07.123Z', false],
  ['ha.web2.sync.1.2026-11-20T22:47:07.123Z', false],
  ['ha.web.sync.1.before-the-upgrade', false],
  ['autosnap_2026-11-20_23:59:00_daily', false],
  ['sent', false],
])('%s: ours %s', (name, own) => {
  expect(isOwnSnapshot(copy, name)).toBe(own);
});

test('a bookmark names the node that has the snapshot, and is of no other one', () => {
  const time = '2026-11-20T22:47:07.123Z';
  const name = bookmarkName(copy, 'dr1', `ha.web.sync.1.${time}`);
  expect(name).toBe(`ha.web.sync.1.to.dr1.${time}`);
  expect(isOwnBookmark(copy, 'dr1', name)).toBe(true);
  expect(isOwnBookmark(copy, 'dr1', bookmarkName(copy, 'dr1', 'sync.1.sent'))).toBe(true);
  expect(isOwnBookmark(copy, 'dr1', bookmarkName(copy, 'dr1.site', `ha.${time}`))).toBe(false);
  expect(isOwnBookmark(copy, 'dr1', `${name}.mine`)).toBe(false);
  // It is no snapshot that could go.
  expect(isOwnSnapshot(copy, name)).toBe(false);
});
