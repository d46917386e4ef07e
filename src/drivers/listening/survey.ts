/** Reads the sockets of this node for all services together, and applies rules.ts to a service. */

import type {IpAddress} from '../../base/common/ip-address.ts';
import type {KillTarget} from '../../base/common/kill-target.ts';
import {findProcesses} from '../../base/host/find-processes.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import type {BoundSocket, Connections} from '../../base/os/parts/connections.ts';
import {hasEntrance, misplacedListeners} from './rules.ts';

const processesMax = 1_024;
/** A node that forwards packets rarely stops doing so, and finding that out runs programs. */
const forwardsForMs = 60_000;

export interface Question {
  readonly addresses: readonly IpAddress[];
  readonly isStandby: boolean;
  /** Readings that began before this time are not used. */
  readonly sinceMs: number;
  readonly killTargets: () => Promise<readonly KillTarget[]>;
  /** Kept between questions. It has the node's listeners when the service last owned none. */
  readonly memory: {portlessAmong?: string};
}

/** Returns a function that reads again only if the last reading began before `sinceMs`. */
function shared<Value>(read: () => Promise<Value>): (sinceMs: number) => Promise<Value> {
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

  // The steps are ordered by their cost. A healthy service gets no further than the shared listing.
  return async ({addresses, isStandby, sinceMs, killTargets, memory}) => {
    if (performance.now() < forwardsUntilMs) return [];
    const {tcp = [], among = ''} = (await listing(sinceMs)) ?? {};
    if (tcp.length === 0 || among === memory.portlessAmong || hasEntrance(addresses, tcp))
      return [];
    const pids = await pidsOf(await killTargets());
    const own = pids && (await connections.socketsOf(pids));
    if (own === null) return [];
    if (!tcp.some(({id}) => own.has(id))) {
      memory.portlessAmong = among;
      return [];
    }
    const udp = await udpSockets(sinceMs);
    const found = udp === null ? [] : misplacedListeners(addresses, {tcp, udp, own}, isStandby);
    return found.length === 0 || (await mayForward(sinceMs)) ? [] : found;
  };
}

/** Null unless all processes are known. */
async function pidsOf(targets: readonly KillTarget[]): Promise<readonly number[] | null> {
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
