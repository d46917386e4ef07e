/** For how long the checks of a service have failed. The history dates an outage back by that. */

import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** For a record. A check that has timed out has failed since it began. */
export function failingOf(
  {nowMs}: Engine,
  {probe, faults, config}: ServiceRuntime,
): {readonly failingMs?: number} {
  const ages = (probe?.resources ?? []).map(({rid, state, code}) => {
    const resource = config.resources.find((one) => one.rid === rid);
    if (state === 'up' || resource?.optional !== false) return 0;
    const fault = faults.find((one) => one.rid === rid && one.kind !== 'impaired');
    return nowMs - (fault?.sinceMs ?? nowMs) + (code === 'timed-out' ? resource.probeMs : 0);
  });
  const failingMs = Math.round(Math.max(0, ...ages));
  return failingMs === 0 ? {} : {failingMs};
}
