/**
 * Reads the output of `pcs config`, versions 0.9 to 0.12. Indentation shows which lines belong
 * together.
 */

import {
  cibOf,
  defaultsOf,
  element,
  levelsFor,
  operationOf,
  pairsIn,
  pairSet,
  tagOf,
  type Attributes,
} from './shell-text.ts';
import {constraintsIn, isConstraints, rulesBelow} from './pcs-constraints.ts';
import {itemsOf, unread, wholeText, type Item} from './pcs-lines.ts';
import type {Element} from './xml.ts';

export function readPcs(text: string): Element {
  const top = itemsOf(text);
  const part = (name: RegExp): readonly Item[] =>
    top.filter((one) => name.test(one.text)).flatMap(({items}) => items);
  const clusterName = top.flatMap(({text: one}) => /^Cluster Name: (.+)/.exec(one)?.[1] ?? []);
  const properties = part(/^Cluster Properties:/).flatMap(({line, text: one}) => {
    const match = /^([\w-]+)(?:: |=)(.*)$/.exec(one);
    return match === null ? [] : [pairSet('cluster_property_set', line, [[match[1]!, match[2]!]])];
  });
  const named: Attributes = clusterName.map((name) => ['cluster-name', name]);
  const nodes = part(/^(?:Corosync|Pacemaker) Nodes:/).flatMap(({line, text: names}) =>
    names.split(/\s+/).map((name) => element('node', line, [['uname', name]])),
  );
  return cibOf({
    properties: [...properties, pairSet('cluster_property_set', 1, named)],
    nodes,
    resources: part(/^(?:Resources|Stonith Devices):/).map((one) => resourceOf(one) ?? unread(one)),
    constraints: top.flatMap(constraintsIn),
    levels: part(/^Fencing Levels:/).flatMap((one) => {
      const [, kind = 'node', target = ''] = /^Target(?: \((\w+)\))?: (\S+)/.exec(one.text) ?? [];
      const key = kind === 'regexp' ? 'target-pattern' : 'target-attribute';
      const devices = one.items.flatMap(
        ({text: level}) => /^Level \d+(?: -|:) (.+)/.exec(level)?.[1] ?? [],
      );
      return levelsFor([kind === 'node' ? 'target' : key, target], one.line, devices);
    }),
    others: top.flatMap(othersOf),
  });
}

const readElsewhere = [
  /^(?:Cluster Name|Corosync Nodes|Pacemaker Nodes|Resources|Stonith Devices|Fencing Levels):/,
  /^Cluster Properties:/,
];

/** Reads the parts of the output that are not resources, constraints, nodes or properties. */
function othersOf({line, text, items}: Item): readonly Element[] {
  const own = items.filter((one) => !/^No .*(?:defined|set)$/.test(one.text));
  const [title = ''] = text.split(':');
  const isRead = isConstraints(text) || readElsewhere.some((one) => one.test(text));
  if (isRead || own.length === 0) return [];
  const all = own.map(wholeText).join(' ');
  if (title === 'Resources Defaults') return [defaultsOf('rsc_defaults', line, all)];
  if (title === 'Operations Defaults') return [defaultsOf('op_defaults', line, all)];
  if (title === 'Quorum') {
    const devices = own.filter((one) => one.text.startsWith('Device:'));
    return devices.map((one) => element('quorum-device', one.line));
  }
  if (title === 'Alerts') return own.map(alertOf);
  if (title !== 'Tags') return own.map(unread);
  return own.map((tag) => {
    const members = tag.items.map((one) => one.text);
    return tagOf(tag.text, tag.line, members);
  });
}

/** Reads `Alert: ID (path=PROGRAM)`, with its options and recipients. */
function alertOf(item: Item): Element {
  const match = /^(Alert|Recipient): (\S+) \((?:path|value)=(.*)\)$/.exec(item.text);
  if (match === null) return unread(item);
  const [, kind, id = '', value = ''] = match;
  const children = item.items.flatMap((one): readonly Element[] => {
    if (one.text.startsWith('Recipients:')) return one.items.map(alertOf);
    if (one.text.startsWith('Description:')) return [];
    const title = /^(Options|Attributes|Meta \w+):/i.exec(one.text)?.[1];
    if (title === undefined) return [unread(one)];
    const set = title.startsWith('Meta') ? 'meta_attributes' : 'instance_attributes';
    return [pairSet(set, one.line, pairsIn(wholeText(one)))];
  });
  const [name, key] = kind === 'Alert' ? ['alert', 'path'] : ['recipient', 'value'];
  return element(
    name,
    item.line,
    [
      ['id', id],
      [key, value],
    ],
    children,
  );
}

const kinds: Readonly<Record<string, string>> = {
  Resource: 'primitive',
  Group: 'group',
  Clone: 'clone',
  Master: 'master',
  Bundle: 'bundle',
};

const isRead = /^(?:Attributes|Meta Attrs|Meta Attributes|Operations|Description|Utilization):/;

function resourceOf(item: Item): Element | null {
  const match = /^(\w+): (\S+)(?: \((.*)\))?$/.exec(item.text);
  const name = kinds[match?.[1] ?? ''];
  if (match === null || name === undefined) return null;
  const {line, items} = item;
  const attributes: Attributes = [['id', match[2]!], ...pairsIn(match[3] ?? '')];
  const setOf = (title: RegExp, set: string): readonly Element[] =>
    items.filter(({text}) => title.test(text)).flatMap((one) => valuesOf(set, one));
  const children = [
    ...setOf(/^Attributes:/, 'instance_attributes'),
    ...setOf(/^Meta (?:Attrs|Attributes):/, 'meta_attributes'),
    ...setOf(/^Utilization:/, 'utilization'),
    ...items.filter(({text}) => text.startsWith('Operations:')).flatMap(operationsOf),
    ...items.flatMap((one) => resourceOf(one) ?? (isRead.test(one.text) ? [] : [unread(one)])),
  ];
  return element(name, line, attributes, children);
}

/**
 * Reads an attribute set. Old versions of pcs print the values on the heading line. New versions
 * print only the id and score on that line, and put the values and any rule on the following lines.
 */
function valuesOf(name: string, item: Item): readonly Element[] {
  const head = item.text.replace(/^[^:]*:\s*/, '');
  const hasScore = /^[^\s=]+ score=\S+$/.test(head);
  const lines = item.items.filter(({text}) => !/^Rule\b.*:/.test(text)).map(wholeText);
  const set = pairSet(name, item.line, pairsIn([hasScore ? '' : head, ...lines].join(' ')));
  const rules = rulesBelow(item);
  const more = hasScore || rules.length > 0 ? [element('sets', item.line)] : [];
  return [{...set, children: [...rules, ...set.children]}, ...more];
}

/**
 * Reads operations. Old versions of pcs print `monitor interval=10s (ID)`. New versions print
 * `monitor: ID`, with the values in the lines below.
 */
function operationsOf({line, text, items}: Item): readonly Element[] {
  const first = text.replace(/^Operations:\s*/, '');
  const all = [...(first === '' ? [] : [{line, text: first, items: [], indent: 0}]), ...items];
  return all.map((one) => {
    const whole = wholeText(one);
    const name = /^[\w-]+/.exec(whole)?.[0] ?? '';
    return operationOf(name, one.line, pairsIn(whole.replace(/\([^()]*\)$/, '')));
  });
}
