/**
 * Resolves a split brain, in which a service runs on two nodes (docs/reference/rules.md, D20). Each
 * start of a service has an epoch, like a term in Raft, and the instance with the lower epoch is
 * stopped. A service of class `data` is frozen on both nodes instead, because the two replicas may
 * have diverged and only an operator can choose between them.
 *
 * An instance is *senior* if it ran first and has served clients throughout a partition. It then
 * raises its epoch in order to win (seniority.ts). `service.isSplitBrain` is true while a conflict
 * that has been reported lasts.
 *
 * The class `data` is for services whose data two instances would corrupt. The *rival* is the other
 * node's instance, and `service.hasOutbid` is true once this node has raised its epoch against it.
 */

import type {Cause} from '../../base/common/words.ts';
import {announceService} from '../../state/reports.ts';
import {cause, notice, persistChanged, record} from '../../state/emit.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {sendEvent} from './machine.ts';
import {isUnderFreeze} from './moved-by-hand.ts';
import {abortPlan} from './plans.ts';
import {dateOf, type Engine} from '../../state/state.ts';
import {remainingProbeWaitMs} from '../../ownership/fresh-probe.ts';
import {cedeOwnership, setFreeze, takeOwnership} from '../../ownership/epoch.ts';
import type {TurnEvidence} from '../../ownership/evidence.ts';
import {endAbsence, forgiveTakeover, isSenior, noteAbsence} from './seniority.ts';
import {findRival, outranks} from '../../ownership/rival.ts';

/**
 * Checks whether another node also runs the service, and resolves the conflict if so. Returns true
 * if this node gives way, by freezing or stopping its own instance.
 */
export function resolveConflict(
  engine: Engine,
  service: ServiceRuntime,
  reading: TurnEvidence,
): boolean {
  // Track whether clients may have lost access to this instance, which forfeits its seniority.
  noteAbsence(engine, service, reading);
  if (service.state !== 'STARTED' && service.state !== 'STARTING') return false;
  // After a freeze, the reported states may be outdated, because somebody may have moved the
  // service by hand. So wait a limited time for our own probe before deciding on a conflict. Do not
  // wait while an action is running here: no probe is possible then, and this node already knows
  // that the resources are active.
  const awaitsProbe = service.reprobe.owed !== null && service.plan === null;
  if (awaitsProbe && remainingProbeWaitMs(engine, service) > 0) return false;
  const rival = findRival(engine, service);
  if (rival === null) {
    service.isSplitBrain = service.hasOutbid = false;
    endAbsence(engine, service, reading);
    return yieldToRecord(engine, service);
  }
  const {peer, report} = rival;
  // During a freeze, an operator may be moving the service by hand. So if one of the two instances
  // was started by hand, leave both running until the freeze ends.
  const isByHand = service.isStartedByHand || !report.owner;
  if (isByHand && isUnderFreeze(engine, service)) return false;
  // A service of class `data` that runs on two nodes is frozen on both. The peer may have frozen
  // its instance already (FROZEN_START), so the test is "not STARTING" rather than "STARTED".
  if (
    service.config.serviceClass === 'data' &&
    service.state === 'STARTED' &&
    report.state !== 'STARTING'
  ) {
    freezeSplitBrain(engine, service, peer);
    return true;
  }
  // This instance would lose by its epoch. If it is senior, it takes a higher epoch instead.
  if (!outranks(engine, service, rival) && isSenior(engine, service, rival)) {
    takeOwnership(service);
    [service.hasOutbid, service.isSplitBrain] = [true, false];
    persistChanged(engine, service);
  }
  if (outranks(engine, service, rival)) {
    reportSplitBrainOnce(engine, service, peer);
    return false;
  }
  // This node loses, and stops its instance, unless its start is already being undone.
  if (service.plan?.aborted === true) return false;
  const why = cause(
    'higher-epoch',
    `the service is also ${report.state} on ${peer.name}, and that instance has priority. ` +
      'This node stops its own instance',
  );
  giveWay(engine, service, report.epoch, why);
  return true;
}

/**
 * Stops the local instance if the replication record shows that another node has taken the service
 * over, although no heartbeat says so. That happens after a pause in which this machine's clock
 * stood still, so that its lease still seems valid. Returns true if the instance is being stopped.
 */
function yieldToRecord(engine: Engine, service: ServiceRuntime): boolean {
  if (!service.replication.isSuperseded || isUnderFreeze(engine, service)) return false;
  const {writer, epoch} = service.replica.record!;
  const detail = `${writer} has taken the service over, so this node stops its own instance`;
  giveWay(engine, service, epoch, cause('higher-epoch', detail));
  return true;
}

/** Stops the local instance in favour of the one that was started under `epoch`. */
function giveWay(engine: Engine, service: ServiceRuntime, epoch: number, why: Cause): void {
  notice(engine, 'alarm', service, why);
  cedeOwnership(service, epoch);
  service.isSplitBrain = service.hasOutbid = false;
  // A takeover that is given back should not delay a later one through the damping of takeovers.
  forgiveTakeover(engine, service);
  announceService(engine, service);
  abortPlan(engine, service);
  sendEvent(engine, service, {type: 'stop', failed: false, cause: why});
}

/**
 * Returns when `resolveConflict` stops waiting for probe results, or Infinity if it is not waiting.
 * A timer is needed because the results may never arrive.
 */
export function conflictDueMs(engine: Engine, service: ServiceRuntime): number {
  const {state, reprobe} = service;
  // This node still has to probe (`owed`), or is waiting for the probes of the other nodes.
  const isAsking = reprobe.owed !== null || reprobe.request.isOpen;
  if (!isAsking || (state !== 'STARTED' && state !== 'STARTING')) return Infinity;
  const leftMs = remainingProbeWaitMs(engine, service);
  return leftMs > 0 ? engine.nowMs + leftMs : Infinity;
}

/** Raises the split-brain alarm on the node that keeps the service, once per conflict. */
function reportSplitBrainOnce(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): void {
  if (service.isSplitBrain) return;
  service.isSplitBrain = true;
  const why = cause(
    'dual-active',
    `the service also runs on ${peer.name}. This node keeps running the service. ` +
      `${peer.name} stops the service automatically, unless the service is frozen on ${peer.name}`,
  );
  record(engine, {
    kind: 'alarm',
    service: service.config.name,
    cause: why,
    data: {peer: peer.name, ...(service.hasOutbid === true && {keptAs: service.epoch})},
  });
  notice(engine, 'alarm', service, why);
  announceService(engine, service);
}

/** Freezes a service of class `data` that also runs on `peer`, and raises the alarm. */
function freezeSplitBrain(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): void {
  const why = cause(
    'dual-active',
    `the service runs both here and on ${peer.name}; it is now frozen on this node, ` +
      'and an operator must choose which node keeps it',
  );
  service.isSplitBrain = true;
  setFreeze(service, {
    by: 'understudy',
    why: `DUAL_ACTIVE with ${peer.name}`,
    since: dateOf(engine, engine.nowMs),
    untilMs: null,
    until: null,
  });
  notice(engine, 'alarm', service, why);
  sendEvent(engine, service, {type: 'freeze', cause: why});
  persistChanged(engine, service);
}
