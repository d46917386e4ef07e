/** Combines the takeover times of a configuration with what the running cluster forecasts. */

import type {NodeName} from '../../base/common/ids.ts';
import {timeline, type ServiceGrade, type Timeline} from '../../config/times/timeline.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {ServiceForecastView} from '../../state/view-services.ts';

/**
 * Returns the timeline for `ha check` and `ha timeline`. A service has the times that `ha status`
 * shows, provided that the daemon runs with this configuration. Otherwise the times are computed
 * from the configuration and from the measured speed of the fence devices.
 */
export function liveTimeline(
  config: ClusterConfig,
  weak: ReadonlySet<NodeName>,
  view: DaemonView | null,
): Timeline {
  const {callMs, isTimed = true} = view?.nodes.find(({fence}) => fence?.callMs)?.fence ?? {};
  const line = timeline(config, weak, callMs === undefined ? {} : {callMs, isTimed});
  if (view?.configDigest !== config.digest) return line;
  const forecasts = new Map(view.services.map(({name, forecast}) => [name, forecast]));
  const services = line.services.map((one) => withForecast(one, forecasts.get(one.service)));
  return {...line, services};
}

function withForecast(grade: ServiceGrade, forecast?: ServiceForecastView): ServiceGrade {
  if (forecast === undefined || grade.worstMs === null) return grade;
  const {by, source, usualMs, worstMs, dampedMs, startMs} = forecast;
  // The steps must add up to the worst case, which they do not if the successor lacks a device.
  const waits =
    Math.round(grade.worstMs) === Math.round(worstMs - dampedMs)
      ? grade.parts
      : [
          {
            what: `wait for fencing or lease expiry, as forecast by ${by}`,
            durationMs: worstMs - dampedMs,
          },
        ];
  const damping = dampedMs > 0 ? [{what: 'wait until damping ends', durationMs: dampedMs}] : [];
  return {...grade, source, usualMs, worstMs, startMs, parts: [...damping, ...waits]};
}
