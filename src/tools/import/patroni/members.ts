/** Reads the members of a Patroni cluster, and decides which node each of them is. */

import {isIP} from 'node:net';
import {isName} from '../../../base/common/ids.ts';
import {err, ok, type Result} from '../../../base/common/result.ts';
import {textAt, treeAt, valueAt, type Tree} from './yaml.ts';

export interface Member {
  readonly name: string;
  /** The host and port of its PostgreSQL server. */
  readonly host: string | null;
  readonly port: string | null;
  /** The address of its REST API. */
  readonly api: Address | null;
  readonly isLeader: boolean;
  readonly tags: Tree;
}

export interface Node extends Member {
  /** The name that `uname -n` prints there. */
  readonly node: string;
  /** Its IP address, or null if that is unknown. */
  readonly address: string | null;
}

export interface Address {
  readonly host: string;
  readonly port: string;
}

/** Splits `HOST:PORT`. Patroni also accepts an IPv6 address without brackets. */
export function addressIn(text: string, defaultPort: string): Address {
  const [, host = text, port = defaultPort] = /^(.*):(\d+)$/.exec(text) ?? [];
  return {host: host.replaceAll(/^\[|\]$/g, ''), port};
}

export const addressText = ({host, port}: Address): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

export const isWildcard = (host: string): boolean => /^(?:|\*|0\.0\.0\.0|::)$/.test(host);

/** Reads the response of `GET /cluster`. */
export function membersIn(cluster: unknown): readonly Member[] {
  const members = valueAt(cluster, 'members');
  return (Array.isArray(members) ? members : []).map((one: unknown) => {
    const [, api] = /^https?:\/\/([^/]+)/.exec(textAt(one, 'api_url') ?? '') ?? [];
    return {
      name: textAt(one, 'name') ?? '',
      host: textAt(one, 'host'),
      port: textAt(one, 'port'),
      api: api === undefined ? null : addressIn(api, '8008'),
      isLeader: /leader|master|primary/.test(textAt(one, 'role') ?? ''),
      tags: treeAt(one, 'tags'),
    };
  });
}

export interface Naming {
  readonly ownMember: string;
  readonly ownNode: string;
  /** The nodes from `--nodes`. */
  readonly given: readonly string[] | null;
  /** The results of name lookups, from a name to its address and from an address to its name. */
  readonly addresses: ReadonlyMap<string, string>;
  readonly names: ReadonlyMap<string, string>;
}

/** Names the node of each member. Patroni's member names need not be host names, but ours are. */
export function nodesOf(
  members: readonly Member[],
  naming: Naming,
): Result<readonly Node[], string> {
  const {ownMember, ownNode, given, addresses, names} = naming;
  const addressOf = ({host}: Member): string | null =>
    host !== null && isIP(host) !== 0 ? host : (addresses.get(host ?? '') ?? null);
  const nodeOf = (member: Member): string | undefined => {
    const {name, host} = member;
    if (name === ownMember) return ownNode;
    const address = addressOf(member);
    if (given !== null)
      return given.find((one) => one === name || one === host || addresses.get(one) === address);
    if (ownMember === ownNode) return name;
    const hostName = host === null || isIP(host) !== 0 ? names.get(host ?? '') : host;
    return ownNode.includes('.') ? hostName : hostName?.split('.')[0];
  };
  const sorted = members.toSorted((one, other) => one.name.localeCompare(other.name, 'en'));
  const known = sorted.map(nodeOf);
  // The remaining names of `--nodes` go to the remaining members, in alphabetical order.
  const spare = (given ?? []).filter((one) => !known.includes(one));
  const nodes = sorted.map((member, at) => ({
    ...member,
    node: known[at] ?? spare.shift() ?? '',
    address: addressOf(member),
  }));
  const all = nodes.map(({node}) => node);
  if (all.every(isName) && new Set(all).size === all.length && spare.length === 0) return ok(nodes);
  const listed = sorted.map(({name}) => name).join(', ');
  return err(
    `cannot tell which nodes Patroni's members (${listed}) run on\n` +
      `Name one node for each member, in that order and as "uname -n" prints it: --nodes A,B`,
  );
}
