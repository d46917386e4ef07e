/**
 * `[ocf#N]`: a resource that an OCF agent (Open Cluster Framework) manages. The parameters of the
 * agent are written as keys of the section. If a parameter has the same name as a key of ha, it
 * must be written in `params`.
 */

import {quote} from '../../../config/findings/findings.ts';
import {unquote, type IniEntry, type IniSection} from '../../../config/read/ini.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {isSecretName} from '../../../base/common/secret-names.ts';
import {resourceId} from '../../../base/common/ids.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {isResourceKey, resourceKeyFate} from '../../../config/read/known-keys.ts';
import {readSection, type SectionContext} from '../../../config/read/section.ts';
import {splitWords} from '../../../config/read/words.ts';
import {encapsulation, readBase, type ResourceBase} from '../../../config/resources/base.ts';
import {sharedKeys} from '../../../config/resources/common-keys.ts';
import type {OpenSection, ReadOptions, ResourceKind} from '../../../config/resources/kind.ts';
import {leftoverKeys, readLeftovers} from '../../../config/resources/leftovers.ts';
import {valuesOn, type Values} from '../../../config/resources/values.ts';

export interface OcfResource extends ResourceBase {
  readonly type: 'app.ocf';
  /** Folder of the agent below `resource.d`, such as `heartbeat`. */
  readonly provider: string;
  /** File name of the agent, such as `IPaddr2`. */
  readonly agent: string;
  /**
   * The parameters. The agent gets them as environment variables OCF_RESKEY_NAME. Secrets among
   * them are never shown.
   */
  readonly parameters: ReadonlyMap<string, string>;
  /** The value of OCF_CHECK_LEVEL for the monitor action. 0 is the fastest check. */
  readonly checkLevel: number;
  /**
   * True if the user allows an agent with a `promote` action (a promotable clone in Pacemaker). By
   * default such an agent is refused: ha never calls `promote`, and the resource might not work
   * without that call.
   */
  readonly unpromoted: boolean;
}

export const ocfKeys = {
  type: {type: 'word', fallback: '-', scoped: true},
  params: {type: 'text', fallback: 'the other keys', scoped: true, ownOnly: true},
  check_level: {type: 'integer', min: 0, max: 100, fallback: '0', scoped: true},
  unpromoted: {type: 'boolean', fallback: 'no'},
  ...leftoverKeys,
} as const satisfies KeyTable;

const parameterKey = {type: 'text', fallback: '-', scoped: true, ownOnly: true} as const;
const ownKeys = {...ocfKeys, ...sharedKeys};
type OcfValues = Values<typeof ownKeys>;

/** The maximum number of parameters. It is higher than any known agent needs. */
const parametersMax = limits.service.agentParameters.most;

/**
 * Agents that are known to hold no data. A service with any other agent gets class `data` by
 * default, because that agent may manage disks.
 */
const harmlessAgents = [
  'apache',
  'Delay',
  'Dummy',
  'ethmonitor',
  'haproxy',
  'ifspeed',
  'IPaddr',
  'IPaddr2',
  'IPsrcaddr',
  'IPv6addr',
  'MailTo',
  'nginx',
  'ping',
  'pingd',
  'portblock',
  'Route',
  'SendArp',
  'Squid',
  'varnish',
];

export const ocfKind: ResourceKind<OcfResource> = {
  type: 'app.ocf',
  sections: [{section: 'ocf', types: 'any'}],
  holdsData: (section) =>
    section.entries
      .filter(({key}) => key === 'type')
      .some(({raw}) => !harmlessAgents.includes(unquote(raw).split(':').at(-1) ?? '')),
  keys: ocfKeys,
  open: openOcf,
  // Never allow an OCF resource as a standby resource, which runs on all nodes. The agent might
  // manage a disk, and its metadata does not say whether it does.
  mayStandBy: () => false,
  faultInside: () => null,
  needs: ({provider, agent}) => ({agents: [`${provider}/${agent}`]}),
  digest: ({provider, agent, parameters}) => [
    `${provider}:${agent}`,
    ...[...parameters]
      .filter(([name]) => !isSecretName(name))
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .sort(),
  ],
};

function openOcf(section: IniSection, context: SectionContext): OpenSection<OcfResource> {
  const own = section.entries.filter((entry) => isParameter(entry));
  const parameters = Object.fromEntries(own.map(({key}) => [key, parameterKey]));
  const names = new Map(own.map(({key, written}) => [key, written ?? key]));
  const keys = {...parameters, ...ownKeys};
  const read = readSection<KeyTable>(section, keys, {...context, fate: resourceKeyFate});
  return (options) => {
    const here = valuesOn(section.name, read, options.node);
    const place = encapsulation(here);
    const all = place.encap ? here.on(options.encapNode ?? options.node) : here;
    const values = all as unknown as OcfValues;
    const agent = agentOf(values, options);
    const params = paramsOf(values, options);
    if (agent === null || params === null) return null;
    const given = [...names].flatMap(([key, name]) => {
      const value = all.get(key);
      return typeof value === 'string' ? [[name, value] as const] : [];
    });
    const together = new Map([...given, ...params]);
    if (together.size > parametersMax) {
      const message = `[${section.name}] has too many parameters: the limit is ${parametersMax}`;
      options.report('HA_CONF_TOO_MANY', values.place, message);
      return null;
    }
    const resource: OcfResource = {
      ...readBase(resourceId(section.name), values, options),
      ...place,
      ...readLeftovers(values),
      type: 'app.ocf',
      ...agent,
      parameters: together,
      checkLevel: values.get('check_level') ?? 0,
      unpromoted: values.get('unpromoted') ?? false,
    };
    return {resource, startOrder: null, stopOrder: null};
  };
}

/**
 * True if the key is a parameter of the agent. All other keys are settings for ha, or keys that
 * OpenSVC has in every resource.
 */
function isParameter({key}: IniEntry): boolean {
  return !Object.hasOwn(ownKeys, key) && !isResourceKey(key);
}

/**
 * Reads the agent from the key `type`. `ocf:heartbeat:IPaddr2`, `heartbeat:IPaddr2` and `IPaddr2`
 * mean the same agent.
 */
function agentOf(
  values: OcfValues,
  options: ReadOptions,
): Pick<OcfResource, 'provider' | 'agent'> | null {
  const text = values.get('type');
  if (text === null) {
    if (values.has('type')) return null;
    const message = `[${values.name}] lacks the key "type"`;
    options.report('HA_CONF_MISSING_KEY', values.place, message, 'Write type = heartbeat:IPaddr2.');
    return null;
  }
  const match = /^(?:ocf:)?(?:([A-Za-z0-9_][\w.-]*):)?([A-Za-z0-9_][\w.-]*)$/.exec(text);
  if (match !== null && text !== 'ocf') {
    return {provider: match[1] ?? 'heartbeat', agent: match[2] ?? ''};
  }
  const found = `but is ${quote(text)}`;
  const message = `"type" must be an agent such as ocf:heartbeat:IPaddr2, ${found}`;
  options.report('HA_CONF_BAD_VALUE', values.placeOf('type'), message, 'Write PROVIDER:AGENT.');
  return null;
}

/**
 * Reads `params = ip=10.0.0.9 nic=eth0`, in the crm shell's syntax. Returns null if an error was
 * reported.
 */
function paramsOf(values: OcfValues, {report}: ReadOptions): ReadonlyMap<string, string> | null {
  const text = values.get('params');
  if (text === null) return values.has('params') ? null : new Map();
  const words = splitWords(text);
  const pairs = words.ok ? words.value.map((word) => /^(\w[\w-]*)=(.*)$/s.exec(word)) : [];
  if (pairs.length > 0 && pairs.every((pair) => pair !== null)) {
    return new Map(pairs.map((pair) => [pair[1] ?? '', pair[2] ?? '']));
  }
  const message = `"params" must be a list of NAME=VALUE pairs, but is ${quote(text)}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf('params'),
    message,
    "If a value contains blanks, write it in quotes: NAME='A VALUE'.",
  );
  return null;
}
