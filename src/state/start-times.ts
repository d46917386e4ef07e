/** Records how long the starts of a service take, for the forecast of its takeover. */

import type {ServiceRuntime} from './service.ts';
import type {Engine} from './state.ts';

/** The number of starts that are remembered for each service. */
const samplesMax = 5;

/** Records a successful start. Must be called while `sinceMs` is still the start's beginning. */
export function noteStartTime({nowMs}: Engine, service: ServiceRuntime): void {
  const {startTimes, sinceMs} = service;
  startTimes.ownMs = [...startTimes.ownMs, Math.round(nowMs - sinceMs)].slice(-samplesMax);
}
