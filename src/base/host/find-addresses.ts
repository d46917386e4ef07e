/**
 * Looks up all addresses of a host name in such a way that one silent name server costs little
 * time. The C library blocks a thread for five seconds for each silent server, which is longer than
 * a request or a check may take, so it is only asked when /etc/hosts and DNS have no address.
 */

import {lookup, Resolver} from 'node:dns/promises';
import {setTimeout as delay} from 'node:timers/promises';
import {addressesInHosts, parseAddress} from '../common/ip-address.ts';
import {err, ok, type Result} from '../common/result.ts';
import {Deadline} from '../os/deadline.ts';
import {hostsFile, resolvConf, searched} from './resolver-files.ts';

/** At least one address, or the reason why there is none. */
export type Found = Result<readonly string[], string>;

export interface Search {
  /** How long one name server is waited for before the next one is asked as well, ms. */
  readonly headStartMs?: number;
  /** Name servers to ask in place of those in /etc/resolv.conf and of the C library. */
  readonly servers?: readonly string[] | undefined;
  /**
   * True if the first address must be the same on all nodes. The addresses from DNS are then
   * sorted, because servers rotate them. IPv6 is used only if the server states that the name has
   * no IPv4 address, because another node may get the answer that this one has missed. The C
   * library is not asked, because it may know names that are local to this host.
   */
  readonly isUnanimous?: boolean;
  /** Each of these ends the wait for the name servers. */
  readonly deadline?: Deadline;
  readonly signal?: AbortSignal;
}

export const silentServers = 'no name server answers';
export const noSuchName = 'the name servers do not know it';
/** The default time for all name servers together, ms. */
const searchMsMax = 4_000;
/** How long an IPv4 answer waits for the IPv6 answer, which some firewalls drop, ms. */
const otherFamilyMs = 20;

/** Never rejects. The order is that of /etc/hosts, and among answers from DNS, IPv4 comes first. */
export async function findAddresses(name: string, search: Search = {}): Promise<Found> {
  const written = addressesInHosts(await hostsFile(), name).map(({text}) => text);
  if (written.length > 0) return ok(written);
  const found = await askAll(searched(name, await resolvConf()), search);
  if (search.isUnanimous === true) return found.ok ? ok(found.value.toSorted(byBytes)) : found;
  // While the servers are silent, the C library would only block a thread, and the process's exit.
  if (found.ok || found.error === silentServers || search.servers !== undefined) return found;
  const others = await lookup(name, {all: true}).catch(() => []);
  return others.length > 0 ? ok(others.map(({address}) => address)) : found;
}

/** Sorts IPv4 before IPv6, and each family by its numbers. */
function byBytes(one: string, other: string): number {
  const [left, right] = [parseAddress(one)?.bytes ?? [], parseAddress(other)?.bytes ?? []];
  return left.length - right.length || Buffer.from(left).compare(Buffer.from(right));
}

/** Returns the first answer that has an address. A server that fails gives up its head start. */
async function askAll(names: readonly string[], search: Search): Promise<Found> {
  const {servers, headStartMs = 1_000, deadline = Deadline.in(searchMsMax), signal} = search;
  const first = Promise.withResolvers<void>();
  const resolvers: Resolver[] = [];
  const asking: Promise<void>[] = [];
  let best = err(silentServers) as Found;
  for (const server of servers ?? new Resolver().getServers()) {
    const resolver = new Resolver({timeout: 1_000, tries: 2});
    resolver.setServers([server]);
    resolvers.push(resolver);
    const asked = askOne(resolver, names, search).then((found) => {
      if (!best.ok && (found.ok || found.error !== silentServers)) best = found;
      if (found.ok) first.resolve();
    });
    asking.push(asked);
    await deadline
      .atMost(headStartMs)
      .race(Promise.race([asked, first.promise]), undefined, signal);
    if (best.ok) break;
  }
  // After a refusal, a silent server must not hold up the C library, which may know the name.
  const limit = !best.ok && best.error === noSuchName ? deadline.atMost(headStartMs) : deadline;
  await limit.race(Promise.race([Promise.all(asking), first.promise]), undefined, signal);
  for (const resolver of resolvers) resolver.cancel();
  return best;
}

async function askOne(
  resolver: Resolver,
  names: readonly string[],
  {isUnanimous = false}: Search,
): Promise<Found> {
  for (const name of names) {
    const [four, six] = [answerOf(resolver.resolve4(name)), answerOf(resolver.resolve6(name))];
    const ipv4 = await four;
    if (isUnanimous && hasFailed(ipv4)) return ipv4;
    const ipv6 = await (ipv4.ok ? Promise.race([six, delay(otherFamilyMs, ok([]))]) : six);
    const addresses = [ipv4, ipv6].flatMap((one) => (one.ok ? one.value : []));
    if (addresses.length > 0) return ok(addresses);
    if (hasFailed(ipv4)) return ipv4;
    // The next search domain would give this node another address than a node that got an answer.
    if (isUnanimous && hasFailed(ipv6)) return ipv6;
  }
  return err(noSuchName);
}

/** True if the answer leaves it open whether the name has an address. */
const hasFailed = (answer: Found): boolean => !answer.ok && answer.error !== noSuchName;

async function answerOf(query: Promise<readonly string[]>): Promise<Found> {
  try {
    const addresses = await query;
    return addresses.length > 0 ? ok(addresses) : err(noSuchName);
  } catch (error) {
    const {code = 'an unknown error'} = error as NodeJS.ErrnoException;
    if (code === 'ENOTFOUND' || code === 'ENODATA') return err(noSuchName);
    const isSilent = code === 'ETIMEOUT' || code === 'ECANCELLED';
    return err(isSilent ? silentServers : `the name servers fail with ${code}`);
  }
}
