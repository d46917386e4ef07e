/**
 * Reads `[array#NAME]` of cluster.conf, which says how the nodes access a storage array. Resources
 * refer to the array by NAME. If other arrays replicate to this array, NAME must be the name under
 * which they know it (its "target name").
 */

import {quote, type Report} from '../../../config/findings/findings.ts';
import type {IniSection} from '../../../config/read/ini.ts';
import {readSection, type Section} from '../../../config/section/section.ts';
import type {Place} from '../../../config/findings/place.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {key} from '../../../config/read/key.ts';

export const arrayKeys = {
  type: key.word(
    'The type of the array. Only `hp3par` is supported, and arrays of other types are not ' +
      'used.',
    {otherwise: 'required'},
  ),
  method: key.choice(
    "How to reach the array: by `ssh`, through the array's command-line client on this host " +
      '(`cli`), or through [a proxy](reference/arrays.md#through-a-proxy) (`proxy`).',
    {choices: ['ssh', 'cli', 'proxy'], default: 'ssh'},
  ),
  manager: key.word("The host name or address of the array's management port, or of the proxy.", {
    otherwise: 'NAME',
  }),
  port: key.integer('The TCP port for ssh or for the proxy.', {
    range: [1, 65_535],
    otherwise: '22 for ssh, 443 for a proxy',
  }),
  username: key.word('With `method = ssh`, a user on the array that has the role `super`.'),
  key: key.path(
    "With `method = ssh`, that user's private key. It must have no passphrase, and mode 0600.",
  ),
  hostkey: key.text(
    "With `method = ssh`, the array's host key. `ha array check NAME` fills it in.",
  ),
  legacy_algorithms: key.boolean(
    'With `method = ssh`, whether SHA-1 is allowed. Old firmware needs it.',
    {default: false},
  ),
  cli: key.word('With `method = cli`, the path or name of the client program.', {default: 'cli'}),
  pwf: key.path(
    'With `method = cli`, the password file that `setpassword -saveonly -file` has written. ' +
      'It must have mode 0600.',
  ),
  uuid: key.word("With `method = proxy`, this node's ID in the proxy's allow list.", {
    scoped: true,
  }),
  ca_file: key.path(
    "With `method = proxy`, the proxy's certificate or that of the CA that signed it. Without " +
      'this key, only public CAs are trusted.',
  ),
  timeout: key.duration(
    "The timeout for a query. Commands that change the array use the resource's " +
      '`start_timeout` instead.',
    {range: ['1s', '5m'], default: '10s'},
  ),
};

export interface ArrayConfig {
  readonly name: string;
  readonly type: 'hp3par';
  readonly access: ArrayAccess;
  /**
   * Timeout for a read-only query, ms. Commands that change the array use the resource's timeout.
   */
  readonly questionMs: number;
  readonly place: Place;
}

export type ArrayAccess =
  | {
      readonly method: 'ssh';
      readonly manager: string;
      readonly port: number;
      readonly username: string;
      /** Path of the private key. */
      readonly key: string;
      /**
       * The array's SSH host key as `TYPE BASE64`. If it is null (not configured), no command is
       * sent to the array.
       */
      readonly hostKey: string | null;
      /** True to allow algorithms that only old firmware needs, such as SHA-1. */
      readonly legacy: boolean;
    }
  | {readonly method: 'cli'; readonly program: string; readonly passwordFile: string}
  | {
      readonly method: 'proxy';
      readonly manager: string;
      readonly port: number;
      /** Identifies this node to the proxy. */
      readonly uuid: string;
      /**
       * The path of the certificates that are trusted. Null means the public certificate
       * authorities that Node.js knows.
       */
      readonly caFile: string | null;
    };

const arraysMax = limits.cluster.arrays.most;
const hostKeyPattern = /^(?:ssh-ed25519|ssh-rsa|ssh-dss|ecdsa-sha2-\S+) [A-Za-z0-9+/]+=*$/;
/** A valid array name. Only safe characters are allowed, because the name is used in commands. */
const namePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;

export interface ArrayOptions {
  readonly report: Report;
  /** The node names that are allowed in a per-node option, `key@NODE`. */
  readonly nodes: readonly string[];
  /** The node for which the section is read. */
  readonly node: string;
}

export function readArrays(
  sections: readonly IniSection[],
  options: ArrayOptions,
): readonly ArrayConfig[] {
  const {report} = options;
  const excess = sections[arraysMax];
  if (excess !== undefined) {
    const message = `${sections.length} arrays are configured, but the limit is ${arraysMax}`;
    report('HA_CONF_TOO_MANY', excess, message);
  }
  return sections.slice(0, arraysMax).flatMap((section) => readOne(section, options) ?? []);
}

function readOne(section: IniSection, options: ArrayOptions): ArrayConfig | null {
  const {report, nodes} = options;
  const type = section.entries.find((entry) => entry.key === 'type')?.raw.trim();
  if (type !== undefined && type !== 'hp3par') {
    const message = `[${section.name}] has a type that is not supported: ${quote(type)}`;
    report('HA_CONF_NOT_USED', section, message);
    return null;
  }
  const name = section.name.slice(section.name.indexOf('#') + 1);
  if (!namePattern.test(name)) {
    const message = `[${section.name}]: the name may only have letters, digits, ".", "_" and "-"`;
    report('HA_CONF_BAD_NAME', section, message);
    return null;
  }
  const values = readSection(section, arrayKeys, {report, nodes});
  if (type === undefined) missing(values, 'type', 'Write type = hp3par.', report);
  const access = accessOf(name, values, options);
  if (access === null || type === undefined) return null;
  const questionMs = values.get('timeout');
  return {name, type: 'hp3par', access, questionMs, place: values.place};
}

type ArraySection = Section<typeof arrayKeys>;
type Key = keyof typeof arrayKeys;

function missing(values: ArraySection, keyName: Key, hint: string, report: Report): void {
  report('HA_CONF_MISSING_KEY', values.place, `the key "${keyName}" is missing`, hint);
}

/** The keys of each method, besides `type`, `method` and `timeout`. */
const keysOf: Readonly<Record<ArrayAccess['method'], readonly Key[]>> = {
  ssh: ['manager', 'port', 'username', 'key', 'hostkey', 'legacy_algorithms'],
  // The method `cli` runs the array's command-line client, which does not need `manager`. The key
  // is listed here only so that a section that sets it gets no report of an unused key.
  cli: ['manager', 'cli', 'pwf'],
  proxy: ['manager', 'port', 'uuid', 'ca_file'],
};

function accessOf(name: string, values: ArraySection, options: ArrayOptions): ArrayAccess | null {
  const {report, node} = options;
  const method = values.get('method');
  const foreign = Object.values(keysOf)
    .flat()
    .filter((keyName) => !keysOf[method].includes(keyName));
  for (const keyName of new Set(foreign)) {
    if (!values.has(keyName, node)) continue;
    const message = `the key "${keyName}" is not used with method = ${method}`;
    report('HA_CONF_NOT_USED', values.placeOf(keyName, node), message);
  }
  if (method === 'proxy') return proxyOf(values, options);
  return method === 'ssh' ? sshOf(name, values, report) : cliOf(values, report);
}

function proxyOf(values: ArraySection, {report, node}: ArrayOptions): ArrayAccess | null {
  for (const keyName of ['manager', 'uuid'] as const) {
    if (values.has(keyName, node)) continue;
    missing(
      values,
      keyName,
      'The keys "manager" and "uuid" are required for the proxy method.',
      report,
    );
  }
  const [manager, uuid] = [values.get('manager'), values.get('uuid', node)];
  if (manager === null || uuid === null) return null;
  const port = values.get('port') ?? 443;
  return {method: 'proxy', manager, port, uuid, caFile: values.get('ca_file')};
}

function sshOf(name: string, values: ArraySection, report: Report): ArrayAccess | null {
  for (const keyName of ['username', 'key'] as const) {
    if (values.has(keyName)) continue;
    missing(
      values,
      keyName,
      'The keys "username" and "key" are required for the ssh method.',
      report,
    );
  }
  const [username, keyFile] = [values.get('username'), values.get('key')];
  if (username === null || keyFile === null) return null;
  return {
    method: 'ssh',
    manager: values.get('manager') ?? name,
    port: values.get('port') ?? 22,
    username,
    key: keyFile,
    hostKey: hostKeyOf(name, values, report),
    legacy: values.get('legacy_algorithms'),
  };
}

function hostKeyOf(name: string, values: ArraySection, report: Report): string | null {
  const text = values.get('hostkey');
  if (text === null) {
    if (values.has('hostkey')) return null;
    const message =
      '"hostkey" is missing: ha sends no command to the array until its SSH host key is configured';
    report('HA_CONF_ARRAY_HOST_KEY', values.place, message, `Run "ha array check ${name}".`);
    return null;
  }
  const words = text.trim().split(/\s+/).slice(0, 2).join(' ');
  if (hostKeyPattern.test(words)) return words;
  const wanted = 'an SSH host key such as "ssh-ed25519 AAAA..."';
  const message = `the key "hostkey" must be ${wanted}, but is ${quote(text)}`;
  report('HA_CONF_BAD_VALUE', values.placeOf('hostkey'), message);
  return null;
}

function cliOf(values: ArraySection, report: Report): ArrayAccess | null {
  if (!values.has('pwf'))
    missing(values, 'pwf', 'The key "pwf" is required for the cli method.', report);
  const passwordFile = values.get('pwf');
  if (passwordFile === null) return null;
  return {method: 'cli', program: values.get('cli'), passwordFile};
}
