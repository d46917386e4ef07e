/**
 * Asks the name servers in /etc/resolv.conf for the address of a name. getaddrinfo(3) is not used:
 * it blocks a thread while a name server does not answer, and Node.js has only a few threads for
 * such calls.
 */

import {Resolver} from 'node:dns/promises';
import {parseAddress, type IpAddress} from '../../base/common/ip-address.ts';
import {resolvConf, searched} from '../../base/host/resolver-files.ts';
import type {Deadline} from '../../base/os/deadline.ts';

/**
 * `none`: the servers have answered that the name has no address. `unanswered`: it is unknown
 * whether the name has an address, and `why` gives the reason.
 */
export type Asked =
  | {readonly kind: 'found'; readonly address: IpAddress}
  | {readonly kind: 'none'}
  | {readonly kind: 'unanswered'; readonly why: string};

export interface Patience {
  readonly deadline: Deadline;
  readonly signal: AbortSignal;
}

/** How long to wait for one server before the next one is asked, ms. */
const serverMsMax = 1_000;
/**
 * The error codes that are a definite negative response: the name does not exist, or has no address
 * of the requested type.
 */
const noneCodes: ReadonlySet<string> = new Set(['ENOTFOUND', 'ENODATA']);

/**
 * Asks the name servers for the address of a name. Never rejects, and ends within the time limit.
 * `servers` replaces those in resolv.conf.
 */
export async function askServers(
  name: string,
  {deadline, signal}: Patience,
  servers?: readonly string[],
): Promise<Asked> {
  const resolver = new Resolver({timeout: serverMsMax, tries: 2});
  if (servers !== undefined) resolver.setServers(servers);
  const over = deadline.signal(signal);
  const cancel = (): void => resolver.cancel();
  over.addEventListener('abort', cancel);
  try {
    for (const candidate of searched(name, await resolvConf())) {
      if (over.aborted) return {kind: 'unanswered', why: 'the name servers did not answer in time'};
      const asked = await askBoth(resolver, candidate);
      if (asked.kind !== 'none') return asked;
    }
    return {kind: 'none'};
  } finally {
    over.removeEventListener('abort', cancel);
  }
}

/**
 * Looks up the IPv4 and the IPv6 address of a name, and prefers IPv4. Falls back to IPv6 only if
 * the servers state that there is no IPv4 address. A timeout of the IPv4 query is not enough:
 * another node might get a response, and the two nodes would then use different addresses.
 */
async function askBoth(resolver: Resolver, name: string): Promise<Asked> {
  // `answerOf` catches the errors of both lookups from the start. Otherwise the IPv6 lookup could
  // fail while nothing awaits it, and that unhandled rejection would end the process.
  const [ipv4, ipv6] = [answerOf(resolver.resolve4(name)), answerOf(resolver.resolve6(name))];
  const first = await ipv4;
  return first.kind === 'none' ? ipv6 : first;
}

async function answerOf(question: Promise<readonly string[]>): Promise<Asked> {
  try {
    const address = firstOf(await question);
    return address === null ? {kind: 'none'} : {kind: 'found', address};
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    if (noneCodes.has(code)) return {kind: 'none'};
    const isLate = code === 'ETIMEOUT' || code === 'ECANCELLED';
    return {kind: 'unanswered', why: isLate ? 'the name servers did not answer in time' : code};
  }
}

/**
 * Chooses the lowest address. Servers return the addresses in changing order, but all nodes must
 * choose the same one.
 */
function firstOf(texts: readonly string[]): IpAddress | null {
  const addresses = texts.map(parseAddress).filter((one) => one !== null);
  return addresses.toSorted(byBytes)[0] ?? null;
}

function byBytes(left: IpAddress, right: IpAddress): number {
  const at = left.bytes.findIndex((byte, index) => byte !== right.bytes[index]);
  return at < 0 ? 0 : left.bytes[at]! - right.bytes[at]!;
}
