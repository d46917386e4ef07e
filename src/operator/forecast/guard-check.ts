/** For `ha check`: how each service is guarded, and where that proves less than usual. */

import {arbitratorKeys} from '../../config/cluster/arbitrator.ts';
import {diskKeys} from '../../config/keys.ts';
import type {Report} from '../../config/findings/findings.ts';
import {holdOf, type Hold, type Way} from '../../config/times/guard-hold.ts';
import {resetBarrier, sharesMachine} from '../../config/times/guard.ts';
import {leasesOf, stopBudgetMs, stopReserveMs} from '../../config/times/inequalities.ts';
import type {Finding} from '../../config/findings/place.ts';
import {mainNodes} from '../../config/times/sites.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {formatDuration as time} from '../../base/common/duration.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {asKnown, type GuardFacts} from './guard-known.ts';
import {lastSteps, unheldText} from './guard-words.ts';
import {tooOldText} from '../../base/common/too-old.ts';
import {collectFindings} from '../../config/findings/collect.ts';

export interface GuardQuestion extends GuardFacts {
  readonly config: ClusterConfig;
  readonly weak: ReadonlySet<NodeName>;
  /** The longest recent stop of each service on this node, ms. */
  readonly stops: ReadonlyMap<string, number>;
}

/** How one service is guarded on the node where the guard can do the least. */
export interface Guarded extends Hold {
  readonly service: ServiceName;
  readonly node: NodeName;
  /** The time for the ordinary stop. Null for class `address`. */
  readonly reserveMs: number | null;
  readonly longestStopMs: number | null;
  /** What the guard does at its deadline. */
  readonly atDeadline: string;
}

/** The strongest first. */
const ways: readonly Way[] = [
  'free',
  'addresses',
  'resets',
  'ends',
  'measured',
  'trusted',
  'unguarded',
];

export function checkGuard(question: GuardQuestion): {
  readonly guarded: readonly Guarded[];
  readonly findings: readonly Finding[];
} {
  const {report, list} = collectFindings();
  const config = asKnown(question.config, question);
  const guarded = config.services.flatMap((service) => {
    const one = guardedOf({...question, config}, service);
    if (one === null) return [];
    checkStop({...question, config}, service, one, report);
    return [{one, service}];
  });
  const leased = guarded.filter(({one}) => one.reserveMs !== null);
  for (const node of question.reported?.tooOld ?? []) {
    report('HA_CONF_GUARD_OLDER_NODE', clusterFile, tooOldText(node));
  }
  checkMachine(question, leased, report);
  checkReach(question, leased, report);
  return {guarded: guarded.map(({one}) => one), findings: list()};
}

function guardedOf({config, weak, stops}: GuardQuestion, service: ServiceConfig): Guarded | null {
  const [least] = mainNodes(service)
    .map((node) => ({node, ...holdOf(config, service, node, weak)}))
    .toSorted((left, right) => ways.indexOf(right.way) - ways.indexOf(left.way));
  if (least === undefined || least.way === 'free') return null;
  return {
    service: service.name,
    ...least,
    reserveMs: least.way === 'addresses' ? null : stopReserveMs(service, leasesOf(config)),
    longestStopMs: stops.get(service.name) ?? null,
    atDeadline: lastSteps(least, service),
  };
}

/** The suggested reserve is this much longer than the measured stop. */
const headroom = 1.25;

function checkStop(
  {config, node, weak}: GuardQuestion,
  service: ServiceConfig,
  {reserveMs, longestStopMs}: Guarded,
  report: Report,
): void {
  if (reserveMs === null || longestStopMs === null || longestStopMs <= reserveMs) return;
  const wantedMs = Math.ceil((longestStopMs * headroom) / 1_000) * 1_000;
  const keys = [
    ...leaseKeys(config, 2 * wantedMs),
    ...(stopBudgetMs(service) < wantedMs ? [`stop_timeout = ${time(wantedMs)}`] : []),
  ];
  const {maxMs} = config.witness === null ? diskKeys.lease : arbitratorKeys.ttl;
  report(
    'HA_CONF_GUARD_SLOW_STOP',
    service.place,
    `a stop of ${service.name} took ${time(longestStopMs)} on ${node}, but only ` +
      `${time(reserveMs)} are reserved for it at the end of a lease. The guard then ` +
      lastSteps(holdOf(config, service, node, weak), service),
    2 * wantedMs > maxMs
      ? 'Make the stop faster. No lease is long enough for it.'
      : `Make the stop faster, or write ${keys.join(' and ')}. ` +
          'A longer lease delays every takeover.',
  );
}

/** The keys that make each lease at least this long. */
function leaseKeys({disks, witness, quorum}: ClusterConfig, leaseMs: number): readonly string[] {
  const isShort = (ms: number | null | undefined): boolean => (ms ?? Infinity) < leaseMs;
  return [
    ...disks
      .filter((disk) => isShort(disk.leaseMs))
      .map(({id}) => `lease = ${time(leaseMs)} in [${id}]`),
    ...(isShort(witness?.leaseMs) ? [`ttl = ${time(leaseMs)} in [${witness!.id}]`] : []),
    ...(isShort(quorum?.leaseMs) ? [`dead = ${time(leaseMs / 2)} in [cluster]`] : []),
  ];
}

interface Leased {
  readonly one: Guarded;
  readonly service: ServiceConfig;
}

const clusterFile = {file: 'cluster.conf', line: 0};

/** Warns of what weakens the guard for all services. */
function checkMachine(question: GuardQuestion, leased: readonly Leased[], report: Report): void {
  const {config, node} = question;
  if (leased.length === 0) return;
  if (sharesMachine(config)) {
    const message =
      'the heartbeats stay on one machine, so the guard resets no node: a service whose stop ' +
      'fails, and that the guard cannot end, may run on two nodes';
    report('HA_CONF_GUARD_ONE_MACHINE', clusterFile, message);
    return;
  }
  const nodes = new Set(leased.flatMap(({service}) => mainNodes(service)));
  for (const [why, unable] of Map.groupBy(nodes, (one) => whyNoReset(question, one))) {
    if (why === null) continue;
    const message =
      `the guard cannot reset ${unable.join(', ')}, because ${why}: a process that survives ` +
      'SIGKILL there outlives its lease';
    report('HA_CONF_GUARD_NO_RESET', clusterFile, message);
  }
  if (nodes.has(node)) checkCgroups(question, leased, report);
}

function checkCgroups(
  {node, machine}: GuardQuestion,
  leased: readonly Leased[],
  report: Report,
): void {
  const {noCgroups, noFreezer = null} = machine;
  const names = leased.filter(({one}) => one.suspends).map(({service}) => service.name);
  if (noCgroups !== null) {
    const ended = names.length > 0 ? `ends ${names.join(', ')} instead of suspending, and ` : '';
    const message =
      `the services of ${node} get no cgroups, because ${noCgroups}: the guard ${ended}misses a ` +
      'process that has left its session and cleared its environment';
    report('HA_CONF_GUARD_NO_CGROUPS', clusterFile, message);
  } else if (noFreezer !== null && names.length > 0) {
    const message =
      `the guard of ${node} cannot rely on suspending ${names.join(', ')}, because ` +
      `${noFreezer}: a short fault may cost a restart`;
    report('HA_CONF_GUARD_NO_FREEZER', clusterFile, message);
  }
}

function whyNoReset({config, node, machine}: GuardQuestion, of: NodeName): string | null {
  return resetBarrier(config, of) ?? (of === node ? machine.noReset : null);
}

function unknownRemedy(service: ServiceName): string {
  return (
    `If the server was restarted by hand, run: ha restart ${service}. If a script hands it to ` +
    'systemd or to a container engine, write [systemd#N] or [container#N] instead. To ' +
    'forbid the reset, write guard_reset = no.'
  );
}

/** Warns of services that the guard can not end. Class `data` relies on the watchdog instead. */
function checkReach(question: GuardQuestion, leased: readonly Leased[], report: Report): void {
  for (const {one, service} of leased) {
    const {way, never, measured, node} = one;
    if (service.serviceClass === 'data') continue;
    const {name, place} = service;
    const why = whyNoReset(question, node);
    const unknown = measured.filter((rid) => question.reported?.loose?.get(name)?.includes(rid));
    if (unknown.length > 0 && whyNoReset(question, question.node) === null) {
      const message =
        `${question.node} does not know all processes of ${unknown.join(', ')} of ${name}, so ` +
        'the guard cannot suspend the service, and resets the node if the stop has not ended ' +
        'with the lease';
      report('HA_CONF_GUARD_RESETS', place, message, unknownRemedy(name));
    }
    if (way === 'resets' && never.length > 0) {
      const message =
        `the guard cannot end ${never.join(', ')} of ${name}, so it resets the node if the ` +
        'stop has not ended with the lease';
      report('HA_CONF_GUARD_RESETS', place, message);
    } else if (way === 'unguarded' || way === 'measured') {
      const lacks =
        way === 'unguarded'
          ? `: the guard cannot end ${unheldText(one)}`
          : ` while the daemon knows no process of ${measured.join(', ')}`;
      const message = `an expired lease of ${node} permits no takeover of ${name}${lacks}`;
      report(
        'HA_CONF_GUARD_UNGUARDED',
        place,
        `${message}, and ${why ?? `${node} says that it cannot reset itself`}`,
      );
    }
  }
}
