/**
 * Evaluates Pacemaker's constraints. They determine which resources form one service, on which
 * nodes the service may run, and which other services must start first.
 */

import type {Notes} from '../notes.ts';
import type {Key} from '../plan.ts';
import {infinity, isFalse, nodeOfRule, scoreOf, type Cib, type Resource} from './cib.ts';
import {isDrbd, isPing} from './sections.ts';
import {attribute, below, type Element} from './xml.ts';

export interface Unit {
  readonly name: string;
  /** The resources of the service, in start order. */
  readonly resources: readonly Resource[];
}

interface Pair {
  readonly first: string;
  readonly second: string;
  readonly score: number;
  /** The line of the constraint in the imported file. */
  readonly line: number;
}

/** Adds two scores. -INFINITY wins over every other score, and INFINITY over finite ones. */
export function sumOf(left: number, right: number): number {
  if (Math.min(left, right) <= -infinity) return -infinity;
  if (Math.max(left, right) >= infinity) return infinity;
  return Math.max(-infinity, Math.min(infinity, left + right));
}

/**
 * True if a role or action means that the resource runs, such as `Started` or `promote`. Only
 * constraints with such roles and actions are converted; a constraint about `stop` is not.
 */
const isActive = (text: string): boolean =>
  /^(?:|started|master|promoted|start|promote)$/i.test(text);

/** Returns all pairs of one resource from `left` and one from `right`. */
const crossed = (
  left: readonly string[],
  right: readonly string[],
  rest: Omit<Pair, 'first' | 'second'>,
): readonly Pair[] => left.flatMap((first) => right.map((second) => ({first, second, ...rest})));

interface ResourceSet {
  readonly members: readonly (readonly string[])[];
  /** False if the members do not depend on each other (`sequential=false`). */
  readonly isChain: boolean;
  readonly score: number;
}

/**
 * Returns the pairs of dependent resources in a constraint with sets. In an order, each set depends
 * on the set before it. In a colocation, each set depends on the set after it.
 */
function pairsInSets(cib: Cib, element: Element, score: number): readonly Pair[] {
  const {name, line} = element;
  const sets = below(element, 'resource_set').map((set) => ({
    members: below(set, 'resource_ref').map((one) => cib.named(attribute(one, 'id'))),
    isChain: !isFalse(attribute(set, 'sequential')),
    score: set.attributes.has('score') ? scoreOf(attribute(set, 'score')) : score,
  }));
  return sets.flatMap((set, at) => {
    const before = sets[at - 1];
    const inside = pairsInSet(set, line);
    if (before === undefined) return inside;
    const [first, second] =
      name === 'rsc_order'
        ? [before.members, set.members]
        : // The first member of a sequential set depends on the last member of the next set.
          [
            set.isChain ? set.members.slice(-1) : set.members,
            before.isChain ? before.members.slice(0, 1) : before.members,
          ];
    return [...inside, ...crossed(first.flat(), second.flat(), {score, line})];
  });
}

/**
 * Returns the pairs of dependent resources within one resource set. Only a sequential set has any:
 * each member depends on the member before it. With a negative score (anti-colocation), each member
 * must avoid all earlier members, so it is paired with every one of them.
 */
function pairsInSet({members, isChain, score}: ResourceSet, line: number): readonly Pair[] {
  if (!isChain) return [];
  return members.flatMap((own, at) => {
    const before = members.slice(score < 0 ? 0 : Math.max(0, at - 1), at);
    return crossed(before.flat(), own, {score, line});
  });
}

export class Placement {
  readonly #cib: Cib;
  readonly #notes: Notes;
  readonly #together: readonly Pair[];
  readonly #orders: readonly Pair[];

  constructor(cib: Cib, notes: Notes) {
    this.#cib = cib;
    this.#notes = notes;
    const named = (name: string): readonly Element[] =>
      cib.constraints.filter((one) => one.name === name);
    this.#together = named('rsc_colocation').flatMap((one) =>
      one.attributes.has('node-attribute') ? [] : this.#pairsOf(one, ['with-rsc', 'rsc']),
    );
    this.#orders = named('rsc_order').flatMap((one) => this.#pairsOf(one, ['first', 'then']));
    this.#nameStrangers();
  }

  /** Warns about each constraint that refers to an unknown resource or to a fence device. */
  #nameStrangers(): void {
    const kinds = ['primitive', 'group', 'clone', 'master', 'bundle', 'template', 'tag'];
    const known = new Set(below(this.#cib.root, ...kinds).map((one) => attribute(one, 'id')));
    const devices = this.#cib.resources.filter(isDevice);
    for (const one of this.#cib.constraints) {
      const ids = [
        ...['rsc', 'with-rsc', 'first', 'then'].flatMap((key) => one.attributes.get(key) ?? []),
        ...below(one, 'resource_ref').map((ref) => attribute(ref, 'id')),
      ];
      for (const id of ids.filter((own) => !known.has(own))) {
        this.#notes.missing(this.#cib.placeOf(one), `${id}: no resource has this name`);
      }
      for (const id of ids.filter((own) => has(devices, own))) {
        this.#notes.needless(
          this.#cib.placeOf(one),
          `constraints on ${id}`,
          'in ha, fence devices need no placement: every node can use them',
        );
      }
    }
  }

  #pairsOf(element: Element, names: readonly [string, string]): readonly Pair[] {
    const sets = below(element, 'resource_set');
    const strange = [element, ...sets]
      .flatMap(({attributes}) => [...attributes])
      .find(([name, value]) => /(?:role|action)$/.test(name) && !isActive(value));
    if (strange !== undefined) {
      const text =
        `this constraint is not converted, because it has ${strange.join('=')}. ` +
        'The import converts only constraints on started or promoted resources';
      this.#notes.missing(this.#cib.placeOf(element), text);
      return [];
    }
    const isOptional = /^(?:optional|serialize)$/i.test(attribute(element, 'kind'));
    const score = isOptional ? 0 : scoreOf(attribute(element, 'score'));
    if (/^serialize$/i.test(attribute(element, 'kind'))) {
      const text = 'kind=Serialize: not supported, so these services may start at the same time';
      this.#notes.missing(this.#cib.placeOf(element), text);
    }
    const sides = names.map((name) => this.#cib.named(attribute(element, name)));
    const rest = {score, line: element.line};
    return sets.length === 0
      ? crossed(sides[0]!, sides[1]!, rest)
      : pairsInSets(this.#cib, element, score);
  }

  /**
   * Groups the resources into services: resources that must run on the same node form one service.
   * Within a service, the resources are sorted in start order.
   */
  units(take: (name: string) => string): readonly Unit[] {
    const units = this.#cib.resources
      .filter((resource) => !isDevice(resource))
      .map((resource) => [resource]);
    for (const {first, second, score} of this.#together) {
      const [left, right] = [first, second].map((id) => units.find((one) => has(one, id)));
      if (score < infinity || left === undefined || right === undefined || left === right) continue;
      left.push(...right.splice(0));
    }
    return units
      .filter((one) => one.length > 0)
      .map((resources) => {
        const named = resources.find(({clone}) => clone === 'no') ?? resources[0]!;
        return {name: take(named.id), resources: this.#sorted(resources)};
      });
  }

  #sorted(resources: readonly Resource[]): readonly Resource[] {
    const left = [...resources];
    const sorted: Resource[] = [];
    while (left.length > 0) {
      // True if the resource `own` can not come next, because an order constraint makes it start
      // after a resource that is still in `left`. A constraint on one member of a group counts as a
      // constraint on the whole group.
      const isLater = (own: Resource): boolean =>
        this.#orders.some(
          ({first, second}) => has([own], second) && !has([own], first) && has(left, first),
        );
      const next = left.findIndex((one) => !isLater(one));
      sorted.push(...left.splice(Math.max(0, next), 1));
    }
    return sorted;
  }

  /**
   * Returns the nodes with their scores, best first. A node with -INFINITY is left out. If the
   * cluster is not symmetric, a resource only runs on nodes that a location constraint names.
   */
  nodesFor(unit: Unit, nodes: readonly string[]): ReadonlyMap<string, number> {
    const properties = this.#cib.values('cluster_property_set');
    const isOptIn = isFalse(properties.get('symmetric-cluster') ?? '');
    const scores = new Map<string, number>();
    const namedFor = new Map<Resource, Set<string>>();
    for (const one of this.#cib.constraints.filter(({name}) => name === 'rsc_location')) {
      const refs = below(one, 'resource_ref').map((ref) => attribute(ref, 'id'));
      const named = [attribute(one, 'rsc'), ...refs].flatMap((id) => this.#cib.named(id));
      const resource = unit.resources.find((own) => named.some((id) => has([own], id)));
      if (resource === undefined || !isActive(attribute(one, 'role'))) continue;
      const add = (node: string, score: number): void => {
        if (!nodes.includes(node)) {
          this.#notes.missing(
            this.#cib.placeOf(one),
            `a location constraint names ${node}, but no node has this name`,
          );
        }
        scores.set(node, sumOf(scores.get(node) ?? 0, score));
        namedFor.set(resource, (namedFor.get(resource) ?? new Set()).add(node));
      };
      const rules = one.children.filter(({name}) => name === 'rule');
      if (rules.length === 0) add(attribute(one, 'node'), scoreOf(attribute(one, 'score')));
      for (const rule of rules) {
        const node = rule.attributes.has('score-attribute') ? null : nodeOfRule(rule);
        const isOnPing = below(rule, 'expression').some((part) =>
          [...part.attributes.values()].some((value) => /\bpingd?\b/.test(value)),
        );
        if (node !== null) add(node, scoreOf(attribute(rule, 'score')));
        else if (isOnPing) this.#nameRuleOnPing(rule.line);
        else {
          const isTimed = below(rule, 'date_expression').length > 0;
          const way = isTimed
            ? 'ha does not support time-based rules; run "ha switch" from a systemd timer instead'
            : 'not imported; to exclude nodes, use the "constraints" key of the service';
          const text = `a rule for ${named.filter((id) => id !== '').join(', ')}: ${way}`;
          this.#notes.missing(this.#cib.placeOf(rule), text);
        }
      }
    }
    const scoreFor = (node: string): number => scores.get(node) ?? 0;
    const named = [...namedFor.values()];
    const allowed = nodes
      .filter((node) => scoreFor(node) > -infinity)
      .filter((node) => !isOptIn || (named.length > 0 && named.every((own) => own.has(node))))
      .toSorted((left, right) => scoreFor(right) - scoreFor(left));
    return new Map(allowed.map((node) => [node, scoreFor(node)]));
  }

  #nameRuleOnPing(line: number): void {
    const place = this.#cib.placeOf({line});
    this.#notes.needless(
      place,
      'a rule on pingd',
      'ha checks connectivity itself; see the key "track" and the section [ping]',
    );
  }

  /**
   * Returns the keys that express a service's dependencies on other services, such as `parents`.
   * `units` lists all imported services. Warns about a dependency on a resource that was not
   * imported.
   */
  relations(unit: Unit, units: readonly Unit[]): readonly Key[] {
    const found = new Map<string, Set<string>>();
    const add = (key: string, {first, line}: Pair): void => {
      const name = units.find((one) => has(one.resources, first))?.name;
      if (name === unit.name) return;
      const resource = this.#cib.resources.find((one) => has([one], first));
      if (name !== undefined) found.set(key, (found.get(key) ?? new Set()).add(name));
      else if (resource?.members.every(isPing) === true) this.#nameRuleOnPing(line);
      else {
        const text = `${unit.name} depends on ${first || 'something'}, which was not imported`;
        this.#notes.missing(this.#cib.placeOf({line}), text);
      }
    };
    for (const pair of this.#orders) {
      if (!has(unit.resources, pair.second)) continue;
      if (pair.score > 0) add('parents', pair);
      this.#nameLostOrder(unit, pair);
    }
    for (const pair of this.#together) {
      const {second, score} = pair;
      if (!has(unit.resources, second)) continue;
      const strength = Math.abs(score) === infinity ? 'hard' : 'soft';
      if (score !== 0) add(`${strength}_${score < 0 ? 'anti_' : ''}affinity`, pair);
    }
    return [...found].map(([key, names]) => [key, [...names].join(' ')]);
  }

  #nameLostOrder({resources}: Unit, {first, second, score, line}: Pair): void {
    const isInside = has(resources, first);
    const disks = resources.filter(({members}) => members.some(isDrbd));
    const name = (why: string): void =>
      this.#notes.missing(this.#cib.placeOf({line}), `${first} before ${second}: ${why}`);
    if (!isInside && score <= 0)
      name('ha does not support optional ordering; for a mandatory order, use the key "parents"');
    if (isInside && has(disks, second) && !has(disks, first)) {
      name(
        'ha always starts DRBD before OCF agents and systemd units. If DRBD depends on a ' +
          'device, define that device in a [disk#N] section',
      );
    }
  }
}

const isDevice = ({members}: Resource): boolean =>
  members.some(({standard}) => standard === 'stonith');

function has(resources: readonly Resource[], id: string): boolean {
  return resources.some((one) => one.id === id || one.members.some((member) => member.id === id));
}
