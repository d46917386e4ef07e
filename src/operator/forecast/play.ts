/**
 * Simulates each fault for one service, for `ha timeline` and `ha check`. The simulation uses the
 * service's first two nodes: one runs the service, and the other is the candidate for a takeover.
 * The computed times assume that no stall is longer than configured, that every disk access ends
 * within its time limit (`io`), and that the cluster was healthy before the fault.
 */

import {holdOf} from '../../config/times/guard-hold.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {hangTime} from '../../config/times/hang-time.ts';
import type {Takeover} from '../../config/times/takeover.ts';
import {mainNodes} from '../../config/times/sites.ts';
import {formatDuration as time} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {classNeeds} from '../../base/common/proof.ts';
import {reasons} from '../../base/common/reasons.ts';
import {fenceMsMax} from '../../config/times/fence-time.ts';
import {forecastContender, type ContenderForecast} from './contender.ts';
import {ownerFires} from './fencing.ts';
import {faultSpecs, type FaultSpec} from './faults.ts';
import {forecastOwner, type OwnerForecast} from './owner.ts';
import type {FaultForecast, Ground, Moment, Outcome, ServiceForecast, Span} from './types.ts';
import {hasRoles} from '../../replica/roles.ts';
import {stopBudgetMs} from '../../config/times/inequalities.ts';
import {interfaceLookMs} from '../../base/common/reach.ts';

export function forecastService(
  config: ClusterConfig,
  service: ServiceConfig,
  weak: ReadonlySet<NodeName>,
): ServiceForecast {
  // The fault hits a node whose guard is known to fall short, if there is one.
  const isWorse = (node: NodeName): boolean =>
    holdOf(config, service, node, weak).way === 'unguarded';
  const nodes = mainNodes(service);
  const owner = nodes.find(isWorse) ?? nodes[0];
  const contender = nodes.find((node) => node !== owner) ?? null;
  const faults =
    contender === null ? [] : forecastFaults({config, service, owner: owner!, contender, weak});
  const byOrder = service.drpnodes.length === 0 ? {} : {byOrder: service.drpnodes};
  return {service: service.name, owner: owner!, contender, ...byOrder, ...notesOf(service), faults};
}

/** Adds the usual time to the faults in which the node has died. */
export function withUsual(forecast: ServiceForecast, takeover: Takeover): ServiceForecast {
  const usual: Partial<Record<string, number | undefined>> = {
    'power-loss': takeover.usualOffMs,
    'panic': takeover.usualMs,
  };
  const faults = forecast.faults.map((one) => {
    const usualMs = one.start === null ? undefined : usual[one.fault];
    return usualMs === undefined ? one : {...one, usualMs};
  });
  return {...forecast, faults};
}

function notesOf(service: ServiceConfig): Pick<ServiceForecast, 'notes'> {
  const roles =
    'Each row is about the primary. A start promotes the standby, and waits while that is not ' +
    'fit for it. A stop demotes the primary.';
  return hasRoles(service) ? {notes: [roles]} : {};
}

/**
 * Returns the forecasts in the order of `faultSpecs`. The loss of the clients' network comes last.
 */
export function forecastFaults(ground: Ground): readonly FaultForecast[] {
  return [...faultSpecs.map((spec) => play(ground, spec)), forecastClients(ground)];
}

function play(ground: Ground, spec: FaultSpec): FaultForecast {
  const {id: fault} = spec;
  const title = spec.title(ground.owner, ground.config);
  const absent = spec.absent(ground.config);
  if (absent !== null) {
    const nothing = {start: null, proof: null, moments: [], condition: null};
    return {fault, title, outcome: 'absent', summary: `${absent}.`, ...nothing};
  }
  if (ownerFires(ground, spec)) return contenderIsOff(ground, {fault, title});
  const contender = forecastContender(ground, spec.signs);
  const owner = ownerOf(ground, spec, contender);
  const outcome = outcomeOf(owner, contender);
  const {start, longStart} = contender;
  const moments = [...owner.moments, ...contender.moments];
  if (longStart !== null) {
    const text = `records the decision, then starts ${ground.service.name}`;
    moments.push({...longStart, node: ground.contender, text, reason: null});
  }
  moments.sort((left, right) => left.fromMs - right.fromMs);
  const condition = conditionOf(ground, {spec, owner, outcome});
  const summary =
    summaryOf(ground, {spec, owner, contender, outcome, condition}) +
    (spec.owner === 'unattended' && owner.stop !== null
      ? ` ${restartText(ground, owner.stop)}`
      : '');
  const proof = start === null ? null : contender.verdict.proof;
  return {fault, title, outcome, condition, summary, start, proof, moments};
}

/**
 * Forecasts what happens on the active node. If the takeover node fences the active node, the
 * forecast ends with the power-off. Events that would have come after the power-off are left out.
 */
function ownerOf(ground: Ground, spec: FaultSpec, contender: ContenderForecast): OwnerForecast {
  const owner = forecastOwner(ground, spec.signs, spec.owner);
  if (contender.verdict.cause.reason !== 'fenced' || spec.owner === 'off') return owner;
  const off = contender.moments.at(-1)!;
  const text = 'powered off, with all its services';
  const moments = owner.moments.filter(({fromMs}) => fromMs < (off.untilMs ?? Infinity));
  return {
    ...owner,
    runsOn: false,
    overdueMs: 0,
    stop: null,
    moments: [...moments, {...off, node: ground.owner, text, reason: null}],
  };
}

/**
 * The forecast if the node that runs the service fences the other node first. The other node is
 * then off, and decides nothing.
 */
function contenderIsOff(
  {config, owner, contender}: Ground,
  named: Pick<FaultForecast, 'fault' | 'title'>,
): FaultForecast {
  const firstMs = Math.min(...config.links.map(({deadMs}) => deadMs)) - config.timing.beatMs;
  const lastMs = Math.max(...config.links.map(({deadMs}) => deadMs)) + config.timing.delayMs;
  const span = {fromMs: firstMs, untilMs: lastMs + fenceMsMax(config, contender)};
  const text =
    `is powered off by ${owner}, which fences first because it runs more services ` +
    `than ${contender}`;
  return {
    ...named,
    outcome: 'stays',
    condition: null,
    summary: `It stays on ${owner}, which powers ${contender} off.`,
    start: null,
    proof: null,
    moments: [{...span, node: contender, text, reason: 'fencing'}],
  };
}

function outcomeOf({runsOn, overdueMs}: OwnerForecast, {start}: ContenderForecast): Outcome {
  if (start === null) return runsOn ? 'stays' : 'down';
  return runsOn || overdueMs > 0 ? 'split' : 'moves';
}

interface Played {
  readonly spec: FaultSpec;
  readonly owner: OwnerForecast;
  readonly contender: ContenderForecast;
  readonly outcome: Outcome;
  readonly condition: string | null;
}

function summaryOf(ground: Ground, played: Played): string {
  const {owner, contender, service} = ground;
  const {start, verdict} = played.contender;
  switch (played.outcome) {
    case 'moves':
      return (
        `It starts on ${contender} ${spanText(start!)}.` +
        (played.condition === null ? '' : ` It runs twice only if ${played.condition}.`)
      );
    case 'stays':
      return staysText(ground, played);
    case 'down':
      return (
        `It stays down: ${whyDown(service, verdict.cause)}. ` +
        `Once ${owner} is powered off, run on ${contender}: ` +
        `ha confirm-dead ${owner} --i-have-checked`
      );
    case 'split':
      return (
        `It starts on ${contender} ${spanText(start!)} and ${splitText(ground, played)}. ` +
        (isLax(service)
          ? `Class ${service.serviceClass} allows it to run on two nodes.`
          : closedBy(played))
      );
    case 'fewer':
    case 'absent':
      return '';
  }
}

function whyDown(
  {serviceClass}: ServiceConfig,
  {reason, detail}: ContenderForecast['verdict']['cause'],
): string {
  if (reason === 'proof-too-weak' || reason === 'peer-not-proven-dead') {
    return `class ${serviceClass} needs ${classNeeds[serviceClass]}`;
  }
  return reason === 'lease-unguarded' || reason === 'ping-unanswered' ? reasons[reason] : detail;
}

/** What must happen besides the fault for the service to run on two nodes. */
function conditionOf(
  {service}: Ground,
  {spec, owner, outcome}: Pick<Played, 'spec' | 'owner' | 'outcome'>,
): string | null {
  if (owner.stop === null || outcome === 'down') return null;
  const slow = `a stop takes longer than ${time(owner.reserveMs)}`;
  if (outcome === 'split') return slow;
  if (service.serviceClass === 'data') return null;
  return spec.owner === 'unattended'
    ? 'the guard is dead or hangs too'
    : `${slow}, and neither the guard nor the daemon can end the service`;
}

/** Says whether a daemon that systemd replaces comes in time to keep the service. */
function restartText({config, owner}: Ground, stop: Span): string {
  const {timeoutMs, keepsServices} = hangTime(config);
  return (
    `It stays on ${owner} if a new daemon is up within ${time(stop.fromMs)}. ` +
    `systemd replaces a hung daemon after at most ${time(timeoutMs)}, ` +
    (keepsServices ? 'which is in time.' : 'which is too late for that.')
  );
}

/**
 * Returns advice on how to keep the service from running on both nodes. `condition` is set if that
 * happens only when a stop is slow. The advice is then to change the timing.
 *
 * Otherwise the advice is to use class `data`. Adding fencing to a service of class `exclusive`
 * would not be enough: such a service is also taken over as soon as the lease has expired, even if
 * the fencing has not succeeded yet.
 */
export function closedBy({condition}: Pick<FaultForecast, 'condition'>): string {
  return condition === null
    ? 'Only class "data", with a watchdog or fencing, prevents this.'
    : 'Set a lower stop_timeout, or a lease of at least twice the stop_timeout.';
}

function isLax({serviceClass}: ServiceConfig): boolean {
  return serviceClass === 'none' || serviceClass === 'address';
}

function staysText({owner}: Ground, {spec}: Played): string {
  if (spec.owner === 'unattended') return `It stays on ${owner}, where no daemon supervises it.`;
  if (spec.owner === 'asleep') return `It stays on ${owner}, and hangs until ${owner} resumes.`;
  return `It stays on ${owner}.`;
}

/** Says how long both nodes run the service. */
function splitText({owner, service}: Ground, played: Played): string {
  const isGuarded = !isLax(service);
  const {spec, condition} = played;
  const {overdueMs} = played.owner;
  // `condition` is set if the active node stops the service, but can not enforce that. The other
  // node waits a fixed time for that stop, so the service runs twice only if the stop takes longer
  // than this wait. `condition` says so in words, for example "a stop takes longer than 10s".
  if (condition !== null) {
    return `also runs on ${owner} if ${condition}. A stop may take up to ${time(overdueMs)}`;
  }
  switch (spec.owner) {
    case 'unattended':
      if (played.owner.moments.length > 1) {
        return `still runs on ${owner} without its addresses, until the daemon there is back`;
      }
      return `still runs on ${owner}, until the daemon there is back and stops it`;
    case 'asleep':
      return (
        `also runs on ${owner} once that node resumes, until its ` +
        (isGuarded ? 'guard ends the service' : 'daemon stops the service')
      );
    default:
      return `also runs on ${owner}, until the nodes are in contact again and one of them stops it`;
  }
}

/** Returns a text such as `after 10s to 16s`. */
export function spanText({fromMs, untilMs}: Span): string {
  const until = untilMs === null ? 'an unknown time' : time(untilMs);
  return `after ${time(fromMs)} to ${until}`;
}

// Forecasts what happens if the node that runs the service loses only its network to the clients.
// The service then moves to another node after the configured time. This is a planned move, not a
// takeover.

function forecastClients(ground: Ground): FaultForecast {
  const {config, service, owner, contender} = ground;
  const {name, track} = service;
  const base = {
    fault: 'clients',
    title: `${owner} loses the connection to its clients`,
    condition: null,
    proof: null,
  };
  const nothing = {start: null, moments: []};
  if (track === undefined) {
    const summary = "it is unknown which network interface the service's clients use.";
    return {...base, ...nothing, outcome: 'absent', summary};
  }
  if (config.takeover === 'manual' || service.orchestrate !== 'ha') {
    const summary =
      `It stays on ${owner}, where clients cannot reach it. ` +
      `To move it, run: ha switch ${name}`;
    return {...base, ...nothing, outcome: 'stays', summary};
  }
  const {deadMs, delayMs, stallMs, clockErrorRatio} = config.timing;
  const patienceMs = Math.max(track.delayMs, deadMs);
  const stop = {
    fromMs: Math.floor(patienceMs * (1 - clockErrorRatio)),
    untilMs: Math.ceil((interfaceLookMs + patienceMs + stallMs) * (1 + clockErrorRatio)),
  };
  const start = {fromMs: stop.fromMs, untilMs: stop.untilMs + stopBudgetMs(service) + 2 * delayMs};
  const moment = (node: Moment['node'], span: Span, text: string): Moment => {
    return {...span, node, text, reason: null};
  };
  const out = `clients have been unable to reach ${owner} for ${time(patienceMs)}`;
  return {
    ...base,
    outcome: 'moves',
    summary: `It starts on ${contender} after ${time(start.fromMs)} to ${time(start.untilMs)}.`,
    start,
    moments: [
      moment(owner, {fromMs: 0, untilMs: interfaceLookMs}, 'notices that the link is down'),
      moment(owner, stop, `stops ${name}: ${out}, but can reach ${contender}`),
      moment(contender, start, `starts ${name}, which ${owner} has stopped`),
    ],
  };
}
