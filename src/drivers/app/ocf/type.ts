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
import type {KeyTable, Fault} from '../../../config/read/key-spec.ts';
import {isResourceKey, resourceKeyFate} from '../../../config/section/known-keys.ts';
import {readSection, type SectionContext} from '../../../config/section/section.ts';
import {splitWords} from '../../../config/read/words.ts';
import {sharedKeys} from '../../../config/section/common-keys.ts';
import {
  mustBe,
  type OpenSection,
  type ReadOptions,
  type ResourceKind,
  type Resource,
} from '../../../config/declare/kind.ts';
import {leftoverKeys, readLeftovers} from '../../../config/declare/leftovers.ts';
import {valuesOn, type Values} from '../../../config/declare/values.ts';
import {key} from '../../../config/read/key.ts';
import {checkedSettings} from '../../../config/read/settings.ts';
import {checkOcfHost} from './config/check-host.ts';
import {isInterface} from '../../ip/address/type.ts';
import {readBoolean} from '../../../config/read/value.ts';
import {readBase, encapsulation} from '../../../config/declare/read-base.ts';

export interface OcfResource extends Resource<
  'app.ocf',
  Pick<typeof keys, 'check_level' | 'unpromoted'>
> {
  /** Folder of the agent below `resource.d`, such as `heartbeat`. */
  readonly provider: string;
  /** File name of the agent, such as `IPaddr2`. */
  readonly agent: string;
  /**
   * The parameters. The agent gets them as environment variables OCF_RESKEY_NAME. Secrets among
   * them are never shown.
   */
  readonly parameters: ReadonlyMap<string, string>;
  /** Present if it runs on every node, and is promoted on one. */
  readonly promotable?: {readonly notifies: boolean};
}

const keys = {
  type: key.word(
    'The agent, such as `ocf:heartbeat:IPaddr2`. Agents of the provider `heartbeat` can be ' +
      'named without the prefix: `IPaddr2`.',
    {scoped: true, required: 'heartbeat:IPaddr2', field: 'agent', check: agentFault},
  ),
  params: key.text(
    'Parameters for the agent, as a list of `NAME=VALUE`. Use this key for a parameter that ' +
      'has the same name as a key of `ha`, such as `user` or `type`.',
    {otherwise: "the section's other keys", scoped: true, ownOnly: true},
  ),
  check_level: key.integer(
    "The value of `OCF_CHECK_LEVEL` for the agent's `monitor` action: 0, 10 or 20.",
    {range: [0, 100], default: 0, scoped: true},
  ),
  promotable: key.boolean(
    'If `yes`, the resource runs on every node and is promoted on the active node.',
    {default: false, ownOnly: true},
  ),
  // A resource whose agent has `promote` might not work without that call.
  unpromoted: key.boolean(
    'If `yes`, an agent that supports promotion is started but never promoted. Use this to ' +
      'run `pgsql` or `mysql` as a single instance.',
    {default: false},
  ),
  ...leftoverKeys,
};

const parameterKey = {type: 'text', scoped: true, ownOnly: true} as const;
const ownKeys = {...keys, ...sharedKeys};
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

/** These agents manage an address, and have the parameter `nic` for its interface. */
const addressAgents = ['IPaddr', 'IPaddr2', 'IPv6addr'];

export const ocfKind: ResourceKind<OcfResource> = {
  type: 'app.ocf',
  sections: [{section: 'ocf', types: 'any'}],
  holdsData: (section) =>
    section.entries
      .filter((entry) => entry.key === 'type')
      .some(({raw}) => !harmlessAgents.includes(unquote(raw).split(':').at(-1) ?? '')),
  keys,
  open: openOcf,
  // Never allow an OCF resource as a standby resource, which runs on all nodes. The agent might
  // manage a disk, and its metadata does not say whether it does.
  mayStandBy: () => false,
  faultInside: () => null,
  needs: ({provider, agent}) => ({agents: [`${provider}/${agent}`]}),
  inClone: ({agent, parameters}) =>
    addressAgents.includes(agent)
      ? (parameters.get('ip') ?? parameters.get('ipv6addr') ?? false)
      : harmlessAgents.includes(agent),
  isPromotable: ({promotable}) => promotable !== undefined,
  digest: ({provider, agent, parameters}) => [
    `${provider}:${agent}`,
    ...[...parameters]
      .filter(([name]) => !isSecretName(name))
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .sort(),
  ],
  checkHost: checkOcfHost,
  trackedInterface({agent, parameters}) {
    const [device = ''] = (parameters.get('nic') ?? '').split(':');
    return addressAgents.includes(agent) && isInterface(device) ? device : null;
  },
};

function openOcf(section: IniSection, context: SectionContext): OpenSection<OcfResource> {
  const own = section.entries.filter((entry) => isParameter(entry));
  const parameters = Object.fromEntries(own.map((entry) => [entry.key, parameterKey]));
  const names = new Map(own.map((entry) => [entry.key, entry.written ?? entry.key]));
  const read = readSection<KeyTable>(
    section,
    {...parameters, ...ownKeys},
    {...context, fate: resourceKeyFate},
  );
  return (options) => {
    const here = valuesOn(section.name, read, options.node);
    const place = encapsulation(here);
    const all = place.encap ? here.on(options.encapNode ?? options.node) : here;
    const values = all as unknown as OcfValues;
    const settings = checkedSettings(keys, values, {report: options.report});
    const params = paramsOf(values, options);
    if (settings === null || params === null) return null;
    const [, provider = 'heartbeat', agent = ''] = agentPattern.exec(settings.agent)!;
    const given = [...names].flatMap(([lowered, name]) => {
      const value = all.get(lowered);
      return typeof value === 'string' ? [[name, value] as const] : [];
    });
    const together = new Map([...given, ...params]);
    if (together.size > parametersMax) {
      const message = `[${section.name}] has too many parameters: the limit is ${parametersMax}`;
      options.report('HA_CONF_TOO_MANY', values.place, message);
      return null;
    }
    const promotable = settings.promotable ? promotionOf(together, values, options) : undefined;
    if (promotable === null) return null;
    const resource: OcfResource = {
      ...readBase(resourceId(section.name), values, options),
      ...place,
      ...readLeftovers(values),
      type: 'app.ocf',
      provider,
      agent,
      parameters: together,
      checkLevel: settings.checkLevel,
      unpromoted: settings.unpromoted,
      // A standby has newer data than a primary that is started again from its disk.
      ...(promotable && {promotable, restart: values.get('restart') ?? 0}),
    };
    return {resource, startOrder: null, stopOrder: null};
  };
}

/** Takes `notify` out of the parameters. Without `promotable` it is one, as any other word. */
function promotionOf(
  parameters: Map<string, string>,
  values: OcfValues,
  {report}: ReadOptions,
): NonNullable<OcfResource['promotable']> | null {
  if (values.get('unpromoted')) {
    const message = '"promotable" and "unpromoted" contradict each other';
    report('HA_CONF_BAD_VALUE', values.placeOf('unpromoted'), message, 'Remove one of the two.');
    return null;
  }
  const written = parameters.get('notify') ?? 'yes';
  parameters.delete('notify');
  const notifies = readBoolean(written);
  if (notifies !== null) return {notifies};
  report('HA_CONF_BAD_VALUE', values.place, mustBe('notify', 'yes or no', written).message);
  return null;
}

/**
 * True if the key is a parameter of the agent. All other keys are settings for ha, or keys that
 * OpenSVC has in every resource.
 */
function isParameter(entry: IniEntry): boolean {
  return !Object.hasOwn(ownKeys, entry.key) && !isResourceKey(entry.key);
}

/** `ocf:heartbeat:IPaddr2`, `heartbeat:IPaddr2` and `IPaddr2` mean the same agent. */
const agentPattern = /^(?:ocf:)?(?:([A-Za-z0-9_][\w.-]*):)?([A-Za-z0-9_][\w.-]*)$/;

function agentFault(text: string): Fault | null {
  if (agentPattern.test(text) && text !== 'ocf') return null;
  const hint = 'Write PROVIDER:AGENT.';
  return {...mustBe('type', 'an agent such as ocf:heartbeat:IPaddr2', text), hint};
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
