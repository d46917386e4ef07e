/**
 * Finds the worst cases of a configuration for `ha check`: faults after which a service runs twice
 * or stays down. Each fault is simulated once with the first node active and once with the second.
 * Some cases also assume that the watchdog or the fencing fails.
 */

import {isUnguarded} from '../../config/times/guard-hold.ts';
import {leasedResources} from '../../config/times/guard.ts';
import {stopBudgetMs} from '../../config/times/inequalities.ts';
import {takeoverOf} from '../../config/times/takeover.ts';
import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {mainNodes} from '../../config/times/sites.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {faultSpecs, leasePlaces} from './faults.ts';
import {closedBy, forecastFaults} from './play.ts';

export interface Scenario {
  /** `split`: services may run twice. `down`: they stay down until an operator acts. */
  readonly kind: 'split' | 'down';
  readonly services: readonly ServiceName[];
  readonly text: string;
  /** Advice on how to prevent this case. Empty if no remedy is known. */
  readonly remedy: string;
}

/**
 * One worst case for one service. `title` names the fault. `condition` says what else must go
 * wrong, and is null if the fault alone is enough.
 */
interface Day extends Pick<Scenario, 'kind' | 'remedy'> {
  readonly title: string;
  readonly condition: string | null;
}

interface Question {
  readonly config: ClusterConfig;
  readonly service: ServiceConfig;
  readonly weak: ReadonlySet<NodeName>;
}

/**
 * Returns the worst cases of the configuration. Those in which a service may run twice (`split`)
 * come first, and cases with the same remedy are listed next to each other. `weak` lists the nodes
 * whose watchdog is configured, but is not reliable enough to prove a reset.
 */
export function scenariosOf(
  config: ClusterConfig,
  weak: ReadonlySet<NodeName>,
): readonly Scenario[] {
  if (config.nodes.length < 2) {
    return [{kind: 'down', services: [], text: 'There is no second node.', remedy: ''}];
  }
  const found = new Map<string, {readonly day: Day; readonly services: ServiceName[]}>();
  for (const [service, names] of alikeIn(config)) {
    for (const day of daysOf({config, service, weak})) {
      const key = JSON.stringify(day);
      const known = found.get(key) ?? {day, services: []};
      known.services.push(...names);
      found.set(key, known);
    }
  }
  const scenarios = [...found.values()].map(({day, services}): Scenario => {
    const {kind, remedy} = day;
    return {kind, services, text: textOf(day, services), remedy};
  });
  const alike = [...Map.groupBy(scenarios, ({remedy}) => remedy).values()].flat();
  return [...alike.filter(isSplit), ...alike.filter((one) => !isSplit(one))];
}

function isSplit({kind}: Scenario): boolean {
  return kind === 'split';
}

/**
 * Groups the services that have the same class, nodes, stop time and types of resources, and so
 * behave alike in every fault. Only the first service of each group is simulated, which saves time
 * in a cluster with many services. Returns a map from that service to the names in its group.
 */
function alikeIn({
  services,
  outliving = [],
}: ClusterConfig): ReadonlyMap<ServiceConfig, readonly ServiceName[]> {
  // A clone with room for several instances neither stays down with one node, nor runs "twice".
  const single = services.filter(({flex}) => (flex?.max ?? 1) === 1);
  const groups = Map.groupBy(single, (service) =>
    [
      service.serviceClass,
      service.orchestrate,
      ...mainNodes(service),
      stopBudgetMs(service),
      ...outliving.filter((one) => one.service === service.name).map(({node}) => node),
      ...new Set(leasedResources(service).map(({type}) => type)),
    ].join(' '),
  );
  return new Map([...groups.values()].map((group) => [group[0]!, group.map(({name}) => name)]));
}

function daysOf(question: Question): readonly Day[] {
  const {config, service, weak} = question;
  const [first, second] = mainNodes(service);
  if (first === undefined || second === undefined) return [];
  const here = forecastFaults({config, service, weak, owner: first, contender: second});
  const there = forecastFaults({config, service, weak, owner: second, contender: first});
  const faults = faultSpecs.flatMap(({id, title}, at): readonly Day[] => {
    // At worst a loss of power ends like a panic, because the fence device may be dead too.
    if (id === 'panic') return [];
    const both = [here[at]!, there[at]!];
    const base = {
      title: title('a node', config) + (id === 'power-loss' ? ', or its kernel dies' : ''),
    };
    const split = both.find(({outcome}) => outcome === 'split');
    if (split !== undefined) {
      const {condition} = split;
      return [{...base, kind: 'split', condition, remedy: closedBy(split)}];
    }
    const isDown = both.some(({outcome}) => outcome === 'down');
    return isDown ? [{...base, kind: 'down', condition: null, remedy: ''}] : [];
  });
  return [...faults, ...safeguardDays(question)];
}

/**
 * Returns the worst cases in which a safeguard also fails: the fencing or the watchdog. These cases
 * are listed by hand, because the simulation of `ha timeline` assumes that both work.
 */
function safeguardDays({config, service, weak}: Question): readonly Day[] {
  const {serviceClass} = service;
  const nodes = mainNodes(service);
  const among = {nodes, weak, unguarded: isUnguarded(config, service, weak)};
  const {source, possible, proofNeeded} = takeoverOf(config, serviceClass, among);
  if (source === 'fencing') {
    const title =
      'a node becomes unreachable, and its fence device cannot confirm that it is powered off';
    return [{kind: 'down', title, condition: null, remedy: ''}];
  }
  if (!possible || proofNeeded !== 'P3') return [];
  const isFenced = nodes.every((node) => config.fences.some((fence) => fence.node === node));
  const failing = isFenced
    ? 'its watchdog fails and fencing fails too'
    : 'its watchdog fails (because it is broken or the node is a paused VM)';
  const lost = `the other nodes and from ${leasePlaces(config)}`;
  const title = `a node is cut off from ${lost}; at the same time, ${failing}`;
  const remedy = isFenced ? '' : 'Fencing prevents this.';
  return [{kind: 'split', title, condition: null, remedy}];
}

/** Maximum number of services that are named. The rest is only counted. */
const namesMax = 3;

function textOf({kind, title, condition}: Day, services: readonly ServiceName[]): string {
  const head = `${title.charAt(0).toUpperCase()}${title.slice(1)}: `;
  const left = services.length - namesMax;
  const named = left > 1 ? [...services.slice(0, namesMax), `${left} more`] : services;
  const names = [named.slice(0, -1).join(', '), named.at(-1)!].filter((text) => text !== '');
  const who = names.join(' and ');
  if (kind === 'split') {
    return `${head}${who} may run twice${condition === null ? '' : ` if ${condition}`}.`;
  }
  const stay = services.length === 1 ? 'stays' : 'stay';
  return `${head}${who} ${stay} down until an operator runs "ha confirm-dead".`;
}
