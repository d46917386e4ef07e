/**
 * `array-proxy.ini`: the configuration of `ha proxy`, which forwards commands from hosts to storage
 * arrays. The arrays are described as in cluster.conf. `[allow#N]` lists which node may send which
 * commands. A command must match word for word.
 */

import {readArrays, type ArrayConfig} from '../array.ts';
import {collectFindings, quote, type Report} from '../../../../config/findings/findings.ts';
import {readIni, type IniSection} from '../../../../config/read/ini.ts';
import type {KeyTable} from '../../../../config/read/key-spec.ts';
import {nearest} from '../../../../config/read/nearest.ts';
import {readSection} from '../../../../config/read/section.ts';
import {minuteMs} from '../../../../config/read/spans.ts';
import type {Finding, Place} from '../../../../config/findings/place.ts';

export const proxyFile = 'array-proxy.ini';

export const proxyKeys = {
  address: {type: 'address', fallback: 'all'},
  port: {type: 'integer', min: 1, max: 65_535, fallback: '443'},
  certificate: {type: 'path', fallback: '-'},
  key: {type: 'path', fallback: '-'},
  user: {type: 'word', fallback: '-'},
  access_log: {type: 'path', fallback: '-'},
  error_log: {type: 'path', fallback: '-'},
  rate: {type: 'integer', min: 1, max: 100_000, fallback: '600'},
  command_timeout: {type: 'duration', minMs: 1_000, maxMs: 60 * minuteMs, fallback: '10m'},
} as const satisfies KeyTable;

export const allowKeys = {
  service: {type: 'word', fallback: '-'},
  uuid: {type: 'text', fallback: '-'},
  array: {type: 'word', fallback: '-'},
  commands: {type: 'text', fallback: '-'},
} as const satisfies KeyTable;

/**
 * The commands that one node may send to one array for one service. One section can list several
 * nodes.
 */
export interface ProxyRule {
  readonly service: string;
  readonly uuid: string;
  readonly array: string;
  readonly commands: readonly string[];
}

export interface ProxyConfig {
  /** The address to listen on. Null for all addresses of this host. */
  readonly address: string | null;
  readonly port: number;
  readonly certificate: string;
  readonly key: string;
  /** The user that the proxy switches to if it was started as root. Null: it does not switch. */
  readonly user: string | null;
  readonly accessLog: string;
  readonly errorLog: string;
  /** Maximum number of requests per minute from one address. */
  readonly perMinuteMax: number;
  /** Time limit of a command that changes something, ms. */
  readonly commandMs: number;
  readonly arrays: readonly ArrayConfig[];
  readonly rules: readonly ProxyRule[];
}

const portDefault = 443;
const perMinuteDefault = 600;
const commandMsDefault = 10 * minuteMs;

export interface ProxyOutcome {
  /** The settings of the proxy. Null if a finding is an error. */
  readonly config: ProxyConfig | null;
  readonly findings: readonly Finding[];
}

export function readProxyFile(text: string): ProxyOutcome {
  const {report, list} = collectFindings();
  const config = draft(readIni(proxyFile, text, report).sections, report);
  const findings = list();
  return {config: findings.some(({severity}) => severity === 'error') ? null : config, findings};
}

function draft(sections: readonly IniSection[], report: Report): ProxyConfig | null {
  const named = (family: string): readonly IniSection[] =>
    sections.filter(({name}) => name.startsWith(`${family}#`));
  const own = sections.find(({name}) => name === 'proxy');
  const known = [own, ...named('array'), ...named('allow')];
  for (const section of sections.filter((one) => !known.includes(one))) {
    const message = `unknown section ${quote(`[${section.name}]`)}`;
    report(
      'HA_CONF_UNKNOWN_SECTION',
      section,
      message,
      'Write [proxy], [array#NAME] or [allow#1].',
    );
  }
  const place = {file: proxyFile, line: 0};
  const values = readSection(own ?? place, proxyKeys, {report, nodes: []});
  const arrays = readArrays(named('array'), {report, nodes: [], node: ''});
  for (const array of arrays.filter(({access}) => access.method === 'proxy')) {
    const message = `[array#${array.name}] must use method = ssh or cli here, not method = proxy`;
    const hint = 'This file configures the proxy itself, which must access the array directly.';
    report('HA_CONF_BAD_VALUE', array.place, message, hint);
  }
  const rules = named('allow').flatMap((section) => readRules(section, arrays, report));
  demand(['certificate', 'key', 'access_log', 'error_log'], values, report);
  const [certificate, key] = [values.get('certificate'), values.get('key')];
  const [accessLog, errorLog] = [values.get('access_log'), values.get('error_log')];
  if (certificate === null || key === null || accessLog === null || errorLog === null) return null;
  return {
    address: values.get('address'),
    port: values.get('port') ?? portDefault,
    certificate,
    key,
    user: values.get('user'),
    accessLog,
    errorLog,
    perMinuteMax: values.get('rate') ?? perMinuteDefault,
    commandMs: values.get('command_timeout') ?? commandMsDefault,
    arrays,
    rules,
  };
}

/** Reports each of the required `keys` that is missing. Invalid values are reported elsewhere. */
function demand<Key extends string>(
  keys: readonly Key[],
  values: {readonly place: Place; has(key: Key): boolean},
  report: Report,
): void {
  for (const key of keys.filter((one) => !values.has(one))) {
    report('HA_CONF_MISSING_KEY', values.place, `the key "${key}" is missing`);
  }
}

/**
 * Reads a section `[allow#N]`. Its commands are separated by `|`. No command contains this
 * character, because commands run without a shell.
 */
function readRules(
  section: IniSection,
  arrays: readonly ArrayConfig[],
  report: Report,
): readonly ProxyRule[] {
  const values = readSection(section, allowKeys, {report, nodes: []});
  demand(['service', 'uuid', 'array', 'commands'], values, report);
  const [service, uuid] = [values.get('service'), values.get('uuid')];
  const [array, text] = [values.get('array'), values.get('commands')];
  if (service === null || uuid === null || array === null || text === null) return [];
  const names = arrays.map(({name}) => name);
  if (!names.includes(array)) {
    const near = nearest(array, names);
    const hint = near === null ? `Add a section [array#${array}].` : `Did you mean "${near}"?`;
    const message = `the array ${quote(array)} is not defined in this file`;
    report('HA_CONF_ARRAY_UNKNOWN', values.placeOf('array'), message, hint);
  }
  const commands = text.split('|').map((one) => one.trim().replaceAll(/\s+/g, ' '));
  if (commands.includes('')) {
    const message = `the list ${quote(text)} has an empty command; remove the extra "|"`;
    report('HA_CONF_BAD_VALUE', values.placeOf('commands'), message);
  }
  return uuid.split(/\s+/).map((one) => ({service, uuid: one, array, commands}));
}
