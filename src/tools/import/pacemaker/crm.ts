/** Reads the output of `crm configure show`. */

import {
  agentAttributes,
  cibOf,
  element,
  levelsFor,
  pairsIn,
  pairSet,
  tagOf,
  unquoted,
  type Attributes,
} from './shell-text.ts';
import {constraintOf} from './crm-constraints.ts';
import {headOf, monitorOf, operationsIn, partsOf, setsIn, valueSet} from './crm-values.ts';
import {attribute, below, readCibXml, type Element} from './xml.ts';

interface Statement {
  readonly line: number;
  readonly words: readonly string[];
  readonly text: string;
}

const word = /(?:[^\s"']|"(?:[^"\\]|\\.)*"|'[^']*')+/g;

export function readCrm(text: string): Element {
  const statements = statementsOf(text);
  const all = (...names: readonly string[]): readonly Statement[] =>
    statements.filter(({words}) => names.includes(words[0]!));
  const written = all('xml').map(elementIn);
  // A member of a group or clone is also defined by a separate statement. Collect the ids of the
  // members, so that they are not imported a second time as standalone resources.
  const members = new Set([
    ...all('group', 'clone', 'ms', 'master').flatMap(membersOf),
    ...all('bundle').flatMap(({words}) => partsOf(words, 'primitive', ['primitive']).flat()),
    ...written
      .flatMap((one) => below(one, 'primitive', 'group'))
      .map((one) => attribute(one, 'id')),
  ]);
  const resources = statements
    .filter(({words}) => !members.has(words[1]!))
    .flatMap((one) => resourceOf(one, statements, written) ?? []);
  const writtenAs = (names: RegExp): readonly Element[] =>
    written.filter(({name}) => names.test(name));
  return cibOf({
    properties: all('property').map(({line, words}) =>
      valueSet('cluster_property_set', line, words),
    ),
    nodes: all('node').map(({line, words}) => {
      const names = words.slice(1).filter((one) => !/=|^\d+:$/.test(one));
      const attributes = partsOf(words, 'attributes').map((own) =>
        pairSet('instance_attributes', line, pairsIn(own.join(' '))),
      );
      const load = partsOf(words, 'utilization').map(() => element('utilization', line));
      const [uname = '', type] = (names[0] ?? '').replace(/^\d+:/, '').split(':');
      const kind: Attributes = type === undefined ? [] : [['type', type]];
      return element('node', line, [['uname', uname], ...kind], [...attributes, ...load]);
    }),
    resources: [
      ...resources,
      ...writtenAs(inResources).filter((one) => !members.has(attribute(one, 'id'))),
    ],
    constraints: [
      ...statements.flatMap(({line, words}) => constraintOf(line, words) ?? []),
      ...writtenAs(inConstraints),
    ],
    levels: all('fencing_topology').flatMap(topologyOf),
    others: [
      ...statements.flatMap((one) => otherOf(one) ?? []),
      ...all('monitor')
        .filter((one) => !all('primitive').some(({words}) => words[1] === watchedBy(one)))
        .map((one) => element('member', one.line, [['id', watchedBy(one)]])),
      ...written.filter(({name}) => !inResources.test(name) && !inConstraints.test(name)),
    ],
  });
}

const inResources = /^(?:primitive|template|group|clone|master|bundle)$/;
const inConstraints = /^rsc_(?:location|colocation|order|ticket)$/;

/**
 * Reads a line such as `xml <alert ...>`. crm prints XML for everything that its own language can
 * not express.
 */
function elementIn({line, text}: Statement): Element {
  const read = readCibXml(text.replace(/^\s*xml/, ''));
  const moved = (one: Element): Element => ({
    ...one,
    line: one.line + line - 1,
    children: one.children.map(moved),
  });
  if (!read.ok) return element('xml', line);
  return read.value.name === 'meta_attributes' ? element('defaults', line) : moved(read.value);
}

const readElsewhere = (
  'primitive rsc_template group clone ms master property node location colocation order ' +
  'rsc_ticket fencing_topology xml monitor'
).split(' ');

/** Reads a statement that is not a resource, a constraint, a node or a property. */
function otherOf({line, words}: Statement): Element | null {
  const [kind = '', first = '', ...rest] = words;
  const id = first.replace(/:$/, '');
  if (readElsewhere.includes(kind)) return null;
  if (/^(?:rsc|op)_defaults$/.test(kind)) {
    return element(kind, line, [], [valueSet('meta_attributes', line, words)]);
  }
  if (kind === 'tag') return tagOf(id, line, rest);
  if (kind !== 'alert') return element(kind, line, [['id', id]]);
  const setOf = (part: string, name: string): readonly Element[] =>
    partsOf(words, part).map((own) => pairSet(name, line, pairsIn(own.join(' '))));
  const recipients = partsOf(words, 'to')
    .flat()
    .filter((one) => !/^[{}]$/.test(one))
    .map((one) => element('recipient', line, [['value', unquoted(one)]]));
  return element(
    'alert',
    line,
    [
      ['id', id],
      ['path', unquoted(rest[0] ?? '')],
    ],
    [
      ...partsOf(words, 'select').map(() => element('select', line)),
      ...setOf('attributes', 'instance_attributes'),
      ...setOf('meta', 'meta_attributes'),
      ...recipients,
    ],
  );
}

function statementsOf(text: string): readonly Statement[] {
  const found: Statement[] = [];
  let open: {readonly line: number; readonly text: string} | null = null;
  // Append an empty line, so that the last statement is completed even if it ends with a backslash.
  for (const [at, written] of `${text}\n`.split(/\r?\n/).entries()) {
    const plain = /^\s*#/.test(written) ? '' : written.trimEnd();
    const line: number = open?.line ?? at + 1;
    const whole: string = `${open === null ? '' : `${open.text}\n`}${plain.replace(/\\$/, '')}`;
    open = plain.endsWith('\\') ? {line, text: whole} : null;
    const words = whole.match(word) ?? [];
    if (open === null && words.length > 0) found.push({line, words, text: whole});
  }
  return found;
}

const membersOf = ({words}: Statement): readonly string[] =>
  headOf(words.slice(2)).filter((one) => !one.includes('='));

const watchedBy = ({words}: Statement): string => (words[1] ?? '').split(':')[0]!;

/**
 * Converts a primitive, group or clone to a CIB element. `written` holds the elements from the `xml
 * ...` statements, which crm prints as raw XML.
 */
function resourceOf(
  statement: Statement,
  all: readonly Statement[],
  written: readonly Element[],
): Element | null {
  const {line, words} = statement;
  const [kind = '', id = ''] = words;
  if (kind === 'primitive' || kind === 'rsc_template') return primitiveOf(statement, all);
  if (!['group', 'clone', 'ms', 'master'].includes(kind)) {
    return null;
  }
  const kinds = kind === 'group' ? ['primitive'] : ['primitive', 'group'];
  const members = membersOf(statement).map((member) => {
    const found = all.find((one) => kinds.includes(one.words[0]!) && one.words[1] === member);
    const own =
      found === undefined
        ? written.find((one) => attribute(one, 'id') === member)
        : resourceOf(found, all, written);
    return own ?? element('member', line, [['id', member]]);
  });
  const name = kind === 'ms' ? 'master' : kind;
  return element(name, line, [['id', id]], [...setsIn(line, words), ...members]);
}

function primitiveOf({line, words}: Statement, all: readonly Statement[]): Element {
  const [kind = '', id = ''] = words;
  const [type = '', ...plain] = headOf(words.slice(2));
  const template: Attributes = type === '' ? [] : [['template', type.slice(1)]];
  const agent = /^[^@]/.test(type) ? agentAttributes(type) : template;
  // The word `params` may be left out before the first parameters.
  const first = plain.filter((one) => !one.startsWith('description='));
  const monitors = all.filter((one) => one.words[0] === 'monitor' && watchedBy(one) === id);
  return element(
    kind === 'primitive' ? 'primitive' : 'template',
    line,
    [['id', id], ...agent],
    [
      valueSet('instance_attributes', line, first),
      ...setsIn(line, words.slice(2)),
      operationsIn(line, words.slice(2)),
      ...monitors.map((one) => monitorOf(one.line, one.words)),
    ],
  );
}

/**
 * Reads a line such as `fencing_topology node1: ipmi1 pdu1,pdu2 node2: ipmi2`. Instead of a node
 * name, the target may be `pattern:TEXT` or `attr:NAME=VALUE`.
 */
function topologyOf({line, words}: Statement): readonly Element[] {
  const targets = new Map<string, string[]>();
  let target = '';
  for (const one of words.slice(1)) {
    if (one.includes(':')) target = one;
    else targets.set(target, [...(targets.get(target) ?? []), one]);
  }
  return [...targets].flatMap(([name, devices]) => {
    const [, kind, value = ''] = /^(pattern|attr):(.+)$/.exec(name) ?? [];
    if (kind === undefined) return levelsFor(['target', name.slice(0, -1)], line, devices);
    const key = kind === 'attr' ? 'target-attribute' : 'target-pattern';
    return levelsFor([key, value], line, devices);
  });
}
