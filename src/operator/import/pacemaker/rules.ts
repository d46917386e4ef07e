/** Evaluates the rule of a location for one node. */

import {scoreOf} from './cib.ts';
import {attribute, below, type Element} from './xml.ts';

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
export function attributesIn(rule: Element): readonly string[] {
  const names = below(rule, 'expression').map((one) => attribute(one, 'attribute'));
  return [...new Set([...names, attribute(rule, 'score-attribute')])].filter((one) => one !== '');
}

/** True if the result depends on node attributes alone, and `scoreBy` can compute it. */
export function isPlainRule(element: Element): boolean {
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
export function scoreBy(rule: Element, values: Attributes): number | null {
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
