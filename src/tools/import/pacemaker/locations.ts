/** Reads the location constraints: which nodes each resource may use, and which it prefers. */

import {isWorkload} from './agents.ts';
import {infinity, isFalse, scoreOf, sumOf, type Primitive} from './cib.ts';
import type {Context} from './context.ts';
import {attribute, below, type Element} from './xml.ts';
import {sensorsOf, type Sensor, type Watch} from './sensors.ts';

interface Wishes {
  readonly scores: Map<string, number>;
  /** Scores that only count for the choice of the primary. */
  readonly promoted: Map<string, number>;
  readonly watches: Watch[];
  /** A condition without which Pacemaker did not run the resource, and that ha can not check. */
  condition: string | null;
}

export class Locations {
  readonly #context: Context;
  readonly #sensors: readonly Sensor[];
  readonly #wishes = new Map<Primitive, Wishes>();
  /** The attributes of each node while its network works. */
  readonly #values: ReadonlyMap<string, ReadonlyMap<string, string>>;

  constructor(context: Context) {
    const {cib, nodes} = context;
    this.#context = context;
    this.#sensors = sensorsOf(cib);
    const connected = this.#sensors.map((one) => reading(one, one.targets.length));
    this.#values = new Map(
      nodes.map((node) => [node, new Map([...cib.attributesOf(node), ...connected])]),
    );
    const open = isFalse(cib.properties.get('symmetric-cluster') ?? '') ? [] : nodes;
    for (const one of cib.primitives) {
      const scores = new Map(open.map((node) => [node, 0]));
      this.#wishes.set(one, {scores, promoted: new Map(), watches: [], condition: null});
    }
    for (const element of cib.constraints) {
      if (element.name === 'rsc_location') this.#readLocation(element);
      if (element.name === 'rsc_ticket') this.#readTicket(element);
    }
  }

  of(primitive: Primitive): Wishes {
    return this.#wishes.get(primitive)!;
  }

  /** Pacemaker starts nothing on a node with a negative score, however small. */
  nodesOf(primitive: Primitive, least = 0): readonly string[] {
    return this.#context.nodes.filter(
      (node) => (this.of(primitive).scores.get(node) ?? -infinity) >= least,
    );
  }

  /** The ids that a constraint is about, each with its role. */
  #subjectsOf(element: Element): readonly (readonly [id: string, role: string])[] {
    const role = attribute(element, 'role');
    const inSets = below(element, 'resource_set').flatMap((set) =>
      set.children.map((ref) => [attribute(ref, 'id'), attribute(set, 'role') || role] as const),
    );
    const own = [attribute(element, 'rsc'), ...this.#matching(element)];
    return [...own.map((id) => [id, role] as const), ...inSets].flatMap(([name, as]) =>
      this.#context.cib.named(name).map((id) => [id, as] as const),
    );
  }

  #matching(element: Element): readonly string[] {
    const {cib, notes, differences} = this.#context;
    const text = element.attributes.get('rsc-pattern');
    if (text === undefined) return [];
    const pattern = patternOf(text.replace(/^!/, ''));
    const ids = cib.resources.map(({id}) => id);
    if (pattern !== null) return ids.filter((id) => pattern.test(id) !== text.startsWith('!'));
    const way = 'this pattern is not understood; set "nodes" in each matching service';
    notes.missing(cib.placeOf(element), `rsc-pattern="${text}": ${way}`);
    differences.lost(cib.primitives.filter(isWorkload), `the location for ${text}`);
    return [];
  }

  #readTicket(element: Element): void {
    const members = this.#subjectsOf(element).flatMap(([id]) => this.#context.cib.membersOf(id));
    for (const one of members) {
      this.of(one).condition = `the ticket ${attribute(element, 'ticket')}`;
    }
  }

  #readLocation(element: Element): void {
    const {cib, notes, differences} = this.#context;
    const rules = element.children.filter(({name}) => name === 'rule');
    for (const [id, outer] of this.#subjectsOf(element)) {
      const members = cib.membersOf(id);
      if (members.length === 0) continue;
      const workloads = members.filter(isWorkload);
      if (below(element, 'lifetime').length > 0) differences.lost(workloads, 'a lifetime');
      for (const part of rules.length === 0 ? [element] : rules) {
        const role = attribute(part, 'role') || outer;
        const isPromoted = /^(?:master|promoted)$/i.test(role);
        // Pacemaker applies a location for the unpromoted role to every instance.
        const isKnown = isPromoted
          ? cib.resourceOf(members[0]!).clone === 'promotable'
          : /^(?:|started|slave|unpromoted)$/i.test(role);
        if (isKnown) {
          const scores = part === element ? this.#scoreIn(element) : this.#scoresBy(part, id);
          this.#add(members, isPromoted ? 'promoted' : 'scores', scores);
        } else {
          notes.missing(cib.placeOf(part), `a location for ${id}: it has no role ${role} in ha`);
          differences.lost(workloads, `a location for the role ${role}`);
        }
      }
    }
  }

  /** The score of a group counts once, but opens the node for all members. */
  #add(members: readonly Primitive[], kind: 'scores' | 'promoted', scores: Scores): void {
    for (const [at, one] of members.entries()) {
      const own = this.of(one)[kind];
      for (const [node, score] of scores) {
        own.set(node, sumOf(own.get(node) ?? 0, at === 0 ? score : 0));
      }
    }
  }

  #scoreIn(element: Element): Scores {
    const {cib, nodes, notes} = this.#context;
    const name = attribute(element, 'node');
    const node = nodes.find((one) => one.toLowerCase() === name.toLowerCase());
    if (node !== undefined) return [[node, scoreOf(attribute(element, 'score'))]];
    const text = `a location constraint names ${name}, but no node has this name`;
    notes.missing(cib.placeOf(element), text);
    return [];
  }

  #scoresBy(rule: Element, id: string): Scores {
    const names = attributesIn(rule);
    // An attribute that no node has in the configuration is written by some program at run time.
    const isKnown = (name: string): boolean =>
      [...this.#values.values()].some((values) => values.has(name));
    const sensors = this.#sensors.filter((one) => names.includes(one.attribute));
    const watches = sensors.flatMap((sensor) => this.#watchOf(rule, sensor) ?? []);
    if (!isPlainRule(rule) || !names.every(isKnown) || watches.length < sensors.length) {
      this.#loseRule(rule, id);
      return [];
    }
    for (const one of this.#context.cib.membersOf(id)) this.of(one).watches.push(...watches);
    return [...this.#values].flatMap(([node, values]) => {
      const score = scoreBy(rule, values);
      return score === null ? [] : [[node, score] as const];
    });
  }

  /** Tries the rule with each number of answering targets. Null if answers help on no node. */
  #watchOf(rule: Element, sensor: Sensor): Watch | null {
    for (const values of this.#values.values()) {
      const scoreWith = (count: number): number =>
        scoreBy(rule, new Map([...values, reading(sensor, count)])) ?? 0;
      const needed = sensor.targets.findIndex((_, at) => scoreWith(at + 1) > scoreWith(0)) + 1;
      if (needed > 0) return {sensor, needed, bans: scoreWith(0) === -infinity};
    }
    return null;
  }

  #loseRule(rule: Element, id: string): void {
    const {cib, notes, differences} = this.#context;
    const members = cib.membersOf(id).filter(isWorkload);
    const isTimed = below(rule, 'date_expression').length > 0;
    const what = `a rule on ${isTimed ? 'the time' : attributesIn(rule).join(', ') || 'the node'}`;
    const way = isTimed
      ? 'ha does not support time-based rules; run "ha switch" from a systemd timer instead'
      : 'not imported; to exclude nodes, use "nodes" or a [track#N] section of the service';
    notes.missing(cib.placeOf(rule), `a rule for ${id}: ${way}`);
    const bans = !isTimed && scoreOf(attribute(rule, 'score')) === -infinity;
    if (bans) for (const one of members) this.of(one).condition = what;
    else differences.lost(members, what);
  }
}

type Scores = readonly (readonly [node: string, score: number])[];

const reading = (sensor: Sensor, count: number): readonly [string, string] => [
  sensor.attribute,
  String(sensor.multiplier * count),
];

/** Null for a class such as `[[:digit:]]`, and for a repeated group, which can take for ever. */
function patternOf(text: string): RegExp | null {
  if (/\[[:=.]\w|\)[*+{]|\\[a-z<>]/i.test(text)) return null;
  try {
    return new RegExp(text);
  } catch {
    return null;
  }
}

// Evaluates the rule of a location for one node.

type Attributes = ReadonlyMap<string, string>;

const comparisons = new Map<string, (sign: number) => boolean>([
  ['eq', (sign) => sign === 0],
  ['ne', (sign) => sign !== 0],
  ['lt', (sign) => sign < 0],
  ['lte', (sign) => sign <= 0],
  ['gt', (sign) => sign > 0],
  ['gte', (sign) => sign >= 0],
]);

/** The node attributes that the rule reads. */
function attributesIn(rule: Element): readonly string[] {
  const names = below(rule, 'expression').map((one) => attribute(one, 'attribute'));
  return [...new Set([...names, attribute(rule, 'score-attribute')])].filter((one) => one !== '');
}

/** True if the result depends on node attributes alone, and `scoreBy` can compute it. */
function isPlainRule(element: Element): boolean {
  const {name, children} = element;
  if (name === 'rule') return children.length > 0 && children.every(isPlainRule);
  const operation = attribute(element, 'operation');
  return (
    name === 'expression' &&
    /^(?:|literal)$/.test(attribute(element, 'value-source')) &&
    (comparisons.has(operation) || /^(?:not_)?defined$/.test(operation))
  );
}

/** The score that the rule gives to a node with these attributes. Null if it does not apply. */
function scoreBy(rule: Element, values: Attributes): number | null {
  if (!holds(rule, values)) return null;
  const source = rule.attributes.get('score-attribute');
  return scoreOf(source === undefined ? attribute(rule, 'score') : values.get(source) || '-inf');
}

function holds(element: Element, values: Attributes): boolean {
  if (element.name === 'rule') {
    const results = element.children.map((one) => holds(one, values));
    const isAny = /^or$/i.test(attribute(element, 'boolean-op'));
    return isAny ? results.includes(true) : !results.includes(false);
  }
  const operation = attribute(element, 'operation');
  const found = values.get(attribute(element, 'attribute'));
  if (found === undefined) return ['not_defined', 'ne'].includes(operation);
  const passes = comparisons.get(operation);
  if (passes === undefined) return operation === 'defined';
  const type = attribute(element, 'type') || (/^[lg]t/.test(operation) ? 'number' : 'string');
  return passes(compare(type, found, attribute(element, 'value')));
}

/** As in Pacemaker, what is no number is compared as text, without regard to case. */
function compare(type: string, left: string, right: string): number {
  const numbersOf = (text: string): readonly number[] => {
    if (type === 'version') return text.split('.').map(Number);
    return [type === 'integer' ? Number.parseInt(text, 10) : Number.parseFloat(text)];
  };
  const [one, other] = [numbersOf(left), numbersOf(right)];
  const all = [...one, ...other];
  if (type !== 'string' && !all.some(Number.isNaN)) {
    return all.map((_, at) => (one[at] ?? 0) - (other[at] ?? 0)).find((gap) => gap !== 0) ?? 0;
  }
  const [first, second] = [left.toLowerCase(), right.toLowerCase()];
  return Number(first > second) - Number(first < second);
}
