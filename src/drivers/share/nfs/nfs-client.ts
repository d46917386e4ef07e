/**
 * Formats and compares the client names of NFS exports. A client is a host, a network, a netgroup
 * or a pattern (exports(5), "Machine Name Formats"). Plain string comparison is not enough, because
 * exportfs may list a client in a different spelling than the configured one.
 */

import {parseAddress, prefixOfMask} from '../../../base/common/ip-address.ts';

/**
 * The client in the form that exportfs accepts. exportfs takes the text before the first colon as
 * the client, so an IPv6 address needs brackets.
 */
export function clientWord(client: string): string {
  const {address, rest} = split(client);
  return address.includes(':') ? `[${address}]${rest}` : client;
}

/**
 * True if a client in the export table matches a configured client. The table may have the fully
 * qualified name where the configuration has the short one.
 */
export function isSameClient(entered: string, written: string): boolean {
  const [one, other] = [plain(entered), plain(written)];
  return one === other || (isHostName(written) && one.startsWith(`${other}.`));
}

/** True if the client is a host name. exportfs lists such a client under its canonical DNS name. */
export const isHostName = (client: string): boolean =>
  /^[\w.-]+$/.test(client) && parseAddress(client) === null;

/**
 * Normalizes a client for comparison: removes the brackets of an IPv6 address, writes addresses and
 * prefix lengths in one canonical form, and converts host names to lower case.
 */
function plain(client: string): string {
  const {address, rest} = split(client);
  const parsed = parseAddress(address);
  if (parsed === null) return isHostName(client) ? client.toLowerCase() : client;
  if (rest === '') return parsed.text;
  return `${parsed.text}/${prefixOfMask(rest.slice(1), parsed.family) ?? rest.slice(1)}`;
}

/**
 * Splits a network into its address and the `/PREFIX` part, and drops any brackets. So
 * `[fd00::]/64`, `[fd00::/64]` and `fd00::/64` give the same result. Anything that is not an
 * address, such as the host name pattern `[ab]*`, is returned unchanged in `rest`.
 */
function split(client: string): {readonly address: string; readonly rest: string} {
  const bare = client.replaceAll(/[[\]]/g, '');
  const slash = bare.indexOf('/');
  const address = slash < 0 ? bare : bare.slice(0, slash);
  if (parseAddress(address) === null) return {address: '', rest: client};
  return {address, rest: slash < 0 ? '' : bare.slice(slash)};
}
