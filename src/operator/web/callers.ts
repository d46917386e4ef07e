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
  readonly 'accept-encoding'?: string | string[] | undefined;
  readonly 'range'?: string | undefined;
  readonly 'user-agent'?: string | undefined;
}

/**
 * The check for health checks and metrics. Load balancers, Prometheus and proxies send whichever
 * Host header their administrator chose, and refusing it could take a service down. DNS rebinding
 * needs a browser, so the name is checked only if the request may come from one.
 */
export function rebindingFault(
  headers: CallerHeaders,
  settings: Pick<FrontSettings, 'names'>,
): Answer | null {
  const {host} = headers;
  return host !== undefined && mayBeBrowser(headers) ? strangerFault({host}, settings) : null;
}

/**
 * A page can change User-Agent, but it can neither set nor remove Accept-Encoding. Browsers begin
 * that header with `gzip, deflate`, except in a request with the header Range. The other signs
 * matter behind a proxy that removes Accept-Encoding. Monitoring services call themselves
 * "Mozilla/5.0 (compatible; ...)".
 */
function mayBeBrowser(headers: CallerHeaders): boolean {
  return (
    /^gzip, ?deflate/.test(String(headers['accept-encoding'])) ||
    /^Mozilla\/(?!.*compatible)/.test(headers['user-agent'] ?? '') ||
    (headers.range ?? headers.origin ?? headers['sec-fetch-site']) !== undefined
  );
}

/**
 * Adds the other forms of the names, such as `node1.example.com` for `node1`. They come from the
 * texts of /etc/hosts and /etc/resolv.conf, and not from DNS, which an attacker may control.
 */
export function withLocalNames(
  given: readonly string[],
  {hosts, resolver}: {readonly hosts: string; readonly resolver: string},
): readonly string[] {
  const names = given.map((name) => name.toLowerCase());
  const linesOf = (text: string): readonly string[][] =>
    text
      .toLowerCase()
      .split('\n')
      .map((line) => line.replace(/#.*/, '').trim().split(/\s+/));
  const aliases = linesOf(hosts).flatMap(([, ...all]) =>
    all.some((name) => names.includes(name)) ? all : [],
  );
  const domains = linesOf(resolver).flatMap(([key, ...all]) =>
    key === 'search' || key === 'domain' ? all : [],
  );
  const qualified = names
    .filter((name) => !name.includes('.'))
    .flatMap((name) => domains.map((domain) => `${name}.${domain}`));
  return [...new Set([...names, ...aliases, ...qualified].map(withoutRoot))];
}

const withoutRoot = (name: string): string => name.replace(/\.+$/, '');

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
  if (!isAddress && name !== 'localhost' && !names.includes(withoutRoot(name))) {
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
