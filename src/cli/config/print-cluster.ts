/**
 * `ha config print` without a service prints the merged configuration with all defaults, so that
 * the output of two nodes can be compared line by line. The keys have the same names as in the
 * files.
 */

import {isObject} from '../../base/common/fields.ts';
import type {TrackConfig} from '../../config/options/track.ts';
import type {AlertConfig} from '../../config/options/alert.ts';
import type {
  ClusterConfig,
  DiskConfig,
  FenceConfig,
  QuorumConfig,
  ServiceConfig,
} from '../../config/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {hideSecretWords, isHiddenName, namesFile} from '../../base/common/secret-names.ts';
import {withoutSecrets as withoutValues} from '../../base/host/output.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson} from '../terminal/print.ts';
import {unnamedSecrets} from './unnamed-secrets.ts';
import {usableConfig} from './usable-config.ts';
import type {WitnessConfig} from '../../config/types.ts';

export async function printCluster(invocation: Invocation): Promise<number> {
  const {world, flags} = invocation;
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const services = withoutKnown(loaded.config.services, unnamedSecrets(loaded));
  const shown = withoutSecrets({...loaded.config, services});
  if (flags['json'] === true) printJson(world, plainOf(withPrintedNames(shown)));
  else world.stdout.write(configText(shown));
  return exitCodes.done;
}

/** The witness is printed as `arbiter`, which is also its name in the status. */
function withPrintedNames(cluster: Pick<ClusterConfig, 'witness'>): object {
  const fields = Object.entries(cluster).map(([key, one]) =>
    key === 'witness'
      ? ['arbiter', cluster.witness && printedWitness(cluster.witness)]
      : [key, one],
  );
  return Object.fromEntries(fields) as object;
}

function printedWitness(witness: WitnessConfig): object {
  const {id, kind, endpoints, prefix, leaseMs: ttlMs, renewMs, ioMs: timeoutMs} = witness;
  return {
    id,
    kind,
    endpoints,
    prefix,
    ttlMs,
    renewMs,
    timeoutMs,
    files: witness.files,
    place: witness.place,
  };
}

/** Hides secrets, because people paste this output into mails. */
function withoutSecrets<Value>(value: Value, name = ''): Value {
  if (typeof value === 'string') {
    const isSecret = isHiddenName(name) && value !== '' && !namesFile(name, value);
    return (isSecret ? hidden : hideSecretWords(value, hidden)) as Value;
  }
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<string, unknown>)];
    return new Map(entries.map(([key, item]) => [key, withoutSecrets(item, key)])) as Value;
  }
  if (Array.isArray(value)) return value.map((_, at) => itemOf(value, at, name)) as Value;
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, withoutSecrets(item, key)]);
  return Object.fromEntries(entries) as Value;
}

const hidden = '***';

/** Masks the `known` secrets in the variables and command lines of the services. */
function withoutKnown<Value>(value: Value, known: readonly string[]): Value {
  const mask = (item: unknown): unknown =>
    typeof item === 'string' ? withoutValues(item, known) : withoutKnown(item, known);
  if (value instanceof Map)
    return new Map([...value].map(([key, one]) => [key, mask(one)])) as Value;
  if (Array.isArray(value)) return value.map(mask) as Value;
  if (!isObject(value)) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, withoutKnown(item, known)]);
  return Object.fromEntries(entries) as Value;
}

/** Turns maps into objects, because JSON has no maps. */
function plainOf(value: unknown): unknown {
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<string, unknown>)];
    return Object.fromEntries(entries.map(([key, item]) => [key, plainOf(item)]));
  }
  if (Array.isArray(value)) return value.map(plainOf);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, plainOf(item)]));
}

/**
 * Formats the configuration as text, with one section each for the cluster, every heartbeat link,
 * every service and every resource.
 */
function configText(config: ClusterConfig): string {
  const {links, disks, services, fences, arrays, alerts = [], neverReset, ...cluster} = config;
  const resets = neverReset && {guardReset: new Map(neverReset.map((node) => [node, 'no']))};
  const quorum = quorumWords(cluster.quorum);
  const settings = {...cluster, quorum, ...resets};
  return [
    sectionText('cluster', withPrintedNames(settings)),
    ...links.map((link) => sectionText(link.id, link)),
    ...disks.map(diskText),
    ...fences.map(fenceText),
    ...arrays.map(({name, access, ...rest}) => sectionText(`array#${name}`, {...rest, ...access})),
    ...alerts.map(alertText),
    ...services.flatMap(({name, resources, track, trackChecks = [], failback, ...service}) => [
      sectionText(`service#${name}`, {
        ...service,
        ...trackWords(track),
        ...failbackWords(failback),
      }),
      ...trackChecks.map((check) => sectionText(`service#${name} ${check.id}`, check)),
      ...resources.map((resource) => sectionText(`service#${name} ${resource.rid}`, resource)),
    ]),
  ].join('\n');
}

function diskText({bucket, ...disk}: DiskConfig): string {
  if (bucket === undefined) return sectionText(disk.id, {kind: 'disk', ...disk});
  const {device, slotBlock: _, slotBlocks: _size, ...times} = disk;
  return sectionText(disk.id, {kind: 'bucket', url: [...device.values()][0], ...bucket, ...times});
}

/**
 * Renames the quorum's field `policy`, so that it is printed under its configuration key,
 * `no_quorum`. Other fields are renamed through the table `words`. That does not work here, because
 * the table already maps an unrelated field, also called `policy`, to `placement`.
 */
function quorumWords(quorum: QuorumConfig | null): object | null {
  if (quorum === null) return null;
  const {policy: noQuorum, ...rest} = quorum;
  return {noQuorum, ...rest};
}

/**
 * Returns a service's network tracking settings as the fields that are printed as `track`,
 * `track_interface` and `track_delay`. Empty if tracking is not configured.
 */
function trackWords(track: TrackConfig | undefined): object {
  if (track === undefined) return {};
  const {usesPing, devices: trackInterface, delayMs: trackDelayMs} = track;
  if (trackInterface.length === 0) return {track: 'ping', trackDelayMs};
  return {track: usesPing ? 'yes' : 'interface', trackInterface, trackDelayMs};
}

function failbackWords(failback: ServiceConfig['failback']): object {
  if (failback === undefined) return {};
  const window = failback.window?.entries.map(({text}) => text);
  const shown = window && {
    failbackWindow: window.length === 1 ? window[0] : JSON.stringify(window),
  };
  return {failback: 'auto', failbackDelayMs: failback.delayMs, ...shown};
}

/**
 * Returns the section of an alert. The keys for the delivery method, such as `mail` or `command`,
 * come first.
 */
function alertText({name, way, services, nodes, ...limits}: AlertConfig): string {
  const rest = {services: services ?? 'all', nodes: nodes ?? 'all', ...limits};
  if (way.kind === 'mail') {
    const {kind: _, to, ...own} = way;
    return sectionText(name, {mail: to, ...own, ...rest});
  }
  if (way.kind === 'command') {
    const {kind: _, argv, ...own} = way;
    return sectionText(name, {command: argv, ...own, ...rest});
  }
  const {kind: _, webhook, ...own} = way;
  const address = typeof webhook === 'string' ? {webhook} : {webhookFile: webhook.file};
  return sectionText(name, {...address, ...own, ...rest});
}

/** Returns the section of a fence device. Each parameter of the agent is a key, as in the file. */
function fenceText({node, level, method, ...limits}: FenceConfig): string {
  const title = level === 1 ? `fence#${node}` : `fence#${node}.${level}`;
  const own =
    method.kind === 'agent'
      ? {
          agent: method.agent,
          ...Object.fromEntries(method.parameters),
          passwordFile: method.passwordFile,
        }
      : {
          command: method.off.join(' '),
          status: method.status?.join(' ') ?? null,
          ...(method.status === null ? {verify: 'exit'} : {}),
        };
  return sectionText(title, {...own, ...limits});
}

function sectionText(title: string, section: object): string {
  return [`[${title}]`, ...lines(section, '')].map((line) => `${printable(line)}\n`).join('');
}

/**
 * Internal fields that are not printed. For example, `place` is only needed for error messages, and
 * `id` is already the section title.
 */
const hiddenKeys = new Set([
  'place',
  'id',
  'rid',
  'neutral',
  'starts',
  'hasDefaultTimeout',
  'repairDelays',
]);

/** Fields whose name in the code differs from their key in the files. */
const words: Readonly<Record<string, string>> = {
  kind: 'type',
  serviceClass: 'class',
  slotBlock: 'slot',
  disabled: 'disable',
  policy: 'placement',
  requires: 'start_requires',
  holdDownMsMax: 'hold_down',
  startMs: 'start_timeout',
  stopMs: 'stop_timeout',
  probeMs: 'check_timeout',
  settleMs: 'settle_timeout',
  questionMs: 'timeout',
  hostKey: 'hostkey',
  legacy: 'legacy_algorithms',
  program: 'cli',
};

/**
 * Formats the fields of a section as `key = value` lines, or `key@node = value` for a per-node
 * value. The lines are in the order of the object's fields.
 */
function lines(section: object, node: string): readonly string[] {
  return Object.entries(section).flatMap(([key, value]: [string, unknown]) => {
    if (hiddenKeys.has(key)) return [];
    if (value instanceof Map) {
      const each = [...(value as ReadonlyMap<string, unknown>)];
      return each.flatMap(([name, item]) =>
        isObject(item) ? lines(item, `@${name}`) : lines({[key]: item}, `@${name}`),
      );
    }
    if (isObject(value)) return lines(value, node);
    return [`${wordOf(key)}${node} = ${valueText(key, value)}`];
  });
}

/**
 * Converts a field name to its configuration key. The suffix `Ms` is dropped, because the value is
 * printed with its unit.
 */
function wordOf(key: string): string {
  const word = key.replace(/Ms$/, '').replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return words[key] ?? word;
}

function valueText(key: string, value: unknown): string {
  if (Array.isArray(value)) return value.map((item) => valueText('', item)).join(' ') || 'none';
  if (value === null || value === '') return 'none';
  if (isCondition(value)) return `${value.rid ?? 'impossible'}(${value.states.join(',')})`;
  if (typeof value === 'number' && /Ms(?:Max)?$/.test(key)) return formatDuration(value);
  if (isEndpoint(value)) return `${value.address.replace(/.*:.*/, '[$&]')}:${value.port}`;
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function isCondition(
  value: unknown,
): value is {readonly rid: string | null; readonly states: readonly string[]} {
  return typeof value === 'object' && value !== null && 'rid' in value && 'states' in value;
}

function isEndpoint(value: unknown): value is {readonly address: string; readonly port: number} {
  return typeof value === 'object' && value !== null && 'address' in value && 'port' in value;
}

/** Masks one word of a command. The option before it shows whether it is a secret. */
function itemOf(list: readonly unknown[], at: number, name: string): unknown {
  const [before, item] = [list[at - 1], list[at]];
  if (typeof item === 'string' && typeof before === 'string' && before.startsWith('-')) {
    const lead = `${String(list[0])} ${before} `;
    const masked = hideSecretWords(lead + item, hidden).slice(lead.length);
    if (masked.endsWith(`:${hidden}`)) return masked;
  }
  const isValue = typeof before === 'string' && typeof item === 'string' && !item.startsWith('-');
  return withoutSecrets(item, isValue && /^-[\w-]+$/.test(before) ? `${name} ${before}` : name);
}
