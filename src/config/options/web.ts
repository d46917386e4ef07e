/** `[web]` of cluster.conf: the HTTP port of `ha web`. Each node may have its own values. */

import {limits} from '../../base/common/limit-table.ts';
import {nodeName, type NodeName} from '../../base/common/ids.ts';
import {isLoopback} from '../../base/common/is-loopback.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import type {Place} from '../findings/place.ts';
import {readSection, type Section} from '../section/section.ts';
import type {Settings} from '../read/settings.ts';

export const webKeys = {
  listen: key.text(
    'Up to eight addresses to listen on. Each is `ADDRESS:PORT`, `[IPV6]:PORT`, `*:PORT` for ' +
      'all addresses, or just `PORT` for 127.0.0.1.',
    {default: '127.0.0.1:7780', scoped: true},
  ),
  user: key.word('The user to which the HTTP server switches once it has opened its ports.', {
    default: 'nobody',
    scoped: true,
  }),
  look: key.choice(
    'Who may read the state of the cluster. The health checks of load balancers never need a ' +
      '[token](web.md#tokens).',
    {
      choices: ['everyone', 'token'],
      otherwise: 'other machines need a token for all but the metrics',
      scoped: true,
    },
  ),
  orders: key.boolean(
    'Whether clients with a token may send ' +
      '[operator commands](reference/http.md#operator-commands).',
    {default: false, scoped: true},
  ),
  names: key.text(
    "Additional host names under which browsers reach this node. The node's addresses and " +
      '[the names of the nodes and services](reference/http.md#host-names) are always accepted.',
    {scoped: true},
  ),
  patroni: key.name(
    'A database service for which the port also answers ' +
      "[Patroni's health checks](web.md#patronis-health-checks), such as `/primary` and " +
      '`/replica`.',
    {scoped: true},
  ),
  tls: key.boolean(
    'With `yes` the port uses only TLS, and with `no` it accepts tokens without TLS. If ' +
      '`certificate` is not set, each node generates [its own certificate](web.md#tls).',
    {
      otherwise: 'yes if `certificate` is set, otherwise TLS where other machines need a token',
      scoped: true,
    },
  ),
  certificate: key.path(
    "A PEM file with this node's certificate and its chain. A renewed file is picked up " +
      'within seconds.',
    {scoped: true},
  ),
  key: key.path('The private key for `certificate`. The file must have mode 0600.', {scoped: true}),
} as const;

export interface WebAddress {
  /** An IP address. Null for all addresses of the node. */
  readonly host: string | null;
  readonly port: number;
}

export interface WebConfig extends Pick<Settings<typeof webKeys>, 'user' | 'orders'> {
  /** `local` lets only this machine read without a token, but leaves the metrics open. */
  readonly look: 'everyone' | 'local' | 'token';
  readonly listen: readonly WebAddress[];
  /**
   * The host names that browsers may use for this node, in lower case. Its IP addresses are always
   * allowed.
   */
  readonly names: readonly string[];
  /** Those of `names` that are not the name of another node. */
  readonly ownNames: readonly string[];
  /** The service for which Patroni's health checks are answered. */
  readonly patroni?: string;
  /** The TLS certificate: given as files, or `own` if the node makes it. Null if TLS is off. */
  readonly tls: WebFiles | 'own' | null;
  /** Set if the port also answers plain HTTP, for the requests that need no token. */
  readonly alsoPlain?: true;
  readonly place: Place;
}

export interface WebFiles {
  readonly certificate: string;
  readonly key: string;
}

const listenDefault: readonly WebAddress[] = [readAddress(webKeys.listen.default)!];

/** Returns the settings that `ha web` uses if there is no `[web]` section. */
export function defaultWeb(nodes: readonly string[]): WebConfig {
  return {
    listen: listenDefault,
    user: webKeys.user.default,
    look: 'local',
    orders: webKeys.orders.default,
    ownNames: [],
    tls: null,
    names: namesOf(nodes),
    place: {file: 'cluster.conf', line: 0},
  };
}

export function readWeb(
  section: IniSection,
  nodes: readonly string[],
  report: Report,
): ReadonlyMap<NodeName, WebConfig> {
  const values = readSection(section, webKeys, {report, nodes});
  const read = (node: string): WebConfig => {
    const place = values.placeOf('listen', node);
    const listen = addressesIn(values.get('listen', node), place, report);
    const tls = tlsOf(values, node, report);
    const look = values.get('look', node) ?? 'local';
    const takesTokens = values.get('orders', node) || look !== 'everyone';
    const lacksTls =
      takesTokens && tls === null && listen.some(({host}) => !isLoopback(host ?? ''));
    // Load balancers continue to send plain health checks to the same port.
    const alsoPlain = lacksTls && values.get('tls', node) === null;
    if (lacksTls && !alsoPlain) {
      const message =
        '[web] listens on the network without TLS, so others can read and use the access tokens';
      report('HA_CONF_WEB_PLAIN', values.placeOf('tls', node), message);
    }
    const more = wordsIn(values.get('names', node) ?? '');
    for (const name of more.filter((one) => /[/*]|^[^:]*:\d*$/.test(one))) {
      const message = `"${name}" in "names" is not a plain host name, so no request matches it`;
      report('HA_CONF_WEB_NAME', values.placeOf('names', node), message);
    }
    const patroni = values.get('patroni', node);
    return {
      ...(patroni !== null && {patroni}),
      listen,
      user: values.get('user', node),
      look,
      orders: values.get('orders', node),
      names: namesOf([...nodes, ...more]),
      ownNames: namesOf([node, ...more]),
      tls,
      ...(alsoPlain && {tls: 'own', alsoPlain}),
      place,
    };
  };
  return new Map(nodes.map((node) => [nodeName(node), read(node)]));
}

function tlsOf(
  values: Section<typeof webKeys>,
  node: string,
  report: Report,
): WebFiles | 'own' | null {
  const certificate = values.get('certificate', node);
  const keyFile = values.get('key', node);
  if ((certificate === null) !== (keyFile === null)) {
    const [there, missing] = keyFile === null ? ['certificate', 'key'] : ['key', 'certificate'];
    const place = values.placeOf(there as 'key', node);
    report(
      'HA_CONF_MISSING_KEY',
      place,
      `in [web], the key "${there}" also needs the key "${missing}"`,
    );
  }
  const isOn = values.get('tls', node) ?? certificate !== null;
  if (!isOn) return null;
  return certificate === null || keyFile === null ? 'own' : {certificate, key: keyFile};
}

const namesOf = (names: readonly string[]): readonly string[] =>
  names.map((name) => name.toLowerCase());

function wordsIn(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((word) => word !== '');
}

function addressesIn(text: string, place: Place, report: Report): readonly WebAddress[] {
  const words = wordsIn(text);
  const most = limits.cluster.webAddresses.most;
  if (words.length > most) {
    report(
      'HA_CONF_TOO_MANY',
      place,
      `the key "listen" lists ${words.length} addresses, but the limit is ${most}`,
    );
  }
  const found = words.slice(0, most).map(readAddress);
  const wrong = found.indexOf(null);
  if (wrong < 0 && words.length > 0) return found.filter((one) => one !== null);
  const expected = 'ADDRESS:PORT, such as 127.0.0.1:7780, [::1]:7780 or *:7780';
  const message = `"listen" must be ${expected}, but is ${quote(words[wrong] ?? '')}`;
  report('HA_CONF_BAD_VALUE', place, message, `Write ${expected}.`);
  return listenDefault;
}

/** Parses `ADDRESS:PORT`. A port alone means the loopback address, which is the safe default. */
function readAddress(word: string): WebAddress | null {
  const match = /^(?:(?:\[([0-9a-f:.]+)\]|(\d+(?:\.\d+){3})|(\*)):)?(\d{1,5})$/i.exec(word);
  if (match === null) return null;
  const [, six, four, all, digits] = match;
  const port = Number(digits);
  const isFour = four === undefined || four.split('.').every((part) => Number(part) <= 255);
  if (port > 65_535 || !isFour || six?.includes(':') === false) return null;
  return {host: all === undefined ? (six ?? four ?? '127.0.0.1') : null, port};
}
