/** What keeps a running service from a move that no operator has ordered. */

import {neededBy} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {stopRefusal} from './stop-conditions.ts';

/** Returns why the service must not move to any other node. Null if it may, unless it is busy. */
export function heldBy(engine: Engine, service: ServiceRuntime): string | null {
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
  if (service.held.size > 0) return `an operator has stopped ${[...service.held].join(', ')}`;
  return neededBy(engine, service, {moves: true}) ?? stopRefusal(service, false)?.text ?? null;
}

export function isBusy({orders, moves}: Engine, service: ServiceRuntime): boolean {
  const {plan, side, ordered, handTo, leftover, freezeAfterStart, dual} = service;
  const isAsked = [...orders.values()].some((order) => order.service === service.config.name);
  const isPlanned = plan !== null && !plan.repair;
  // An address may wait for an interface that stays down.
  const isBeside = side !== null && side.purpose !== 'address';
  const isActive = isPlanned || isBeside || ordered.kind !== null || leftover !== null;
  const isChanging = freezeAfterStart !== null || dual || handTo !== 0;
  return isAsked || isActive || isChanging || moves.length > 0;
}
