/**
 * Checks whether the daemon may move a running service on its own initiative, for example for a
 * failback or because clients cannot reach this node.
 */

import {whyDependentBlocksStop} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {stopRefusal} from './stop-conditions.ts';

/**
 * Returns why the service must not be moved automatically to any other node, or null if nothing
 * forbids a move. Callers must also check `isBusy`.
 */
export function whyNoAutomaticMove(engine: Engine, service: ServiceRuntime): string | null {
  const {config, facts, leaving, storageFault, nowMs, stall} = engine;
  const {name, orchestrate} = service.config;
  if (config.takeover === 'manual')
    return `takeover = manual, so only an operator can move it: ha switch ${name}`;
  if (orchestrate !== 'ha')
    return `orchestrate = ${orchestrate}, so only an operator can move it: ha switch ${name}`;
  if (facts.frozen !== null) return 'this node is frozen';
  if (facts.clusterFrozen !== null) return 'the cluster is frozen';
  if (storageFault !== null) return storageFault;
  if (leaving !== 'no') return 'this daemon is shutting down';
  if (nowMs < stall.graceEndsMs) return 'this daemon has just resumed after a stall';
  if (service.freeze !== null) return `${name} is frozen`;
  if (service.stoppedByOperator.size > 0)
    return `an operator has stopped ${[...service.stoppedByOperator].join(', ')}`;
  // Finally, a dependent service or a `stop_requires` condition may forbid the stop.
  return (
    whyDependentBlocksStop(engine, service, {moves: true}) ??
    stopRefusal(service, false)?.text ??
    null
  );
}

/**
 * Returns true if a command, action or move is in progress, so that an automatic move must wait.
 */
export function isBusy({commandsInProgress, moves}: Engine, service: ServiceRuntime): boolean {
  const {plan, sidePlan, pendingStart, handTo, leftover, freezeAfterStart, isSplitBrain} = service;
  const hasOpenCommand = [...commandsInProgress.values()].some(
    (order) => order.service === service.config.name,
  );
  const isStartingOrStopping = plan !== null && !plan.repair;
  // `sidePlan` is an action on individual resources. The re-adding of an IP address does not count,
  // because it may wait indefinitely for an interface that stays down.
  const hasSideAction = sidePlan !== null && sidePlan.purpose !== 'address';
  // `pendingStart` is an operator's pending start, and `leftover` is an action of the previous
  // daemon.
  const isActive =
    isStartingOrStopping || hasSideAction || pendingStart.kind !== null || leftover !== null;
  // A freeze is pending, there is a split brain (`isSplitBrain`), or a switchover has begun
  // (`handTo`).
  const isChanging = freezeAfterStart !== null || isSplitBrain || handTo !== 0;
  // `moves` lists the unfinished switchovers of groups of services, whichever services they
  // concern.
  return hasOpenCommand || isActive || isChanging || moves.length > 0;
}
