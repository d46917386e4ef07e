/** The kill target of the programs that `call` has started for a resource. */

import type {ResourceConfig} from '../../config/types.ts';
import type {KillTarget} from '../../base/common/kill-target.ts';
import type {DriverHost} from './call.ts';
import type {ActContext} from './context.ts';

/** With `action`, only the programs of that action. */
export function callsKillTarget(
  host: DriverHost,
  {rid}: Pick<ResourceConfig, 'rid'>,
  {service}: ActContext,
  action?: 'start',
): KillTarget {
  const marks = [`HA_SERVICE=${service.name}`, `HA_RESOURCE=${rid}`, `HA_NODE=${host.node}`];
  const run = host.environment?.['HA_RUN'];
  if (run !== undefined) marks.push(`HA_RUN=${run}`);
  if (action !== undefined) marks.push(`HA_ACTION=${action}`);
  return {processes: [{marks, leader: null}], isWhole: true};
}

/**
 * For a resource that only acts when its service starts or stops. In between it has no process, so
 * nothing is frozen, and its start is not repeated. A transfer is ended by the kill target of its
 * `copy`.
 */
export function originKillTarget(
  host: DriverHost,
  copy: Pick<ResourceConfig, 'rid'>,
  context: ActContext,
): KillTarget {
  return {...callsKillTarget(host, copy, context), suspend: 'freeze'};
}
