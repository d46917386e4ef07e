/**
 * Computes what happens on the node that runs the service: when it must stop the service, when the
 * stop begins, and what ends the service if the stop fails. The engine uses the same functions.
 */

import {
  isBoundByLease,
  isLeasedByMajority,
  leasesOf,
  stopBudgetMs,
  stopReserveMs,
  feedsPerTimeout,
} from '../config/inequalities.ts';
import {leaseEnds, type LeaseEnds} from '../config/lease-ends.ts';
import {mainNodes} from '../config/sites.ts';
import type {Ground, Moment, Signs, Span} from './types.ts';

/**
 * `off`: the node has no power. `unattended`: its daemon has ended, but its services continue to
 * run. `asleep`: the whole node is suspended and continues later. `alive`: its daemon works.
 */
export type OwnerState = 'off' | 'unattended' | 'asleep' | 'alive';

export interface OwnerForecast {
  readonly moments: readonly Moment[];
  /** True if nothing on this node ends the service after the fault. */
  readonly runsOn: boolean;
  /** When this node begins to stop the service. Null if it does not stop it. */
  readonly stop: (Span & {readonly untilMs: number}) | null;
  /** How long before the end of the lease the node begins to stop the service, ms. */
  readonly reserveMs: number;
  /**
   * The longest time that the stop can take, in ms, if a slow stop could still be running when the
   * other node takes over. 0 if there is no such risk, because the stop always ends within
   * `reserveMs`, or because a watchdog resets the node before the takeover.
   */
  readonly overdueMs: number;
}

export function forecastOwner(ground: Ground, signs: Signs, state: OwnerState): OwnerForecast {
  const idle = {stop: null, reserveMs: 0, overdueMs: 0};
  switch (state) {
    case 'off':
      return {
        ...idle,
        runsOn: false,
        moments: [moment(ground, [0, 0], 'is off, so all its services are down')],
      };
    case 'unattended':
    case 'asleep':
      return {...idle, ...withoutDaemon(ground, state)};
    case 'alive':
      return forecastAlive(ground, signs);
  }
}

function moment(
  {owner}: Ground,
  [fromMs, untilMs]: readonly [number, number],
  text: string,
): Moment {
  const clip = (ms: number): number => Math.max(0, Math.round(ms));
  return {node: owner, fromMs: clip(fromMs), untilMs: clip(untilMs), text, reason: null};
}

/**
 * Returns the timeout of the watchdog on the node that runs the service. Null if there is no
 * watchdog, or if the service is not of class data, because the watchdog is then not armed.
 */
function watchdogOf({config, owner, service}: Ground): number | null {
  if (service.serviceClass !== 'data') return null;
  return config.watchdogs.get(owner)?.timeoutMs ?? null;
}

/**
 * The interval at which the daemon feeds the watchdog, as a fraction of the watchdog's timeout. The
 * daemon feeds it four times per timeout. So when the daemon dies, at least three quarters of the
 * timeout remain until the reset, or a little less if a stall has delayed the last feed.
 */
const feedShare = 1 / feedsPerTimeout;

function withoutDaemon(
  ground: Ground,
  state: 'unattended' | 'asleep',
): Pick<OwnerForecast, 'moments' | 'runsOn'> {
  const {config, service} = ground;
  const timeoutMs = watchdogOf(ground);
  const what = state === 'asleep' ? 'hangs' : `no daemon supervises ${service.name}`;
  const begin = moment(ground, [0, 0], what);
  if (timeoutMs !== null) {
    const fromMs = timeoutMs * (1 - feedShare) - config.timing.stallMs;
    const reset = moment(ground, [fromMs, timeoutMs], 'reset by its watchdog');
    return {moments: [begin, reset], runsOn: false};
  }
  return {moments: [begin], runsOn: true};
}

function forecastAlive(ground: Ground, signs: Signs): OwnerForecast {
  const {config, service, owner, weak} = ground;
  const isBound = isBoundByLease({
    serviceClass: service.serviceClass,
    nodeCount: mainNodes(service).length,
    leaseCount: leasesOf(config).length,
    mayAttest: config.watchdogs.has(owner) && !weak.has(owner),
    byMajority: isLeasedByMajority(config),
  });
  const rights = isBound ? rightsOf(ground, signs) : null;
  if (rights === null) {
    const why = !isBound
      ? `keeps running: ${service.name} does not need a lease`
      : signs.links
        ? 'keeps running: the other node confirms that it will not take over'
        : 'keeps running: it renews its lease';
    const moments = [moment(ground, [0, 0], why)];
    return {moments, runsOn: true, stop: null, reserveMs: 0, overdueMs: 0};
  }
  const reserveMs = stopReserveMs(service, leasesOf(config));
  const {beginMs, endMs} = rights;
  const budgetMs = stopBudgetMs(service);
  const timeoutMs = watchdogOf(ground);
  const moments = [
    moment(ground, beginMs, `stops ${service.name}: its lease is about to expire`),
    moment(ground, [beginMs[0], beginMs[1] + budgetMs], `${service.name} has stopped`),
    moment(ground, endMs, `its lease for ${service.name} expires`),
  ];
  if (timeoutMs !== null) {
    const text = 'is reset by its daemon or its watchdog, but only if the stop hangs';
    moments.push(moment(ground, [endMs[0], endMs[1] + 2 * timeoutMs], text));
  }
  const stop = {fromMs: moments[0]!.fromMs, untilMs: moments[0]!.untilMs!};
  const overdueMs = timeoutMs === null && budgetMs > reserveMs ? budgetMs : 0;
  return {moments, runsOn: false, stop, reserveMs, overdueMs};
}

/** Null if the node need not stop the service: it still renews a lease, or hears the other node. */
function rightsOf({config, service}: Ground, signs: Signs): LeaseEnds | null {
  const {arbiter, disks, links} = config;
  const isRenewed = (disks.length > 0 && signs.disk) || (arbiter !== null && signs.arbiter);
  return isRenewed || (signs.links && links.length > 0) ? null : leaseEnds(config, service);
}
