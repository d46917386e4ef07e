/** The record of orders in the engine, and what is known about the records of the other nodes. */

import type {NodeName, ServiceName} from '../base/common/ids.ts';
import {createRecord, markOfDigest, type OrderRecord} from './order-record.ts';
import type {OrderRow} from './saved-state.ts';
import type {Answer, Asked, Command} from './types.ts';

export interface Standing {
  readonly record: OrderRecord;
  /** The records of the nodes that have announced one. */
  readonly peers: Map<NodeName, PeerRecord>;
  /** How many orders this daemon has given. */
  count: number;
  /** When the next order expires, or a parcel must be merged. */
  dueMs: number;
  parcel: Parcel | null;
  /** For each service, the id of the order that its freeze comes from. */
  readonly applied: Map<ServiceName, string>;
  /** The services whose ordered stop waits until the other nodes know of it, at most until then. */
  readonly stopsMs: Map<ServiceName, number>;
  /** For each confirmation from another node: when it came, and whether it replaces the lease. */
  readonly learned: Map<string, {readonly atMs: number; readonly isVouched: boolean}>;
  awaited: readonly Awaited[];
  /** The commands that lift orders, and wait for those of the other nodes, at most until then. */
  readonly early: {readonly command: Command; readonly asked: Asked; readonly untilMs: number}[];
}

export interface PeerRecord {
  readonly incarnation: number;
  digest: number;
  /** When `digest` last changed, or was ours. */
  digestMs: number;
  /** The last state of our record that the peer is known to contain. */
  agreed: {readonly mark: number; readonly digest: number};
  /** The last digest of the peer whose rows were all merged here. */
  merged: number;
  inbox: Inbox | null;
}

/** Changed rows as JSON. Heartbeats carry it in pieces, again and again. */
export interface Parcel {
  readonly id: number;
  readonly bytes: Uint8Array;
  /** What it was made from. */
  readonly key: string;
  /** For the links and for each disk, where the next piece begins. */
  readonly cursors: Map<string, number>;
}

export interface Inbox {
  readonly id: number;
  readonly bytes: Uint8Array;
  /** 1 for each byte that has arrived. */
  readonly have: Uint8Array;
  missing: number;
  /** The digest of the sender's record. */
  readonly digest: number;
  /** True if a piece came in a heartbeat that is known to be recent. */
  isCurrent: boolean;
}

/** A command that is answered when the living nodes have its order. */
export interface Awaited {
  readonly id: number;
  readonly mark: number;
  readonly startedMs: number;
  readonly answer: Answer;
  /** The service that must also have stopped. */
  readonly stops: ServiceName | null;
  /** The node that the order says is dead. */
  readonly dead: NodeName | null;
}

export function createStanding(saved: readonly OrderRow[] = []): Standing {
  return {
    record: createRecord(saved),
    peers: new Map(),
    count: 0,
    dueMs: saved.length === 0 ? Infinity : 0,
    parcel: null,
    applied: new Map(),
    stopsMs: new Map(),
    learned: new Map(),
    awaited: [],
    early: [],
  };
}

/** False if the node has announced orders that are not merged here. */
export function hasOrdersOf({record, peers}: Standing, node: NodeName): boolean {
  const peer = peers.get(node);
  if (peer === undefined || peer.digest === peer.merged) return true;
  return markOfDigest(record, peer.digest) !== undefined;
}
