/** Reads the parameters, meta attributes and operations in a statement of crm. */

import {ruleOf} from './crm-constraints.ts';
import {element, operationOf, pairsIn, type Attributes} from './shell-text.ts';
import type {Element} from './xml.ts';

/** Keywords that start a clause of a crm statement. */
export const parts = 'params meta op utilization operations attributes select to'.split(' ');
const partsOfOperation = ['op_params', 'op_meta'];

/**
 * Returns the words of each clause that starts with the keyword `wanted`, such as `params`. The
 * result has one list per clause, because a keyword such as `op` can occur several times.
 */
export function partsOf(
  words: readonly string[],
  wanted: string,
  all: readonly string[] = parts,
): readonly (readonly string[])[] {
  const found: string[][] = [];
  let current: string[] | null = null;
  for (const one of words) {
    if (all.includes(one)) {
      current = one === wanted ? [] : null;
      if (current !== null) found.push(current);
    } else current?.push(one);
  }
  return found;
}

/** Returns the words before the first clause. */
export function headOf(words: readonly string[], all = parts): readonly string[] {
  const end = words.findIndex((one) => all.includes(one));
  return end < 0 ? words : words.slice(0, end);
}

const isId = (word: string): boolean => /^\$id(?:-ref)?=/.test(word);

/** Reads `$id=NAME` and `$id-ref=NAME`. */
const idsIn = (words: readonly string[]): Attributes =>
  pairsIn(words.filter(isId).join(' ')).map(([name, value]) => [name.slice(1), value]);

/** Reads a set of values: `[$id=ID] [SCORE:] [rule EXPRESSION] NAME=VALUE ...`. */
export function valueSet(name: string, line: number, words: readonly string[]): Element {
  const head = headOf(words, ['rule']);
  const score = head.find((one) => /^(?:-?\d+|-?inf):$/.test(one))?.slice(0, -1);
  const condition = words.slice(head.length + 1).filter((one) => !one.startsWith('@'));
  const rules = head.length === words.length ? [] : [ruleOf(line, condition)];
  const values = words.filter((one) => !isId(one)).flatMap((one) => valueOf(line, one));
  const scores: Attributes = score === undefined ? [] : [['score', score]];
  return element(name, line, [...idsIn(head), ...scores], [...rules, ...values]);
}

/**
 * Parses one parameter, usually `NAME=VALUE`. crm also has a syntax to share a value between
 * resources:
 * - `$ID:NAME=VALUE` or `$NAME=VALUE` defines a parameter and gives it an id.
 * - `@ID` reuses that parameter.
 * - `@ID:NAME` reuses the value under another parameter name.
 */
function valueOf(line: number, word: string): readonly Element[] {
  if (word.startsWith('@')) {
    const [id = '', name] = word.slice(1).split(':');
    const renamed: Attributes = name === undefined ? [] : [['name', name]];
    return [element('nvpair', line, [['id-ref', id], ...renamed])];
  }
  const id = /^\$([^:=]+)/.exec(word)?.[1];
  const ids: Attributes = id === undefined ? [] : [['id', id]];
  return pairsIn(word).map(([name, value]) =>
    element('nvpair', line, [...ids, ['name', name.replace(/^\$/, '')], ['value', value]]),
  );
}

export function setsIn(line: number, words: readonly string[]): readonly Element[] {
  const sets = (part: string, name: string): readonly Element[] =>
    partsOf(words, part).map((own) => valueSet(name, line, own));
  return [
    ...sets('params', 'instance_attributes'),
    ...sets('meta', 'meta_attributes'),
    ...sets('utilization', 'utilization'),
  ];
}

/**
 * Reads the `op` clauses of a statement. `operations $id-ref=ID` refers to the operations of
 * another resource.
 */
export function operationsIn(line: number, words: readonly string[]): Element {
  const operations = partsOf(words, 'op').map(([name = '', ...own]) => {
    const plain = headOf(own, partsOfOperation).filter((one) => !isId(one));
    const operation = operationOf(name, line, pairsIn(plain.join(' ')));
    const sets = (part: string, set: string): readonly Element[] =>
      partsOf(own, part, partsOfOperation).map((values) => valueSet(set, line, values));
    const more = [
      ...sets('op_params', 'instance_attributes'),
      ...sets('op_meta', 'meta_attributes'),
    ];
    return {...operation, children: [...operation.children, ...more]};
  });
  return element('operations', line, idsIn(partsOf(words, 'operations').flat()), operations);
}

/** Reads the statement `monitor RESOURCE[:ROLE] INTERVAL[:TIMEOUT]`. */
export function monitorOf(line: number, words: readonly string[]): Element {
  const [, role] = (words[1] ?? '').split(':');
  const [interval = '', timeout] = (words[2] ?? '').split(':');
  return operationOf('monitor', line, [
    ['interval', interval],
    ...(timeout === undefined ? [] : [['timeout', timeout] as const]),
    ...(role === undefined ? [] : [['role', role] as const]),
  ]);
}
