/**
 * The one policy by which a resource is checked and repaired. Every key that has a say in that is
 * turned into it here, and nowhere else. A section's keys come before those of [DEFAULT].
 */

import {traitsOf} from '../../drivers/traits.ts';
import type {WrittenRepair} from '../section/repair-keys.ts';
import type {MonitorAction, ResourceConfig, RetryDelays, ServiceConfig} from '../types.ts';

export interface RepairPolicy {
  /** Between two checks while it runs. 0: none. */
  readonly intervalMs: number;
  /** Failed checks in a row that make a failure. */
  readonly failures: number;
  readonly timeoutFails: boolean;
  /** The number that replaces `failures` if the last of the checks has timed out. */
  readonly timeouts: number;
  /** Restarts in place, and the shortest time between two. */
  readonly restarts: number;
  readonly delayMs: number;
  /** What follows when no restart is left. A second action is for a stop that fails. */
  readonly actions: readonly [MonitorAction, ...MonitorAction[]];
  /** The key because of which that action is `none`. */
  readonly idleBy: 'on_fail' | 'optional' | 'monitor' | 'monitor_action' | null;
  /** Restarts are forgotten after this time without a failure. 0: never. */
  readonly forgetMs: number;
  /** True if it restarts with each resource that starts before it. */
  readonly follows: boolean;
  /** True if it is not restarted after a hang, where a standby is ready. A promotion is faster. */
  readonly yields: boolean;
}

export const idleTexts = {
  on_fail: 'on_fail = ignore',
  optional: 'optional = yes',
  monitor: 'only other resources have monitor = yes',
  monitor_action: 'monitor_action = none',
} as const;

type Service = Omit<ServiceConfig, 'digest'>;

/** A standby resource gets at least so many restarts. Its first start counts as one. */
const standbyRestartsMin = 2;
const standbyForgetMs = 60_000;
const ownCheckTimeouts = 3;

/** Without a resource, it is the policy of the service as a whole. */
export function policyOf(service: Service, resource?: ResourceConfig): RepairPolicy {
  const written = {...service.repair, ...resource?.repair};
  const {standby = false} = resource ?? {};
  const usualMs = isUntilCleared(service) ? 0 : service.retry.retryDelayMaxMs;
  const answer = answerOf(service, resource);
  const isUsual =
    resource?.restart === null && written.onFail === undefined && service.restarts <= 1;
  return {
    intervalMs: resource === undefined ? service.monitorMs : intervalOf(service, resource),
    ...limitsOf(written, resource),
    ...answer,
    yields: isUsual && resource.part !== undefined && answer.actions[0] === 'switch',
    delayMs: resource?.restartDelayMs ?? 0,
    forgetMs: written.failureTimeoutMs ?? (standby ? standbyForgetMs : usualMs),
    follows: written.restartAfter ?? false,
  };
}

/** The settings that determine when a failed start is retried. */
export type Pace = Pick<ServiceConfig, 'retry'>;

/** Returns true if the configuration says that an operator must clear each failure. */
export function isUntilCleared({retry}: Pace): boolean {
  return retry.startRetries === 'never';
}

/** Returns the delays for retrying anything but a failed start of the service. */
export function repairDelaysOf({repairDelays, retry}: Service): RetryDelays {
  return repairDelays ?? retry;
}

/**
 * Returns how many failed checks and timeouts count as a failure of the resource. A user's script
 * gets several timeouts by default, because it may occasionally be slow without being hung.
 */
function limitsOf(
  {checkFailures: failures = 1, timeoutFails}: WrittenRepair,
  resource: ResourceConfig | undefined,
): Pick<RepairPolicy, 'failures' | 'timeoutFails' | 'timeouts'> {
  const {
    lateFails = false,
    mayHide,
    asksManager,
  } = resource === undefined ? {} : traitsOf(resource);
  const isAtOnce = timeoutFails ?? (lateFails || resource?.checkUrl !== undefined);
  const isOwnCheck = timeoutFails === undefined && mayHide === true && asksManager !== true;
  const timeouts = isOwnCheck && !isAtOnce ? Math.max(failures, ownCheckTimeouts) : failures;
  return {failures, timeoutFails: isAtOnce || isOwnCheck, timeouts};
}

/** The part of the policy that each turn of the engine asks for. */
export function intervalOf(service: Service, {repair, tags}: ResourceConfig): number {
  if (tags.includes('nostatus')) return 0;
  return repair?.checkIntervalMs ?? service.repair?.checkIntervalMs ?? service.monitorMs;
}

function answerOf(
  service: Service,
  resource: ResourceConfig | undefined,
): Pick<RepairPolicy, 'restarts' | 'actions' | 'idleBy'> {
  const {optional = false, monitor = false, restart = null, standby = false} = resource ?? {};
  const own = resource?.repair?.onFail;
  const isSpared = own === undefined && !monitor && service.resources.some((one) => one.monitor);
  const onFail = own ?? inherited(service.repair, {restart, monitor, stays: optional || isSpared});
  if (onFail === 'ignore') return {restarts: 0, actions: ['none'], idleBy: 'on_fail'};
  const [action = 'switch', ...fallback] = service.monitorActions;
  if (onFail === 'move' && !optional) {
    const actions = [action === 'none' ? 'switch' : action, ...fallback] as const;
    return {restarts: 0, actions, idleBy: null};
  }
  const most = restart ?? (optional && own === undefined ? 0 : service.restarts);
  const restarts = standby ? Math.max(standbyRestartsMin, most) : most;
  if (optional) return {restarts, actions: ['none'], idleBy: 'optional'};
  if (isSpared) return {restarts, actions: ['none'], idleBy: 'monitor'};
  const idleBy = action === 'none' ? 'monitor_action' : null;
  return {restarts, actions: [action, ...fallback], idleBy};
}

/** `on_fail` of [DEFAULT] does not hold for a section whose older keys say otherwise. */
function inherited(
  {onFail = 'restart'}: WrittenRepair = {},
  older: {readonly restart: number | null; readonly monitor: boolean; readonly stays: boolean},
): NonNullable<WrittenRepair['onFail']> {
  const differs = (older.restart ?? 0) > 0 || (onFail === 'move' ? older.stays : older.monitor);
  return differs ? 'restart' : onFail;
}
