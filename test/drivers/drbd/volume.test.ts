/** The decisions about a volume that need no kernel module. test/vm/volume.test.ts has the rest. */

import {expect, test} from 'vitest';
import {hasFenceHandler, optionIn} from '../../../src/drivers/disk/drbd/config/dump.ts';
import {whyUnmatched} from '../../../src/drivers/disk/drbd/volume/backing-device.ts';
import {hasRoomToGrow} from '../../../src/drivers/disk/drbd/volume/keeper.ts';
import {resourceText} from '../../../src/drivers/disk/drbd/volume/resource-file.ts';

const gib = 2 ** 30;
const empty = {
  path: '/dev/vdb',
  bytes: gib,
  signatures: [],
  isAttached: false,
  stage: 'new',
} as const;
const replica = {signatures: ['ext4'], isAttached: true};

test.each([
  ['is empty too', {}, null],
  ['is empty and slightly larger', {bytes: gib + 4_096}, null],
  ['is empty and larger', {bytes: 2 * gib}, /same size/],
  ['is empty and smaller', {bytes: gib / 2}, /same size/],
  ['has foreign data', {signatures: ['xfs']}, /contains xfs/],
  ['holds the volume', replica, null],
  ['holds the volume on a smaller device', {...replica, bytes: gib / 2}, null],
  ['holds a larger volume', {...replica, bytes: gib + 4_096}, /at least as large/],
])("an empty device, if the peer's %s", (_title, other, why) => {
  const found = whyUnmatched(empty, {...empty, ...other}, 'node2');
  expect(found).toEqual(why === null ? null : expect.stringMatching(why));
});

test.each([64 * 2 ** 20, gib, 2 ** 40, 2 ** 44])(
  'metadata is no room to grow, at %i bytes',
  (bytes) => {
    const volumeBytes = bytes - bytes / 32_768 - 2 ** 20;
    expect(hasRoomToGrow(bytes, volumeBytes)).toBe(false);
    expect(hasRoomToGrow(bytes * 1.25, volumeBytes)).toBe(true);
  },
);

test.each([true, false])('the resource blocks writes without its peer (DRBD 9: %s)', (isNine) => {
  const own = {name: 'node1', address: 'fd00::1'};
  const peer = {name: 'node2', address: 'fd00::2'};
  const text = resourceText({
    name: 'r',
    port: 7789,
    disk: '/dev/vdb',
    secret: 's',
    isNine,
    own,
    peer,
  });
  expect(hasFenceHandler(text)).toBe(true);
  expect(['protocol', 'address', 'auto-promote'].map((key) => optionIn(text, key))).toEqual([
    'C',
    'ipv6 [fd00::2]:7789',
    isNine ? 'no' : null,
  ]);
});
