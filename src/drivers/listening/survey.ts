/** Reads the sockets of this node for all services together, and applies rules.ts to a service. */

import type {IpAddress} from '../../base/common/ip-address.ts';
import type {KillTarget} from '../../base/common/kill-target.ts';
import {findProcesses} from '../../base/host/find-processes.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import type {BoundSocket, Connections} from '../../base/os/parts/connections.ts';
import {entrances, isLoopback, misplacedListeners, proxyPrograms, receivesOn} from './rules.ts';

const processesMax = 1_024;
/** A node that forwards packets rarely stops doing so, and finding that out runs programs. */
const forwardsForMs = 60_000;
/** The search for a proxy reads many descriptors, so it is repeated only after this time. */
const proxiedForMs = 60_000;

export interface Question {
  readonly addresses: readonly IpAddress[];
  readonly isStandby: boolean;
  /** Readings that began before this time are not used. */
  readonly sinceMs: number;
  /** The processes of the service, or null unless all of them are known. */
  readonly pids: () => Promise<readonly number[] | null>;
  /** The processes of other services that may be proxies for it, or null if they are unknown. */
  readonly neighbours: () => Promise<readonly number[] | null>;
  /** Kept between questions, so that the descriptors of a healthy service are read only once. */
  readonly memory: {
    /** The id of a listener of the service that clients can reach. */
    entrance?: number;
    /** There is nothing to report until this time, unless the node's listeners change. */
    quiet?: {readonly among: string; readonly untilMs: number};
  };
}

/** Returns a function that reads again only if the last reading began before `sinceMs`. */
export function shared<Value>(read: () => Promise<Value>): (sinceMs: number) => Promise<Value> {
  let last: {readonly atMs: number; readonly value: Promise<Value>} | undefined;
  return (sinceMs) => {
    if (last === undefined || last.atMs < sinceMs) last = {atMs: performance.now(), value: read()};
    return last.value;
  };
}

/** Returns the misplaced listeners of a service. Whatever cannot be read leads to an empty list. */
export type Survey = (question: Question) => Promise<readonly BoundSocket[]>;

export function createSurvey(connections: Connections, path: string): Survey {
  let daemons: {readonly among: string; readonly ids: ReadonlySet<number>} | undefined;
  const listing = shared(async () => {
    const all = await connections.tcpListeners();
    if (all === null) return null;
    const among = all.map(({id}) => id).join();
    if (daemons?.among !== among) {
      const ids = await connections.socketsOf([process.pid]);
      if (ids === null) return null;
      daemons = {among, ids};
    }
    const {ids} = daemons;
    return {among, tcp: all.filter(({id}) => !ids.has(id))};
  });
  const udpSockets = shared(() => connections.udpSockets());
  let forwardsUntilMs = 0;
  const mayForward = shared(async () => {
    const may = await connections.mayForward(path);
    if (may) forwardsUntilMs = performance.now() + forwardsForMs;
    return may;
  });

  const proxySockets = shared(() => connections.socketsOfPrograms(proxyPrograms));

  /** True if one of the sockets belongs to a known proxy or a neighbour, or if that is unknown. */
  async function hasProxy(sockets: readonly BoundSocket[], {sinceMs, neighbours}: Question) {
    const mayOwn = (ids: ReadonlySet<number> | null) =>
      sockets.some(({id}) => ids?.has(id) ?? true);
    if (sockets.length === 0) return false;
    if (mayOwn(await proxySockets(sinceMs))) return true;
    const pids = await neighbours();
    return pids?.length !== 0 && mayOwn(pids && (await connections.socketsOf(pids)));
  }

  // The steps are ordered by their cost. A healthy service gets no further than the shared listing.
  return async (question) => {
    const {addresses, isStandby, sinceMs, memory} = question;
    if (performance.now() < forwardsUntilMs) return [];
    const {tcp = [], among = ''} = (await listing(sinceMs)) ?? {};
    const isQuiet = memory.quiet?.among === among && performance.now() < memory.quiet.untilMs;
    if (tcp.length === 0 || isQuiet || tcp.some(({id}) => id === memory.entrance)) return [];
    const quietFor = (ms: number): readonly BoundSocket[] => {
      memory.quiet = {among, untilMs: performance.now() + ms};
      return [];
    };
    const open = entrances(addresses, tcp);
    const pids = await question.pids();
    const own = pids && (await connections.socketsOf(pids));
    if (own === null) return open.length === 0 ? [] : quietFor(proxiedForMs);
    const listeners = tcp.filter(({id}) => own.has(id));
    const entrance = listeners.find(receivesOn(addresses));
    if (entrance !== undefined) memory.entrance = entrance.id;
    if (entrance !== undefined || listeners.length === 0) return quietFor(Infinity);
    const udp = await udpSockets(sinceMs);
    const found = udp === null ? [] : misplacedListeners(addresses, {tcp, udp, own}, isStandby);
    if (found.length === 0) return open.length === 0 ? [] : quietFor(proxiedForMs);
    // A server that has bound an address of the network expects its clients there, not via a proxy.
    if (found.every(isLoopback) && (await hasProxy(open, question))) return quietFor(proxiedForMs);
    return (await mayForward(sinceMs)) ? [] : found;
  };
}

/** Null unless all processes are known. */
export async function pidsOf(targets: readonly KillTarget[]): Promise<readonly number[] | null> {
  if (!targets.every(({isWhole}) => isWhole)) return null;
  const sets = targets.flatMap(({processes = []}) => processes);
  const marked = sets.filter((set) => !('group' in set));
  const found = marked.length === 0 ? null : await findProcesses(marked);
  if (found?.ok === false) return null;
  const pids = [
    ...sets.flatMap((set) => ('group' in set ? pidsInGroup(set.group) : [])),
    ...(found?.value.map(({pid}) => pid) ?? []),
  ];
  return pids.length > processesMax || pids.includes(0) ? null : pids;
}
