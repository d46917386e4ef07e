/** All rules that are checked in a simulation. */

import type {Observer} from '../observer.ts';
import type {World} from '../world.ts';
import {hasTexts} from '../texts/texts.ts';
import {Alerts, stillOpen, unalerted} from './alerts.ts';
import {Authenticity} from './authentic.ts';
import {StallBarrier, shortPause, underWay} from './barrier.ts';
import {Bounds} from './bounds.ts';
import {ByHand} from './by-hand.ts';
import {ChildOrder, hastyStop} from './child-order.ts';
import {Circumstances} from './circumstances.ts';
import {Clients, unmoved} from './clients.ts';
import {Contact} from './contact.ts';
import {Downtime, unserved} from './downtime.ts';
import {outOfStep, watchDuties} from './duties.ts';
import {excuses} from './excuses.ts';
import {Failbacks, failingBack} from './failbacks.ts';
import {FenceFirst} from './fencing.ts';
import {FrozenSilence, frozenActs, frozenNodeStops, frozenTakeovers} from './frozen.ts';
import {
  Grants,
  heardLately,
  ownStarts,
  pastFailedStop,
  unknownEpoch,
  unproved,
  unrecorded,
  unstopped,
} from './grants.ts';
import {NeedlessEnd, completed, doubtfulLease} from './needless-end.ts';
import {History} from './history.ts';
import {LeaseMonotony, earlyStart} from './lease.ts';
import {Ledger} from './ledger.ts';
import {checkHoldDown, checkLiveness, unheard, untrue} from './liveness.ts';
import {Media} from './media.ts';
import {NeedlessFence, fenceExcuses, resetExcuses} from './needless-fence.ts';
import {holds} from './needs-operator.ts';
import {NumberKept, noPlace, uncounted} from './number-kept.ts';
import {OneOwner, checkNothingLeft} from './one-owner.ts';
import {Orders} from './orders.ts';
import {Outage, unjudged} from './outage.ts';
import {outageExcuses, staysDown} from './outage-excuses.ts';
import {Affinity, misplaced} from './affinity.ts';
import {checkRecovery} from './recovery.ts';
import {Restless, restarts} from './restless.ts';
import {RestoredStores} from './restored-stores.ts';
import {Restraint, undamped} from './restraint.ts';
import {Retries} from './retries.ts';
import {flexService, type Report, type Violation} from './rule.ts';
import type {RuleId} from './rule-id.ts';
import {BySite, unordered} from './by-site.ts';
import {SingleEffect, type Witnesses} from './single-effect.ts';
import {StopOrder} from './stop-order.ts';
import {unresolved} from './suspect.ts';
import {unchecked, watchStatus} from './true-status.ts';
import {unnoticedRestore} from './kept-writes.ts';
import {checksOfCopies, untraced, unwritten} from './writes.ts';

export {isSameDefect} from './rule.ts';
export type {Violation} from './rule.ts';
export type {RuleId} from './rule-id.ts';

/** All exceptions of each rule. The manual prints them from here. */
export const excusesOf: Readonly<Record<RuleId, readonly object[]>> = {
  S1: [...excuses, ...unresolved],
  S2: [...ownStarts, ...unrecorded, ...unproved, ...heardLately],
  S3: [...ownStarts, ...unknownEpoch],
  S4: [...shortPause, ...underWay],
  S5: earlyStart,
  S6: [...frozenActs, ...frozenNodeStops, ...frozenTakeovers],
  S7: [],
  S8: [],
  S9: [...ownStarts, ...unstopped],
  S10: [...ownStarts, ...pastFailedStop],
  S11: [],
  S12: [],
  S13: [],
  S14: unordered,
  S15: [],
  S16: [...fenceExcuses, ...resetExcuses],
  S17: [...doubtfulLease, ...completed],
  S18: [],
  S19: [...excuses, ...unresolved],
  S20: [...excuses, ...unresolved],
  S21: [...outOfStep, ...hastyStop],
  S22: [...excuses, ...unresolved],
  S23: [...untraced, unnoticedRestore],
  S24: [],
  S25: [unnoticedRestore],
  L1: holds,
  L2: [flexService],
  L3: undamped,
  L4: [...unheard, ...untrue, failingBack],
  L5: [],
  L6: [...outageExcuses, ...staysDown, ...unjudged],
  L8: restarts,
  L9: [],
  L10: [],
  L11: unmoved,
  L13: misplaced,
  L14: [],
  L15: [],
  L16: [...unalerted, ...stillOpen],
  L17: [...outOfStep, ...uncounted, ...noPlace],
  L18: outOfStep,
  L19: unwritten,
  L20: [],
  L21: [],
  L22: [],
  L23: unserved,
  L24: unchecked,
  L25: [],
  X1: [],
  X2: [],
  X3: [],
};

export interface Checks {
  /**
   * The rule checks, in calling order. The first six entries only collect data for the others.
   */
  readonly observers: readonly Observer[];
  readonly violations: readonly Violation[];
  /** Adds a violation that another observer has found. */
  readonly report: Report;
  /** Call this at the end of a run. The last `quietMs` must have been without faults. */
  checkEnd(quietMs: number): void;
}

export function createChecks(world: World, {hasAlerts = false} = {}): Checks {
  const violations: Violation[] = [];
  const report = (violation: Omit<Violation, 'atMs'>): void => {
    violations.push({...violation, atMs: world.clock.nowMs()});
  };
  if (world.replication !== null) {
    return {...checksOfCopies(world, world.replication, report), violations, report};
  }
  const ledger = new Ledger(world);
  const contact = new Contact(world);
  const byHand = new ByHand(ledger);
  const circumstances = new Circumstances(ledger);
  const orders = new Orders(ledger, report);
  if (hasTexts(world.shape)) {
    return {...checksOfEdits({ledger, byHand, circumstances}, orders, report), violations, report};
  }
  const failbacks = new Failbacks(report);
  const alerts = hasAlerts ? new Alerts(world, report) : null;
  const timed = [
    new Clients(ledger, contact, report),
    new NumberKept(ledger, contact),
    new ChildOrder(ledger, contact, report),
    new Affinity(ledger),
  ];
  const history = new History(world, contact);
  const restored = new RestoredStores(world, history);
  const downtime = new Downtime(ledger, contact, history);
  watchDuties(world, () => [downtime, ...timed].flatMap((one) => one.duties()), report);
  return {
    observers: [
      ledger,
      contact,
      byHand,
      circumstances,
      history,
      restored,
      new SingleEffect({ledger, byHand, circumstances}, report),
      watchStatus(ledger, circumstances, report),
      new Grants(ledger, report),
      new BySite(ledger, report),
      new LeaseMonotony(ledger, circumstances, report),
      new StallBarrier(ledger, report),
      new FrozenSilence(ledger, report),
      new FenceFirst(ledger, report),
      new NeedlessFence(ledger, report),
      new NeedlessEnd(ledger, contact, restored, report),
      new Media(world, report),
      new Outage(ledger, report),
      new StopOrder(ledger, report),
      new Authenticity(report),
      new Bounds(ledger, report),
      new Restraint(ledger, report),
      ...timed,
      failbacks,
      new Restless(world, report),
      new Retries(world, report),
      orders,
      ...(alerts === null ? [] : [alerts]),
    ],
    violations,
    report,
    checkEnd: (quietMs) => {
      orders.checkEnd(quietMs);
      checkLiveness(world, exceptFailbacks(world, failbacks, report));
      if (violations.length === 0) checkHoldDown(world, world.clock.nowMs() - quietMs, report);
      if (violations.length === 0 && quietMs > 0) checkRecovery(world, report);
      if (violations.length === 0) alerts?.checkEnd();
    },
  };
}

/** Returns a report that drops a violation of L4 while a failback is moving its service. */
function exceptFailbacks(world: World, failbacks: Failbacks, report: Report): Report {
  return (found) => {
    const nowMs = world.clock.nowMs();
    if (found.rule !== 'L4' || !failbacks.isMoving(found.service, nowMs)) report(found);
  };
}

/** The other rules take a service to be the same resources all the time. */
function checksOfEdits(witnesses: Witnesses, orders: Orders, report: Report) {
  const {ledger, byHand, circumstances} = witnesses;
  const {world} = ledger;
  return {
    observers: [
      ledger,
      byHand,
      circumstances,
      new OneOwner(witnesses, report),
      new StallBarrier(ledger, report),
      new FenceFirst(ledger, report),
      new Bounds(ledger, report),
      new Media(world, report),
      new Restless(world, report),
      orders,
    ],
    checkEnd(quietMs: number): void {
      const repairedMs = world.clock.nowMs() - quietMs;
      if (quietMs > 0) checkRecovery(world, report, () => world.followAdvice());
      orders.checkEnd(quietMs);
      checkLiveness(world, report);
      checkNothingLeft(world, report);
      checkHoldDown(world, repairedMs, report);
    },
  };
}
