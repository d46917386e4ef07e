/**
 * TCP connections on Linux. The kernel walks its whole table for a list, so each call for one runs
 * in a thread of the pool, and the event loop only reads the parts.
 */

import {readFileSync} from 'node:fs';
import {hexOf, ownAddress, type Connection} from '../../common/connection.ts';
import type {IpAddress} from '../../common/ip-address.ts';
import {loadSocketCalls, type SocketCalls} from '../libc-socket.ts';
import type {BoundSocket, Connections} from '../parts/connections.ts';
import {mayForward, socketsOf, socketsOfPrograms, udpSockets} from './listeners.ts';
import {boundSocketOf, connectionOf, destroyRequest, families, listRequest} from './socket-diag.ts';
import {protocolTcp, readPart, states} from './socket-diag.ts';
import {closeOnExec, dontWait} from './sockets.ts';

const afNetlink = 16;
const sockRaw = 3;
const netlinkSockDiag = 4;
/** The kernel sends a list in parts of at most this many bytes. */
const partBytes = 32_768;
const listMsMax = 10_000;
/** struct sockaddr_nl of the kernel. */
const kernel = [afNetlink, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
/** EPERM, which a sender gets for a packet that netfilter drops. */
const dropped = 1;
const filterFault =
  'the firewall of this node drops them; let new TCP connections out from the address';

export const connections: Connections = {
  list: (addresses, take) => listOn(addresses, (connection) => take(connection)),
  listeners: (take) => dump(states.listening, [], (socket) => take(connectionOf(socket))),
  async tcpListeners() {
    const all: BoundSocket[] = [];
    const fault = await dump(states.listening, [], (one) => all.push(boundSocketOf(one)) > 0);
    return fault === null ? all : null;
  },
  udpSockets,
  socketsOf,
  socketsOfPrograms,
  mayForward,
  stamp,
  end,
  refuse: async (...order) => (await import('./refusal.ts')).refuse(...order),
  send,
};

/** ActiveOpens, PassiveOpens, AttemptFails, EstabResets and CurrEstab. They include IPv6. */
function stamp(): string | null {
  try {
    const counters = readFileSync('/proc/net/snmp', 'utf8');
    return /^Tcp:(?: -?\d+){4}((?: \d+){5})/m.exec(counters)?.[1] ?? null;
  } catch {
    return null;
  }
}

/** `take` must copy a socket that it keeps. */
async function listOn(
  addresses: readonly IpAddress[],
  take: (connection: Connection, socket: Buffer) => boolean,
): Promise<string | null> {
  if (addresses.length === 0) return null;
  const wanted = new Set(addresses.map(({bytes}) => hexOf(bytes)));
  return dump(states.connected, addresses, (socket) => {
    const connection = connectionOf(socket);
    return !wanted.has(ownAddress(connection)) || take(connection, socket);
  });
}

function dump(
  wanted: number,
  addresses: readonly IpAddress[],
  take: (socket: Buffer) => boolean,
): Promise<string | null> {
  const dueMs = performance.now() + listMsMax;
  return withNetlink(async (netlink) => {
    for (const family of [4, 6] as const) {
      await netlink.ask(listRequest(family, wanted, addresses));
      for (let isOver = false; !isOver;) {
        const {sockets, errno} = readPart(await netlink.read());
        if (!sockets.every(take)) return null;
        if (errno !== null && errno !== 0) return `the kernel lists no sockets (errno ${errno})`;
        if (errno === null && sockets.length === 0) return 'the list of the kernel broke off';
        if (performance.now() > dueMs) return `the list took more than ${listMsMax} ms`;
        isOver = errno === 0;
      }
    }
    return null;
  });
}

async function end(addresses: readonly IpAddress[]): Promise<string | null> {
  const requests: Buffer[] = [];
  const fault = await listOn(addresses, (_, socket) => requests.push(destroyRequest(socket)) > 0);
  if (fault !== null || requests.length === 0) return fault;
  return withNetlink(async (netlink) => {
    const [together, alreadyGone] = [128, [2, 116]];
    for (let at = 0; at < requests.length; at += together) {
      await netlink.ask(Buffer.concat(requests.slice(at, at + together)));
      // Only a failure is answered.
      for (let part = await netlink.read(); part.length > 0; part = await netlink.read()) {
        const errno = readPart(part).errno ?? 0;
        if (!alreadyGone.includes(errno)) return `the kernel cannot close sockets (errno ${errno})`;
      }
    }
    return null;
  });
}

interface Netlink {
  ask(request: Buffer): Promise<unknown>;
  /** The next part, which is valid until the next call. Empty if there is none. */
  read(): Promise<Buffer>;
}

async function withNetlink(
  use: (netlink: Netlink) => Promise<string | null>,
): Promise<string | null> {
  const calls = await loadSocketCalls();
  const fd = calls.socket(afNetlink, sockRaw | closeOnExec, netlinkSockDiag);
  if (fd < 0) return `a netlink socket could not be opened (errno ${calls.errno()})`;
  const [part, to] = [Buffer.allocUnsafeSlow(partBytes), Buffer.from(kernel)];
  try {
    return await use({
      ask: (request) => inThread(calls, 'sendto', [fd, request, request.length, dontWait, to, 12]),
      async read() {
        const count = await inThread(calls, 'recv', [fd, part, partBytes, dontWait]);
        return part.subarray(0, Math.max(count, 0));
      },
    });
  } finally {
    calls.close(fd);
  }
}

/** Each function of koffi has such a twin, which takes a callback after the values. */
function inThread<Name extends 'sendto' | 'recv'>(
  calls: SocketCalls,
  name: Name,
  values: Parameters<SocketCalls[Name]>,
): Promise<number> {
  const call = calls[name] as unknown as {async: (...values: unknown[]) => void};
  return new Promise((resolve, reject) => {
    call.async(...values, (error: Error | null, result: number) =>
      error ? reject(error) : resolve(result),
    );
  });
}

/**
 * Each call has its own raw socket. Segments for clients that have left the network wait for their
 * neighbour, and would fill the buffer of a shared one.
 */
async function send(
  ...[{address, device}, segments]: Parameters<Connections['send']>
): ReturnType<Connections['send']> {
  const calls = await loadSocketCalls();
  const fd = calls.socket(families[address.family], sockRaw | closeOnExec, protocolTcp);
  if (fd < 0) return {count: 0, fault: `a raw socket could not be opened (errno ${calls.errno()})`};
  try {
    // struct sockaddr_in or sockaddr_in6. The scope only counts for a link-local address.
    const [place, at] = address.family === 4 ? [Buffer.alloc(16), 4] : [Buffer.alloc(28), 8];
    place.writeUInt16LE(families[address.family]);
    if (address.family === 6) place.writeUInt32LE(calls.indexOf(device), 24);
    place.set(address.bytes, at);
    if (calls.bind(fd, place, place.length) !== 0) {
      return {count: 0, fault: `${address.text} cannot send (errno ${calls.errno()})`};
    }
    let [count, errno] = [0, 0];
    const filtered: number[] = [];
    for (const [index, {to, bytes}] of segments.entries()) {
      place.set(to, at);
      if (calls.sendto(fd, bytes, bytes.length, dontWait, place, place.length) >= 0) count += 1;
      else if (calls.errno() === dropped) filtered.push(index);
      else errno ||= calls.errno();
    }
    if (filtered.length > 0) return {count, fault: filterFault, filtered};
    return {count, fault: errno === 0 ? null : `the kernel refused a packet (errno ${errno})`};
  } finally {
    calls.close(fd);
  }
}
