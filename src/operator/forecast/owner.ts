/**
 * Computes what happens on the node that runs the service: when it must stop the service, when the
 * stop begins, and what ends the service if the stop fails. The engine uses the same functions.
 */

import {allowsShortLease, holdOf, type Hold} from '../../config/times/guard-hold.ts';
import {leasedResources} from '../../config/times/guard.ts';
import {
  feedsPerTimeout,
  isLeasedByMajority,
  leasesOf,
  stopBudgetMs,
  stopReserveMs,
  addressHoldMs,
} from '../../config/times/inequalities.ts';
import {leaseEnds, type LeaseEnds} from '../../config/times/lease-ends.ts';
import {lastSteps} from './guard-words.ts';
import type {Ground, Moment, Signs, Span} from './types.ts';
import {storesOf} from '../../lease/groups.ts';
import {guardStopMs} from '../../lease/margins.ts';

/**
 * `off`: the node has no power. `unattended`: its daemon is dead or hangs, and only the guard
 * acts. `asleep`: the whole node is suspended and continues later. `alive`: its daemon works.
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
   * `reserveMs`, or because the guard or a watchdog ends the service before the takeover.
   */
  readonly overdueMs: number;
}

const idle = {stop: null, reserveMs: 0, overdueMs: 0};

export function forecastOwner(ground: Ground, signs: Signs, state: OwnerState): OwnerForecast {
  switch (state) {
    case 'off':
      return {
        ...idle,
        runsOn: false,
        moments: [moment(ground, [0, 0], 'has stopped, so all its services are down')],
      };
    case 'unattended':
      return forecastUnattended(ground, signs);
    case 'asleep':
      return {...idle, ...withoutGuard(ground, 'hangs')};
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

function withoutGuard(ground: Ground, what: string): Pick<OwnerForecast, 'moments' | 'runsOn'> {
  const {config} = ground;
  const timeoutMs = watchdogOf(ground);
  const begin = moment(ground, [0, 0], what);
  if (timeoutMs !== null) {
    const fromMs = timeoutMs * (1 - feedShare) - config.timing.stallMs;
    const reset = moment(ground, [fromMs, timeoutMs], 'reset by its watchdog');
    return {moments: [begin, reset], runsOn: false};
  }
  return {moments: [begin], runsOn: true};
}

function forecastUnattended(ground: Ground, signs: Signs): OwnerForecast {
  const {config, service, owner, weak} = ground;
  const alone = withoutGuard(ground, `no daemon supervises ${service.name}`);
  const hold = holdOf(config, service, owner, weak);
  if (hold.way === 'free') return {...idle, ...alone};
  if (hold.way === 'addresses') return {...idle, ...unplugged(ground, alone.moments)};
  const ends = leaseEnds(config, service, staysShort(ground, signs));
  if (hold.suspends) {
    const suspension = suspending(ground, ends);
    return {...stopping(ground, hold, suspension), moments: [...alone.moments, suspension]};
  }
  const reserveMs = stopReserveMs(service, leasesOf(config));
  const stopMs = (at: 0 | 1): number =>
    guardStopMs({beginMs: ends.beginMs[at], endMs: ends.deadlineMs[at], reserveMs});
  const text = `its guard stops ${service.name}, unless a new daemon has renewed the lease`;
  const stop = moment(ground, [stopMs(0), stopMs(1)], text);
  const resetMs = watchdogOf(ground) ?? Infinity;
  const ofGuard = [stop, deadline(ground, hold, ends)].filter(({fromMs}) => fromMs < resetMs);
  return {...stopping(ground, hold, stop), moments: [...alone.moments, ...ofGuard]};
}

/** The guard removes the addresses of class `address`, and leaves the other resources alone. */
function unplugged(
  ground: Ground,
  before: readonly Moment[],
): Pick<OwnerForecast, 'moments' | 'runsOn'> {
  const {config, service} = ground;
  const areAddresses = leasedResources(service).map(({type}) => type.split('.')[0] === 'ip');
  if (!areAddresses.includes(true)) return {moments: before, runsOn: true};
  const holdMs = addressHoldMs(config, storesOf(config));
  const text = `its guard removes the addresses of ${service.name}`;
  const removed = moment(ground, [holdMs - config.timing.beatMs, holdMs], text);
  return {moments: [...before, removed], runsOn: areAddresses.includes(false)};
}

function deadline(ground: Ground, hold: Hold, {deadlineMs}: LeaseEnds): Moment {
  const text = `if the stop has not ended, its guard ${lastSteps(hold, ground.service)}`;
  return moment(ground, deadlineMs, text);
}

function suspending(ground: Ground, {deadlineMs}: LeaseEnds): Moment {
  const {name} = ground.service;
  return moment(
    ground,
    deadlineMs,
    `its guard suspends ${name}, or has ended what it cannot freeze`,
  );
}

function stopping(ground: Ground, {way}: Hold, stop: Moment): Omit<OwnerForecast, 'moments'> {
  const {config, service} = ground;
  const reserveMs = stopReserveMs(service, leasesOf(config));
  const budgetMs = stopBudgetMs(service);
  const mayOverrun = way === 'trusted' && watchdogOf(ground) === null && budgetMs > reserveMs;
  return {
    runsOn: false,
    stop: {fromMs: stop.fromMs, untilMs: stop.untilMs!},
    reserveMs,
    overdueMs: mayOverrun ? budgetMs : 0,
  };
}

function forecastAlive(ground: Ground, signs: Signs): OwnerForecast {
  const {config, service, owner, weak} = ground;
  const hold = holdOf(config, service, owner, weak);
  const isBound = hold.way !== 'free' && hold.way !== 'addresses';
  const rights = isBound ? rightsOf(ground, signs) : null;
  if (rights === null) {
    const why = !isBound
      ? `keeps running: ${service.name} does not need a lease`
      : signs.links
        ? 'keeps running: its heartbeats are answered, so no node takes over'
        : 'keeps running: it renews its lease';
    return {...idle, moments: [moment(ground, [0, 0], why)], runsOn: true};
  }
  const {beginMs, endMs} = rights;
  const expiry = moment(ground, endMs, `its lease for ${service.name} expires`);
  if (hold.suspends) {
    const suspension = suspending(ground, rights);
    return {...stopping(ground, hold, suspension), moments: [expiry, suspension]};
  }
  const timeoutMs = watchdogOf(ground);
  const stop = moment(ground, beginMs, `stops ${service.name}: its lease is about to expire`);
  const moments = [stop, expiry, deadline(ground, hold, rights)];
  if (timeoutMs !== null) {
    const text = 'is reset by its daemon or its watchdog, but only if the stop hangs';
    moments.push(moment(ground, [endMs[0], endMs[1] + 2 * timeoutMs], text));
  }
  return {...stopping(ground, hold, stop), moments};
}

/** Null if the node need not stop the service: it still renews a lease, or hears the other node. */
function rightsOf(ground: Ground, signs: Signs): LeaseEnds | null {
  const {config, service} = ground;
  const {witness, disks, links} = config;
  const isRenewed = (disks.length > 0 && signs.disk) || (witness !== null && signs.witness);
  if (isRenewed || (signs.links && links.length > 0)) return null;
  return leaseEnds(config, service, staysShort(ground, signs));
}

/** True if the node may have the short lease, and can not ask for the long one after the fault. */
export function staysShort({config, service, weak}: Ground, signs: Signs): boolean {
  const hasStore = signs.disk || signs.witness || signs.hasGuard === true;
  const asks = signs.links || (hasStore && !isLeasedByMajority(config));
  return !asks && allowsShortLease(config, service, weak);
}
