/** Compares the result of a drill with the forecast, for each service. */

import {formatDuration} from '../../base/common/duration.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Rehearsal, ServiceOutcome} from '../../sim/rehearsal.ts';
import type {Tallied} from '../../sim/tally.ts';

export interface Judged {
  readonly service: ServiceName;
  readonly asForecast: boolean;
  /** What happened to the service, in one line. */
  readonly text: string;
}

/**
 * Compares what happened to each service with the forecast. Times are shown, but do not change the
 * result, because the forecast does not know how long the scripts of a service take.
 */
export function judgeDrill(
  forecast: readonly Tallied[],
  seen: readonly Tallied[],
): readonly Judged[] {
  return seen
    .filter(({before}) => before.length > 0)
    .map((one) => {
      const {service} = one;
      const wanted = forecast.find((other) => other.service === service);
      if (wanted === undefined) {
        return {
          service,
          asForecast: false,
          text: `${service}: ${fateOf(one)}; there was no forecast for this service`,
        };
      }
      const isSame = String(one.after) === String(wanted.after);
      const asForecast = isSame && (one.twiceMs === 0 || wanted.twiceMs > 0);
      const text = `${service}: ${fateOf(one)}; forecast: ${fateOf(wanted)}`;
      return {service, asForecast, text};
    });
}

/** Returns what happened to a service, such as `node1 -> node2, down for 12s`. */
export function fateOf({before, after, downMs, twiceMs}: Tallied): string {
  if (before.length === 0 && after.length === 0) return 'runs nowhere';
  const from = before.join(' and ') || 'nowhere';
  const to = after.join(' and ') || 'nowhere';
  const where = from === to ? `stays on ${to}` : `${from} -> ${to}`;
  const down = downMs > 0 ? `, down for ${formatDuration(Math.round(downMs))}` : '';
  const twice = twiceMs > 0 ? `, on two nodes for ${formatDuration(Math.round(twiceMs))}` : '';
  return `${where}${down}${twice}`;
}

/**
 * True if the forecast is good: no rule of docs/safety-evidence.md is broken, no service runs on
 * two nodes, and every service that ran before the fault runs on exactly one node afterwards.
 */
export function isWell({services, broken}: Rehearsal): boolean {
  const isKept = ({before, after, twiceMs}: ServiceOutcome): boolean =>
    twiceMs === 0 && (before.length === 0 || after.length === 1);
  return broken.length === 0 && services.every(isKept);
}
