/**
 * Decides from a node's sockets whether clients can reach a service on its addresses. Nobody tells
 * ha which port the clients use, so any socket of the service that could serve them counts. A
 * socket of another program counts only if there is evidence that it is a proxy for the service.
 */

import {hexOf} from '../../base/common/connection.ts';
import type {IpAddress} from '../../base/common/ip-address.ts';
import type {BoundSocket} from '../../base/os/parts/connections.ts';

/**
 * The ports of programs that listen on all addresses of many hosts, and are no proxy for a service:
 * SSH, SMTP, rpcbind, NTP, Munin, LLMNR, NRPE, node_exporter and the Zabbix agent.
 */
const hostPorts = new Set([22, 25, 111, 123, 4949, 5355, 5666, 9100, 10_050]);

/** The names of the processes of common proxies. systemd holds the sockets of its socket units. */
export const proxyPrograms = new RegExp(
  '^(?:nginx|openresty|angie|haproxy|apache|httpd|lighttpd|h2o|caddy|envoy|traefik|pound|squid|' +
    'varnish|cache-main|hitch|stunnel|ghostunnel|sslh|socat|rinetd|redir$|x?inetd|pgbouncer|' +
    'pgpool|pgcat|odyssey|proxysql|maxscale|mysqlrouter|nutcracker|systemd$|systemd-socket)',
);

export const isWildcard = ({address}: BoundSocket): boolean => /^0+$/.test(address);

export const isLoopback = ({address}: BoundSocket): boolean => /^(?:7f.{6}|0{31}1)$/.test(address);

/** Returns a test of whether a socket receives what is sent to one of the addresses. */
export function receivesOn(addresses: readonly IpAddress[]): (socket: BoundSocket) => boolean {
  const exact = new Set(addresses.map(({bytes}) => hexOf(bytes)));
  const families = new Set(addresses.map(({family}) => family));
  return (socket) => {
    if (!isWildcard(socket)) return exact.has(socket.address);
    if (socket.address.length === 8) return families.has(4);
    return families.has(6) || (families.has(4) && !socket.isIpv6Only);
  };
}

/** Returns the TCP listeners through which a proxy could receive the clients of the addresses. */
export function entrances(
  addresses: readonly IpAddress[],
  tcp: readonly BoundSocket[],
): readonly BoundSocket[] {
  return tcp.filter(receivesOn(addresses)).filter(({port}) => !hostPorts.has(port));
}

export interface Sockets {
  readonly tcp: readonly BoundSocket[];
  readonly udp: readonly BoundSocket[];
  /** The ids of the sockets that the service's processes have open. */
  readonly own: ReadonlySet<number>;
}

/**
 * Returns the service's TCP listeners if clients can reach none of its sockets, or else none.
 * Another program stands in for the service if it has bound a service address or the same port.
 */
export function misplacedListeners(
  addresses: readonly IpAddress[],
  {tcp, udp, own}: Sockets,
  isStandby: boolean,
): readonly BoundSocket[] {
  const receives = receivesOn(addresses);
  const isOwn = ({id}: BoundSocket): boolean => own.has(id);
  const listeners = tcp.filter(isOwn);
  const isDedicated = (one: BoundSocket): boolean => !isWildcard(one) && !hostPorts.has(one.port);
  const datagrams = udp.filter((one) => isOwn(one) || isDedicated(one));
  const ports = new Set(listeners.map(({port}) => port));
  const streams = tcp.filter((one) => ports.has(one.port) || isDedicated(one));
  // Name servers bind each address separately, and bind a new one as soon as it appears.
  const mayBindLater = isStandby && udp.some(isOwn);
  return mayBindLater || [...streams, ...datagrams].some(receives) ? [] : listeners;
}

/** For example `127.0.0.1:80` or `[::1]:80`. */
export function socketText({address, port}: BoundSocket): string {
  if (address.length === 8) return `${Buffer.from(address, 'hex').join('.')}:${port}`;
  return `${new URL(`http://[${address.match(/.{4}/g)!.join(':')}]`).hostname}:${port}`;
}
