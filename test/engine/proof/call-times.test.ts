/** What a forecast takes for the time of a call of a fence device. */

import {expect, test} from 'vitest';
import {typicalFenceCallTimes} from '../../../src/engine/proof/call-times.ts';
import type {PeerRuntime} from '../../../src/state/peer.ts';
import type {Engine} from '../../../src/state/state.ts';

function forecastAfter(timesMs: readonly number[]): ReturnType<typeof typicalFenceCallTimes> {
  const calls = timesMs.map((tookMs, askedMs) => ({askedMs, tookMs}));
  const engine = {ownDevice: {calls}};
  const peer = {fence: {power: {calls}}, storesClaims: true, incarnation: 1};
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
