/**
 * Groups the resources into services. Those that must share their one node form one service. A
 * clone is always a service of its own: it ties nothing together.
 */

import {ServiceNames} from '../plan.ts';
import {isWorkload} from './agents.ts';
import {infinity, scoreOf, sumOf, type Cib, type Primitive, type Resource} from './cib.ts';
import type {Fate, FateSource} from './fates.ts';
import type {Tie} from './ties.ts';

export interface UnitSource extends FateSource {
  readonly fates: ReadonlyMap<Primitive, Fate>;
}

export interface Unit {
  readonly name: string;
  readonly resources: readonly Resource[];
  /** The primitives that get a section, in start order. */
  readonly members: readonly Primitive[];
  /** The members that a start of the service starts. The others are disabled. */
  readonly enabled: readonly Primitive[];
  /** False if no member may start automatically. */
  readonly runs: boolean;
  /** The nodes that can run it. */
  readonly scores: ReadonlyMap<string, number>;
  /** On how many nodes a clone runs. Null for any other service. */
  readonly instances: number | null;
}

export function unitsOf(source: UnitSource): readonly Unit[] {
  let units = source.cib.resources
    .map((resource) => unitOf(source, [resource]))
    .filter(({members}) => members.length > 0);
  for (const {kind, first, second, score, strange} of source.ties) {
    if (kind !== 'colocation' || score !== infinity || strange !== null) continue;
    const [left, right] = [unitWith(units, first.members), unitWith(units, second.members)];
    if (left === undefined || right === undefined || left === right) continue;
    const areSingle = left.instances === null && right.instances === null;
    if (!areSingle || first.isInstance || second.isInstance || left.runs !== right.runs) continue;
    const both = unitOf(source, [...left.resources, ...right.resources]);
    if (both.runs && both.scores.size === 0) continue;
    units = units.filter((one) => one !== right).map((one) => (one === left ? both : one));
  }
  const names = new ServiceNames();
  return units.map((unit) => ({
    ...unit,
    name: names.take(unit.name),
    members: sorted(source, unit),
  }));
}

/** The service that starts one of the primitives. */
export function unitWith(units: readonly Unit[], members: readonly Primitive[]): Unit | undefined {
  return units.find(({enabled}) => members.some((one) => enabled.includes(one)));
}

function unitOf({nodes, fates, locations}: UnitSource, resources: readonly Resource[]): Unit {
  const all = resources.flatMap(({members}) => members);
  const isRunning = (one: Primitive): boolean => fates.get(one)!.word === 'runs';
  const members = all.filter((one) => isWorkload(one) && fates.get(one)!.word !== 'dropped');
  const runs = members.some(isRunning);
  const enabled = runs ? members.filter(isRunning) : members;
  const scoreOn = (node: string): number =>
    (runs ? all.filter(isRunning) : all)
      .map((one) => locations.of(one))
      .flatMap(({scores, promoted}) => [scores.get(node) ?? 0, promoted.get(node) ?? 0])
      .reduce((sum, score) => sumOf(sum, score), 0);
  const able = nodes.filter((node) => enabled.every((one) => fates.get(one)!.nodes.includes(node)));
  const named = resources.find(({clone}) => clone === 'no') ?? resources[0]!;
  const most = Math.min(named.instances || Infinity, able.length || nodes.length);
  return {
    name: named.id,
    resources,
    members,
    enabled,
    runs,
    scores: new Map(able.map((node) => [node, scoreOn(node)])),
    instances: named.clone === 'plain' ? most : null,
  };
}

/** Sorts by groups and orders. In a circle, an optional order gives way first. */
function sorted({cib, ties}: UnitSource, {members}: Unit): readonly Primitive[] {
  const left = [...members];
  const orders = ties.filter(({kind, strange}) => kind === 'order' && strange === null);
  const mandatory = orders.filter(({score}) => score === infinity);
  const nextBy = (rules: readonly Tie[]): Primitive | undefined =>
    left.find(
      (own) =>
        cib.resourceOf(own).members.find((one) => left.includes(one)) === own &&
        !rules.some(
          ({first, second}) =>
            second.members.includes(own) &&
            first.members.some((one) => one !== own && left.includes(one)),
        ),
    );
  return members.flatMap(() =>
    left.splice(left.indexOf(nextBy(orders) ?? nextBy(mandatory) ?? left[0]!), 1),
  );
}

/** The stickiness of all resources that move together adds up. */
export function stickinessOf(cib: Cib, {enabled}: Unit): number {
  const common = cib.properties.get('default-resource-stickiness');
  return enabled
    .map(({meta}) => meta.get('resource-stickiness') || common || '0')
    .reduce((sum, text) => sumOf(sum, scoreOf(text)), 0);
}
