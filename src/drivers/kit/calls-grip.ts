/** The guard's grip on the programs that `call` has started for a resource. */

import type {ResourceConfig} from '../../config/types.ts';
import type {DriverContext} from '../../failover/types.ts';
import type {Grip} from '../../base/common/grip.ts';
import type {DriverHost} from './call.ts';

/** With `action`, only the programs of that action. */
export function callsGrip(
  host: DriverHost,
  {rid}: Pick<ResourceConfig, 'rid'>,
  {service}: DriverContext,
  action?: 'start',
): Grip {
  const marks = [`HA_SERVICE=${service.name}`, `HA_RESOURCE=${rid}`, `HA_NODE=${host.node}`];
  const run = host.environment?.['HA_RUN'];
  if (run !== undefined) marks.push(`HA_RUN=${run}`);
  if (action !== undefined) marks.push(`HA_ACTION=${action}`);
  return {processes: [{marks, leader: null}], isWhole: true};
}

/**
 * For a resource that only acts when its service starts or stops. In between it has no process, so
 * nothing is frozen, and its start is not repeated. A transfer is ended by the grip on its `copy`.
 */
export function originGrip(
  host: DriverHost,
  copy: Pick<ResourceConfig, 'rid'>,
  context: DriverContext,
): Grip {
  return {...callsGrip(host, copy, context), suspend: 'freeze'};
}
