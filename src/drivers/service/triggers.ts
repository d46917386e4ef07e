/**
 * Runs the triggers of a whole service: commands such as `pre_start` in `[DEFAULT]`, which run
 * before or after an action. They follow the same rules as the triggers of a single resource. If a
 * trigger can not be killed, the action fails, because the trigger may still be using a resource.
 */

import type {TriggerCall} from '../../failover/types.ts';
import {resourceId} from '../../base/common/ids.ts';
import type {DriverHost, StepOutcome} from '../kit.ts';
import {isStuck, runSide, type Around} from '../kit/triggers.ts';

/** A placeholder resource id for the service's own commands, which belong to no resource. */
export const serviceRid = resourceId('service');

/**
 * Returns a function that runs the service's triggers before or after a start or stop. That
 * function returns null if the start or stop can continue.
 */
export function serviceTriggers(
  host: DriverHost,
): (order: TriggerCall) => Promise<StepOutcome | null> {
  return ({action, side, context}) =>
    runSide(aroundService({host, action, context}), side, isStuck);
}

/** Returns `order` with the service's own triggers and the placeholder resource id `serviceRid`. */
export function aroundService<Order extends Pick<Around, 'context'>>(
  order: Order,
): Order & Pick<Around, 'rid' | 'triggers'> {
  return {...order, rid: serviceRid, triggers: order.context.service.triggers ?? []};
}
