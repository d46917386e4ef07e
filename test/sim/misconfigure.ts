/** Plants a defect in an engine by changing what it believes about its services. */

import type {ServiceConfig} from '../../src/config/types.ts';
import type {Engine} from '../../src/engine/index.ts';

const changed = new WeakSet<ServiceConfig>();

/**
 * Overrides part of each service's configuration. A configuration is replaced only once, because
 * the engine instructs its guard anew for each new one, which would make the run very slow.
 */
export function misconfigure({services}: Engine, change: Partial<ServiceConfig>): void {
  for (const service of services) {
    if (changed.has(service.config)) continue;
    service.config = {...service.config, ...change};
    changed.add(service.config);
  }
}
