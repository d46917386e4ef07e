/**
 * Runs the configured commands of a whole service, such as `pre_start` in `[DEFAULT]`, before and
 * after its actions. Commands with the same names in the section of a resource follow the same
 * rules. If a command can not be ended, the action fails, because the command may still use a
 * resource of the service.
 */

import type {StepOutcome, TriggerCall} from '../failover/types.ts';
import {resourceId} from '../kernel/ids.ts';
import type {DriverHost} from './call.ts';
import {isStuck, runSide, type Around} from './triggers.ts';

/** A placeholder resource id for the service's own commands, which belong to no resource. */
export const serviceRid = resourceId('service');

/** Runs the commands before or after a start or stop. Returns null if the action may continue. */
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
