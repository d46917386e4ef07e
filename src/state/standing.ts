/**
 * Holds the state of replicating the cluster-wide directives between the nodes. A directive is an
 * operator's instruction that all nodes store, such as a freeze, a stop or a drain.
 *
 * Each node keeps all directives in a record (directive-record.ts), and announces the record's
 * digest in its heartbeats. If the digests differ, a node sends its changed rows in a parcel.
 */

import type {NodeName, ServiceName} from '../base/common/ids.ts';
import {createRecord, markOfDigest, type DirectiveRecord} from './directive-record.ts';
import type {DirectiveRow} from './saved-state.ts';
import type {Answer, CommandSender, Command} from './commands.ts';

/** The directives that this node knows, and the progress of their replication. */
export interface Standing {
  readonly record: DirectiveRecord;
  /** What is known about the record of each peer that has announced one. */
  readonly peers: Map<NodeName, PeerRecord>;
  /** How many directives this daemon has issued. */
  count: number;
  /** When the next directive expires, or a received parcel must be merged. */
  dueMs: number;
  /** The parcel that this node is sending, or null. */
  parcel: Parcel | null;
  /** For each frozen service, the id of the directive that froze it. */
  readonly applied: Map<ServiceName, string>;
  /**
   * The services whose stop is delayed until the other nodes know of the directive, each with the
   * time limit of that delay.
   */
  readonly stopsMs: Map<ServiceName, number>;
  /**
   * For each `ha confirm-dead` directive that came from another node, when it arrived. `isVouched`
   * is true if the sender has not rebooted since the confirmation. Only then does the confirmation
   * also allow this node to run services without its lease.
   */
  readonly learned: Map<string, {readonly atMs: number; readonly isVouched: boolean}>;
  /** The commands whose answer waits until the other nodes have received their directive. */
  awaited: readonly Awaited[];
  /**
   * The commands that lift directives, and that wait until the other nodes' directives have
   * arrived. `untilMs` is the time limit of that wait.
   */
  readonly early: {
    readonly command: Command;
    readonly asked: CommandSender;
    readonly untilMs: number;
  }[];
}

/** What this node knows about a peer's record. */
export interface PeerRecord {
  /** The number of the run of the peer's daemon to which this entry applies. */
  readonly incarnation: number;
  digest: number;
  /** When `digest` last changed, or was last equal to ours. */
  digestMs: number;
  /**
   * The last state of our record that the peer is known to contain. `mark` is the value of our
   * record's change counter in that state.
   */
  agreed: {readonly mark: number; readonly digest: number};
  /** The peer's last digest for which all rows have been merged into our record. */
  merged: number;
  inbox: Inbox | null;
}

/** Changed rows, encoded as JSON. The heartbeats carry the parcel in pieces, and repeat it. */
export interface Parcel {
  readonly id: number;
  readonly bytes: Uint8Array;
  /**
   * Identifies the data from which the parcel was built, so that it is rebuilt only after a change.
   */
  readonly key: string;
  /** The offset of the next piece. There is one for the network links, and one for each disk. */
  readonly cursors: Map<string, number>;
}

/** A parcel from a peer that is being reassembled. */
export interface Inbox {
  readonly id: number;
  readonly bytes: Uint8Array;
  /** Holds 1 for each byte that has arrived. */
  readonly have: Uint8Array;
  /** How many bytes have not arrived yet. */
  missing: number;
  /** The digest of the sender's record. */
  readonly digest: number;
  /** True if a piece came in a heartbeat that is known to be recent. */
  isCurrent: boolean;
}

/** A command that is answered once all reachable nodes have received its directive. */
export interface Awaited {
  readonly id: number;
  /** The value of our record's change counter that the peers must reach. */
  readonly mark: number;
  readonly startedMs: number;
  readonly answer: Answer;
  /** The service that must also have stopped before the answer, or null. */
  readonly stops: ServiceName | null;
  /** The node that the directive confirms as dead, or null. */
  readonly dead: NodeName | null;
}

/** Creates the state from the saved directives. */
export function createStanding(saved: readonly DirectiveRow[] = []): Standing {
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

/**
 * Returns true if this node has every directive that `node` has announced. That is so if it has
 * merged that node's rows, or if its own record has had the same digest.
 */
export function hasDirectivesOf({record, peers}: Standing, node: NodeName): boolean {
  const peer = peers.get(node);
  if (peer === undefined || peer.digest === peer.merged) return true;
  return markOfDigest(record, peer.digest) !== undefined;
}
