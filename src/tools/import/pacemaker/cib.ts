/** Reads the resources in cib.xml, and keeps their line numbers for error messages. */

import type {Place} from '../../../config/findings/place.ts';
import type {Notes} from '../notes.ts';
import {audit} from './audit.ts';
import {attribute, below, withoutReferences, type Element} from './xml.ts';

export interface Values {
  readonly all: ReadonlyMap<string, string>;
  /** Node-specific values, from rules such as `#uname eq node1`. */
  readonly on: readonly {readonly node: string; readonly values: ReadonlyMap<string, string>}[];
}

export interface Operation extends Place {
  readonly name: string;
  readonly values: ReadonlyMap<string, string>;
}

export interface Primitive extends Place {
  readonly id: string;
  /** `ocf`, `systemd`, `lsb`, `service` or `stonith`. */
  readonly standard: string;
  readonly provider: string;
  readonly type: string;
  readonly parameters: Values;
  readonly meta: ReadonlyMap<string, string>;
  readonly operations: readonly Operation[];
  /** The default timeout, for operations that do not set their own. */
  readonly timeout: string | undefined;
  /** The same for `on-fail`. */
  readonly onFail: string | undefined;
  /** True if it has a `utilization`. */
  readonly hasLoad: boolean;
}

/** A group, a clone, or a single primitive. */
export interface Resource extends Place {
  readonly id: string;
  readonly members: readonly Primitive[];
  readonly clone: 'no' | 'plain' | 'promotable';
  /** `clone-max`. Infinity if there is none. */
  readonly instances: number;
  readonly meta: ReadonlyMap<string, string>;
}

/** Meta attributes that are converted to keys of our configuration. */
export const effectiveMeta = [
  'target-role',
  'is-managed',
  'maintenance',
  'migration-threshold',
  'failure-timeout',
  'resource-stickiness',
];

export const isTrue = (text: string): boolean => /^(?:true|on|yes|y|1)$/i.test(text);
export const isFalse = (text: string): boolean => /^(?:false|off|no|n|0)$/i.test(text);

export const isStopped = ({meta}: Primitive): boolean =>
  /^stopped$/i.test(meta.get('target-role') ?? '');
export const isUnmanaged = ({meta}: Primitive): boolean =>
  isFalse(meta.get('is-managed') ?? '') || isTrue(meta.get('maintenance') ?? '');

export const infinity = 1_000_000;

/** Adds two scores. -INFINITY wins over every other score, and INFINITY over finite ones. */
export function sumOf(left: number, right: number): number {
  if (Math.min(left, right) <= -infinity) return -infinity;
  if (Math.max(left, right) >= infinity) return infinity;
  return Math.max(-infinity, Math.min(infinity, left + right));
}

/** Parses a score. An empty score means INFINITY: the constraint is mandatory. */
export function scoreOf(text: string): number {
  const number = Number(text.replace(/inf(?:inity)?$/i, String(infinity)) || infinity);
  return Number.isNaN(number) ? 0 : Math.max(-infinity, Math.min(infinity, number));
}

/**
 * Returns the priority of an attribute set, which is its score. The set `cib-bootstrap-options`
 * always has the highest priority.
 */
function rankOf(set: Element): number {
  if (attribute(set, 'id') === 'cib-bootstrap-options') return infinity + 1;
  return scoreOf(attribute(set, 'score') || '0');
}

/** What a group or a clone is anyway. */
const isImplied = (element: Element, [name, value]: readonly [string, string]): boolean =>
  element.name === 'group'
    ? /^(?:ordered|collocated)$/.test(name) && isTrue(value)
    : name === 'ordered' && isFalse(value);

const inside = ['primitive', 'group', 'clone', 'master'];

export class Cib {
  readonly root: Element;
  readonly resources: readonly Resource[];
  readonly primitives: readonly Primitive[];
  readonly properties: ReadonlyMap<string, string>;
  readonly #members = new Map<string, readonly Primitive[]>();
  readonly #resourceOf = new Map<Primitive, Resource>();
  readonly #nodes = new Map<string, ReadonlyMap<string, string>>();
  /** The tags, the templates, and the primitives that use one. */
  readonly #shared: readonly Element[];
  readonly #file: string;
  readonly #notes: Notes;
  /** The default meta attributes for all resources (`rsc_defaults`). */
  readonly defaults: ReadonlyMap<string, string>;
  readonly #operationDefaults: ReadonlyMap<string, string>;

  constructor(root: Element, file: string, notes: Notes) {
    this.root = withoutReferences(root);
    this.#file = file;
    this.#notes = notes;
    audit(this.root, (one) => this.placeOf(one), notes);
    const valuesOf = (name: string): ReadonlyMap<string, string> =>
      new Map(
        below(this.root, name).flatMap((one) => [...this.setsOf(one, 'meta_attributes').all]),
      );
    this.defaults = valuesOf('rsc_defaults');
    this.#operationDefaults = valuesOf('op_defaults');
    this.properties = this.#merged(below(this.root, 'cluster_property_set')).all;
    this.#shared = below(this.root, 'tag', 'template', 'primitive').filter(
      ({name, attributes}) => name !== 'primitive' || attributes.has('template'),
    );
    for (const node of below(this.root, 'node')) this.#readNode(node);
    for (const one of below(this.root, 'op_defaults')) this.#nameOthers(one, 'op_defaults');
    this.resources = below(this.root, 'resources')
      .flatMap(({children}) => children)
      .filter(({name}) => inside.includes(name))
      .map((one) => this.#resource(one));
    this.primitives = this.resources.flatMap(({members}) => members);
  }

  #readNode(node: Element): void {
    const uname = attribute(node, 'uname');
    const {all} = this.setsOf(node, 'instance_attributes');
    const kind = attribute(node, 'type') === 'remote' ? 'remote' : 'cluster';
    this.#nodes.set(uname, new Map([...all, ['#kind', kind]]));
    for (const [name, value] of all) {
      if (/^(?:standby|maintenance)$/.test(name) && isFalse(value)) continue;
      const way =
        name === 'standby'
          ? `to keep services away, run "ha drain" on ${uname} as soon as its daemon runs`
          : 'ha has no node attributes; rules for locations were evaluated with this value';
      this.#notes.missing(this.placeOf(node), `${uname} ${name}=${value}: ${way}`);
    }
  }

  get nodes(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  attributesOf(node: string): ReadonlyMap<string, string> {
    return new Map([['#uname', node], ['#kind', 'cluster'], ...(this.#nodes.get(node) ?? [])]);
  }

  /** The primitives that the id of a primitive, a group or a clone stands for. */
  membersOf(id: string): readonly Primitive[] {
    return this.#members.get(id) ?? [];
  }

  resourceOf(primitive: Primitive): Resource {
    return this.#resourceOf.get(primitive)!;
  }

  #sharedWith(kind: string, id: string): Element | undefined {
    return this.#shared.find((one) => one.name === kind && attribute(one, 'id') === id);
  }

  placeOf({line}: Pick<Element, 'line'>): Place {
    return {file: this.#file, line};
  }

  placeOfProperty(name: string): Place {
    const pairs = below(this.root, 'cluster_property_set').flatMap(({children}) => children);
    return this.placeOf(pairs.find((one) => attribute(one, 'name') === name) ?? this.root);
  }

  /**
   * Resolves an id in a constraint to resource ids. The id of a resource stands for that resource,
   * the id of a tag for all resources with the tag, and the id of a template for all resources that
   * are based on the template.
   */
  named(id: string): readonly string[] {
    const tag = this.#sharedWith('tag', id);
    if (tag !== undefined) return below(tag, 'obj_ref').map((one) => attribute(one, 'id'));
    const users = this.#shared
      .filter((one) => attribute(one, 'template') === id)
      .map((one) => attribute(one, 'id'));
    return users.length === 0 || id === '' ? [id] : users;
  }

  get constraints(): readonly Element[] {
    return below(this.root, 'constraints').flatMap(({children}) => children);
  }

  #resource(element: Element): Resource {
    const isClone = ['clone', 'master'].includes(element.name);
    const outer = element.name === 'primitive' ? [] : [element, ...below(element, 'group')];
    // Old configurations have the options of a clone among its parameters.
    const sets = [...(isClone ? ['instance_attributes'] : []), 'meta_attributes'];
    const own = sets.flatMap((name) => [...this.setsOf(element, name).all]);
    const meta = new Map([...this.defaults, ...own]);
    const isPromotable = element.name === 'master' || isTrue(meta.get('promotable') ?? '');
    const most = isClone ? Number.parseInt(meta.get('clone-max') ?? '', 10) : Number.NaN;
    const primitives = element.name === 'primitive' ? [element] : below(element, 'primitive');
    const resource: Resource = {
      ...this.placeOf(element),
      id: attribute(element, 'id'),
      members: primitives.map((one) => this.#primitive(one, outer)),
      clone: isClone ? (isPromotable ? 'promotable' : 'plain') : 'no',
      instances: most >= 0 ? most : Infinity,
      meta,
    };
    for (const one of outer) this.#members.set(attribute(one, 'id'), resource.members);
    for (const one of resource.members) {
      this.#members.set(one.id, [one]);
      this.#resourceOf.set(one, resource);
    }
    return resource;
  }

  /** Reads a primitive. It inherits values from `outer`, the group and clone that contain it. */
  #primitive(element: Element, outer: readonly Element[]): Primitive {
    const template = this.#sharedWith('template', attribute(element, 'template'));
    const from = template ?? element;
    const own = template === undefined ? [element] : [template, element];
    const sources = [...outer, ...own];
    const sets = sources.map((one) => this.setsOf(one, 'instance_attributes'));
    return {
      ...this.placeOf(element),
      id: attribute(element, 'id'),
      standard: attribute(from, 'class'),
      provider: attribute(from, 'provider'),
      type: attribute(from, 'type'),
      parameters: {
        all: new Map(sets.flatMap(({all}) => [...all])),
        on: sets.flatMap(({on}) => on),
      },
      meta: new Map([
        ...[...this.defaults].filter(([name]) => effectiveMeta.includes(name)),
        ...sources.flatMap((one) =>
          [...this.setsOf(one, 'meta_attributes').all].filter((pair) => !isImplied(one, pair)),
        ),
      ]),
      operations: own.flatMap((one) => below(one, 'op')).map((one) => this.#operation(one)),
      timeout: this.#operationDefaults.get('timeout'),
      onFail: this.#operationDefaults.get('on-fail'),
      hasLoad: sources.some((one) => below(one, 'utilization').length > 0),
    };
  }

  #operation(element: Element): Operation {
    this.#nameOthers(element, attribute(element, 'name'));
    const sets = ['meta_attributes', 'instance_attributes'].flatMap((name) => [
      ...this.setsOf(element, name).all,
    ]);
    return {
      ...this.placeOf(element),
      name: attribute(element, 'name'),
      values: new Map([...element.attributes, ...sets]),
    };
  }

  /** Warns about each setting of an operation, or of `op_defaults`, that is not imported. */
  #nameOthers(element: Element, title: string): void {
    const isDefault = element.name === 'op_defaults';
    const own = isDefault ? [] : ['interval', 'enabled', 'OCF_CHECK_LEVEL'];
    const read = ['timeout', 'on-fail', ...own];
    for (const pair of below(element, 'nvpair')) {
      const name = attribute(pair, 'name');
      const text = `${title} ${name}=${attribute(pair, 'value')}`;
      if (read.includes(name)) continue;
      this.#notes.missing(
        this.placeOf(pair),
        `${text}: not imported; look for an equivalent key in the section of each resource`,
      );
    }
  }

  /**
   * Reads the attribute sets of the element itself, such as `meta_attributes`, but not those of its
   * children.
   */
  setsOf(element: Element, name: string): Values {
    return this.#merged(element.children.filter((one) => one.name === name));
  }

  /** Merges sets of values. The highest score wins; with equal scores, the first set wins. */
  #merged(sets: readonly Element[]): Values {
    const all = new Map<string, string>();
    const on = new Map<string, Map<string, string>>();
    const add = (to: Map<string, string>, values: Values['all']): Map<string, string> => {
      for (const [name, value] of values) if (!all.has(name) && !to.has(name)) to.set(name, value);
      return to;
    };
    for (const set of sets.toSorted((left, right) => rankOf(right) - rankOf(left))) {
      const read = this.#read(set);
      add(all, read.all);
      for (const {node, values} of read.on) on.set(node, add(on.get(node) ?? new Map(), values));
    }
    return {all, on: [...on].map(([node, values]) => ({node, values}))};
  }

  /**
   * Reads one attribute set. The only supported rule is one that limits the set to one node. A set
   * with any other rule is skipped with a warning.
   */
  #read(set: Element): Values {
    const pairs = set.children.filter((one) => one.name === 'nvpair' && one.attributes.has('name'));
    const values = new Map(pairs.map((one) => [attribute(one, 'name'), attribute(one, 'value')]));
    const rule = set.children.find(({name}) => name === 'rule');
    if (rule === undefined) return {all: values, on: []};
    const node = nodeOfRule(rule);
    if (node !== null) return {all: new Map(), on: [{node, values}]};
    this.#notes.missing(
      this.placeOf(rule),
      'these values were not imported, because the only supported rule is "#uname eq NODE"',
    );
    return {all: new Map(), on: []};
  }
}

/**
 * Returns the node in a rule `#uname eq NODE`. Null if the rule is different or has further
 * conditions.
 */
function nodeOfRule(rule: Element): string | null {
  const [first, ...more] = rule.children;
  if (first?.name !== 'expression' || more.length > 0) return null;
  const isNode = attribute(first, 'attribute') === '#uname';
  return isNode && attribute(first, 'operation') === 'eq' ? attribute(first, 'value') : null;
}
