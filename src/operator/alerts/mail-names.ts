/** Names in a mail. Strict servers refuse those without a domain (RFC 5321, 2.3.5). */

/** `hosts` is the text of /etc/hosts. No name server is asked: it may be what has failed. */
export function fullName(host: string, hosts: string): string {
  if (host.includes('.')) return host;
  const short = host.toLowerCase();
  const names = hosts
    .split('\n')
    .map((line) => line.split('#')[0]!.trim().toLowerCase().split(/\s+/).slice(1))
    .filter((line) => line.includes(short));
  return names.flat().find((name) => name.startsWith(`${short}.`)) ?? host;
}

/** The word after EHLO: the full name, or else the address of our end of the connection. */
export function greetingName(host: string, address: string): string {
  if (host.includes('.')) return host;
  return address.includes(':') ? `[IPv6:${address.split('%')[0]!}]` : `[${address}]`;
}

/** A local user such as `root` gets the name of this machine. */
export const atHost = (address: string, host: string): string =>
  address.includes('@') ? address : `${address}@${host}`;
