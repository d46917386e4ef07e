/** Tests the poolers for `ha check`. */

import type {Finding} from '../../../../config/findings/place.ts';
import type {ServiceConfig} from '../../../../config/types.ts';
import {inspect, targetsOf} from './actions.ts';
import {PoolerFault} from './console.ts';

/** Returns a warning for each pooler of the service that this node could not pause. */
export async function poolerFindings(service: ServiceConfig): Promise<readonly Finding[]> {
  const {signal} = new AbortController();
  const asked = service.resources
    .filter((one) => one.type === 'app.postgresql')
    .filter(({part, disabled}) => part === 'instance' && !disabled)
    .flatMap((resource) =>
      targetsOf(resource, service, signal).map(async (target): Promise<readonly Finding[]> => {
        const seen = await inspect(target);
        if (!(seen instanceof PoolerFault)) return [];
        const message = `${resource.rid}: ${seen.message}, so a switchover fails its clients`;
        return [
          {
            ...resource.place,
            severity: 'warning',
            code: 'HA_CONF_POOLER',
            message,
            hint: seen.hint,
          },
        ];
      }),
    );
  return (await Promise.all(asked)).flat();
}
