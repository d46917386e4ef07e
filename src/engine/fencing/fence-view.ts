/**
 * Describes the state of a peer's fencing and of its fence devices for `ha status`.
 *
 * In the result, `lied` means that a device has reported "off" for a running node, and `seenOn`
 * that the first device has reported "on" while the node was alive. `leftMs` is the time until this
 * node fences the peer automatically, and `dampedMs` is what remains of the cooldown after it has
 * done so. `callMs` is how long a status call to a device takes, and `isTimed` is true if the
 * fencing delay can be derived from such measurements.
 */

import {powerDeviceOf} from '../../config/times/fence-time.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {typicalFenceCallTimes} from './call-times.ts';
import {sectionOf} from './fence-test.ts';
import type {Engine} from '../../state/state.ts';
import type {FenceView} from '../../state/view-nodes.ts';
import {fencesOf, fenceCooldownMs} from '../../state/fences.ts';
import {isBooting, whyLeftOff} from './switch-on.ts';

/**
 * Returns the peer's fencing state for `ha status`, or null if there is nothing to show. `levels`
 * is the number of its fence devices.
 */
export function fenceView(engine: Engine, peer: PeerRuntime): FenceView | null {
  const {state, sinceMs, detail, lied, dueMs, power} = peer.fence;
  const levels = fencesOf(engine, peer.name).length;
  if (levels === 0 && state === 'none') return null;
  const wasSeenOn = power.tests[0]?.wasSeenOn === true;
  const seenOn = powerDeviceOf(engine.config, peer.name) === null ? null : wasSeenOn;
  const ageMs = state === 'none' ? null : engine.nowMs - sinceMs;
  const errors = power.tests.flatMap(({device, error}) =>
    error === null ? [] : `[${sectionOf(device)}] ${error}`,
  );
  const dampedMs = fenceCooldownMs(engine, peer);
  const leftOff = whyLeftOff(engine, peer);
  const optionalFields = {
    ...(leftOff !== null && {leftOff}),
    ...(errors.length > 0 && {errors}),
    ...(dueMs !== Infinity && {leftMs: Math.max(0, dueMs - engine.nowMs)}),
    ...(dampedMs > 0 && {dampedMs}),
    ...(isBooting(engine, peer) && {isBooting: true as const}),
  };
  const {callMs, isTimed} = typicalFenceCallTimes(engine, peer);
  const timed = callMs !== undefined && {callMs, isTimed};
  return {state, levels, detail, lied, seenOn, ageMs, ...optionalFields, ...timed};
}
