/**
 * Says until when the HTTP port may report each service as healthy if the daemon says no more.
 * Each of these times ends before another node may start the service.
 */

import type {ClusterConfig} from '../config/types.ts';
import type {Serving} from '../base/common/serving.ts';
import {deadlineOf, type BothLeases} from '../ownership/deadline.ts';
import {NodeLease} from '../ownership/node-lease.ts';
import {willSuspend} from './proof/guard.ts';
import {runnerOf} from './service/orders.ts';
import {ordersAbout} from '../state/order-record.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {keepingMsMax} from './turn/peer-memory.ts';
import {hasStalled} from './turn/stall.ts';

/** No node counts this one as silent sooner than this after its last heartbeat. */
export function shortestDeadMs({timing, links}: ClusterConfig): number {
  return Math.min(timing.deadMs, ...links.map(({deadMs}) => deadMs));
}

/** The end of `ha daemon stop --keep`. Null unless this daemon leaves that way. */
export function keepEndMs({leaving, standing, node, keepMs}: Engine): number | null {
  if (leaving !== 'keeping') return null;
  const orders = ordersAbout(standing.record, null);
  const untilMs = orders.find((one) => one.kind === 'keep' && one.node === node)?.info.untilMs;
  return untilMs == null ? null : untilMs - Math.max(0, keepMs - keepingMsMax);
}

/**
 * `before` is the last result, also that of the previous daemon. A daemon that has just started or
 * has stalled only extends an entry that has not ended, because then no node can have taken over.
 */
export function servingNow(
  engine: Engine,
  before: readonly Serving[],
  nowMs: number,
): readonly Serving[] {
  const open = before.filter(({untilMs}) => untilMs > nowMs);
  const words = new Map(open.map(({service, word}) => [service, word]));
  const isStalled = hasStalled(engine, nowMs);
  const nodeLease = {presumed: new NodeLease(engine), proven: new NodeLease(engine, 'proven')};
  const {config, nextBeatMs} = engine;
  const unheldMs = keepEndMs(engine) ?? nextBeatMs - config.timing.beatMs + shortestDeadMs(config);
  return engine.services.flatMap((service) => {
    if (!seemsWell(engine, service)) return [];
    const {name} = service.config;
    const word = isStalled || service.state === 'UNKNOWN' ? words.get(name) : service.state;
    if (word === undefined) return [];
    const untilMs = guardActsMs(engine, service, nodeLease) ?? unheldMs;
    const {isShort, shortMs} = engine.ownLease;
    return [
      {service: name, word, untilMs, ...(isShort && willSuspend(engine, service) && {shortMs})},
    ];
  });
}

function seemsWell(engine: Engine, service: ServiceRuntime): boolean {
  const {state, probe, faults, config} = service;
  if (state === 'UNKNOWN') {
    if (probe?.state === 'unknown' || (service.interrupted ?? service.lease.suspension) !== null)
      return false;
    if (runnerOf(engine, service, ['STARTING', 'STARTED', 'FROZEN_START']) !== null) return false;
  } else if (state !== 'STARTED' && state !== 'FROZEN_START') return false;
  if (engine.guard.doomed.has(config.name) || engine.guard.spent.has(config.name)) return false;
  const isDown = probe?.partial === true || probe?.state === 'down';
  return !isDown && faults.every(({severity}) => severity !== 'critical');
}

/** When the guard begins to stop the service, or removes its addresses. Null if it does neither. */
function guardActsMs(
  engine: Engine,
  service: ServiceRuntime,
  nodeLease: BothLeases,
): number | null {
  const lastMs = engine.guard.deadlines.get(service.config.name);
  if (lastMs === undefined) return null;
  if (!nodeLease.presumed.bind(service) || willSuspend(engine, service)) return lastMs;
  return Math.min(lastMs, deadlineOf(engine, service, {nodeLease, lastMs}).stopMs);
}
