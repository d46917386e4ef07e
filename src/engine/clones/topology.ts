/**
 * Prevents a configuration change from turning a clone into a failover service while the clone may
 * still run on more than one node. A *clone* (`flex`) is a service that runs on several nodes at
 * once, whereas a failover service must run on only one.
 */

import type {ClusterConfig} from '../../config/types.ts';
import {isDown} from '../../state/reports.ts';
import {instanceOn} from '../../state/instances.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Returns an error and a hint if the new configuration removes `flex` from a clone that may run on
 * several nodes. Otherwise returns null.
 */
export function topologyBarrier(
  engine: Engine,
  {services}: ClusterConfig,
): readonly [string, string] | null {
  for (const {name, flex} of services) {
    const clone = engine.byName.get(name);
    if (flex !== undefined || clone?.config.flex === undefined) continue;
    const nodes = clone.config.nodes.filter((node) => !isDown(instanceOn(engine, clone, node)));
    if (nodes.length < 2) continue;
    return [
      `${name} would become a failover service, but may still run on ${nodes.join(', ')}`,
      `First set flex_min and flex_target to 1, or run: ha stop ${name}`,
    ];
  }
  return null;
}
