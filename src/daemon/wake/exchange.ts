/**
 * Carries the lists over the peer channel. Each node sends one request that stays open, and gets
 * first the whole lists, then their changes.
 */

import {setImmediate as nextTurn} from 'node:timers/promises';
import type {PeerClient} from '../../operator/control/io/peer-client.ts';
import type {Exchange, Reply} from '../../operator/control/io/session.ts';
import {protocolVersion} from '../../operator/control/types.ts';
import {apart} from '../../base/host/faults.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {SharedTurn} from '../process/shared-turn.ts';
import {changesOf, readChange, type Change, type OwnList, type OwnLists} from './lists.ts';

export interface Readers {
  readonly count: () => number;
  readonly add: (node: NodeName, exchange: Exchange) => void;
  /** Resolves when each reader was sent what has changed. */
  readonly tell: () => Promise<unknown>;
}

/** The nodes that read our lists. Nothing is queued for a slow one: it skips states. */
export function createReaders(
  lists: () => OwnLists,
  mayRead: (node: NodeName, service: ServiceName) => boolean,
): Readers {
  const readers = new Map<NodeName, {exchange: Exchange; turn: SharedTurn<void>}>();

  function add(node: NodeName, exchange: Exchange): void {
    const sent = new Map<ServiceName, OwnList>();
    const isOpen = (): boolean => readers.get(node)?.exchange === exchange;
    const turn = new SharedTurn(async () => {
      for (const name of sent.keys()) if (!lists().has(name)) sent.delete(name);
      for (const [name, list] of lists()) {
        if (sent.get(name) === list || !mayRead(node, name)) continue;
        for (const record of changesOf(name, sent.get(name), list)) {
          if (!isOpen()) return;
          if (record !== null) exchange.reply({kind: 'event', record});
          await (exchange.room?.() ?? nextTurn());
        }
        sent.set(name, list);
      }
    });
    readers.get(node)?.exchange.reply({kind: 'end', exit: exitCodes.done, text: '', data: null});
    readers.set(node, {exchange, turn});
    exchange.onGone(() => isOpen() && readers.delete(node));
    apart('sending the lists of connections', () => turn.take(node));
  }

  return {
    count: () => readers.size,
    add,
    tell: () => Promise.all([...readers].map(([node, {turn}]) => turn.take(node))),
  };
}

export type Source = Pick<PeerClient, 'connected' | 'request' | 'forget'>;

export interface Sources {
  /** Reads from these nodes, and from no others. */
  readonly follow: (nodes: readonly NodeName[]) => void;
  /** Gives up the request to this node, so that `follow` asks again. */
  readonly drop: (node: NodeName) => void;
}

export function createSources(
  actor: NodeName,
  peer: (node: NodeName) => Source | null,
  heard: (node: NodeName, change: Change) => void,
): Sources {
  const asked = new Map<NodeName, (reply: Reply) => void>();

  function ask(node: NodeName): void {
    const client = peer(node);
    if (client?.connected !== true) return;
    const listener = (reply: Reply): void => {
      const change = reply.kind === 'event' ? readChange(reply.record) : null;
      if (change !== null) heard(node, change);
      if (reply.kind === 'end') asked.delete(node);
    };
    asked.set(node, listener);
    client.request({v: protocolVersion, id: 0, node: null, actor, op: 'connections'}, listener);
  }

  function drop(node: NodeName): void {
    const listener = asked.get(node);
    if (listener !== undefined) peer(node)?.forget(listener);
    asked.delete(node);
  }

  return {
    drop,
    follow(nodes) {
      for (const node of asked.keys()) if (!nodes.includes(node)) drop(node);
      for (const node of nodes) if (!asked.has(node)) ask(node);
    },
  };
}
