/** Sends the tickles of a service: when its ports listen, in slices, and several times. */

import {hexOf, ownAddress, ownPort, type Connection} from '../../base/common/connection.ts';
import type {IpAddress} from '../../base/common/ip-address.ts';
import type {Connections, Sent} from '../../base/os/parts/connections.ts';
import {SharedTurn} from '../process/shared-turn.ts';
import {tickle, type Tickle} from './tickle.ts';

export interface Seat {
  readonly address: IpAddress;
  readonly device: string;
}

export interface Waking {
  readonly seats: readonly Seat[];
  readonly connections: Iterable<Connection>;
  /** False once the service has left this node. */
  readonly isWanted: () => boolean;
  /** Called once, after each connection has had its first round. */
  readonly report: (sent: Sent) => void;
}

export interface RoundPorts {
  readonly system: Pick<Connections, 'list' | 'stamp' | 'listeners' | 'end' | 'send'>;
  readonly sleep: (ms: number) => Promise<unknown>;
}

/**
 * Each round has the pause before it, ms. The later ones follow the announcements of the address,
 * and a switch port that blocks for 30 s.
 */
const rounds: readonly (readonly [number, Tickle])[] = [
  [0, 'syn-ack'],
  [600, 'fin-ack'],
  [1_500, 'syn-ack'],
  [3_000, 'fin-ack'],
  [3_000, 'syn'],
  [27_000, 'syn-ack'],
];
/**
 * After a SYN, a client that comes back from the same port may have to try for so long, ms. Another
 * SYN would end its attempt.
 */
const synGapMs = 20_000;
/** A woken client connects again at once, so its port gets this long to listen, ms. */
const listenMsMax = 10_000;
/** All services together send this many segments, and then pause for a millisecond. */
const sliceMax = 128;

/** The connections to one port of one address. */
interface Group {
  readonly seat: Seat;
  readonly connections: Connection[];
}

/** The result resolves after the last round. */
export function createRounds(ports: RoundPorts): (waking: Waking) => Promise<void> {
  const listeners = new SharedTurn(() => readListeners(ports.system));
  const sendRound = createSender(ports);

  async function repeat(groups: readonly Group[], {isWanted}: Waking, first: Sent): Promise<void> {
    let sinceSynMs = first.filtered === undefined ? Infinity : 0;
    for (const [pauseMs, kind] of rounds.slice(1)) {
      await ports.sleep(pauseMs);
      if (!isWanted()) return;
      sinceSynMs += pauseMs;
      const maySyn = sinceSynMs >= synGapMs;
      if (kind === 'syn' && !maySyn) continue;
      const {filtered} = await sendRound(groups, {kind, maySyn}, isWanted);
      if (maySyn && (kind === 'syn' || filtered !== undefined)) sinceSynMs = 0;
    }
  }

  return async (waking) => {
    const waiting = groupsOf(waking);
    const repeats: Promise<void>[] = [];
    let sent: Sent = {count: 0, fault: null};
    for (let waitedMs = 0; waiting.size > 0 && waking.isWanted();) {
      const listens = waitedMs < listenMsMax ? await listeners.take('') : () => true;
      const ready = [...waiting].filter(([, {connections}]) => listens(connections[0]!));
      for (const [key] of ready) waiting.delete(key);
      if (ready.length > 0) {
        const groups = ready.map(([, group]) => group);
        const first = await sendRound(groups, {kind: rounds[0]![1], maySyn: true}, waking.isWanted);
        sent = sum(sent, first);
        repeats.push(repeat(groups, waking, first));
      }
      const pauseMs = waitedMs < 1_000 ? 10 : 50;
      if (waiting.size > 0) await ports.sleep(pauseMs);
      waitedMs += pauseMs;
    }
    waking.report(sent);
    await Promise.all(repeats);
  };
}

function groupsOf({seats, connections}: Waking): Map<string, Group> {
  const byAddress = new Map(seats.map((seat) => [hexOf(seat.address.bytes), seat]));
  const groups = new Map<string, Group>();
  for (const connection of connections) {
    const seat = byAddress.get(ownAddress(connection));
    if (seat === undefined) continue;
    const key = ownAddress(connection) + ownPort(connection);
    if (!groups.has(key)) groups.set(key, {seat, connections: []});
    groups.get(key)!.connections.push(connection);
  }
  return groups;
}

/** If the listeners are unknown, every port counts as listening. */
async function readListeners(
  system: Pick<Connections, 'listeners'>,
): Promise<(one: Connection) => boolean> {
  const found = new Set<string>();
  const fault = await system.listeners((one) => found.add(ownAddress(one) + ownPort(one)).size > 0);
  const anyIpv6 = '0'.repeat(32);
  return (connection) => {
    const [address, port] = [ownAddress(connection), ownPort(connection)];
    const hosts = [address, '0'.repeat(address.length), anyIpv6];
    return fault !== null || hosts.some((host) => found.has(host + port));
  };
}

/** A round leaves out the connections that this node has itself. */
function createSender({system, sleep}: RoundPorts) {
  const asked = new Map<string, IpAddress>();
  const alive = new SharedTurn(async () => {
    const [addresses, found] = [[...asked.values()], new Set<Connection>()];
    asked.clear();
    await system.list(addresses, (connection) => found.add(connection).size > 0);
    return found;
  });
  let paused: Promise<unknown> = Promise.resolve();
  let unpausedCount = 0;
  const pace = (count: number): Promise<unknown> => {
    unpausedCount += count;
    if (unpausedCount <= sliceMax) return paused;
    unpausedCount = count;
    return (paused = paused.then(() => sleep(1)));
  };

  const send = (seat: Seat, all: readonly Connection[], kind: Tickle): Promise<Sent> => {
    const segments = all.map((one) => tickle(one, kind));
    return system.send(seat, segments);
  };

  return async (
    groups: readonly Group[],
    {kind, maySyn}: {readonly kind: Tickle; readonly maySyn: boolean},
    isWanted: () => boolean,
  ): Promise<Sent> => {
    const bySeat = Map.groupBy(groups, ({seat}) => seat);
    for (const {address} of bySeat.keys()) asked.set(address.text, address);
    const own = await alive.take('');
    let sent: Sent = {count: 0, fault: null};
    for (const [seat, ofSeat] of bySeat) {
      const all = ofSeat.flatMap(({connections}) => connections);
      for (let at = 0; at < all.length; at += sliceMax) {
        const slice = all.slice(at, at + sliceMax);
        await pace(slice.length);
        if (!isWanted()) return sent;
        const dead = slice.filter((one) => !own.has(one));
        if (dead.length === 0) continue;
        const first = await send(seat, dead, kind);
        const again =
          maySyn && kind !== 'syn' ? (first.filtered ?? []).map((one) => dead[one]!) : [];
        if (again.length === 0) sent = sum(sent, first);
        else sent = sum(sum(sent, {...first, fault: null}), await send(seat, again, 'syn'));
      }
    }
    return sent;
  };
}

function sum(first: Sent, second: Sent): Sent {
  const filtered = first.filtered ?? second.filtered;
  const fault = first.fault ?? second.fault;
  return {count: first.count + second.count, fault, ...(filtered && {filtered})};
}
