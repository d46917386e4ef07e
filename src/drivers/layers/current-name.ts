/**
 * A renamed service keeps its old name on this host while it runs. Its copies do not: they are
 * arranged with the other nodes, which know only the new name.
 */

import type {ResourceConfig} from '../../config/types.ts';
import type {Driver, DriverContext} from '../../failover/types.ts';
import {traitsOf} from '../traits.ts';

export function withCurrentName(driver: Driver, {type}: ResourceConfig): Driver {
  if (traitsOf({type}).isCopy !== true) return driver;
  return {
    ...driver,
    probe: (resource, context) => driver.probe(resource, current(context)),
    start: (resource, context) => driver.start(resource, current(context)),
    stop: (resource, context) => driver.stop(resource, current(context)),
    ready: (resource, context) => driver.ready(resource, current(context)),
  };
}

function current<Context extends Pick<DriverContext, 'service'>>(context: Context): Context {
  const service = context.service.current;
  return service === undefined ? context : {...context, service};
}
