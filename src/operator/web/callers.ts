/**
 * Protects against cross-site requests, which a foreign web page makes through the user's browser.
 * A request must come from a page that this server has served. In addition, the Host header must
 * name this node. That prevents DNS rebinding, in which the attacker's host name is made to resolve
 * to this node's address.
 */

import {fault} from './answers.ts';
import type {Answer, FrontSettings} from './messages.ts';

export interface CallerHeaders {
  readonly 'host'?: string | undefined;
  readonly 'origin'?: string | undefined;
  readonly 'sec-fetch-site'?: string | string[] | undefined;
}

/** Returns null if the request is allowed, otherwise the answer that refuses it. */
export function strangerFault(
  headers: CallerHeaders,
  {names}: Pick<FrontSettings, 'names'>,
): Answer | null {
  const {host = '', origin} = headers;
  const name = nameIn(host);
  if (name === null) return fault(400, 'the Host header is not valid');
  // Always accept an IP address as the Host, because a DNS rebinding attack needs a host name.
  const isAddress = /^(?:\d+(?:\.\d+){3}|\[[0-9a-f:.]+\])$/.test(name);
  if (!isAddress && name !== 'localhost' && !names.includes(name)) {
    const remedy = `add ${name} to "names" in the [web] section of cluster.conf`;
    return fault(
      421,
      `the host name ${name} is not allowed on this port: use the IP address, or ${remedy}`,
    );
  }
  const site = headers['sec-fetch-site'];
  const isForeign = site !== undefined && site !== 'same-origin' && site !== 'none';
  const isFromHere = origin === undefined || origin.replace(/^https?:\/\//, '') === host;
  return isForeign || !isFromHere ? fault(403, 'cross-site requests are not allowed') : null;
}

function nameIn(host: string): string | null {
  return /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(?::\d+)?$/.exec(host.toLowerCase())?.[1] ?? null;
}
