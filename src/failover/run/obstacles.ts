/**
 * Checks whether the obstacle that prevented an earlier start, for example a missing device, still
 * exists. Only the resources that refused that start (`refusedBy`) are checked, and nothing is
 * changed.
 */

import type {Trigger} from '../../config/resources/base.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {familyOf} from '../../kernel/families.ts';
import type {ResourceId} from '../../kernel/ids.ts';
import {all, type Work} from '../../kernel/work.ts';
import {guarded} from './act.ts';
import type {Execution} from './execution.ts';

export interface ObstacleQuestion {
  readonly service: ServiceConfig;
  readonly refusedBy: readonly ResourceId[];
  /**
   * True if another node runs the service. It is then normal that the service's addresses are in
   * use, so this does not count as an obstacle.
   */
  readonly isElsewhere: boolean;
}

type Ports = Pick<Execution, 'runtime' | 'driverFor'>;

/** Describes the obstacle. Null if none is found. */
export function* findObstacle(ports: Ports, question: ObstacleQuestion): Work<string | null> {
  const {runtime} = ports;
  const {service, refusedBy} = question;
  const asked = service.resources.filter(
    (one) => refusedBy.includes(one.rid) && !one.disabled && !mayStandOnOthers(service, one),
  );
  const found = yield* all(
    runtime,
    asked.map((one) => askOne(ports, one, question)),
  );
  return found.find((one) => one !== null) ?? null;
}

/**
 * True if the resource may depend on something that an earlier part of the start provides: another
 * resource, or the effect of a command such as `pre_start`. While the service is stopped, that
 * thing is missing, so a check of the resource could report a false obstacle.
 */
function mayStandOnOthers(
  {resources, triggers = []}: ServiceConfig,
  resource: ResourceConfig,
): boolean {
  const isBefore = ({action, moment}: Trigger): boolean =>
    action === 'start' && moment !== 'post' && moment !== 'blocking_post';
  if ([...triggers, ...resource.triggers].some(isBefore)) return true;
  const before = resources.slice(0, resources.indexOf(resource));
  return before.some(({type, disabled}) => !disabled && familyOf(type) !== 'ip');
}

function* askOne(
  {runtime, driverFor}: Ports,
  resource: ResourceConfig,
  {service, isElsewhere}: ObstacleQuestion,
): Work<string | null> {
  const {rid, probeMs: deadlineMs} = resource;
  const context = {service, epoch: 0, deadlineMs, log: () => undefined, isElsewhere};
  const ask = (signal: AbortSignal): Work<string | null> =>
    driverFor(resource).obstacle(resource, {...context, signal});
  // If the check throws or takes too long, report no obstacle (null). Only an attempt to start the
  // service can then show whether there is one.
  const obstacle = yield* guarded(runtime, {deadlineMs}, ask, () => null);
  return obstacle === null ? null : `${rid}: ${obstacle}`;
}
