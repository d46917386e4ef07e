/** The commands that add an address to an interface and remove it, for each system. */

import type {IpAddress} from '../../kernel/ip-address.ts';

export interface Placement {
  readonly address: IpAddress;
  /** The length of the prefix, or the text `PREFIX` while the length is unknown. */
  readonly prefix: number | 'PREFIX';
  readonly device: string;
  /** On Linux, a label such as `eth0:1`, which ifconfig shows. Null if there is none. */
  readonly label: string | null;
}

export type Platform = 'linux' | 'freebsd';

export function platformHere(): Platform {
  return process.platform === 'freebsd' ? 'freebsd' : 'linux';
}

/** The longest prefix with which an IPv4 network has a broadcast address (RFC 3021). */
const broadcastPrefixMax = 30;

export function addCommand(place: Placement, platform: Platform): readonly string[] {
  const {address, prefix, device, label} = place;
  const written = `${address.text}/${prefix}`;
  if (platform === 'freebsd') return ['ifconfig', device, familyWord(address), written, 'alias'];
  const isWide = prefix === 'PREFIX' || prefix <= broadcastPrefixMax;
  const broadcast = address.family === 4 && isWide ? ['brd', '+'] : [];
  const labels = address.family === 4 && label !== null ? ['label', label] : [];
  return ['ip', 'addr', 'add', written, ...broadcast, 'dev', device, ...labels];
}

export function deleteCommand(
  place: Omit<Placement, 'label'>,
  platform: Platform,
): readonly string[] {
  const {address, prefix, device} = place;
  if (platform === 'freebsd') {
    return ['ifconfig', device, familyWord(address), address.text, '-alias'];
  }
  return ['ip', 'addr', 'del', `${address.text}/${prefix}`, 'dev', device];
}

/** Sends one ping and waits `seconds` for the answer. Exit code 0 means that a host answered. */
export function pingCommand(address: IpAddress, seconds: number): readonly string[] {
  const family = address.family === 6 ? ['-6'] : [];
  // `seconds` must limit the total run time of ping. The option for that is `-t` on FreeBSD and
  // `-w` elsewhere. (`-W` would only limit the wait for a reply.)
  const end = platformHere() === 'freebsd' ? '-t' : '-w';
  return ['ping', ...family, '-n', '-q', '-c', '1', end, String(seconds), address.text];
}

function familyWord({family}: IpAddress): string {
  return family === 4 ? 'inet' : 'inet6';
}
