/** Creates the elements of a CIB from the output of `crm` and `pcs`. */

import type {Element} from './xml.ts';

export type Attributes = readonly (readonly [name: string, value: string])[];

export function element(
  name: string,
  line: number,
  attributes: Attributes = [],
  children: readonly Element[] = [],
): Element {
  return {name, line, attributes: new Map(attributes), children, text: ''};
}

/** Reads the name of an agent, such as `IPaddr2`, `systemd:nginx` or `ocf:heartbeat:IPaddr2`. */
export function agentAttributes(agent: string): Attributes {
  const parts = agent.split(':');
  const type = ['type', parts.at(-1)!] as const;
  if (parts.length === 1) return [['class', 'ocf'], ['provider', 'heartbeat'], type];
  const provider = parts.length > 2 ? [['provider', parts[1]!] as const] : [];
  return [['class', parts[0]!], ...provider, type];
}

/** Returns all `NAME=VALUE` pairs in a text. Values in quotes may contain blanks. */
export function pairsIn(text: string): Attributes {
  const found = text.matchAll(/(?<=^|\s)([\w$#.:-]+)=("(?:[^"\\]|\\.)*"|'[^']*'|\S*)/g);
  // In `params $ip-of-web:ip=10.0.0.1`, `$ip-of-web` is the id of the value. It is removed.
  const plain = (name: string): string => name.replace(/^\$[^:]+:/, '');
  return [...found].map(([, name, value]) => [plain(name!), unquoted(value!)]);
}

export function unquoted(word: string): string {
  const match = /^(["'])(.*)\1$/s.exec(word);
  return match === null ? word : match[2]!.replaceAll(/\\(["\\])/g, '$1');
}

export function pairSet(name: string, line: number, pairs: Attributes): Element {
  const values = pairs.map(([key, value]) =>
    element('nvpair', line, [
      ['name', key],
      ['value', value],
    ]),
  );
  return element(name, line, [], values);
}

/** Creates the root element of a CIB. */
export function cibOf(parts: {
  readonly properties: readonly Element[];
  readonly nodes: readonly Element[];
  readonly resources: readonly Element[];
  readonly constraints: readonly Element[];
  readonly levels: readonly Element[];
  /** Defaults, alerts, tags, and lines that were not understood. */
  readonly others: readonly Element[];
}): Element {
  return element(
    'cib',
    1,
    [],
    [
      element('crm_config', 1, [], parts.properties),
      element('nodes', 1, [], parts.nodes),
      element('resources', 1, [], parts.resources),
      element('constraints', 1, [], parts.constraints),
      element('fencing-topology', 1, [], parts.levels),
      ...parts.others,
    ],
  );
}

/** Creates the defaults of all resources or operations from `NAME=VALUE` pairs. */
export function defaultsOf(name: string, line: number, text: string): Element {
  const set = pairSet('meta_attributes', line, pairsIn(text));
  // Defaults with a rule apply only to some resources, and can not be converted. Add an empty
  // `<rule>` element, so that the importer later skips these defaults with a warning.
  const rules = /\brule\b/i.test(text) ? [element('rule', line)] : [];
  return element(name, line, [], [{...set, children: [...rules, ...set.children]}]);
}

const operationWords =
  /^(?:interval|timeout|on-fail|start-delay|enabled|role|record-pending|requires)$/;

/**
 * Creates an `<op>` element from `NAME=VALUE` pairs. Pairs such as `timeout` become attributes of
 * the element. All others, such as OCF_CHECK_LEVEL, become parameters for the resource agent.
 */
export function operationOf(name: string, line: number, pairs: Attributes): Element {
  const own = pairs.filter(([key]) => operationWords.test(key));
  const others = pairs.filter(([key]) => !operationWords.test(key));
  const sets = others.length === 0 ? [] : [pairSet('instance_attributes', line, others)];
  return element('op', line, [['name', name], ...own], sets);
}

export function tagOf(id: string, line: number, members: readonly string[]): Element {
  const refs = members.map((member) => element('obj_ref', line, [['id', member]]));
  return element('tag', line, [['id', id]], refs);
}

export function levelsFor(
  target: Attributes[number],
  line: number,
  devices: readonly string[],
): readonly Element[] {
  return devices.map((names, at) =>
    element('fencing-level', line, [target, ['index', String(at + 1)], ['devices', names]]),
  );
}
