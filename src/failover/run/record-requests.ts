/**
 * Carries a driver's request for the next replication record to the engine, and the answer back. A
 * driver makes this request during a switchover, when it has promoted its replica
 * (engine/replication/switchover.ts).
 */

import type {ReplicationRecord} from '../../replica/record.ts';
import type {Timers} from '../../base/common/work.ts';
import type {ActionPlan, PlanId, RequestRecord} from '../types.ts';

/**
 * How long a driver waits for the record, in ms. The answer needs one disk write and one round trip
 * to the former primary.
 */
const answerMsMax = 1_000;

export class RecordRequests {
  readonly #timers: Timers;
  readonly #send: ((plan: ActionPlan) => void) | undefined;
  readonly #waiting = new Map<PlanId, (record: ReplicationRecord | null) => void>();

  /** `send` passes a request to the engine. */
  constructor(timers: Timers, send: ((plan: ActionPlan) => void) | undefined) {
    this.#timers = timers;
    this.#send = send;
  }

  /** Returns the function with which a driver of this start makes its request. */
  of(plan: ActionPlan): RequestRecord {
    return (done) => {
      const cancel = this.#timers.later(answerMsMax, () => this.answer(plan.id, null));
      this.#waiting.set(plan.id, (record) => {
        cancel();
        done(record);
      });
      this.#send?.(plan);
    };
  }

  /** Ends the driver's wait. An answer for which no driver waits any more is ignored. */
  answer(plan: PlanId, record: ReplicationRecord | null): void {
    const done = this.#waiting.get(plan);
    this.#waiting.delete(plan);
    done?.(record);
  }
}
