/** What a forecast takes for the time of a call of a fence device. */

import {expect, test} from 'vitest';
import {levelJustOn, typicalFenceCallTimes} from '../../../src/engine/fencing/call-times.ts';
import type {PeerRuntime} from '../../../src/state/peer.ts';
import type {Engine} from '../../../src/state/state.ts';

function forecastAfter(timesMs: readonly number[]): ReturnType<typeof typicalFenceCallTimes> {
  const calls = timesMs.map((tookMs, askedMs) => ({askedMs, endedMs: askedMs + tookMs, tookMs}));
  const engine = {ownDevice: {calls}};
  const peer = {fence: {power: {calls}}, configDigest: 'ours'};
  return typicalFenceCallTimes(engine as Engine, peer as PeerRuntime);
}

test('one slow call changes no forecast, but a device that stays slow does', () => {
  const usual = forecastAfter([200, 200, 200]);
  expect(forecastAfter([200, 200, 3_000])).toEqual(usual);
  expect(forecastAfter([200, 3_000, 3_000])).not.toEqual(usual);
});

test('a device whose last call has failed is not timed', () => {
  expect(forecastAfter([200, Infinity, 200]).isTimed).toBe(true);
  expect(forecastAfter([200, 200, Infinity]).isTimed).toBe(false);
});

test.each([
  ['prompt and recent', {}, 1],
  ['slow', {tookMs: 1_500}, null],
  ['a failure', {tookMs: Infinity}, null],
  ['old', {endedMs: 7_000}, null],
  ['older than the last heartbeat', {askedMs: 4_000}, null],
  ['in a cluster without leases', {disks: []}, null],
])('only a fresh answer saves a fencing its first query: one that is %s', (_, change, level) => {
  const {disks, ...call} = {disks: [{}], askedMs: 6_000, endedMs: 9_000, tookMs: 200, ...change};
  const peerView = {health: () => ({ageMs: 5_000})};
  const engine = {
    nowMs: 10_000,
    config: {disks, witness: null, quorum: null},
    media: [{}],
    peerView,
  };
  const peer = {fence: {power: {calls: [call], tests: [{device: {level: 1}}]}}};
  expect(levelJustOn(engine as unknown as Engine, peer as unknown as PeerRuntime)).toBe(level);
});
