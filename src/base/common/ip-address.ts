/**
 * Parses and normalises IPv4 and IPv6 addresses, so that different spellings of an address compare
 * equal.
 */

export interface IpAddress {
  readonly family: 4 | 6;
  /** The address in its shortest form (RFC 5952 for IPv6). */
  readonly text: string;
  /** The address as 4 or 16 bytes. */
  readonly bytes: readonly number[];
}

/** Returns the address. Null if the text is not an address, or if it has a scope (`%eth0`). */
export function parseAddress(text: string): IpAddress | null {
  if (text.includes(':')) return parseIpv6(text);
  const bytes = ipv4Bytes(text);
  return bytes === null ? null : {family: 4, text: bytes.join('.'), bytes};
}

/** An address, and for a link-local one the interface that was written after `%`. */
interface ScopedAddress {
  readonly address: IpAddress;
  readonly scope: string | null;
}

/** Reads `192.0.2.1`, `2001:db8::1` or `fe80::1%eth0`. Only a link-local address has a scope. */
export function parseScoped(text: string): ScopedAddress | null {
  const [, bare = '', scope = null] = /^([^%]+)(?:%([\w.-]{1,15}))?$/.exec(text) ?? [];
  const address = parseAddress(bare);
  if (address === null || (scope !== null && !isLinkLocal(address.text))) return null;
  return {address, scope};
}

/** True for fe80::/10. Such an address means something only together with an interface. */
export function isLinkLocal(text: string): boolean {
  return /^fe[89ab][\da-f]:/i.test(text);
}

/** Adds the interface to an IPv6 address or group that is valid on one link only. */
export function withScope(text: string, iface: string | null): string {
  const needsOne = isLinkLocal(text) || /^ff[\da-f]2:/i.test(text);
  return needsOne && iface !== null && !text.includes('%') ? `${text}%${iface}` : text;
}

export const familyOf = (text: string): 4 | 6 => (text.includes(':') ? 6 : 4);

export function sameAddress(left: IpAddress, right: IpAddress): boolean {
  return left.family === right.family && left.text === right.text;
}

/** True if the first `prefix` bits of both addresses are equal. */
export function sameNetwork(left: IpAddress, right: IpAddress, prefix: number): boolean {
  if (left.family !== right.family) return false;
  return left.bytes.every((byte, index) => {
    const bits = Math.min(8, Math.max(0, prefix - index * 8));
    const mask = (0xff00 >> bits) & 0xff;
    return (byte & mask) === (right.bytes[index]! & mask);
  });
}

/**
 * Reads `/24`, `24`, or an IPv4 mask in dotted or hexadecimal form. Null if the text is not a valid
 * mask for this family.
 */
export function prefixOfMask(text: string, family: 4 | 6): number | null {
  const length = /^\/?(\d{1,3})$/.exec(text);
  if (length !== null) {
    const prefix = Number(length[1]);
    return prefix >= 1 && prefix <= (family === 4 ? 32 : 128) ? prefix : null;
  }
  if (/^0x[0-9a-f]{8}$/i.test(text) && family === 4) return bitsOf(Number(text));
  const bytes = family === 4 ? ipv4Bytes(text) : null;
  return bytes === null ? null : bitsOf(bytes.reduce((sum, byte) => sum * 256 + byte, 0));
}

/**
 * Counts the 1 bits at the beginning of the mask. Null for an invalid mask, and for a mask of zero.
 */
function bitsOf(mask: number): number | null {
  const bits = mask.toString(2).padStart(32, '0');
  return /^1+0*$/.test(bits) ? bits.lastIndexOf('1') + 1 : null;
}

/**
 * Reads the four numbers of an IPv4 address. A number with a leading zero is refused, because some
 * parsers would read it as octal.
 */
export function ipv4Bytes(text: string): readonly number[] | null {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((part) => /^(?:0|[1-9]\d{0,2})$/.test(part))) return null;
  const bytes = parts.map(Number);
  return bytes.every((byte) => byte <= 255) ? bytes : null;
}

/** `URL` validates an IPv6 address, and prints it in the shortest form of RFC 5952. */
function parseIpv6(written: string): IpAddress | null {
  // Any other character could end the host of the URL, or would be dropped from it.
  const url = /^[\da-f:.]+$/i.test(written) ? URL.parse(`http://[${written}]`) : null;
  if (url === null) return null;
  const text = url.hostname.slice(1, -1);
  const [left = [], right = []] = text.split('::').map((half) => half.match(/\w+/g) ?? []);
  const groups = [...left, ...Array<string>(8 - left.length - right.length).fill('0'), ...right];
  const numbers = groups.map((group) => Number.parseInt(group, 16));
  return {family: 6, text, bytes: numbers.flatMap((one) => [one >> 8, one & 0xff])};
}

/** Returns the first address in /etc/hosts that has this name (hosts(5)). */
export function addressInHosts(text: string, name: string): IpAddress | null {
  return addressesInHosts(text, name)[0] ?? null;
}

/** Returns all addresses of a name in the text of /etc/hosts, in the order of their lines. */
export function addressesInHosts(text: string, name: string): readonly IpAddress[] {
  const wanted = name.toLowerCase();
  return text.split('\n').flatMap((line) => {
    const [address = '', ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
    return names.some((one) => one.toLowerCase() === wanted) ? (parseAddress(address) ?? []) : [];
  });
}
