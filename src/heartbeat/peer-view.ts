/**
 * What this node knows about the other nodes from their heartbeats: which of them are alive, on
 * which links, and whether they hear us. `Receiver` checks each heartbeat and updates this state.
 * The memory use is limited.
 */

import {assert} from '../base/common/assert.ts';
import {hashName} from '../base/common/hash.ts';
import type {DiskId, LinkId, NodeName} from '../base/common/ids.ts';
import {mediaMax, nodesMax} from '../base/common/limits.ts';
import {LaterIncarnation} from './later-incarnation.ts';
import {sooner, type LinkHealth, type LinkTrack, type MediumSpec} from './link-track.ts';
import {PeerTrack, type KnownIncarnation} from './peer-track.ts';
import type {ReceiveOptions, Received, ReceivedSlot} from './received.ts';
import {Receiver, type OwnTrack} from './receiver.ts';
import {SentRing, never} from './sent-ring.ts';
import type {Authenticator, DropReason, Heard} from './types.ts';
import {mediumHash} from './medium-hash.ts';

export interface PeerViewOptions {
  readonly self: NodeName;
  /** This daemon's incarnation. It must be saved before the first heartbeat is sent. */
  readonly incarnation: number;
  readonly nonce: number;
  /** All nodes of the cluster, this one included. */
  readonly nodes: readonly NodeName[];
  readonly media: readonly MediumSpec[];
  /**
   * The maximum hold-down time, during which a recovered link still counts as down. The value has a
   * second use: after two machines were seen with the same node name, the name counts as duplicate
   * for this long.
   */
  readonly holdDownMsMax: number;
  readonly auth: Authenticator;
  /**
   * For each node, its latest heartbeat that we have saved in the state directory. If the shared
   * disk holds an older one, the disk was restored from an old image.
   */
  readonly known?: ReadonlyMap<NodeName, KnownIncarnation>;
  readonly nowMs: number;
}

export class PeerView {
  /** How many heartbeats were ignored since the start, by reason. */
  readonly drops: Readonly<Record<DropReason, number>>;
  readonly #options: PeerViewOptions;
  readonly #own: OwnTrack;
  readonly #peers: readonly PeerTrack[];
  readonly #peerByName = new Map<NodeName, PeerTrack>();
  readonly #mediumIndex = new Map<LinkId | DiskId, number>();
  readonly #heard: readonly Heard[];
  /** The longest dead time of all media. */
  readonly #silenceMs: number;
  readonly #receiver: Receiver;
  /** The stored result of `nextDueMs`. `never` if it must be computed again. */
  #dueMs = never;

  constructor(options: PeerViewOptions) {
    const {self, nodes, media, auth} = options;
    // The witness does not count towards `mediaMax`.
    assert(nodes.length <= nodesMax && media.length <= mediaMax + 1, 'too many nodes or media');
    this.#options = options;
    this.#peers = nodes
      .filter((node) => node !== self)
      .map((node) => new PeerTrack(node, media, options));
    for (const peer of this.#peers) this.#peerByName.set(peer.node, peer);
    media.forEach((medium, index) => this.#mediumIndex.set(medium.id, index));
    this.#heard = this.#peers.flatMap((peer) => peer.heard);
    this.#silenceMs = Math.max(1, ...media.map((medium) => medium.deadMs));
    this.#own = {
      node: self,
      hash: hashName(self),
      nonce: options.nonce,
      sent: new SentRing(this.#silenceMs),
      later: new LaterIncarnation(this.#silenceMs),
      incarnation: options.incarnation,
      duplicateMs: never,
      twin: null,
    };
    const mediumHashes = media.map((medium) => mediumHash(medium.id));
    this.#receiver = new Receiver({own: this.#own, peers: this.#peers, mediumHashes, auth});
    this.drops = this.#receiver.drops;
  }

  /** Handles a packet from a link. */
  receive(medium: LinkId, bytes: Uint8Array, nowMs: number, options: ReceiveOptions): Received {
    this.#dueMs = never;
    return this.#receiver.receive(this.#indexOf(medium), bytes, nowMs, options);
  }

  /** Handles the slot of `node` that was just read from `disk`. */
  receiveSlot(
    slot: {readonly disk: DiskId; readonly node: NodeName},
    bytes: Uint8Array,
    nowMs: number,
    options: ReceiveOptions,
  ): ReceivedSlot {
    this.#dueMs = never;
    const peer = this.#peerOf(slot.node);
    const mediumIndex = this.#indexOf(slot.disk);
    return this.#receiver.receiveSlot({peer, mediumIndex, nowMs}, bytes, options);
  }

  /**
   * Call this when a heartbeat is sent. `sequence` must be higher than the sequence number of the
   * last heartbeat on any link or disk.
   */
  noteSent(sequence: number, nowMs: number): void {
    this.#own.sent.note(sequence, nowMs);
  }

  /**
   * Returns the acknowledgements that we send in our own heartbeats, to tell the peers that we hear
   * them. The array is reused, and the next call overwrites it, so the caller must encode it at
   * once.
   */
  heardList(nowMs: number): readonly Heard[] {
    for (const peer of this.#peers) {
      // An acknowledgement gives the peer a limited time in which it can keep running its services.
      // So send none while two machines might be using the peer's name. Acknowledging is safe again
      // once the peer has been silent for the dead time: the granted time counts from the peer's
      // last heartbeat, and has run out by then.
      const isHeard = nowMs - peer.committedMs < this.#silenceMs;
      peer.echo(nowMs < peer.youngUntilMs || (isHeard && this.hasStranger(peer.node, nowMs)));
    }
    const {twin, duplicateMs} = this.#own;
    return twin !== null && nowMs - duplicateMs < this.#silenceMs
      ? [...this.#heard, twin]
      : this.#heard;
  }

  /** The links and disks of a node, in the order of `media`. */
  tracksOf(node: NodeName): readonly LinkTrack[] {
    return this.#peerOf(node).tracks;
  }

  health(node: NodeName, medium: LinkId | DiskId, nowMs: number): LinkHealth {
    const peer = this.#peerOf(node);
    const track = peer.tracks[this.#indexOf(medium)]!;
    const health = track.health(nowMs, peer.isFresh(nowMs));
    if (health.fault !== null || !this.hasStranger(node, nowMs)) return health;
    return {
      ...health,
      fault: `the name ${node} is also used by a second machine or a leftover daemon`,
    };
  }

  /**
   * When we sent the newest of our heartbeats that `node` has acknowledged. Null if there is none.
   * An acknowledgement is a promise not to take over for one dead time. The promise stays valid
   * even if the daemon on `node` restarts.
   */
  echoSentMs(node: NodeName): number | null {
    const {echoSentMs} = this.#peerOf(node);
    return echoSentMs === never ? null : echoSentMs;
  }

  /** True if `node` has acknowledged one of our heartbeats, and so was alive after our start. */
  heardProvenSinceStart(node: NodeName): boolean {
    return this.#peerOf(node).heardProven;
  }

  /**
   * Returns the last known incarnation of `node` (0 if none is known), and how many daemon starts
   * we have seen on that node since this daemon started.
   */
  incarnationOf(node: NodeName): {readonly incarnation: number; readonly count: number} {
    const peer = this.#peerOf(node);
    return {incarnation: peer.incarnation, count: peer.incarnationCount};
  }

  /**
   * An incarnation is a number that grows with each daemon start on a node. If the peers remember a
   * higher incarnation for this node than our own, returns the number that this daemon must switch
   * to: the remembered one plus 1. Null if they remember no higher one, or if the daemon that used
   * it could still be running.
   */
  incarnationToTake(): number | null {
    return this.#own.later.next(this.#own);
  }

  /**
   * Gives this daemon a higher incarnation (the number that identifies one run of a daemon). If a
   * peer acknowledges a heartbeat that we sent under the old number, that acknowledgement no longer
   * counts.
   */
  takeIncarnation(incarnation: number): void {
    assert(
      incarnation > this.#own.incarnation,
      'the new incarnation must be higher than the old one',
    );
    this.#own.incarnation = incarnation;
  }

  /** True if another machine uses our own name. Then this node must not act automatically. */
  isDuplicate(nowMs: number): boolean {
    return nowMs - this.#own.duplicateMs < this.#options.holdDownMsMax;
  }

  /**
   * True if a second machine, or an earlier daemon that should have ended, has recently used the
   * name `node`.
   */
  hasStranger(node: NodeName, nowMs: number): boolean {
    return nowMs - this.#peerOf(node).strangerMs < this.#options.holdDownMsMax;
  }

  /** True if a second machine has used the name `node` since its current daemon was first heard. */
  hadStranger(node: NodeName): boolean {
    const {strangerMs, daemonSinceMs} = this.#peerOf(node);
    return strangerMs !== never && strangerMs >= daemonSinceMs;
  }

  /** For how many more ms a second machine with the name `node` can not be ruled out. */
  twinMs(node: NodeName, nowMs: number): number {
    const endMs = this.#peerOf(node).strangerMs + this.#options.holdDownMsMax;
    return Math.max(endMs - nowMs, this.youngMs(node, nowMs));
  }

  /**
   * Returns how many ms remain until the previous daemon of `node` can be assumed to have exited,
   * or 0 if there is nothing to wait for. Hearing a new daemon with the same node name does not
   * prove the exit, because the two daemons could be on different machines.
   */
  youngMs(node: NodeName, nowMs: number): number {
    return Math.max(0, this.#peerOf(node).youngUntilMs - nowMs);
  }

  /**
   * Call this after a stall of this daemon, during which it could not read heartbeats. Each node
   * that was alive at the start of the stall gets a full dead time, from now, before it counts as
   * silent.
   */
  restartTimers(stall: {readonly sinceMs: number; readonly nowMs: number}): void {
    this.#dueMs = never;
    this.#own.later.noteAlive(stall.nowMs);
    for (const peer of this.#peers) {
      for (const track of peer.tracks) track.restart(stall.sinceMs, stall.nowMs);
    }
  }

  /**
   * Returns the next time at which a timeout changes this view, even if no heartbeat arrives. Null
   * if no timeout is pending.
   */
  nextDueMs(nowMs: number): number | null {
    // `#dueMs` caches the time of the next timeout. Only a heartbeat or a stall can move that time,
    // and both reset the cache. So the cached time is valid until it is reached.
    if (nowMs >= this.#dueMs) this.#dueMs = this.#findDueMs(nowMs);
    return this.#dueMs === Infinity ? null : this.#dueMs;
  }

  #findDueMs(nowMs: number): number {
    const memoryMs = this.#options.holdDownMsMax;
    let dueMs = sooner(nowMs, Infinity, this.#own.duplicateMs + memoryMs);
    for (const peer of this.#peers) {
      dueMs = sooner(nowMs, dueMs, peer.strangerMs + memoryMs);
      dueMs = sooner(nowMs, dueMs, peer.youngUntilMs);
      for (const track of peer.tracks) dueMs = Math.min(dueMs, track.nextDueMs(nowMs));
    }
    return dueMs;
  }

  #indexOf(medium: LinkId | DiskId): number {
    const index = this.#mediumIndex.get(medium);
    assert(index !== undefined, 'the link or disk is not configured');
    return index;
  }

  #peerOf(node: NodeName): PeerTrack {
    const peer = this.#peerByName.get(node);
    assert(peer !== undefined, 'the given node is not a peer of the local node');
    return peer;
  }
}
