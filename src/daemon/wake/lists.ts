/**
 * The connections of each service: the lists of this node, the changes that it sends, and what
 * another node makes of them. They name clients, so they stay in memory and out of every message.
 */

import {isConnection, ownAddress, type Connection} from '../../base/common/connection.ts';
import {isName, type ServiceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';

export interface OwnList {
  readonly epoch: number;
  readonly connections: ReadonlySet<Connection>;
  /** True if there were more connections than the limit allows. */
  readonly isCut: boolean;
}

export type OwnLists = ReadonlyMap<ServiceName, OwnList>;

export interface Listed {
  readonly name: ServiceName;
  readonly epoch: number;
  /** In hexadecimal. */
  readonly addresses: readonly string[];
  /** During a stop no connection is dropped, because its client may have missed the end. */
  readonly isLeaving: boolean;
}

export interface Change {
  readonly service: ServiceName;
  /** True if the earlier list is void. */
  readonly isFresh: boolean;
  readonly added: readonly Connection[];
  readonly removed: readonly Connection[];
  readonly isCut: boolean;
  /** False if the rest of the change follows at once. */
  readonly isLast: boolean;
}

export interface LearnedList {
  readonly connections: Set<Connection>;
  isCut: boolean;
}

/** What one other node has told. */
export type Learned = Map<ServiceName, LearnedList>;

const connectionsMax = limits.running.wakeConnections.most;
/** A change compares this many connections, so it has at most 40 KB. */
const changeMax = 500;

/** Makes the new lists of `services` from the connections that `take` gets. */
export function collect(
  former: OwnLists,
  services: readonly Listed[],
): {readonly take: (connection: Connection) => boolean; readonly lists: () => OwnLists} {
  const byAddress = new Map<string, Set<Connection>>();
  const made = new Map<ServiceName, Omit<OwnList, 'isCut'>>();
  for (const {name, epoch, addresses, isLeaving} of services) {
    const connections = new Set(isLeaving ? former.get(name)?.connections : []);
    made.set(name, {epoch, connections});
    for (const address of addresses) byAddress.set(address, connections);
  }
  let room = connectionsMax - countOf(new Map([...former, ...made]));
  let isCut = false;
  return {
    take(connection) {
      const list = byAddress.get(ownAddress(connection));
      if (list === undefined || list.has(connection)) return true;
      isCut = room <= 0;
      room -= 1;
      if (!isCut) list.add(connection);
      return !isCut;
    },
    lists: () => new Map([...made].map(([name, list]) => [name, {...list, isCut}])),
  };
}

/**
 * What a node that knows `sent` must hear to know `list`. Null stands for a piece of work that has
 * found no change, so the caller can pause after each value.
 */
export function* changesOf(
  service: ServiceName,
  sent: OwnList | undefined,
  list: OwnList,
): Generator<Change | null> {
  const known = sent?.epoch === list.epoch ? sent.connections : null;
  const base = {service, isFresh: false, added: [], removed: [], isCut: list.isCut, isLast: false};
  let isChanged = known === null || sent?.isCut !== list.isCut;
  if (known === null) yield {...base, isFresh: true};
  const sides = [
    ['removed', known ?? [], list.connections],
    ['added', list.connections, known],
  ] as const;
  for (const [side, these, those] of sides) {
    const all = [...these];
    for (let at = 0; at < all.length; at += changeMax) {
      const found = all.slice(at, at + changeMax).filter((one) => those?.has(one) !== true);
      isChanged ||= found.length > 0;
      yield found.length > 0 ? {...base, [side]: found} : null;
    }
  }
  if (isChanged) yield {...base, isLast: true};
}

/** Null if the value is not a change. Fields of a later release are ignored. */
export function readChange(value: unknown): Change | null {
  if (typeof value !== 'object' || value === null) return null;
  const {service, isFresh, added, removed, isCut, isLast} = value as Record<string, unknown>;
  const isList = (list: unknown): boolean =>
    Array.isArray(list) && list.length <= changeMax && list.every(isConnection);
  const isValid =
    typeof service === 'string' &&
    isName(service) &&
    [isFresh, isCut, isLast].every((flag) => typeof flag === 'boolean') &&
    [added, removed].every(isList);
  return isValid ? (value as Change) : null;
}

/**
 * Applies a change. There is room for twice the limit, because one service may gain connections
 * before the loss of another one is told.
 */
export function learn(learned: Learned, {service, isFresh, added, removed, isCut}: Change): void {
  if (isFresh) learned.delete(service);
  const list = learned.get(service) ?? {connections: new Set(), isCut};
  for (const connection of removed) list.connections.delete(connection);
  const room = added.length === 0 ? 0 : 2 * connectionsMax - countOf(learned);
  for (const connection of added.slice(0, room)) list.connections.add(connection);
  list.isCut = isCut || added.length > room;
  if (list.connections.size > 0) learned.set(service, list);
  else learned.delete(service);
}

function countOf(lists: ReadonlyMap<ServiceName, Pick<OwnList, 'connections'>>): number {
  let count = 0;
  for (const {connections} of lists.values()) count += connections.size;
  return count;
}
