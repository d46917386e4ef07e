/** Compares the result of a drill with the forecast, for each service. */

import {formatDuration} from '../../base/common/duration.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {Rehearsal, ServiceOutcome} from '../sim/rehearsal.ts';
import type {Tallied} from '../sim/tally.ts';
import {plural} from '../../base/common/plural.ts';

export interface Judged {
  readonly service: ServiceName;
  readonly asForecast: boolean;
  /** What happened to the service, in one line. */
  readonly text: string;
}

/**
 * Compares what happened to each service with the forecast. Times are shown, but do not change the
 * result, because they vary with the load of the nodes.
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
      // A clone promises a number of instances, on whichever nodes.
      const isSame =
        one.flex === undefined
          ? String(one.after) === String(wanted.after)
          : one.after.length === wanted.after.length;
      const asForecast = isSame && (one.twiceMs === 0 || wanted.twiceMs > 0);
      const text = `${service}: ${fateOf(one)}; forecast: ${expectedFateOf(wanted)}`;
      return {service, asForecast, text};
    });
}

/**
 * Returns what is expected to happen to a service. If the cluster has forecast the time of the
 * takeover, the simulated downtime is omitted, because it does not rest on measurements.
 */
export function expectedFateOf(one: Tallied): string {
  return fateOf(one.movedMs === undefined ? one : {...one, downMs: 0});
}

/** Returns what happened to a service, such as `node1 -> node2, down for 12s`. */
export function fateOf({before, after, downMs, movedMs, twiceMs, flex}: Tallied): string {
  if (before.length === 0 && after.length === 0) return 'not running on any node';
  const from = before.join(' and ') || 'nowhere';
  const to = after.join(' and ') || 'nowhere';
  const where = from === to ? `stays on ${to}` : `${from} -> ${to}`;
  const down = downMs > 0 ? `, down for ${formatDuration(Math.round(downMs))}` : '';
  const many = flex === undefined ? 'on two nodes' : 'above flex_max';
  const count = flex === undefined ? '' : `, ${after.length} of ${plural(flex.target, 'instance')}`;
  const twice = twiceMs > 0 ? `, ${many} for ${formatDuration(Math.round(twiceMs))}` : '';
  const moved =
    movedMs === undefined ? '' : ` after ${formatDuration(Math.round(movedMs / 100) * 100)}`;
  return `${where}${moved}${count}${down}${twice}`;
}

/**
 * True if the forecast is good: no rule of docs/internals/safety-evidence.md is broken, no service
 * runs on two nodes, and every service that ran before the fault runs on exactly one node
 * afterwards. A clone must stay between its minimum and its maximum.
 */
export function isWell({services, broken}: Rehearsal): boolean {
  const isKept = ({before, after, twiceMs, flex}: ServiceOutcome): boolean => {
    const {min = 1, max = 1} = flex ?? {};
    const least = Math.min(before.length, Math.max(1, min));
    return twiceMs === 0 && after.length >= least && after.length <= max;
  };
  return broken.length === 0 && services.every(isKept);
}
