/** Splits long work into parts, so that the event loop can send heartbeats in between. */

import {setImmediate} from 'node:timers/promises';
import type {Steps} from '../../base/common/steps.ts';

/** The longest time without a return to the event loop, ms. */
const sliceMsMax = 10;

/** Runs all steps. If they take longer than `sliceMsMax`, the event loop runs in between. */
export async function inSlices<Result>(
  steps: Steps<Result>,
  nowMs: () => number = () => performance.now(),
): Promise<Result> {
  let sinceMs = nowMs();
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (nowMs() - sinceMs < sliceMsMax) continue;
    await setImmediate();
    sinceMs = nowMs();
  }
}
