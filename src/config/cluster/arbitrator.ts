/**
 * `[arbitrator#1]` of cluster.conf: an external etcd cluster. It is a store like a heartbeat disk,
 * in which each node renews its lease. All nodes must use the same etcd, so there is only one such
 * section.
 */

import {diskId, nodeName, type NodeName} from '../../base/common/ids.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {HostFacts} from '../host-facts.ts';
import type {IniSection} from '../read/ini.ts';
import {key} from '../read/key.ts';
import type {Place} from '../findings/place.ts';
import {readSection, type Section} from '../section/section.ts';
import type {WitnessConfig, WitnessFiles} from '../types.ts';
import {limits} from '../../base/common/limit-table.ts';
import {slotBlocksMax} from '../findings/limits.ts';
import {diskConfig} from './disk-lease.ts';

export const arbitratorKeys = {
  type: {type: 'choice', choices: ['etcd']},
  endpoints: key.urls(
    'The client URLs of the etcd members, such as `https://192.0.2.1:2379`. List three ' +
      'members on three machines, or a single [witness](choose-a-proof.md#a-witness).',
    {agree: true},
  ),
  prefix: key.path(
    'The prefix of all keys that the cluster stores in etcd. The etcd role must permit reads ' +
      'and writes under this prefix.',
    {default: '/understudy', agree: true},
  ),
  ttl: key.duration(
    'The length of the lease (TTL), that is, how long a node may run its services after its ' +
      'last renewal if no other node acknowledges its heartbeats. Each node renews its lease ' +
      'four times per TTL, and each renewal is a write.',
    {range: ['2s', '10m'], otherwise: '10s', agree: true},
  ),
  timeout: key.duration(
    'The timeout of one request, including the attempts on all endpoints. It must not exceed ' +
      '(ttl - ttl / 4) / 2 (I12).',
    {range: ['100ms', '1m'], otherwise: '`ttl` / 8'},
  ),
  ca_file: key.path("The CA certificates with which the members' certificates are verified.", {
    otherwise: "the system's CA certificates",
    scoped: true,
  }),
  cert_file: key.path(
    "This node's client certificate, if etcd requires one (`--client-cert-auth`). If etcd " +
      'has user authentication enabled, the certificate must not have a common name (CN).',
    {scoped: true},
  ),
  key_file: key.path('The private key for `cert_file`. The file must have mode 0600.', {
    scoped: true,
  }),
  user: key.word('The etcd user name, if etcd has user authentication enabled.', {scoped: true}),
  password_file: key.path(
    'A file with mode 0600 that contains the password of `user` on one line.',
    {scoped: true},
  ),
} as const;

/**
 * How many times a node renews its lease per TTL. A node whose renewals fail may have to begin
 * stopping its services as early as half a TTL after the last success. With four renewals per TTL,
 * the next one is due after a quarter of the TTL, which leaves time to retry it once.
 */
const renewalsPerLease = 4;
const endpointsMax = limits.cluster.endpoints.most;

export interface ArbitratorScope {
  readonly nodes: readonly string[];
  readonly report: Report;
  /** The default lease time in ms. */
  readonly ttlMs: number;
  readonly clockErrorRatio: number;
}

/** Returns the witness of the cluster, or null if none is configured. */
export function readArbitrator(
  sections: readonly IniSection[],
  scope: ArbitratorScope,
): WitnessConfig | null {
  const {report, nodes} = scope;
  const [first, second] = sections;
  if (first === undefined) return null;
  if (second !== undefined) {
    const name = quote(`[${second.name}]`);
    const message = `${name} is a second witness, but only one is allowed`;
    report(
      'HA_CONF_TOO_MANY',
      second,
      message,
      'Keep only one such section: all nodes must use the same etcd.',
    );
  }
  if (!/^arbitrator#[1-9]\d{0,2}$/.test(first.name)) {
    const message = `expected [arbitrator#1], found ${quote(`[${first.name}]`)}`;
    report('HA_CONF_BAD_VALUE', first, message, 'Write [arbitrator#1].');
  }
  const values = readSection(first, arbitratorKeys, {report, nodes});
  for (const name of ['type', 'endpoints'] as const) {
    if (values.has(name)) continue;
    const message = `[${first.name}] lacks the required key "${name}"`;
    const hint =
      name === 'type' ? 'Write type = etcd.' : 'Write endpoints = https://192.0.2.1:2379 ...';
    report('HA_CONF_MISSING_KEY', first, message, hint);
  }
  const endpoints = values.get('endpoints') ?? [];
  checkEndpoints(endpoints, values.placeOf('endpoints'), report);
  return witnessConfig(
    {
      id: diskId(first.name),
      endpoints,
      prefix: values.get('prefix').replace(/\/+$/, ''),
      files: new Map(nodes.map((node) => [nodeName(node), filesOf(values, node, report)])),
      place: values.place,
    },
    {ttlMs: values.get('ttl') ?? scope.ttlMs, timeoutMs: values.get('timeout')},
    scope.clockErrorRatio,
  );
}

/** Completes the settings of a witness with the slots and the times that every store has. */
export function witnessConfig(
  access: Pick<WitnessConfig, 'id' | 'endpoints' | 'prefix' | 'files' | 'place'>,
  {ttlMs, timeoutMs}: {readonly ttlMs: number; readonly timeoutMs: number | null},
  clockErrorRatio: number,
): WitnessConfig {
  const {id, endpoints, prefix, files, place} = access;
  const nodes = [...files.keys()];
  const location = [...endpoints.toSorted(), prefix].join(' ');
  const places = {
    id,
    device: new Map(nodes.map((node) => [node, location])),
    slotBlock: new Map(nodes.map((node, rank) => [node, rank * slotBlocksMax])),
    place,
  };
  const numbers = {
    ioMs: timeoutMs ?? Math.floor(ttlMs / (2 * renewalsPerLease)),
    renewMs: Math.floor(ttlMs / renewalsPerLease),
    leaseMs: ttlMs,
    deadMs: null,
    slotBlocks: slotBlocksMax,
  };
  return {...diskConfig(places, numbers, clockErrorRatio), ...access, kind: 'etcd'};
}

function checkEndpoints(endpoints: readonly string[], place: Place, report: Report): void {
  if (endpoints.length > endpointsMax) {
    const found = `but lists ${endpoints.length}`;
    const message = `the key "endpoints" may list at most ${endpointsMax} URLs, ${found}`;
    report('HA_CONF_TOO_MANY', place, message, 'Write one URL for each etcd member.');
  }
  const plain = endpoints.filter((url) => url.startsWith('http:'));
  if (plain.length > 0) {
    const message = `the etcd endpoint ${quote(plain[0]!)} is not encrypted`;
    report('HA_CONF_ARBITER_PLAIN', place, message);
  }
  // Warn if etcd has exactly two members. Such an etcd cluster stops if either member fails, so it
  // is less reliable than an etcd with one member. An etcd with one member is accepted without a
  // warning, because services keep running while etcd is down.
  if (endpoints.length === 2) {
    const message =
      '"endpoints" lists two etcd members. ' +
      'With only two members, etcd stops working if either one fails';
    report('HA_CONF_ARBITER_FEW', place, message);
  }
}

function filesOf(
  values: Section<typeof arbitratorKeys>,
  node: string,
  report: Report,
): WitnessFiles {
  const files = {
    ca: values.get('ca_file', node),
    cert: values.get('cert_file', node),
    key: values.get('key_file', node),
    user: values.get('user', node),
    password: values.get('password_file', node),
  };
  const pairs = [
    ['cert_file', 'key_file', files.cert, files.key],
    ['user', 'password_file', files.user, files.password],
  ] as const;
  for (const [left, right, one, other] of pairs) {
    if ((one === null) === (other === null)) continue;
    const [found, missing] = one === null ? [right, left] : [left, right];
    const message = `the key "${found}" also needs the key "${missing}"`;
    report('HA_CONF_MISSING_KEY', values.placeOf(found, node), message, `Write ${missing} = ...`);
  }
  return files;
}

/** Returns the paths of the key, certificate and password files that a node reads. */
export function credentialPaths(
  witness: WitnessConfig | null,
  node: NodeName,
): readonly {readonly path: string; readonly isSecret: boolean}[] {
  const files = witness?.files.get(node);
  if (files === undefined) return [];
  const all = [
    {path: files.ca, isSecret: false},
    {path: files.cert, isSecret: false},
    {path: files.key, isSecret: true},
    {path: files.password, isSecret: true},
  ];
  return all.flatMap(({path, isSecret}) => (path === null ? [] : [{path, isSecret}]));
}

/**
 * Checks the key, certificate and password files that this host uses for the witness. Skips files
 * that are not in `facts`.
 */
export function checkWitnessHost(
  witness: WitnessConfig | null,
  own: NodeName,
  {facts, report}: {readonly facts: HostFacts; readonly report: Report},
): void {
  if (witness === null || facts.credentials === undefined) return;
  for (const {path, isSecret} of credentialPaths(witness, own)) {
    const fact = facts.credentials.get(path);
    if (fact === undefined) continue;
    if (fact === null) {
      const message = `${path} is missing or cannot be read`;
      report('HA_CONF_ARBITER_FILE', witness.place, message);
    } else if (isSecret && (fact.mode & 0o077) !== 0) {
      const found = (fact.mode & 0o777).toString(8).padStart(4, '0');
      const message = `${path} must have mode 0600, but has ${found}`;
      report('HA_CONF_ARBITER_SECRET', witness.place, message, `Run "chmod 600 ${path}".`);
    }
  }
}
