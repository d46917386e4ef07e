/**
 * `array-proxy.ini`: the configuration of `ha proxy`, which forwards commands from hosts to storage
 * arrays. The arrays are described as in cluster.conf. `[allow#N]` lists which node may send which
 * commands. A command must match word for word.
 */

import {readArrays, type ArrayConfig} from '../array.ts';
import {quote, type Report} from '../../../../config/findings/findings.ts';
import {readIni, type IniSection} from '../../../../config/read/ini.ts';
import {nearest} from '../../../../config/read/nearest.ts';
import {readSection} from '../../../../config/section/section.ts';
import type {Finding, Place} from '../../../../config/findings/place.ts';
import {key} from '../../../../config/read/key.ts';
import {settingsOf, type Settings} from '../../../../config/read/settings.ts';
import {collectFindings} from '../../../../config/findings/collect.ts';

export const proxyFile = 'array-proxy.ini';

export const proxyKeys = {
  address: key.address('The address to listen on.', {otherwise: 'all addresses'}),
  port: key.integer(
    'The TCP port to listen on. For a port below 1024, the proxy must be started as root.',
    {range: [1, 65_535], default: 443},
  ),
  certificate: key.path("The proxy's certificate in PEM format, including the chain.", {
    otherwise: 'required',
  }),
  key: key.path(
    "The certificate's private key, with mode 0600. If the file belongs to root, you must " +
      'restart the proxy to load a new key.',
    {otherwise: 'required'},
  ),
  user: key.word(
    'The user that the proxy switches to after it has opened its port. This key is required ' +
      'if the proxy is started as root. Password files and logs must belong to this user.',
  ),
  access_log: key.path(
    'The file that receives one JSON line for each command. At 32 MiB it is renamed to ' +
      '`NAME.1`.',
    {otherwise: 'required'},
  ),
  error_log: key.path(
    'The file that receives one JSON line for each error. At 32 MiB it is renamed to `NAME.1`.',
    {otherwise: 'required'},
  ),
  rate: key.integer('The maximum number of connections per minute from one address.', {
    range: [1, 100_000],
    default: 600,
    field: 'perMinuteMax',
  }),
  command_timeout: key.duration('The timeout for a command that changes the array.', {
    range: ['1s', '1h'],
    default: '10m',
    field: 'commandMs',
  }),
};

export const allowKeys = {
  service: key.word('The name of the service that may send the commands.', {otherwise: 'required'}),
  uuid: key.text("The IDs of the service's nodes. Keep them secret, like passwords.", {
    otherwise: 'required',
  }),
  array: key.word('The name of an `[array#NAME]` section in this file.', {otherwise: 'required'}),
  commands: key.text(
    'The permitted commands, separated by vertical bars. A command must match word for word.',
    {otherwise: 'required'},
  ),
};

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

export interface ProxyConfig extends Settings<typeof proxyKeys> {
  readonly certificate: string;
  readonly key: string;
  readonly accessLog: string;
  readonly errorLog: string;
  readonly arrays: readonly ArrayConfig[];
  readonly rules: readonly ProxyRule[];
}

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
  const settings = settingsOf(proxyKeys, values);
  const {certificate, key: file, accessLog, errorLog} = settings;
  if (certificate === null || file === null || accessLog === null || errorLog === null) return null;
  return {...settings, certificate, key: file, accessLog, errorLog, arrays, rules};
}

/** Reports each of the required `keys` that is missing. Invalid values are reported elsewhere. */
function demand<Key extends string>(
  keys: readonly Key[],
  values: {readonly place: Place; has(key: Key): boolean},
  report: Report,
): void {
  for (const name of keys.filter((one) => !values.has(one))) {
    report('HA_CONF_MISSING_KEY', values.place, `the key "${name}" is missing`);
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
  const {service, uuid, array, commands: text} = settingsOf(allowKeys, values);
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
