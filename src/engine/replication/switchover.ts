/**
 * Lets the new primary of a switchover confirm commits as soon as it has been promoted.
 *
 * The first replication record of a start lists the former primary as a synchronous standby, so the
 * service can return to that node if the promotion fails. But the former primary must restart as a
 * standby before it can acknowledge a commit, which takes longer than the promotion. The new
 * primary therefore drops it from the record, without waiting for the end of the start or a probe:
 * 1. The driver promotes the replica, and then requests the next record (`onRecordRequested`).
 * 2. This node publishes a record without the former primary. The first record becomes an earlier
 *    set, as whenever a standby is dropped (record.ts).
 * 3. Once no node can be promoted under the first record, the driver gets the new one, and its
 *    commits stop waiting.
 *
 * The former primary is not dropped before the promotion. If it were, and the target lost its
 * power, the former primary could not know that nothing had been written, and the service would
 * stay down.
 *
 * The driver waits only briefly for step 3. If the former primary has become unreachable, for
 * example, the start ends first, and a later probe passes the record to the driver.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import type {PlanId} from '../../failover/types.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {dropReplica} from './record.ts';

/** Notes that the driver has promoted the replica, and now waits for the next record. */
export function onRecordRequested(
  engine: Engine,
  input: {readonly plan: PlanId; readonly service: ServiceName},
): void {
  const service = engine.byName.get(input.service);
  const switchover = service?.replication.start?.switchover;
  if (service?.plan?.id === input.plan && switchover?.phase === 'promoting')
    switchover.phase = 'requested';
}

/** Takes steps 2 and 3 as far as possible. Call this whenever the service is evaluated. */
export function dropFormerPrimary(engine: Engine, service: ServiceRuntime): void {
  const {replication, replica, plan, state} = service;
  const switchover = replication.start?.switchover;
  if (switchover?.phase !== 'requested' || state !== 'STARTING' || plan?.aborted !== false) return;
  if (!dropReplica(engine, service, switchover.from)) return;
  switchover.phase = 'answered';
  const {name} = service.config;
  engine.out.push({type: 'give-record', plan: plan.id, service: name, record: replica.record!});
}
