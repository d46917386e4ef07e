/**
 * Reads a route or a rule in the words of `ip route` and `ip rule`, with the other spellings that
 * keepalived has. Two spellings of one thing give the same words, so that it is counted once.
 */

import {parseAddress} from '../../../../base/common/ip-address.ts';
import {quote} from '../../../../config/findings/findings.ts';

export interface Routing {
  readonly kind: 'route' | 'rule';
  readonly family: 4 | 6;
  /** For `ip route` or `ip rule`, after the verb. */
  readonly words: readonly string[];
  /** Of a route: `0.0.0.0/0`. */
  readonly target?: string;
}

/** What follows a word. `metric` may begin with `lock`, and `nothing` is a word by itself. */
type Value = 'address' | 'prefix' | 'number' | 'name' | 'metric' | 'nothing';
type Grammar = ReadonlyMap<string, {readonly name: string; readonly value: Value}>;

/** In `via|gw` the first spelling is that of ip(8). */
function grammarOf(rows: Partial<Record<Value, string>>): Grammar {
  const all = Object.entries(rows).flatMap(([value, words]) =>
    words.split(' ').flatMap((word) => {
      const names = word.split('|');
      return names.map((one) => [one, {name: names[0]!, value: value as Value}] as const);
    }),
  );
  return new Map(all);
}

const routeTypes = 'unicast local broadcast multicast anycast blackhole unreachable prohibit throw';
const ofNexthop = ['via', 'dev', 'weight', 'onlink'];

const grammars = {
  route: grammarOf({
    address: 'via|gw src',
    prefix: 'to from',
    number: 'metric|priority|preference weight quickack fastopen_no_cookie',
    name: 'dev|oif table vrf scope proto|protocol tos|dsfield realms|realm pref features',
    metric:
      'mtu advmss hoplimit rtt rttvar rto_min reordering window cwnd ssthresh initcwnd ' +
      'initrwnd congctl',
    nothing: `onlink nexthop ${routeTypes}`,
  }),
  rule: grammarOf({
    prefix: 'from to',
    number: 'priority|preference|pref|order goto suppress_prefixlength tun_id|tunnel-id',
    name:
      'table|lookup iif|dev oif fwmark tos|dsfield protocol|proto realms suppress_ifgroup ' +
      'uidrange ipproto|ip_proto sport dport',
    nothing: 'not l3mdev blackhole unreachable prohibit nop',
  }),
};

const ruleActions = ['table', 'goto', 'l3mdev', 'blackhole', 'unreachable', 'prohibit', 'nop'];
/** Where keepalived begins, too. Without a number the kernel would add a rule again and again. */
export const firstPriority = 16_384;

const expected: Readonly<Record<Value, string>> = {
  address: 'an address',
  prefix: 'an address or a network such as 192.0.2.0/24',
  number: 'a number',
  name: 'a name or a number',
  metric: 'a value',
  nothing: '',
};

/** By the name of ip(8). */
type Options = Map<string, readonly string[]>;

interface Parts {
  readonly options: Options;
  readonly nexthops: Options[];
  readonly families: Set<4 | 6>;
}

/** `usual` is the family if the words name none. Returns a text if they are wrong. */
export function readRouting(
  kind: Routing['kind'],
  written: readonly string[],
  usual: 4 | 6,
): Routing | string {
  const parts: Parts = {options: new Map(), nexthops: [], families: new Set()};
  const rest = [...written];
  while (rest.length > 0) {
    const fault = takeOption(kind, rest, parts);
    if (fault !== null) return fault;
  }
  if (parts.families.size > 1) return 'it mixes IPv4 and IPv6';
  const [family = usual] = parts.families;
  return kind === 'route' ? routeOf(parts, family) : ruleOf(parts, family);
}

/** Moves one option from `rest` to `parts`. */
function takeOption(kind: Routing['kind'], rest: string[], parts: Parts): string | null {
  const word = rest[0]!;
  if (takeFamily(rest, parts)) return null;
  const isTarget = kind === 'route' && /^(?:default6?$|\d+\.|[\da-f]*:)/i.test(word);
  const option = grammars[kind].get(isTarget ? 'to' : rest.shift()!);
  if (option === undefined) return `ha does not know the word ${quote(word)}`;
  const {name, value} = option;
  if (name === 'nexthop') {
    parts.nexthops.push(new Map());
    return null;
  }
  const options = (ofNexthop.includes(name) ? parts.nexthops.at(-1) : undefined) ?? parts.options;
  if (options.has(name))
    return `${quote(word)} is unexpected; separate each ${kind} from the next with a comma`;
  if (value === 'address') takeFamily(rest, parts);
  const lock = value === 'metric' && rest[0] === 'lock' ? rest.splice(0, 1) : [];
  const given = value === 'nothing' ? [] : [valueOf(value, rest.shift() ?? '', parts)];
  if (given[0] === null) return `expected ${expected[value]} ${isTarget ? 'as' : 'after'} ${word}`;
  options.set(name, [...lock, ...(given as string[])]);
  return null;
}

function takeFamily(rest: string[], {families}: Parts): boolean {
  if (rest[0] !== 'inet' && rest[0] !== 'inet6') return false;
  families.add(rest.shift() === 'inet' ? 4 : 6);
  return true;
}

function valueOf(value: Value, word: string, {families}: Parts): string | null {
  if (value === 'number') return /^\d{1,10}$/.test(word) ? String(Number(word)) : null;
  if (value === 'name' || value === 'metric') return /^\w[\w.@/-]*$/.test(word) ? word : null;
  if (value === 'prefix' && /^(?:all|any|default6?)$/.test(word)) {
    if (word === 'default6') families.add(6);
    return 'all';
  }
  const [, text = '', length] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(word) ?? [];
  const address = parseAddress(text);
  if (address === null) return null;
  families.add(address.family);
  if (value === 'address') return length === undefined ? address.text : null;
  const bits = address.bytes.length * 8;
  const prefix = Number(length ?? bits);
  if (prefix > bits) return null;
  return prefix === 0 ? 'all' : `${address.text}/${prefix}`;
}

const lengthOf = (prefix = 'all'): number => Number(prefix.split('/')[1] ?? 0);

function routeOf({options, nexthops}: Parts, family: 4 | 6): Routing | string {
  const [to] = options.get('to') ?? [];
  if (to === undefined) return 'it has no destination, such as default or 192.0.2.0/24';
  const target = to === 'all' ? `${family === 4 ? '0.0.0.0' : '::'}/0` : to;
  if (hasHostBits(target)) return `${target} is not the first address of its network`;
  const types = routeTypes.split(' ').filter((one) => options.delete(one));
  if (types.length > 1) return `it cannot be both ${types.join(' and ')}`;
  const type = types.filter((one) => one !== 'unicast');
  const leads = (one: Options): boolean => one.has('via') || one.has('dev');
  if (type.length === 0 && !(nexthops.length === 0 ? [options] : nexthops).every(leads)) {
    return 'it needs via or dev';
  }
  options.delete('to');
  if (options.get('table')?.[0] === 'main') options.delete('table');
  const hops = nexthops.flatMap((one) => ['nexthop', ...wordsOf(one)]);
  return {kind: 'route', family, words: [...type, target, ...wordsOf(options), ...hops], target};
}

function hasHostBits(prefix: string): boolean {
  const {bytes} = parseAddress(prefix.split('/')[0]!)!;
  const bits = bytes.map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return bits.includes('1', lengthOf(prefix));
}

function ruleOf({options}: Parts, family: 4 | 6): Routing | string {
  if (!ruleActions.some((one) => options.has(one))) return 'it needs an action, such as table 100';
  for (const side of ['from', 'to']) if (options.get(side)?.[0] === 'all') options.delete(side);
  if (!options.has('priority')) {
    // Linux refuses a wider rule as a duplicate of a narrower one with the same priority.
    const bits = lengthOf(options.get('from')?.[0]) + lengthOf(options.get('to')?.[0]);
    options.set('priority', [String(firstPriority - bits)]);
  }
  return {kind: 'rule', family, words: wordsOf(options)};
}

/** These come first, as ip(8) prints them. */
const leading = ['not', 'from', 'to', 'via', 'dev'];

function wordsOf(options: Options): readonly string[] {
  const names = new Set([...leading, ...[...options.keys()].toSorted()]);
  return [...names].flatMap((name) => (options.has(name) ? [name, ...options.get(name)!] : []));
}
