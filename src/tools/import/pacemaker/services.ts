/** Plans the service files for the resources and constraints of a CIB. */

import {compareNames} from '../../../base/common/ids.ts';
import type {Key, PlannedSection, PlannedService} from '../plan.ts';
import {isDrbd, mayHaveRoles} from './agents.ts';
import {isTrue, isUnmanaged, sumOf, type Primitive, type Cib} from './cib.ts';
import type {Context} from './context.ts';
import {nameDoubts} from './doubts.ts';
import {fatesOf} from './fates.ts';
import {Locations} from './locations.ts';
import {relationKeys, relationsOf, type Relation} from './relations.ts';
import {Repairs} from './repairs.ts';
import {sectionOf} from './sections.ts';
import {Tracking, type Watch} from './sensors.ts';
import {stickinessOf, unitsOf, unitWith, type Unit, type UnitSource} from './units.ts';
import {tiesOf} from './ties.ts';

export interface UnitService extends PlannedService {
  /** Its members have the order of the sections after `[DEFAULT]`. */
  readonly unit: Unit;
}

interface Layout extends UnitSource {
  readonly relations: readonly Relation[];
  readonly tracking: Tracking;
  readonly repairs: Repairs;
  readonly orders: ReadonlyMap<Unit, readonly string[]>;
}

export function servicesOf(
  context: Context,
  refused: ReadonlyMap<string, string>,
): {readonly services: readonly UnitService[]; readonly ping: readonly PlannedSection[]} {
  const read = {...context, refused, ties: tiesOf(context), locations: new Locations(context)};
  const source = {...read, fates: fatesOf(read)};
  const units = unitsOf(source);
  const relations = relationsOf(source, units);
  nameJoined(source, units);
  nameDoubts(source, units, relations);
  const watches = units.flatMap((unit) => watchesOf(source, unit));
  const tracking = new Tracking(context, watches);
  const repairs = new Repairs(source);
  repairs.nameDifferences(units, relations);
  const layout = {...source, relations, tracking, repairs, orders: nodeOrdersOf(context, units)};
  const services = units.map((unit) => ({
    unit,
    name: unit.name,
    sections: [headOf(layout, unit), ...sectionsOf(layout, unit)],
  }));
  return {services, ping: tracking.sections};
}

const watchesOf = ({locations}: UnitSource, {enabled}: Unit): readonly Watch[] =>
  enabled.flatMap((one) => locations.of(one).watches);

function nameJoined({ties, notes}: UnitSource, units: readonly Unit[]): void {
  for (const {kind, first, second, score} of ties) {
    const unit = unitWith(units, second.members);
    if (kind !== 'colocation' || score <= 0 || unit === undefined) continue;
    if (unit !== unitWith(units, first.members)) continue;
    const how = `both are in the service ${unit.name}, and start, stop and move together`;
    notes.changed(`${second.id} depends on ${first.id}: ${how}.`);
  }
}

/**
 * Sorts the nodes of each service by score. Equal nodes take turns, as first choice and as heir
 * of each node, so that the services do not pile up on one of them.
 */
function nodeOrdersOf(
  {cib}: Context,
  units: readonly Unit[],
): ReadonlyMap<Unit, readonly string[]> {
  const uses = new Map<string, number>();
  const rests = (node: string): number =>
    Number(isTrue(cib.attributesOf(node).get('standby') ?? ''));
  const orderOf = ({scores, runs, instances}: Unit): readonly string[] => {
    const takesTurn = runs && instances !== scores.size;
    const left = [...scores.keys()];
    const order: string[] = [];
    const usesOf = (node: string): number => uses.get([...order, node].join(' ')) ?? 0;
    while (left.length > 0) {
      const best = left.toSorted(
        (one, other) =>
          scores.get(other)! - scores.get(one)! ||
          rests(one) - rests(other) ||
          (takesTurn ? usesOf(one) - usesOf(other) : 0),
      )[0]!;
      if (takesTurn) uses.set([...order, best].join(' '), usesOf(best) + 1);
      order.push(...left.splice(left.indexOf(best), 1));
    }
    return order;
  };
  const byName = units.toSorted((left, right) => compareNames(left.name, right.name));
  return new Map(byName.map((unit) => [unit, orderOf(unit)]));
}

const unmanagedRemark =
  'This service was unmanaged in Pacemaker. To keep it that way, freeze it with "ha freeze" as ' +
  'soon as the ha daemon runs.';

function headOf(layout: Layout, unit: Unit): PlannedSection {
  const {cib, nodes, orders} = layout;
  const {enabled, instances, scores} = unit;
  const order = orders.get(unit)!;
  const isLeftAlone = enabled.some(isUnmanaged);
  const isByOrder = !unit.runs || isLeftAlone;
  const ranked = isByOrder || instances !== null ? [] : order;
  const back = returnOf(cib, unit, new Map(ranked.map((node) => [node, scores.get(node)!])));
  const keys: readonly Key[] = [
    ['nodes', (order.length === 0 ? nodes : order).join(' ')],
    ...flexKeys(layout, unit),
    ...(isByOrder ? [['orchestrate', 'no'] as const] : []),
    ...back.keys,
    ...trackKeys(layout, unit),
    ...relationLines(layout, unit),
    ...layout.repairs.serviceKeys(unit),
  ];
  const remarks = [...back.remarks, ...(isLeftAlone ? [unmanagedRemark] : [])];
  return {name: 'DEFAULT', keys, remarks};
}

function flexKeys({relations}: Layout, unit: Unit): readonly Key[] {
  if (unit.instances === null) return [];
  const partners = relations.filter(({key, from}) => from === unit && key === 'hard_affinity');
  const count = String(Math.min(unit.instances, ...partners.map(({to}) => to.instances ?? 1)));
  return [
    ['topology', 'flex'],
    ['flex_target', count],
    ['flex_max', count],
  ];
}

function trackKeys(layout: Layout, unit: Unit): readonly Key[] {
  const watches = watchesOf(layout, unit);
  if (unit.instances === null) return layout.tracking.keysFor(unit.enabled, watches);
  for (const {sensor} of watches) {
    layout.notes.changed(
      `${unit.name}: the rule on ${sensor.attribute} is lost. To stop an instance on a node that ` +
        'is cut off, add a [track#N] section with required = yes.',
    );
  }
  return [];
}

function relationLines({relations}: Layout, unit: Unit): readonly Key[] {
  const namesIn = (wanted: string): readonly string[] =>
    relations.filter(({key, from}) => from === unit && key === wanted).map(({to}) => to.name);
  return relationKeys.flatMap((key): readonly Key[] => {
    const stronger = key === 'soft_parents' ? namesIn('parents') : [];
    const names = [...new Set(namesIn(key))].filter((name) => !stronger.includes(name));
    if (names.length === 0) return [];
    const line = [key, names.toSorted(compareNames).join(' ')] as const;
    return key === 'parents' ? [line, ['parents_down', 'stop']] : [line];
  });
}

function sectionsOf(source: Layout, unit: Unit): readonly PlannedSection[] {
  const numbers = new Map<string, number>();
  return unit.members.map((one) => {
    const {family, keys} = sectionOf(one, source.notes);
    numbers.set(family, (numbers.get(family) ?? 0) + 1);
    const hasRoles = source.cib.resourceOf(one).clone === 'promotable' && !isDrbd(one);
    if (unit.instances !== null && isTrue(one.meta.get('notify') ?? '')) {
      source.notes.missing(one, `${one.id} notify=true: ha only notifies promotable agents`);
    }
    // The daemon starts standbys whatever `orchestrate` says.
    const isOff = !unit.enabled.includes(one) || (hasRoles && !unit.runs);
    const {word, why} = source.fates.get(one)!;
    const repair = source.repairs.sectionOf(unit, one);
    return {
      name: `${family}#${numbers.get(family)}`,
      comment: `${one.id} of Pacemaker${word === 'runs' ? '' : `. Not started, because ${why}.`}`,
      remarks: repair.remarks,
      keys: [
        ...keys,
        ...repair.keys,
        ...(family === 'ocf' ? roleKeys(one, hasRoles) : []),
        ...(family === 'ocf' && unit.instances !== null ? [['tags', 'clone'] as const] : []),
        ...(isOff ? [['disable', 'yes'] as const] : []),
      ],
    };
  });
}

function roleKeys(one: Primitive, hasRoles: boolean): readonly Key[] {
  if (!hasRoles) return mayHaveRoles(one) ? [['unpromoted', 'yes']] : [];
  const isNotified = isTrue(one.meta.get('notify') ?? '');
  return [['promotable', 'yes'], ...(isNotified ? [] : [['notify', 'no'] as const])];
}

// Finds out whether Pacemaker moved a service back to a node with a higher score.

interface Return {
  readonly keys: readonly Key[];
  readonly remarks: readonly string[];
}

/** `scores` has the nodes that may run the service, the best one first. */
function returnOf(cib: Cib, unit: Unit, scores: ReadonlyMap<string, number>): Return {
  const stickiness = stickinessOf(cib, unit);
  const ranked = [...scores];
  const pairs = ranked.flatMap(([to, better], at) =>
    ranked.slice(at + 1).map(([from, worse]) => ({
      way: `from ${from} to ${to}`,
      moved: better > sumOf(worse, Math.max(0, stickiness)),
    })),
  );
  if (!pairs.some(({moved}) => moved)) return {keys: [], remarks: []};
  const more = pairs.filter(({moved}) => !moved).map(({way}) => way);
  return {
    keys: [
      ['placement', 'nodes order'],
      ['failback', 'auto'],
    ],
    remarks: [
      `Pacemaker moved this service back at once, because its stickiness (${stickiness}) is ` +
        'below the score of a location. ha waits for failback_delay, by default one minute.',
      ...(more.length === 0 ? [] : [`Unlike Pacemaker, ha also moves it ${more.join(', ')}.`]),
    ],
  };
}
