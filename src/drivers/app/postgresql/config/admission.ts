/**
 * Parses, evaluates and compares pg_hba.conf rules. The first rule that matches a client decides.
 *
 * The rules are examined for three faults: a standby would treat the primary's clients differently
 * after a failover (`unmatchedRule`), no rule admits a standby (`missingReplicationRules`), or a
 * rule rejects ha itself (`lockOuts`).
 */

import {parseAddress, prefixOfMask, sameNetwork} from '../../../../base/common/ip-address.ts';
import type {IpAddress} from '../../../../base/common/ip-address.ts';
import type {Logins} from './carried.ts';

/** A row of `pg_hba_file_rules`, without any secrets. */
export interface Rule {
  readonly file: string;
  readonly line: number;
  readonly type: string;
  readonly databases: readonly string[];
  readonly users: readonly string[];
  /** An IP address, a host name or a keyword such as `samenet`. It is null for the Unix socket. */
  readonly address: string | null;
  readonly mask: string | null;
  /** The authentication method, with those of its options that affect who may log in. */
  readonly method: string;
}

interface Network {
  readonly base: IpAddress;
  readonly prefix: number;
}

type Parsed = Rule & {readonly network: Network | null};

/** A representative client. `from` is a rule whose address says where it connects from. */
interface Client {
  readonly channel: string;
  readonly database: string;
  readonly user: string;
  readonly from: Parsed;
}

/** For each type of rule, the kinds of connection (channels) that it matches. */
const channels: Readonly<Record<string, readonly string[]>> = {
  local: ['local'],
  host: ['tls', 'plain', 'gss'],
  hostssl: ['tls'],
  hostnossl: ['plain', 'gss'],
  hostgssenc: ['gss'],
  hostnogssenc: ['tls', 'plain'],
};

function parsed(rule: Rule): Parsed {
  const base = parseAddress(rule.address ?? '');
  if (base === null) return {...rule, network: null};
  return {
    ...rule,
    network: {base, prefix: prefixOfMask(rule.mask ?? '', base.family) ?? bits(rule)},
  };
}

/**
 * Counts the set bits of the mask, because `prefixOfMask` accepts neither length 0 nor IPv6 masks.
 */
function bits({mask}: Rule): number {
  const bytes = parseAddress(mask ?? '')?.bytes ?? [];
  return bytes.reduce((sum, byte) => sum + byte.toString(2).replaceAll('0', '').length, 0);
}

const isWithin = (inner: Network, {base, prefix}: Network): boolean =>
  prefix <= inner.prefix && sameNetwork(base, inner.base, prefix);

const hasDatabase = ({databases}: Rule, name: string): boolean =>
  databases.includes(name) || (name !== 'replication' && databases.includes('all'));

/** Returns true if the rule matches the client. */
function matches(rule: Parsed, {channel, database, user, from}: Client): boolean {
  if (channels[rule.type]?.includes(channel) !== true || !hasDatabase(rule, database)) return false;
  if (!rule.users.includes(user) && !rule.users.includes('all')) return false;
  if (rule.network !== null && from.network !== null) return isWithin(from.network, rule.network);
  return rule.address === 'all' || rule.address === from.address;
}

/** Returns one client for each combination of channel, database and user that a rule names. */
function clientsOf(from: Parsed): readonly Client[] {
  return (channels[from.type] ?? []).flatMap((channel) =>
    from.databases.flatMap((database) =>
      from.users.map((user) => ({channel, database, user, from})),
    ),
  );
}

/**
 * Identifies the rules that may differ between nodes, namely those for the replication role and
 * those for a single node.
 */
export interface Insiders {
  readonly role: string;
  /** The nodes' names and addresses. */
  readonly hosts: readonly string[];
}

/**
 * Returns true if the client uses the replication role, or its address is that of a single node.
 */
function isInsider({user, from: {address, network}}: Client, {role, hosts}: Insiders): boolean {
  if (user === role) return true;
  if (network === null) return hosts.some((host) => `${address}.`.startsWith(`${host}.`));
  return network.prefix === network.base.bytes.length * 8 && hosts.includes(network.base.text);
}

/**
 * Returns the primary's first rule whose clients the standby would treat differently. The standby
 * may allow additional clients, such as its read-only ones, unless a rule on the primary covers
 * them.
 */
export function unmatchedRule(
  primary: readonly Rule[],
  standby: readonly Rule[],
  insiders: Insiders,
): Rule | undefined {
  const meaningOf = (rule?: Rule): string => JSON.stringify({...rule, file: '', line: 0});
  const [theirs, own] = [primary.map(parsed), standby.map(parsed)];
  // The rules before the first difference treat all clients alike, so only the later ones are
  // tried.
  const first = primary.findIndex((rule, at) => meaningOf(rule) !== meaningOf(standby[at]));
  if (first === -1) return undefined;
  for (const client of [...theirs.slice(first), ...own.slice(first)].flatMap(clientsOf)) {
    if (isInsider(client, insiders)) continue;
    const [there, here] = [theirs, own].map((rules) => rules.find((one) => matches(one, client)));
    if (there !== undefined && there.method !== (here?.method ?? 'reject')) return there;
  }
  return undefined;
}

/**
 * Returns the lines that must be added so that a standby can connect from one of `addresses`. If
 * that list is empty, any other machine is assumed. A name that only the server could resolve, such
 * as a group, counts as a match.
 */
export function missingReplicationRules(
  rules: readonly Rule[],
  role: string,
  addresses: readonly string[],
): readonly string[] {
  const sources = addresses.flatMap((text) => parseAddress(text) ?? []);
  const isOpaque = (name: string): boolean => /^[+@/]/.test(name);
  const reaches = ({network, address}: Parsed): boolean => {
    if (network === null) return address !== 'localhost' && address !== 'samehost';
    if (sources.length === 0) return !['127.0.0.1', '::1'].includes(network.base.text);
    return sources.some((one) => sameNetwork(network.base, one, network.prefix));
  };
  const open = rules
    .filter(({type, method}) => type !== 'local' && method !== 'reject')
    .filter(({users}) => users.some((one) => one === role || one === 'all' || isOpaque(one)))
    .map(parsed)
    .filter(reaches);
  const [source] = sources;
  const network = source === undefined ? 'NETWORK' : `${source.text}/${source.bytes.length * 8}`;
  return ['postgres', 'replication']
    .filter((name) => !open.some((one) => hasDatabase(one, name) || one.databases.some(isOpaque)))
    .map((name) => `host ${name} ${role} ${network} scram-sha-256`);
}

/** Splits each line of pg_hba.conf or pg_ident.conf into its fields, and removes the quotes. */
export function wordsIn(text: string): readonly (readonly string[])[] {
  return text
    .replaceAll(/\\\r?\n/g, '')
    .split('\n')
    .map((line) => /^(?:"[^"]*"|[^"#])*/.exec(line)![0].replaceAll(/,\s+/g, ','))
    .map((line) =>
      [...line.matchAll(/(?:"[^"]*"|[^\s"])+/g)].map(([one]) => one.replaceAll('"', '')),
    )
    .filter((words) => words.length > 0);
}

/**
 * Parses the TCP rules of pg_hba.conf without a running server. Returns null if the file includes
 * other files. The rules have no line numbers.
 */
export function rulesIn(file: string, text: string): readonly Rule[] | null {
  const lines = wordsIn(text);
  if (lines.some(([type]) => type!.startsWith('include'))) return null;
  return lines
    .filter(([type]) => type !== 'local')
    .map(([type = '', databases = '', users = '', network = '', ...rest]) => {
      const [address = '', length = null] = network.split('/');
      const hasMask = length === null && parseAddress(address) !== null;
      const [mask = null, method = ''] = hasMask ? rest : [length ?? '', ...rest];
      const names = {databases: databases.split(','), users: users.split(',')};
      return {file, line: 0, type, ...names, address, mask, method};
    });
}

/**
 * Returns an error text, with a remedy, for each rule that rejects ha's probe or a standby. ha's
 * own rules would silently override such a rule. A catch-all `reject` for the remaining clients of
 * all databases is not reported, because it is not aimed at the nodes.
 */
export function lockOuts(rules: readonly Rule[], {user, role, sources}: Logins): readonly string[] {
  const all = rules.map(parsed);
  const from = (address: string | null, mask: string | null): Parsed =>
    parsed({file: '', line: 0, type: '', databases: [], users: [], address, mask, method: ''});
  const rejecting = (client: Client): Rule | undefined => {
    const first = all.find((rule) => matches(rule, client));
    return first?.method === 'reject' ? first : undefined;
  };
  const faults = new Map<Rule, string>();
  const probe = rejecting({channel: 'local', database: 'postgres', user, from: from(null, null)});
  if (probe) faults.set(probe, `ha's health check. Put "local all ${user} peer" before it`);
  const nodes = sources.flatMap((text) => parseAddress(text.replace(/%.*/, '')) ?? []);
  for (const base of nodes) {
    const node = {...from(base.text, null), network: {base, prefix: base.bytes.length * 8}};
    for (const database of ['replication', 'postgres']) {
      const [secure, plain] = ['tls', 'plain'].map((channel) =>
        rejecting({channel, database, user: role, from: node}),
      );
      // A node is locked out only if it is rejected both with and without TLS. For the database
      // `postgres`, the rule must also name the role, because it is otherwise a catch-all.
      if (!secure || !plain || (database === 'postgres' && !secure.users.includes(role))) continue;
      const remedy = 'remove it: ha admits only the nodes, and no client gets in without a line';
      if (!faults.has(secure)) faults.set(secure, `the replication from ${base.text}; ${remedy}`);
    }
  }
  return [...faults].map(([{file, line}, what]) => `${file}:${line}: this line locks out ${what}`);
}
