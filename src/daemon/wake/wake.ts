/**
 * Wakes the clients of a service that has come to this node. A client that waits for an answer of
 * the former node would otherwise wait until its keepalive. So the nodes tell each other the
 * connections of their services. No start or stop waits for any of this.
 */

import type {Exchange} from '../../operator/control/io/session.ts';
import {apart} from '../../base/host/faults.ts';
import type {Effect} from '../../engine/index.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {plural} from '../../base/common/plural.ts';
import type {Sent} from '../../base/os/parts/connections.ts';
import {SharedTurn} from '../process/shared-turn.ts';
import {createReaders, createSources} from './exchange.ts';
import {learn, type Learned, type LearnedList} from './lists.ts';
import type {WakePorts} from './ports.ts';
import {createRounds} from './rounds.ts';
import {hexOf} from '../../base/common/connection.ts';
import {limits} from '../../base/common/limit-table.ts';
import {collect, type OwnList, type OwnLists} from './lists.ts';

export interface Wake {
  /** Call it for each configuration, the first one included. */
  apply(): void;
  /** Follows the decisions of the engine. */
  heed(effects: readonly Effect[]): void;
  /** There is a new connection to that node. */
  reached(node: NodeName): void;
  /** That node wants our lists. */
  serve(node: NodeName, exchange: Exchange): void;
  /** For each service, how many connections the other nodes have told. */
  counts(): Readonly<Record<string, number>>;
  /** Sends the last lists. */
  close(): Promise<void>;
}

/**
 * The pause between two lists, ms. It grows so that they take at most a twentieth of the time. It
 * is `most` while no connection begins or ends, and on a node that knows of none.
 */
const pauseMs = {least: 1_000, most: 5_000, factor: 20};
const closeMsMax = 250;
const following = "tracking the clients' connections";

export function createWake(ports: WakePorts): Wake {
  const lister = createLister(ports);
  const mayRead = (node: NodeName, name: ServiceName): boolean =>
    ports.services().get(name)?.includes(node) === true;
  const readers = createReaders(lister.lists, mayRead);
  let isClosed = false;
  const {learned, review} = createHeir(ports, () => isClosed);
  const sources = createSources(ports.node, ports.peer, (node, change) => {
    if (!learned.has(node)) learned.set(node, new Map());
    if (mayRead(node, change.service)) learn(learned.get(node)!, change);
    if (change.isLast) review(change.service);
  });
  const looks = new SharedTurn(async () => {
    if (readers.count() > 0) await lister.look();
    apart(following, readers.tell);
    await lister.tidy();
  });

  function follow(): void {
    const nodes = new Set(isClosed ? [] : [...ports.services().values()].flat());
    sources.follow([...nodes].filter((node) => node !== ports.node));
    for (const lists of learned.values()) for (const name of lists.keys()) review(name);
  }

  const rouse = createPace(ports, {
    isOver: () => isClosed || ports.services().size === 0,
    isBusy: () => lister.isBusy() || Object.values(countsOf(learned)).some((count) => count > 0),
    round(isSame) {
      apart(following, follow);
      return isSame && lister.isSteady() ? Promise.resolve() : looks.take('');
    },
  });

  return {
    apply: rouse,
    heed(effects) {
      for (const effect of effects) {
        if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
        const {service} = effect.entry;
        if (service === null || !ports.services().has(service)) continue;
        review(service);
        rouse();
        const isListed = lister.lists().has(service) || ports.here(service).phase === 'leaving';
        if (isListed) apart(following, () => looks.take(''));
      }
    },
    reached(node) {
      sources.drop(node);
      follow();
    },
    serve(node, exchange) {
      readers.add(node, exchange);
      rouse();
    },
    counts: () => countsOf(learned),
    async close() {
      isClosed = true;
      if (readers.count() === 0 || lister.lists().size === 0) return;
      await Promise.race([looks.take('').then(readers.tell), ports.sleep(closeMsMax)]);
    },
  };
}

interface Paced {
  readonly isOver: () => boolean;
  readonly isBusy: () => boolean;
  /** `isSame`: no connection has begun or ended since the last list. */
  readonly round: (isSame: boolean) => Promise<void>;
}

/** Repeats the rounds. The result has a list made with the next one, and ends a long pause. */
function createPace(ports: WakePorts, {isOver, isBusy, round}: Paced): () => void {
  let listed: {readonly stamp: string | null; readonly atMs: number} | null = null;
  /** A pause is void if another round has begun. */
  let [isTicking, roundCount] = [false, 0];

  async function tick(): Promise<void> {
    const [sinceMs, own] = [ports.nowMs(), (roundCount += 1)];
    const stamp = ports.system.stamp?.() ?? null;
    const isRecent = listed !== null && sinceMs + pauseMs.least / 2 < listed.atMs + pauseMs.most;
    const isSame = stamp !== null && stamp === listed?.stamp && isRecent;
    if (!isSame) listed = {stamp, atMs: sinceMs};
    isTicking = true;
    await round(isSame).finally(() => {
      isTicking = !isOver() && (listed === null || isBusy());
      if (isOver()) return;
      const restMs = isTicking ? pauseMs.factor * (ports.nowMs() - sinceMs) : Infinity;
      const pause = ports.sleep(Math.max(pauseMs.least, Math.min(restMs, pauseMs.most)));
      apart(following, () => pause.then(() => (own === roundCount ? tick() : undefined)));
    });
  }

  return () => {
    listed = null;
    if (!isTicking) apart(following, tick);
  };
}

/** What the other nodes have told, and what becomes of it. */
function createHeir(ports: WakePorts, isClosed: () => boolean) {
  const learned = new Map<NodeName, Learned>();
  const sendRounds = createRounds(ports);

  async function wake(name: ServiceName, from: NodeName, list: LearnedList): Promise<void> {
    const {epoch} = ports.here(name);
    const isWanted = (): boolean => {
      const now = ports.here(name);
      return !isClosed() && now.phase === 'up' && now.epoch === epoch;
    };
    const report = (sent: Sent): void => {
      if (isClosed() || (sent.count === 0 && sent.fault === null)) return;
      ports.record({service: name, ...wordsOf(sent, from, list.isCut)});
    };
    const seats = await ports.seatsOf(name);
    await sendRounds({seats, connections: list.connections, isWanted, report});
  }

  /**
   * The connections of a node that has lost the service are dead. The node that has it now wakes
   * their clients, and the others forget them. That also holds after a split has healed.
   */
  function review(name: ServiceName): void {
    for (const [node, lists] of learned) {
      const list = lists.get(name);
      if (list === undefined) continue;
      if (!ports.services().has(name)) lists.delete(name);
      else if (ports.holds(node, name)) continue;
      else if (ports.here(name).phase === 'up') {
        lists.delete(name);
        apart('waking the clients', () => wake(name, node, list));
      } else if (ports.runsElsewhere(name)) lists.delete(name);
    }
  }

  return {learned, review};
}

function wordsOf({count, fault}: Sent, from: NodeName, isCut: boolean) {
  const detail = [
    `sent a wake-up call for ${plural(count, 'connection')} that ${from} had`,
    ...(isCut ? ['there were more than the limit'] : []),
    ...(fault === null ? [] : [`it failed for others: ${fault}`]),
  ].join('; ');
  const reason = fault === null && !isCut ? 'clients-woken' : 'clients-not-woken';
  return {cause: {reason, detail}, data: {from, connections: count}} as const;
}

function countsOf(learned: ReadonlyMap<NodeName, Learned>): Record<string, number> {
  const counts = new Map<string, number>();
  for (const lists of learned.values()) {
    for (const [name, {connections}] of lists) {
      counts.set(name, (counts.get(name) ?? 0) + connections.size);
    }
  }
  return Object.fromEntries(counts);
}

// Keeps the lists of the connections that the services have on this node.

interface Lister {
  readonly lists: () => OwnLists;
  /** False if no service is here, and none has left a list. */
  readonly isBusy: () => boolean;
  /** True if each list is that of a service that is up. */
  readonly isSteady: () => boolean;
  /** Lists the connections of the services that run here, stop, or have just stopped. */
  readonly look: () => Promise<void>;
  /** Forgets the services that run on another node now, and ends their connections here. */
  readonly tidy: () => Promise<void>;
}

function createLister(ports: WakePorts): Lister {
  const own = new Map<ServiceName, OwnList>();
  /** The services that were not stopped at their last look. */
  const open = new Set<ServiceName>();
  let said: string | null = null;

  async function look(): Promise<void> {
    const due = [...ports.services().keys()]
      .map((name) => ({name, ...ports.here(name)}))
      .filter(({name, phase}) => phase === 'up' || phase === 'leaving' || open.has(name));
    if (due.length === 0) return;
    const seats = await Promise.all(due.map(({name}) => ports.seatsOf(name)));
    const listed = due.map(({name, epoch, phase}, index) => ({
      name,
      epoch: phase === 'up' ? epoch : (own.get(name)?.epoch ?? epoch),
      addresses: seats[index]!.map(({address}) => hexOf(address.bytes)),
      isLeaving: phase !== 'up',
    }));
    const {take, lists} = collect(own, listed);
    const addresses = seats.flat().map(({address}) => address);
    const fault = await ports.system.list(addresses, take);
    const made = lists();
    const trouble = troubleOf(fault, made);
    // A number of connections that swings around the limit is said once.
    if (trouble !== null && trouble !== said) ports.warn((said = trouble));
    if (fault === null) for (const [name, list] of made) own.set(name, list);
    for (const {name, phase} of due) {
      if (phase === 'up' || phase === 'leaving') open.add(name);
      else open.delete(name);
    }
  }

  async function tidy(): Promise<void> {
    for (const name of own.keys()) {
      const isMoved = ports.here(name).phase === 'stopped' && ports.runsElsewhere(name);
      if (!isMoved && ports.services().has(name)) continue;
      own.delete(name);
      open.delete(name);
      if (isMoved) await endLeft(name, ports);
    }
  }

  const isHere = (name: ServiceName): boolean => ports.here(name).phase !== 'stopped';
  const isBusy = (): boolean => own.size > 0 || [...ports.services().keys()].some(isHere);
  const isSteady = (): boolean => [...own.keys()].every((name) => ports.here(name).phase === 'up');
  return {lists: () => own, isBusy, isSteady, look, tidy};
}

/**
 * A server that outlives its service, such as that of NFS, keeps its sockets. If the service came
 * back, such a socket would keep the kernel from resetting a client that uses the same port again.
 */
async function endLeft(name: ServiceName, ports: WakePorts): Promise<void> {
  const seats = await ports.seatsOf(name);
  const gone = seats.map(({address}) => address).filter((address) => !ports.hasAddress(address));
  const fault = await ports.system.end(gone);
  if (fault !== null) ports.warn(`${name} has left connections on this node: ${fault}`);
}

function troubleOf(fault: string | null, lists: OwnLists): string | null {
  if (fault !== null) return `clients will not be woken after a takeover: ${fault}`;
  if (![...lists.values()].some(({isCut}) => isCut)) return null;
  const {most} = limits.running.wakeConnections;
  return `the services have more than ${most} connections: a takeover will not wake the others`;
}
