/**
 * Summarizes how a configuration handles a node failure, for `ha check` and `ha timeline`: the
 * timing rules with their margins, the safety grade, and the longest duration of a takeover.
 */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {hasAddress} from './address-search.ts';
import {allowsShortLease, isUnguarded} from './guard-hold.ts';
import type {Inequality} from './inequalities.ts';
import {absentRules, inequalities, type AbsentRule} from './rules.ts';
import {gradeOf, takeoverOf, type FenceTimes, type Grade, type Takeover} from './takeover.ts';
import {serviceClasses, type ClusterConfig, type ServiceConfig} from '../types.ts';
import {mainNodes} from './sites.ts';

/** The safety grade and the predicted takeover of one service, considering only its own nodes. */
export interface ServiceGrade extends Takeover {
  readonly service: ServiceName;
  readonly nodes: readonly NodeName[];
  readonly grade: Grade;
  /** The median duration of the service's start, if a running cluster has measured it. */
  readonly startMs?: number;
}

export interface Timeline {
  readonly grade: Grade;
  readonly services: readonly ServiceGrade[];
  readonly inequalities: readonly Inequality[];
  /** The timing rules that are not computed for this configuration, each with the reason. */
  readonly absent: readonly AbsentRule[];
  /** The predicted takeover for each service class, from the least to the most demanding class. */
  readonly takeovers: readonly Takeover[];
}

interface Known {
  readonly weak: ReadonlySet<NodeName>;
  readonly fencing: FenceTimes;
  /** The nodes that may run a service for which they need the long lease. */
  readonly long: ReadonlySet<NodeName>;
}

/**
 * Computes one service's grade (A to D: how well its data is protected) and the steps and duration
 * of its takeover. Only the nodes of the main site count, because the disaster site starts the
 * service only on an operator's command.
 */
function gradeService(
  config: ClusterConfig,
  service: ServiceConfig,
  {weak, fencing, long}: Known,
): ServiceGrade {
  const nodes = mainNodes(service);
  const isShort = !nodes.some((node) => long.has(node));
  const among = {nodes, weak, fencing, isShort, unguarded: isUnguarded(config, service, weak)};
  return {
    service: service.name,
    nodes,
    grade: gradeOf(config, among),
    ...takeoverOf(config, service.serviceClass, {...among, searches: hasAddress(service)}),
  };
}

/**
 * Computes the safety grades, timing rules and takeover times of a configuration. `weak` lists the
 * nodes whose watchdog can not be relied on, such as virtual machines that could be paused.
 */
export function timeline(
  config: ClusterConfig,
  weak: ReadonlySet<NodeName> = new Set(),
  fencing: FenceTimes = {},
): Timeline {
  const timed = {...config, place: {file: 'cluster.conf', line: 0}};
  const unable = config.services.filter((one) => !allowsShortLease(config, one, weak));
  const known = {weak, fencing, long: new Set(unable.flatMap((one) => mainNodes(one)))};
  const searches = config.services.some(hasAddress);
  return {
    grade: gradeOf(config, {weak}),
    services: config.services.map((service) => gradeService(config, service, known)),
    inequalities: inequalities(timed),
    absent: absentRules(timed),
    takeovers: serviceClasses.map((entry) => takeoverOf(config, entry, {weak, searches, fencing})),
  };
}
