/** Reads the addresses of heartbeats and ping targets, and gives each its one spelling. */

import {isLinkLocal, parseAddress, parseScoped} from '../../base/common/ip-address.ts';

/** Null if the text is no address of one host, or IPv4 in the form of IPv6. */
export function ipText(text: string): string | null {
  const found = parseScoped(text);
  if (found === null) return null;
  const {address, scope} = found;
  if (address.family === 6 && /^(?:ff[\da-f]{2}:|::ffff:\w+:\w+$)/.test(address.text)) return null;
  return scope === null ? address.text : `${address.text}%${scope}`;
}

/** Like `ipText`, but a link-local address needs its interface. */
export function targetText(text: string): string | null {
  return isLinkLocal(text) && !text.includes('%') ? null : ipText(text);
}

/** Null unless the IPv6 group leaves this host, and is none of the protocols' own (ff0X::/120). */
export function ipv6GroupText(text: string): string | null {
  const group = parseAddress(text)?.text ?? '';
  const isReserved = /^ff0.::[\da-f]{0,2}$/.test(group);
  return /^ff[\da-f][2-9a-e]:/.test(group) && !isReserved ? group : null;
}

/** The group of `[hb#N]` on IPv6. It is valid on one link only. */
export const ipv6GroupOf = (number: number): string => `ff12::71:${number}`;
