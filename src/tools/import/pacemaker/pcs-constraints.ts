/** Reads the constraints in the output of `pcs config`, versions 0.9 to 0.12. */

import {unread, wholeText, type Item} from './pcs-lines.ts';
import {element, pairsIn, unquoted, type Attributes} from './shell-text.ts';
import type {Element} from './xml.ts';

interface Kind {
  readonly title: RegExp;
  readonly name: string;
  /** The word that pcs prints between the two resources of the constraint. */
  readonly between: string;
  /**
   * The names of the XML attributes that this kind of constraint has in the CIB. A constraint
   * relates two resources. `sides` names the two attributes that hold the resource ids, such as
   * `first` and `then`. `doing` names the two that hold each resource's action or role, such as
   * `first-action` and `then-action`.
   */
  readonly sides: readonly [string, string];
  readonly doing: readonly [string, string];
}

const kinds: readonly Kind[] = [
  {
    title: /^Order(?:ing)?(?: Set)? Constraints:/,
    name: 'rsc_order',
    between: 'then',
    sides: ['first', 'then'],
    doing: ['first-action', 'then-action'],
  },
  {
    title: /^Colocation(?: Set)? Constraints:/,
    name: 'rsc_colocation',
    between: 'with',
    sides: ['rsc', 'with-rsc'],
    doing: ['rsc-role', 'with-rsc-role'],
  },
];
const locations = /^Location Constraints:/;
const tickets = /^Ticket(?: Set)? Constraints:/;

/** True if the text is the heading of a constraint section that `constraintsIn` can parse. */
export const isConstraints = (title: string): boolean =>
  locations.test(title) || tickets.test(title) || kinds.some((kind) => kind.title.test(title));

export function constraintsIn({text, items}: Item): readonly Element[] {
  if (locations.test(text)) return items.flatMap(locationsOf);
  if (tickets.test(text)) return items.map(ticketOf);
  const kind = kinds.find(({title}) => title.test(text));
  return kind === undefined ? [] : items.flatMap((one) => dependenciesOf(kind, one));
}

const action = '(?:(start|stop|promote|demote|Started|Stopped|(?:Unp|P)romoted|Master|Slave) )?';
const resource = String.raw`(?:resource )?'?([^\s']+)'?`;

function dependenciesOf(kind: Kind, item: Item): readonly Element[] {
  const {line, text, items} = item;
  if (text === 'Resource Sets:') return items.map((one) => setsInLine(kind, one));
  if (text.startsWith('Set Constraint:')) return [setsBelow(kind, item)];
  const match = new RegExp(`^${action}${resource} ${kind.between} ${action}${resource}`).exec(text);
  if (match === null) return [unread(item)];
  const [all, firstDoing, first, secondDoing, second] = match;
  const values: readonly (readonly [string, string | undefined])[] = [
    [kind.sides[0], first],
    [kind.sides[1], second],
    [kind.doing[0], firstDoing],
    [kind.doing[1], secondDoing],
  ];
  const known = values.filter((one): one is readonly [string, string] => one[1] !== undefined);
  return [element(kind.name, line, [...known, ...othersIn(wholeText(item).slice(all.length))])];
}

/**
 * Reads the options of a constraint, such as `(score:100) (id:web-near) (non-symmetrical)` or
 * `kind=Optional`.
 */
function othersIn(text: string): Attributes {
  const found = text.matchAll(/\(([\w-]+): ?([^()]*)\)/g);
  const old = [...found].map(([, name = '', value = '']) => [name, value] as const);
  const isOneWay = text.includes('(non-symmetrical)');
  return [...old, ...(isOneWay ? [['symmetrical', 'false'] as const] : []), ...pairsIn(text)];
}

const setOf = (line: number, members: readonly string[], attributes: Attributes): Element =>
  element(
    'resource_set',
    line,
    attributes,
    members.map((name) => element('resource_ref', line, [['id', name]])),
  );

/** Reads `set a b sequential=false (id:x) set c (id:y) setoptions kind=Mandatory (id:z)`. */
function setsInLine({name}: Kind, {line, text}: Item): Element {
  const plain = text.replaceAll(/\([^()]*\)/g, '');
  const [sets = '', options = ''] = plain.split(/\bsetoptions\b/);
  const parts = sets.split(/(?:^|\s)set\s/).filter((one) => one.trim() !== '');
  const children = parts.map((one) => {
    const members = one.split(/\s+/).filter((word) => word !== '' && !word.includes('='));
    return setOf(line, members, pairsIn(one));
  });
  return element(name, line, pairsIn(options), children);
}

/**
 * Reads a constraint with resource sets in the format of pcs 0.12, where each set is printed on
 * separate lines below the constraint.
 */
function setsBelow({name}: Kind, {line, items}: Item): Element {
  const isSet = ({text}: Item): boolean => text.startsWith('Resource Set:');
  const options = items.filter((one) => !isSet(one)).map(wholeText);
  const sets = items.filter(isSet).map((one) => {
    const [members = '', ...rest] = one.items.map(wholeText);
    const names = [...members.matchAll(/'([^']+)'/g)].map(([, id]) => id!);
    return setOf(one.line, names, pairsIn(rest.join(' ')));
  });
  return element(name, line, pairsIn(options.join(' ')), sets);
}

/** Reads `web ticket=north`, `resource 'web' depends on ticket 'north'`, and sets. */
function ticketOf(item: Item): Element {
  const text = wholeText(item).replaceAll(/\([^()]*\)/g, '');
  const [named = '', ticket = ''] = /ticket(?:=| ')([^\s']+)'?/.exec(text) ?? [];
  const rest = text.replace(named, '');
  const isOther = /[=:]|^(?:|set|setoptions|Resource|Started|Master|Slave|(?:Unp|P)romoted)$/;
  const members =
    rest.match(/(?<=')[^\s',]+(?=')/g) ?? rest.split(/\s+/).filter((one) => !isOther.test(one));
  return element('rsc_ticket', item.line, [['ticket', ticket]], [setOf(item.line, members, [])]);
}

function locationsOf(item: Item): readonly Element[] {
  const {line, text, items} = item;
  const spoken =
    /resource (pattern )?'(.+?)'(?:.* (prefers|avoids) node '(.+?)' with score (\S+))?/.exec(text);
  if (spoken !== null) {
    const [, kind, id = '', verb, node, score = ''] = spoken;
    const role = /^(\w+) resource /.exec(text)?.[1] ?? / in role '(\w+)'/.exec(text)?.[1] ?? '';
    const named = [kind === undefined ? 'rsc' : 'rsc-pattern', id] as const;
    if (node === undefined)
      return [element('rsc_location', line, [named, ['role', role]], rulesBelow(item))];
    const value = verb === 'avoids' ? negative(score) : score;
    const others = pairsIn(items.map(wholeText).join(' '));
    return [
      element('rsc_location', line, [
        named,
        ['role', role],
        ['node', node],
        ['score', value],
        ...others,
      ]),
    ];
  }
  const [, pattern, id] = /^Resource( pattern)?: (\S+)/.exec(text) ?? [];
  if (id === undefined) return [unread(item)];
  const subject = [pattern === undefined ? 'rsc' : 'rsc-pattern', id] as const;
  return items.flatMap((one) => {
    const rules = rulesBelow(one);
    if (rules.length > 0) return [element('rsc_location', one.line, [subject], rules)];
    return [one, ...one.items].flatMap((part) => {
      const match = /(?:Node:|\w+ on:) (\S+) \(score:(\S+?)\)/.exec(part.text);
      if (match === null) return [];
      const values: Attributes = [subject, ['node', match[1]!], ...othersIn(part.text)];
      return [element('rsc_location', part.line, values)];
    });
  });
}

const negative = (score: string): string => (score.startsWith('-') ? score : `-${score}`);

/**
 * Returns the rule that is written on the line of `item`, or else the rules on the indented lines
 * below that line.
 */
export function rulesBelow(item: Item): readonly Element[] {
  if (!/^Rule\b.*:/.test(item.text)) return item.items.flatMap(rulesBelow);
  const written = pairsIn(item.text.replace(/\bscore:/, 'score='));
  const hasScore = written.some(([name]) => name.startsWith('score'));
  const parts = item.items.flatMap((one) =>
    one.text.startsWith('Rule') ? rulesBelow(one) : [expressionOf(one)],
  );
  const attributes: Attributes = hasScore ? written : [['score', 'INFINITY'], ...written];
  return [element('rule', item.line, attributes, parts)];
}

/** Reads `Expression: defined pingd` or `Expression: #uname eq string node1`. */
function expressionOf({line, text}: Item): Element {
  const plain = text.replace(/^Expression:/, '').replaceAll(/\(id:[^()]*\)/g, '');
  const [first = '', second = '', ...rest] = plain.trim().split(/\s+/);
  if (/^(?:|date.*)$/i.test(first)) return element('date_expression', line);
  const [attribute, operation] = rest.length === 0 ? [second, first] : [first, second];
  const hasType = rest.length > 1 && /^(?:string|integer|number|version)$/.test(rest[0]!);
  return element('expression', line, [
    ['attribute', attribute],
    ['operation', operation],
    ['value', unquoted(rest.slice(hasType ? 1 : 0).join(' '))],
    ...(hasType ? [['type', rest[0]!] as const] : []),
  ]);
}
