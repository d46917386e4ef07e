/**
 * Forecasts what becomes of a program that hangs: it runs, and answers neither its check nor its
 * stop command. The times are upper limits, from the timeouts, also for a busy machine. They assume
 * that the resources which do not hang stop within `stopAllowanceMs`.
 */

import {formatDuration} from '../../base/common/duration.ts';
import {actionMsMax, busyFactor, roundWaitMs} from '../../base/common/ending.ts';
import type {ResourceId} from '../../base/common/ids.ts';
import {primaryRid} from '../../replica/roles.ts';
import type {Finding} from '../../config/findings/place.ts';
import {idleTexts, policyOf, type RepairPolicy} from '../../config/service/repair-policy.ts';
import {hasCheck} from '../../config/times/protection.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {followersOf, mayLiveUnseen, stopTriesMax} from '../../failover/plan.ts';

export interface HungProgram {
  readonly rid: ResourceId;
  readonly outcome: 'restart' | 'move' | 'never';
  /** From the hang until the new start begins, and until it has ended. Null for `never`. */
  readonly beginsMs: number | null;
  readonly untilMs: number | null;
  /** For `never`: what to write, or to remove. */
  readonly remedy: string | null;
}

/** The worst of the programs of a service, and each of them. */
export interface HungForecast extends HungProgram {
  readonly resources: readonly HungProgram[];
}

/** What is not known of the machine is taken to be there. */
export interface Holding {
  readonly hasCgroups: boolean;
}

/** For the stop of a resource that does not hang. */
const stopAllowanceMs = 5_000;
const answerRemedy = 'write check_send or check_expect';

/** Null for a service without a program. */
export function forecastHung(
  config: ClusterConfig,
  service: ServiceConfig,
  holding: Holding,
): HungForecast | null {
  const resources = programsOf(service).map((one): HungProgram => {
    // Clients wait for the primary, so its policy counts.
    const served = service.resources.find(({rid}) => rid === primaryRid(one.rid)) ?? one;
    const policy = policyOf(service, served);
    const remedy = remedyOf(one, policy);
    const {rid} = one;
    if (remedy !== null) return {rid, outcome: 'never', beginsMs: null, untilMs: null, remedy};
    const moves = policy.restarts === 0 || (policy.yields && service.nodes.length > 1);
    const others = moves
      ? service.resources.filter((other) => other !== one && !other.disabled && !other.neutral)
      : [...(served === one ? [] : [served]), ...followersOf(service, [served.rid])];
    // With one node the whole service stops, and is started there again.
    const isLone = service.nodes.length === 1;
    const againMs = isLone ? service.retry.retryDelayMs : 0;
    const handOverMs = moves ? 2 * config.timing.deadMs + againMs : 0;
    const beginsMs = Math.ceil(
      foundMs(service, one, policy) +
        endedMs(one, policy, holding) +
        sum(others.map(({stopMs}) => Math.min(stopMs, stopAllowanceMs))) +
        handOverMs,
    );
    const untilMs = beginsMs + sum([one, ...others].map(({startMs}) => startMs));
    return {rid, outcome: moves && !isLone ? 'move' : 'restart', beginsMs, untilMs, remedy};
  });
  const worstOf = (key: 'beginsMs' | 'untilMs'): HungProgram =>
    resources.reduce((worst, one) =>
      (one[key] ?? Infinity) > (worst[key] ?? Infinity) ? one : worst,
    );
  if (resources.length === 0) return null;
  return {...worstOf('beginsMs'), untilMs: worstOf('untilMs').untilMs, resources};
}

function programsOf({resources}: ServiceConfig): readonly ResourceConfig[] {
  return resources.filter(
    (one) => mayLiveUnseen(one) && !one.disabled && !one.neutral && one.part !== 'primary',
  );
}

function remedyOf(resource: ResourceConfig, policy: RepairPolicy): string | null {
  const {findsHangMs, asksManager} = traitsOf(resource);
  const {checkUrl, checkSend, checkExpect, ...own} = resource;
  const isAsked = hasCheck(own) && asksManager !== true;
  if (!isAsked && checkUrl === undefined) return 'write check_url';
  // The kernel accepts connections for a server that hangs.
  const onlyConnects = /^tcp:/i.test(checkUrl ?? '') && !checkSend && !checkExpect;
  if (!isAsked && onlyConnects) return answerRemedy;
  if (policy.intervalMs === 0) return 'write check_interval';
  if (!policy.timeoutFails && findsHangMs === undefined) return 'remove timeout_fails = no';
  if (policy.restarts > 0) return null;
  if (policy.idleBy === 'on_fail') return `remove ${idleTexts.on_fail}`;
  if (policy.idleBy !== null)
    return `write restart = 1, or change this: ${idleTexts[policy.idleBy]}`;
  return policy.actions[0] === 'freezestop' ? 'remove monitor_action = freezestop' : null;
}

/** A round may wait for each other check, and a probe of all resources may come in between. */
function foundMs(service: ServiceConfig, resource: ResourceConfig, policy: RepairPolicy): number {
  const {probeMs} = resource;
  const againMs = policy.timeoutFails ? actionMsMax(busyFactor * probeMs) : 0;
  const checkMs = actionMsMax(probeMs) + againMs + roundWaitMs;
  const cycleMs = policy.intervalMs + checkMs;
  const silentMs = policy.timeoutFails ? 0 : traitsOf(resource).findsHangMs! + cycleMs;
  const betweenMs = programsOf(service).length > 1 ? checkMs : 0;
  return silentMs + policy.timeouts * cycleMs + betweenMs;
}

function endedMs(resource: ResourceConfig, policy: RepairPolicy, {hasCgroups}: Holding): number {
  const traits = traitsOf(resource);
  const {tracked, guardReach, namesProcesses} = traits;
  const isFound = hasCgroups || guardReach === 'always' || namesProcesses === true;
  const isKnown = (tracked !== undefined && isFound) || guardReach === 'always';
  const isHeld = isKnown && !resource.encap && !resource.leftovers && !traits.clientOf?.(resource);
  const lookMs = actionMsMax(resource.probeMs);
  if (!isHeld || (!policy.timeoutFails && traits.findsHangMs === undefined))
    return lookMs + stopTriesMax * (actionMsMax(resource.stopMs) + lookMs);
  // The kill, and the stop that cleans up.
  return stopAllowanceMs;
}

const sum = (times: readonly number[]): number => times.reduce((all, one) => all + one, 0);

export function hungText({outcome, beginsMs, untilMs, remedy}: HungProgram): string {
  if (beginsMs === null || untilMs === null) return `never replaced: ${remedy}`;
  const [begins, ends] = [beginsMs, untilMs].map((ms) =>
    formatDuration(Math.ceil(ms / 1_000) * 1_000),
  );
  const what = outcome === 'move' ? 'the service moves' : 'restarted';
  return `${what} within ${begins}, and runs again within ${ends}`;
}

/** Notes for the services whose checks only connect, unless `timeout_fails` accepts that. */
export function hungFindings({services}: ClusterConfig): readonly Finding[] {
  return services.flatMap((service) => {
    const open = programsOf(service).filter(
      (one) =>
        remedyOf(one, policyOf(service, one)) === answerRemedy &&
        (one.repair?.timeoutFails ?? service.repair?.timeoutFails) === undefined,
    );
    if (open.length === 0) return [];
    const rids = open.map(({rid}) => rid).join(', ');
    return {
      ...service.place,
      severity: 'note',
      code: 'HA_CONF_HANG_UNSEEN',
      message: `if ${rids} of ${service.name} hangs, it is never replaced`,
      hint: 'A server that hangs still accepts connections. Write check_send or check_expect.',
    };
  });
}
