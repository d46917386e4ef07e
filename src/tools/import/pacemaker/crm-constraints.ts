/** Reads the constraints in the output of `crm configure show`. */

import {element, pairsIn, unquoted, type Attributes} from './shell-text.ts';
import type {Element} from './xml.ts';

interface Kind {
  readonly name: string;
  /**
   * The names of the XML attributes that this kind of constraint has in the CIB. A constraint
   * relates two resources. `sides` names the two attributes that hold the resource ids, such as
   * `first` and `then`. `doing` names the two that hold each resource's action or role, such as
   * `first-action` and `then-action`.
   */
  readonly sides: readonly [string, string];
  readonly doing: readonly [string, string];
  /** The XML attribute of a resource set that holds the action or role of its members. */
  readonly together: string;
}

const kinds: Readonly<Record<string, Kind>> = {
  order: {
    name: 'rsc_order',
    sides: ['first', 'then'],
    doing: ['first-action', 'then-action'],
    together: 'action',
  },
  colocation: {
    name: 'rsc_colocation',
    sides: ['rsc', 'with-rsc'],
    doing: ['rsc-role', 'with-rsc-role'],
    together: 'role',
  },
};

/** Converts a statement to a CIB constraint. Null if the statement is not a constraint. */
export function constraintOf(line: number, words: readonly string[]): Element | null {
  const [kind = '', id = '', ...rest] = words;
  if (kind === 'location') return locationOf(line, id, rest);
  if (kind === 'rsc_ticket') {
    const [ticket = '', ...members] = rest.filter((word) => !isPair(word));
    const sets = setsOf(line, kinds['colocation']!, members);
    return element(
      kind,
      line,
      [
        ['id', id],
        ['ticket', ticket.replace(/:$/, '')],
      ],
      sets,
    );
  }
  const found = Object.hasOwn(kinds, kind) ? kinds[kind] : undefined;
  return found === undefined ? null : dependencyOf(line, found, [id, ...rest]);
}

const isScore = (word: string): boolean => /^[^$].*:$/.test(word);
const isPair = (word: string): boolean => /^[$\w-]+=/.test(word);

/**
 * Converts a `colocation` or `order` statement to a CIB constraint. The statement names either two
 * resources, as in `colocation ID SCORE: a b`, or resource sets, as in `order ID KIND: a ( b c )
 * d:promote`.
 */
function dependencyOf(line: number, kind: Kind, words: readonly string[]): Element {
  const [id = '', ...rest] = words;
  const score = rest.find(isScore)?.slice(0, -1);
  const isKind = /^(?:Mandatory|Optional|Serialize)$/i.test(score ?? '');
  const attributes: Attributes = [
    ['id', id],
    ...(score === undefined ? [] : [[isKind ? 'kind' : 'score', score] as const]),
    ...pairsIn(rest.filter(isPair).join(' ')),
  ];
  const members = rest.filter((word) => !isScore(word) && !isPair(word));
  const [first = '', second = ''] = members;
  if (members.length !== 2 || /[()[\]]|^_rsc_set_$/.test(first)) {
    return element(kind.name, line, attributes, setsOf(line, kind, members));
  }
  const sides = [first, second].flatMap((member, at): Attributes => {
    const [name = '', doing] = member.split(':');
    const role = doing === undefined ? [] : [[kind.doing[at]!, doing] as const];
    return [[kind.sides[at]!, name], ...role];
  });
  return element(kind.name, line, [...attributes, ...sides]);
}

interface OpenSet {
  readonly attributes: Attributes;
  readonly doing: string | undefined;
  readonly members: string[];
}

/**
 * Splits the resources that a constraint lists into resource sets. Resources inside brackets form a
 * set whose members do not depend on each other.
 */
function setsOf(line: number, kind: Kind, words: readonly string[]): readonly Element[] {
  const sets: OpenSet[] = [];
  let bracket: Attributes | null = null;
  let isNew = true;
  for (const word of words.join(' ').match(/[()[\]]|[^\s()[\]]+/g) ?? []) {
    const [name = '', doing] = word.split(':');
    if (word === '_rsc_set_') continue;
    if (/^[()[\]]$/.test(word)) {
      const isAny = word === '[' ? ([['require-all', 'false']] as const) : [];
      bracket = /[([]/.test(word) ? [['sequential', 'false'], ...isAny] : null;
      isNew = true;
      continue;
    }
    if (isNew || sets.at(-1)?.doing !== doing) {
      sets.push({attributes: bracket ?? [], doing, members: []});
    }
    sets.at(-1)!.members.push(name);
    isNew = false;
  }
  return sets.map(({attributes, doing, members}) =>
    element(
      'resource_set',
      line,
      [...attributes, ...(doing === undefined ? [] : [[kind.together, doing] as const])],
      members.map((name) => element('resource_ref', line, [['id', name]])),
    ),
  );
}

/**
 * Reads `location ID RESOURCE SCORE: NODE`, or `location ID RESOURCE rule SCORE: EXPRESSION` with
 * one rule or more. `{ a b }` stands for several resources, and `/TEXT/` for a pattern.
 */
function locationOf(line: number, id: string, words: readonly string[]): Element {
  const end = words.indexOf('rule');
  const head = end < 0 ? words : words.slice(0, end);
  const plain = head.filter((word) => !isScore(word) && !isPair(word));
  const close = plain.indexOf('}');
  const members = close < 0 ? plain.slice(0, 1) : plain.slice(1, close);
  const node = plain[close < 0 ? 1 : close + 1];
  const [resource = ''] = members;
  const refs = members.map((name) => element('resource_ref', line, [['id', name]]));
  const named = /^\/.*\/$/.test(resource) ? 'rsc-pattern' : 'rsc';
  const score = head.find(isScore)?.slice(0, -1);
  return element(
    'rsc_location',
    line,
    [
      ['id', id],
      ...(close < 0 ? [[named, resource.replace(/^\/(.*)\/$/, '$1')] as const] : []),
      ...(node === undefined ? [] : [['node', node] as const]),
      ...(score === undefined ? [] : [['score', score] as const]),
      ...pairsIn(head.filter(isPair).join(' ')),
    ],
    [
      ...(close < 0 ? [] : [element('resource_set', line, [], refs)]),
      ...(end < 0 ? [] : rulesIn(line, words.slice(end + 1))),
    ],
  );
}

function rulesIn(line: number, words: readonly string[]): readonly Element[] {
  const end = words.indexOf('rule');
  if (end < 0) return [ruleOf(line, words)];
  return [ruleOf(line, words.slice(0, end)), ...rulesIn(line, words.slice(end + 1))];
}

/** Reads `$role=Promoted -inf: #uname eq node1 or not_defined pingd`. */
export function ruleOf(line: number, words: readonly string[]): Element {
  const score = words.find(isScore)?.slice(0, -1);
  const isNumber = /^[-+]?(?:\d+|inf(?:inity)?)$/i.test(score ?? '0');
  const own = pairsIn(words.filter((word) => word.startsWith('$')).join(' '));
  const attributes: Attributes = [
    ...own.map(([name, value]) => [name.replace('$', ''), value] as const),
    ...(score === undefined ? [] : [[isNumber ? 'score' : 'score-attribute', score] as const]),
    ...(words.includes('or') ? [['boolean-op', 'or'] as const] : []),
  ];
  const terms: string[][] = [[]];
  for (const word of words.filter((one) => !isScore(one) && !isPair(one))) {
    if (/^(?:and|or)$/.test(word)) terms.push([]);
    else terms.at(-1)!.push(word);
  }
  return element(
    'rule',
    line,
    attributes,
    terms.flatMap((term) => expressionOf(line, term)),
  );
}

function expressionOf(line: number, words: readonly string[]): readonly Element[] {
  const [first = '', second = '', third] = words;
  if (first === '') return [];
  if (first === 'date') return [element('date_expression', line)];
  const isUnary = third === undefined;
  const [attribute, operation] = isUnary ? [second, first] : [first, second];
  const value: Attributes = isUnary ? [] : [['value', unquoted(third)]];
  return [
    element('expression', line, [
      ['attribute', attribute],
      ['operation', operation.replace(/^\w+:/, '')],
      ...(operation.includes(':') ? [['type', operation.split(':')[0]!] as const] : []),
      ...value,
    ]),
  ];
}
