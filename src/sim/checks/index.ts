/** All rules that are checked in a simulation. */

import type {Observer} from '../observer.ts';
import type {World} from '../world.ts';
import {Alerts} from './alerts.ts';
import {Authenticity} from './authentic.ts';
import {StallBarrier} from './barrier.ts';
import {Bounds} from './bounds.ts';
import {ByHand} from './by-hand.ts';
import {ChildOrder} from './child-order.ts';
import {Circumstances} from './circumstances.ts';
import {Clients} from './clients.ts';
import {Contact} from './contact.ts';
import {Failbacks} from './failbacks.ts';
import {FenceFirst} from './fencing.ts';
import {FrozenSilence} from './frozen.ts';
import {Grants} from './grants.ts';
import {NeedlessEnd} from './needless-end.ts';
import {Idle} from './idle.ts';
import {LeaseMonotony} from './lease.ts';
import {Ledger} from './ledger.ts';
import {checkLiveness} from './liveness.ts';
import {NeedlessFence} from './needless-fence.ts';
import {NumberKept} from './number-kept.ts';
import {Orders} from './orders.ts';
import {Outage} from './outage.ts';
import {Overdue} from './overdue.ts';
import {checkRecovery} from './recovery.ts';
import {Restless} from './restless.ts';
import {Restraint} from './restraint.ts';
import {Retries} from './retries.ts';
import type {Violation} from './rule.ts';
import {BySite} from './by-site.ts';
import {SingleEffect} from './single-effect.ts';
import {StopOrder} from './stop-order.ts';

export {isSameDefect} from './rule.ts';
export type {RuleId, Violation} from './rule.ts';

export interface Checks {
  /**
   * The rule checks, in calling order. The first four entries only collect data for the others.
   */
  readonly observers: readonly Observer[];
  readonly violations: readonly Violation[];
  /** Call this at the end of a run. The last `quietMs` must have been without faults. */
  checkEnd(quietMs: number): void;
}

export function createChecks(world: World, {hasAlerts = false} = {}): Checks {
  const violations: Violation[] = [];
  const report = (violation: Omit<Violation, 'atMs'>): void => {
    violations.push({...violation, atMs: world.clock.nowMs()});
  };
  const ledger = new Ledger(world);
  const contact = new Contact(world);
  const byHand = new ByHand(ledger);
  const circumstances = new Circumstances(ledger);
  const orders = new Orders(ledger, report);
  const failbacks = new Failbacks(report);
  const alerts = hasAlerts ? new Alerts(world, report) : null;
  return {
    observers: [
      ledger,
      contact,
      byHand,
      circumstances,
      new SingleEffect({ledger, byHand, circumstances}, report),
      new Grants(ledger, report),
      new BySite(ledger, report),
      new LeaseMonotony(ledger, circumstances, report),
      new StallBarrier(ledger, report),
      new FrozenSilence(ledger, report),
      new FenceFirst(ledger, report),
      new NeedlessFence(ledger, report),
      new NeedlessEnd(ledger, contact, report),
      new Outage(ledger, report),
      new StopOrder(ledger, report),
      new Overdue(ledger, report),
      new Authenticity(report),
      new Bounds(ledger, report),
      new Restraint(ledger, report),
      new Idle(ledger, contact, report),
      new Clients(ledger, contact, report),
      new NumberKept(ledger, contact, report),
      new ChildOrder(ledger, contact, report),
      failbacks,
      new Restless(world, report),
      new Retries(world, report),
      orders,
      ...(alerts === null ? [] : [alerts]),
    ],
    violations,
    checkEnd: (quietMs) => {
      orders.checkEnd(quietMs);
      // A failback may be due at any time, also in the last seconds of a run.
      checkLiveness(world, (found) => {
        if (!failbacks.isMoving(found.service, world.clock.nowMs())) report(found);
      });
      if (violations.length === 0 && quietMs > 0) checkRecovery(world, report);
      if (violations.length === 0) alerts?.checkEnd();
    },
  };
}
