/**
 * What this node knows about the other nodes from their heartbeats: which of them are alive, on
 * which links, and whether they hear us. Every heartbeat must pass the same checks. A heartbeat
 * that fails a check is counted, and changes nothing else. The memory use is limited.
 *
 * A heartbeat only proves that its sender is alive if it confirms a recent heartbeat of ours. So
 * replays, links that work in one direction only, and delayed packets prove nothing.
 */

import {assert} from '../kernel/assert.ts';
import {hashName} from '../kernel/hash.ts';
import type {DiskId, LinkId, NodeName} from '../kernel/ids.ts';
import {mediaMax, nodesMax} from '../kernel/limits.ts';
import {isOurCluster, isZero, peekHeader} from './decode-frame.ts';
import {senderOfOtherVersion, verifyTag} from './decode-frame.ts';
import type {FrameHeader} from './decode-frame.ts';
import {readFrame} from './read-frame.ts';
import {LaterLife} from './later-life.ts';
import type {OwnLife} from './later-life.ts';
import {recordBytes} from './layout.ts';
import {sooner} from './link-track.ts';
import type {LinkHealth, LinkTrack, MediumSpec} from './link-track.ts';
import {PeerTrack, noLife} from './peer-track.ts';
import type {KnownLife} from './peer-track.ts';
import {peekLiveness, readPages} from './read-slot.ts';
import type {Dropped, ReceiveOptions, Received, ReceivedSlot} from './received.ts';
import {SentRing, never} from './sent-ring.ts';
import {slotFault} from './slot.ts';
import {dropReasons} from './types.ts';
import type {Authenticator, DropReason, Frame, Heard} from './types.ts';

export interface PeerViewOptions {
  readonly self: NodeName;
  /** The number of this daemon start. It must be saved before the first heartbeat is sent. */
  readonly incarnation: number;
  readonly nonce: number;
  /** All nodes of the cluster, this one included. */
  readonly nodes: readonly NodeName[];
  readonly media: readonly MediumSpec[];
  /**
   * The maximum hold-down time, during which a recovered link still counts as down. It is also how
   * long a duplicate node name is remembered.
   */
  readonly holdDownMsMax: number;
  readonly auth: Authenticator;
  /**
   * For each node, its latest heartbeat that we have saved in the state directory. If the shared
   * disk holds an older one, the disk was restored from an old image.
   */
  readonly known?: ReadonlyMap<NodeName, KnownLife>;
  readonly nowMs: number;
}

/** Another node and one of its links or disks. */
interface Seat {
  readonly peer: PeerTrack;
  readonly mediumIndex: number;
  readonly nowMs: number;
}

export class PeerView {
  /** How many heartbeats were ignored since the start, by reason. */
  readonly drops: Readonly<Record<DropReason, number>>;
  readonly #drops: Record<DropReason, number>;
  readonly #options: PeerViewOptions;
  readonly #selfHash: number;
  readonly #peers: readonly PeerTrack[];
  readonly #peerByName = new Map<NodeName, PeerTrack>();
  readonly #peerByHash = new Map<number, PeerTrack>();
  readonly #mediumIndex = new Map<LinkId | DiskId, number>();
  readonly #mediumIndexByHash = new Map<number, number>();
  readonly #mediumHashes: readonly number[];
  readonly #heard: readonly Heard[];
  readonly #sent: SentRing;
  /** The longest dead time of all media. */
  readonly #silenceMs: number;
  readonly #later: LaterLife;
  #incarnation: number;
  #duplicateMs = never;
  /** The stored result of `nextDueMs`. `never` if it must be computed again. */
  #dueMs = never;

  constructor(options: PeerViewOptions) {
    const {self, nodes, media} = options;
    assert(nodes.length <= nodesMax && media.length <= mediaMax, 'too many nodes, links or disks');
    this.#options = options;
    this.#drops = Object.fromEntries(dropReasons.map((reason) => [reason, 0])) as Record<
      DropReason,
      number
    >;
    this.drops = this.#drops;
    this.#selfHash = hashName(self);
    this.#peers = nodes
      .filter((node) => node !== self)
      .map((node) => new PeerTrack(node, media, options));
    for (const peer of this.#peers) {
      this.#peerByName.set(peer.node, peer);
      this.#peerByHash.set(peer.hash, peer);
    }
    this.#mediumHashes = media.map((medium) => hashName(medium.id));
    media.forEach((medium, index) => {
      this.#mediumIndex.set(medium.id, index);
      this.#mediumIndexByHash.set(this.#mediumHashes[index]!, index);
    });
    assert(
      this.#peerByHash.size === this.#peers.length &&
        !this.#peerByHash.has(this.#selfHash) &&
        this.#mediumIndexByHash.size === media.length,
      'the names of two nodes or links have the same hash: rename one of them',
    );
    this.#heard = this.#peers.flatMap((peer) => peer.heard);
    this.#silenceMs = Math.max(1, ...media.map((medium) => medium.deadMs));
    this.#sent = new SentRing(this.#silenceMs);
    this.#later = new LaterLife(this.#silenceMs);
    this.#incarnation = options.incarnation;
  }

  /** Handles a packet from a link. */
  receive(medium: LinkId, bytes: Uint8Array, nowMs: number, options: ReceiveOptions): Received {
    this.#dueMs = never;
    const mediumIndex = this.#indexOf(medium);
    const header = peekHeader(bytes);
    const {auth} = this.#options;
    if (header === 'bad-version') {
      // A heartbeat with another format version can not be verified. But its sender is probably
      // alive, so it does not count as silent.
      const peer = this.#peerByHash.get(senderOfOtherVersion(bytes, auth) ?? this.#selfHash);
      peer?.tracks[mediumIndex]!.noteUnreadable(nowMs);
      return this.#drop(header, peer?.node ?? null);
    }
    if (typeof header === 'string') return this.#drop(header, null);
    if (!isOurCluster(header, auth)) return this.#drop('other-cluster', null);
    if (header.sender === this.#selfHash) return this.#receiveOwnName(header, bytes, nowMs);
    const peer = this.#peerByHash.get(header.sender);
    if (peer === undefined) return this.#drop('unknown-sender', null);
    if (header.medium !== this.#mediumHashes[mediumIndex]) {
      return this.#drop('wrong-medium', peer.node);
    }
    const seat: Seat = {peer, mediumIndex, nowMs};
    if (peer.isStranger(header)) return this.#receiveStranger(seat, header, bytes);
    const track = peer.tracks[mediumIndex]!;
    if (header.incarnation === peer.incarnation) {
      const order = track.judgeSequence(header.sequence);
      if (order === 'again') return {kind: 'unchanged', node: peer.node};
      if (order === 'old') return this.#drop('replayed', peer.node);
    }
    const verified = verifyTag(bytes, header, auth);
    const frame = verified === 'ok' ? readFrame(header) : verified;
    if (typeof frame === 'string') {
      // A node whose heartbeats can not be read does not count as silent.
      track.noteUnreadable(nowMs);
      return this.#drop(frame, peer.node);
    }
    const firstOfLife = this.#commit(seat, frame);
    if (options.draining) this.#later.noteAlive(nowMs);
    else track.hear(nowMs);
    return {kind: 'accepted', node: peer.node, frame, firstOfLife, fresh: !options.draining};
  }

  /**
   * Handles the slot of `node` that was just read from `disk`: first the record with the heartbeat,
   * then the further pages.
   */
  receiveSlot(
    slot: {readonly disk: DiskId; readonly node: NodeName},
    bytes: Uint8Array,
    nowMs: number,
    options: ReceiveOptions,
  ): ReceivedSlot {
    this.#dueMs = never;
    const peer = this.#peerOf(slot.node);
    const mediumIndex = this.#indexOf(slot.disk);
    const seat: Seat = {peer, mediumIndex, nowMs};
    const track = peer.tracks[mediumIndex]!;
    if (bytes.length < recordBytes) return this.#dropSlot(seat, 'truncated');
    const record = bytes.subarray(0, recordBytes);
    const image = peer.images[mediumIndex] ?? null;
    if (image === null ? isZero(record, 0) : equals(image, record)) {
      track.noteRead(nowMs, {valid: image !== null});
      track.clearFault(nowMs);
      return {kind: 'unchanged', node: peer.node};
    }
    const header = this.#checkRecord(seat, record);
    const frame = typeof header === 'string' ? header : readFrame(header);
    if (typeof header === 'string' || typeof frame === 'string') {
      return this.#dropSlot(seat, frame as DropReason);
    }
    const firstOfLife = this.#commit(seat, frame);
    peer.keepImage(mediumIndex, record);
    // Is the record a sign of life? On the first read it may be years old, so it only counts if it
    // acknowledges a recent heartbeat of ours. On later reads, any change of the record counts.
    const fresh = !options.draining && (track.isWatched || track.isProven(nowMs));
    track.noteRead(nowMs, {valid: true});
    track.clearFault(nowMs);
    if (fresh) track.hear(nowMs);
    const pages = readPages(header, bytes, this.#options.auth);
    for (const reason of pages.dropped) this.#drops[reason] += 1;
    const frames = [frame, ...pages.frames];
    return {kind: 'accepted', node: peer.node, frames, firstOfLife, fresh};
  }

  /**
   * Call this when a heartbeat is sent. `sequence` is its number. It must be higher than the number
   * of the last heartbeat on any link or disk.
   */
  noteSent(sequence: number, nowMs: number): void {
    this.#sent.note(sequence, nowMs);
  }

  /**
   * The list of heard nodes for our own heartbeats. The next call changes the same array, so the
   * caller must encode it at once.
   */
  heardList(nowMs: number): readonly Heard[] {
    for (const peer of this.#peers) {
      // Withhold our acknowledgements while two machines may be using the peer's name. Resume them
      // once the peer has been silent for the dead time: its last heartbeat is then so old that an
      // acknowledgement gives neither machine the right to run a service.
      const isHeard = nowMs - peer.committedMs < this.#silenceMs;
      peer.echo(nowMs < peer.youngUntilMs || (isHeard && this.hasStranger(peer.node, nowMs)));
    }
    return this.#heard;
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
    return {...health, fault: `another machine, or an older daemon, uses the name ${node}`};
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

  /** True if the node has confirmed one of our heartbeats, so it was alive after our start. */
  heardProvenThisLife(node: NodeName): boolean {
    return this.#peerOf(node).heardProven;
  }

  /**
   * `incarnation`: the number of the last known daemon start on that node. 0 if there is none.
   * `count`: how many daemon starts on that node were noticed since our own start.
   */
  life(node: NodeName): {readonly incarnation: number; readonly count: number} {
    const peer = this.#peerOf(node);
    return {incarnation: peer.incarnation, count: peer.lifeCount};
  }

  /**
   * Returns a new incarnation for this daemon if the peers remember a higher one for this node.
   * Null if they do not, or if the daemon with that higher incarnation may still be running.
   */
  lifeToTake(): number | null {
    return this.#later.next(this.#own());
  }

  /**
   * Gives this daemon a new incarnation. Confirmations of heartbeats with the previous incarnation
   * do not count any more.
   */
  takeLife(incarnation: number): void {
    assert(incarnation > this.#incarnation, 'the new incarnation must be higher than the old one');
    this.#incarnation = incarnation;
  }

  #own(): OwnLife {
    return {hash: this.#selfHash, incarnation: this.#incarnation};
  }

  /** True if another machine uses our own name. Then this node must not act automatically. */
  isDuplicate(nowMs: number): boolean {
    return nowMs - this.#duplicateMs < this.#options.holdDownMsMax;
  }

  /**
   * True if a second machine, or an earlier daemon that should have ended, has recently used the
   * name `node`.
   */
  hasStranger(node: NodeName, nowMs: number): boolean {
    return nowMs - this.#peerOf(node).strangerMs < this.#options.holdDownMsMax;
  }

  /**
   * Returns how much longer the previous daemon of `node` may still be running, ms, or 0. A new
   * daemon under that name does not prove that the previous one has exited, because the two may be
   * on different machines.
   */
  youngMs(node: NodeName, nowMs: number): number {
    return Math.max(0, this.#peerOf(node).youngUntilMs - nowMs);
  }

  /**
   * Call this after a stall of this daemon. A node that was alive when the stall began only counts
   * as silent if it is not heard for another dead time.
   */
  restartTimers(stall: {readonly sinceMs: number; readonly nowMs: number}): void {
    this.#dueMs = never;
    this.#later.noteAlive(stall.nowMs);
    for (const peer of this.#peers) {
      for (const track of peer.tracks) track.restart(stall.sinceMs, stall.nowMs);
    }
  }

  /**
   * The earliest time at which a result of this class changes without an input. Null if there is
   * none.
   */
  nextDueMs(nowMs: number): number | null {
    // Only a heartbeat or a stall changes these times, and both reset the stored result.
    if (nowMs >= this.#dueMs) this.#dueMs = this.#findDueMs(nowMs);
    return this.#dueMs === Infinity ? null : this.#dueMs;
  }

  #findDueMs(nowMs: number): number {
    const memoryMs = this.#options.holdDownMsMax;
    let dueMs = sooner(nowMs, Infinity, this.#duplicateMs + memoryMs);
    for (const peer of this.#peers) {
      dueMs = sooner(nowMs, dueMs, peer.strangerMs + memoryMs);
      dueMs = sooner(nowMs, dueMs, peer.youngUntilMs);
      for (const track of peer.tracks) dueMs = Math.min(dueMs, track.nextDueMs(nowMs));
    }
    return dueMs;
  }

  /** Updates the node with a valid heartbeat. Returns true if the other daemon was restarted. */
  #commit(seat: Seat, frame: Frame): boolean {
    const {peer, mediumIndex, nowMs} = seat;
    const firstOfLife = frame.incarnation > peer.incarnation;
    if (firstOfLife) peer.beginLife(frame, nowMs);
    peer.hasLeft = frame.flags.leaving || frame.flags.keeping;
    peer.commit(mediumIndex, frame.sequence);
    peer.committedMs = nowMs;
    this.#later.hear(frame, this.#own(), nowMs);
    const echoedMs = this.#readEchoes(frame, peer);
    if (echoedMs === never) return firstOfLife;
    const track = peer.tracks[mediumIndex]!;
    track.prove(echoedMs);
    // This heartbeat acknowledges one of ours, so it comes from the peer's current daemon. If its
    // incarnation is lower than the one we have saved (`floor`), the peer must have lost its state
    // directory. Our saved value then no longer applies.
    if (frame.incarnation < peer.floor.incarnation) peer.floor = noLife;
    peer.echoSentMs = Math.max(peer.echoSentMs, echoedMs);
    peer.heardProven = true;
    if (peer.provenSequence === 0) peer.provenSequence = frame.sequence;
    return firstOfLife;
  }

  /**
   * Reads the acknowledgements in `frame`. Returns when we sent the newest acknowledged heartbeat,
   * or `never`. If `peer` is given, also records on which links our heartbeats have reached it.
   */
  #readEchoes(frame: Frame, peer: PeerTrack | null): number {
    let newestMs = never;
    for (const entry of frame.heard) {
      if (entry.peer !== this.#selfHash) continue;
      if (entry.incarnation !== this.#incarnation) continue;
      const sentMs = this.#sent.dateOf(entry.sequence);
      if (sentMs === never) continue;
      newestMs = Math.max(newestMs, sentMs);
      const mediumIndex = this.#mediumIndexByHash.get(entry.medium);
      if (mediumIndex !== undefined) peer?.tracks[mediumIndex]!.acknowledge(sentMs);
    }
    return newestMs;
  }

  /**
   * Handles a heartbeat with our own name. Our own multicast packets may come back and are ignored.
   * Any other one may come from a second machine with our name.
   */
  #receiveOwnName(header: FrameHeader, bytes: Uint8Array, nowMs: number): Received {
    const {nonce, self, auth} = this.#options;
    const incarnation = this.#incarnation;
    if (header.incarnation === incarnation && header.nonce === nonce) {
      return {kind: 'unchanged', node: self};
    }
    const verified = verifyTag(bytes, header, auth);
    const frame = verified === 'ok' ? readFrame(header) : verified;
    if (typeof frame === 'string') return this.#drop(frame, self);
    if (header.incarnation > incarnation) this.#later.noteAlive(nowMs);
    // Does a second machine use our name? If the incarnation is lower than ours, this may just be a
    // replay from our previous daemon. It then only counts if it was sent after our start.
    if (header.incarnation >= incarnation || this.#isOfOurTime(frame)) this.#duplicateMs = nowMs;
    return this.#drop('own-name', self);
  }

  /**
   * True if `frame` was certainly sent after this daemon started. That is so if it acknowledges a
   * peer's heartbeat which we know to be from after our start.
   */
  #isOfOurTime(frame: Frame): boolean {
    return frame.heard.some((entry) => {
      const peer = this.#peerByHash.get(entry.peer);
      if (peer === undefined || peer.provenSequence === 0) return false;
      return entry.incarnation === peer.incarnation && entry.sequence >= peer.provenSequence;
    });
  }

  /**
   * Drops a heartbeat that uses the peer's name but comes from an old daemon or a second machine.
   * As long as that sender is alive, the peer does not count as silent on this link.
   */
  #receiveStranger(seat: Seat, header: FrameHeader, bytes: Uint8Array): Dropped {
    const {peer, mediumIndex, nowMs} = seat;
    const track = peer.tracks[mediumIndex]!;
    const verified = verifyTag(bytes, header, this.#options.auth);
    const frame = verified === 'ok' ? readFrame(header) : verified;
    const sameLife = header.incarnation === peer.incarnation;
    if (typeof frame === 'string') {
      if (sameLife) track.noteUnreadable(nowMs);
      return this.#drop(sameLife ? frame : 'older-life', peer.node);
    }
    // The heartbeat may just be a delayed one from the peer's old daemon. That daemon is only known
    // to be alive if it acknowledges a heartbeat that we sent after the new daemon appeared.
    const echoedMs = this.#readEchoes(frame, null);
    const alive = echoedMs > peer.lifeSinceMs && nowMs - echoedMs < track.medium.deadMs;
    if (alive || sameLife) {
      peer.noteStranger(header.nonce, nowMs);
      track.noteUnreadable(nowMs);
    }
    return this.#drop('older-life', peer.node);
  }

  /**
   * Checks the first record of a slot. Its signature is verified before its numbers are compared,
   * because a record that was not written completely may contain any number.
   */
  #checkRecord(seat: Seat, record: Uint8Array): FrameHeader | DropReason {
    const {peer, mediumIndex, nowMs} = seat;
    const {auth} = this.#options;
    const disk = this.#mediumHashes[mediumIndex]!;
    const header = peekLiveness(record, {self: this.#selfHash, owner: peer.hash, disk}, auth);
    if (typeof header === 'string') return header;
    const track = peer.tracks[mediumIndex]!;
    const verified = verifyTag(record, header, auth);
    if (verified !== 'ok') {
      if (peer.garbled[mediumIndex] !== header.sequence) track.noteUnreadable(nowMs);
      peer.garbled[mediumIndex] = header.sequence;
      return verified;
    }
    if (peer.isStranger(header)) return 'older-life';
    const {floor} = peer;
    if (header.incarnation < floor.incarnation) return 'older-life';
    if (header.incarnation === floor.incarnation && header.sequence < floor.sequence) {
      return 'replayed';
    }
    if (header.incarnation > peer.incarnation) return header;
    return track.judgeSequence(header.sequence) === 'new' ? header : 'replayed';
  }

  #dropSlot(seat: Seat, reason: DropReason): Dropped {
    const {peer, mediumIndex, nowMs} = seat;
    const track = peer.tracks[mediumIndex]!;
    const goneBack = reason === 'older-life' || reason === 'replayed';
    // On the first read, the slot may still hold a record from the peer's previous daemon. That is
    // not a fault: the new daemon has not written to the disk yet.
    if (reason !== 'older-life' || peer.images[mediumIndex] !== null) {
      const untilMs = goneBack ? nowMs + track.medium.deadMs : nowMs;
      track.setFault(slotFault(peer.node, reason), untilMs);
    }
    return this.#drop(reason, peer.node);
  }

  #drop(reason: DropReason, node: NodeName | null): Dropped {
    this.#drops[reason] += 1;
    return {kind: 'dropped', reason, node};
  }

  #indexOf(medium: LinkId | DiskId): number {
    const index = this.#mediumIndex.get(medium);
    assert(index !== undefined, 'the link or disk is not configured');
    return index;
  }

  #peerOf(node: NodeName): PeerTrack {
    const peer = this.#peerByName.get(node);
    assert(peer !== undefined, 'the node is not a peer of this node');
    return peer;
  }
}

function equals(left: Uint8Array, right: Uint8Array): boolean {
  for (let index = 0; index < left.length; index += 1) {
    if (left[index] !== right[index]) return false;
  }
  return true;
}
