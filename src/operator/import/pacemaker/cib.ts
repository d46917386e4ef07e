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
}

/** A group, a clone, or a single primitive. */
export interface Resource extends Place {
  readonly id: string;
  readonly members: readonly Primitive[];
  readonly clone: 'no' | 'plain' | 'promotable';
}

/** Meta attributes that are converted to keys of our configuration. */
export const effectiveMeta = [
  'target-role',
  'is-managed',
  'migration-threshold',
  'resource-stickiness',
];

const isTrue = (text: string): boolean => /^(?:true|on|yes|y|1)$/i.test(text);
export const isFalse = (text: string): boolean => /^(?:false|off|no|n|0)$/i.test(text);

export const infinity = 1_000_000;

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

const inside = ['primitive', 'group', 'clone', 'master'];

export class Cib {
  readonly root: Element;
  readonly resources: readonly Resource[];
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
    for (const node of below(this.root, 'node')) {
      for (const [name, value] of this.setsOf(node, 'instance_attributes').all) {
        if (/^(?:standby|maintenance)$/.test(name) && isFalse(value)) continue;
        const way =
          name === 'standby'
            ? 'to put this node in standby, type "ha drain"'
            : 'ha does not support node attributes; list the nodes in each service\'s "nodes" key';
        notes.missing(this.placeOf(node), `${attribute(node, 'uname')} ${name}=${value}: ${way}`);
      }
    }
    for (const one of below(this.root, 'op_defaults')) this.#nameOthers(one, 'op_defaults');
    this.resources = below(this.root, 'resources')
      .flatMap(({children}) => children)
      .filter(({name}) => inside.includes(name))
      .map((one) => this.#resource(one));
  }

  placeOf({line}: Pick<Element, 'line'>): Place {
    return {file: this.#file, line};
  }

  /**
   * Returns all name and value pairs in the elements with these names, such as
   * `cluster_property_set`.
   */
  values(...sets: readonly string[]): ReadonlyMap<string, string> {
    return this.#merged(below(this.root, ...sets)).all;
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
    const tag = below(this.root, 'tag').find((one) => attribute(one, 'id') === id);
    if (tag !== undefined) return below(tag, 'obj_ref').map((one) => attribute(one, 'id'));
    const users = below(this.root, 'primitive')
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
    const meta = this.setsOf(element, 'meta_attributes').all;
    const isPromotable = element.name === 'master' || isTrue(meta.get('promotable') ?? '');
    const mostPromoted = meta.get('promoted-max') ?? meta.get('master-max') ?? '1';
    if (Number(mostPromoted) > 1) {
      const text = `${attribute(element, 'id')} is promoted on ${mostPromoted} nodes`;
      const limit = 'ha runs a service on one node only';
      this.#notes.missing(this.placeOf(element), `${text}, but ${limit}`);
    }
    const primitives = element.name === 'primitive' ? [element] : below(element, 'primitive');
    return {
      ...this.placeOf(element),
      id: attribute(element, 'id'),
      members: primitives.map((one) => this.#primitive(one, outer)),
      clone: isClone ? (isPromotable ? 'promotable' : 'plain') : 'no',
    };
  }

  /** Reads a primitive. It inherits values from `outer`, the group and clone that contain it. */
  #primitive(element: Element, outer: readonly Element[]): Primitive {
    const template = below(this.root, 'template').find(
      (one) => attribute(one, 'id') === attribute(element, 'template'),
    );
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
        ...sources.flatMap((one) => [...this.setsOf(one, 'meta_attributes').all]),
      ]),
      operations: own.flatMap((one) => below(one, 'op')).map((one) => this.#operation(one)),
      timeout: this.#operationDefaults.get('timeout'),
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
    const read = isDefault ? ['timeout'] : ['timeout', 'interval', 'on-fail', 'OCF_CHECK_LEVEL'];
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
export function nodeOfRule(rule: Element): string | null {
  const [first, ...more] = rule.children;
  if (first?.name !== 'expression' || more.length > 0) return null;
  const isNode = attribute(first, 'attribute') === '#uname';
  return isNode && attribute(first, 'operation') === 'eq' ? attribute(first, 'value') : null;
}
