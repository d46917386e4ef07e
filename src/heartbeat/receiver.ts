/**
 * Checks each heartbeat that comes from a link or a shared disk, and records what the heartbeat
 * proves in the sender's `PeerTrack`. Every heartbeat must pass the same checks. A heartbeat that
 * fails a check is counted, and never proves that its sender is alive.
 *
 * A heartbeat only proves that its sender is alive if it acknowledges a recent heartbeat of ours.
 * So replays, links that work in one direction only, and delayed packets prove nothing.
 */

import {isZero, sameBytes} from '../base/common/bytes.ts';
import {assert} from '../base/common/assert.ts';
import type {NodeName} from '../base/common/ids.ts';
import {isOurCluster, peekHeader} from './decode-frame.ts';
import {senderOfOtherVersion, verifyTag} from './decode-frame.ts';
import type {FrameHeader} from './decode-frame.ts';
import {readFrame} from './read-frame.ts';
import type {LaterIncarnation, OwnIncarnation} from './later-incarnation.ts';
import {recordBytes} from './layout.ts';
import {noIncarnation, type PeerTrack} from './peer-track.ts';
import {peekLiveness, readPages} from './read-slot.ts';
import type {Dropped, ReceiveOptions, Received, ReceivedSlot} from './received.ts';
import {never, type SentRing} from './sent-ring.ts';
import {slotFault} from './slot.ts';
import {dropReasons, type Authenticator, type DropReason, type Frame, type Heard} from './types.ts';

/** The state of this node against which heartbeats are checked. */
export interface OwnTrack extends OwnIncarnation {
  readonly node: NodeName;
  readonly nonce: number;
  readonly sent: SentRing;
  readonly later: LaterIncarnation;
  incarnation: number;
  /** When another machine last used our name. */
  duplicateMs: number;
  /** The last heartbeat of that machine. We acknowledge it, so that it learns of us. */
  twin: Heard | null;
}

interface ReceiverOptions {
  readonly own: OwnTrack;
  readonly peers: readonly PeerTrack[];
  /**
   * The name hash of each link and disk. The order is the same as in `PeerTrack.tracks`, so one
   * index works for both.
   */
  readonly mediumHashes: readonly number[];
  readonly auth: Authenticator;
}

/** Another node and one of its links or disks. */
interface Seat {
  readonly peer: PeerTrack;
  readonly mediumIndex: number;
  readonly nowMs: number;
}

export class Receiver {
  /** How many heartbeats were ignored since the start, by reason. */
  readonly drops: Readonly<Record<DropReason, number>>;
  readonly #drops: Record<DropReason, number>;
  readonly #own: OwnTrack;
  readonly #auth: Authenticator;
  readonly #peerByHash = new Map<number, PeerTrack>();
  readonly #mediumIndexByHash = new Map<number, number>();
  readonly #mediumHashes: readonly number[];

  constructor({own, peers, mediumHashes, auth}: ReceiverOptions) {
    this.#drops = Object.fromEntries(dropReasons.map((reason) => [reason, 0])) as Record<
      DropReason,
      number
    >;
    this.drops = this.#drops;
    this.#own = own;
    this.#auth = auth;
    this.#mediumHashes = mediumHashes;
    for (const peer of peers) this.#peerByHash.set(peer.hash, peer);
    mediumHashes.forEach((hash, index) => this.#mediumIndexByHash.set(hash, index));
    assert(
      this.#peerByHash.size === peers.length &&
        !this.#peerByHash.has(own.hash) &&
        this.#mediumIndexByHash.size === mediumHashes.length,
      'the names of two nodes or links have the same hash: rename one of them',
    );
  }

  /** Handles a packet from a link. */
  receive(
    mediumIndex: number,
    bytes: Uint8Array,
    nowMs: number,
    options: ReceiveOptions,
  ): Received {
    const header = peekHeader(bytes);
    const auth = this.#auth;
    if (header === 'bad-version') {
      // A heartbeat with another format version can not be verified, so it is dropped. Its sender
      // is probably alive, though. Find the sender and note the heartbeat as unreadable, so that
      // the sender does not count as silent.
      const peer = this.#peerByHash.get(senderOfOtherVersion(bytes, auth) ?? this.#own.hash);
      peer?.tracks[mediumIndex]!.noteUnreadable(nowMs);
      return this.#drop(header, peer?.node ?? null);
    }
    if (typeof header === 'string') return this.#drop(header, null);
    if (!isOurCluster(header, auth)) return this.#drop('other-cluster', null);
    if (header.sender === this.#own.hash) return this.#receiveOwnName(header, bytes, nowMs);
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
    const isFirstFrame = this.#commit(seat, frame);
    if (options.draining) this.#own.later.noteAlive(nowMs);
    else track.hear(nowMs);
    return {kind: 'accepted', node: peer.node, frame, isFirstFrame, fresh: !options.draining};
  }

  /**
   * Handles a peer's slot that was just read from a shared disk. Decodes the first record, which
   * holds the heartbeat, and then the records with further service states (the "pages").
   */
  receiveSlot(seat: Seat, bytes: Uint8Array, options: ReceiveOptions): ReceivedSlot {
    const {peer, mediumIndex, nowMs} = seat;
    const track = peer.tracks[mediumIndex]!;
    if (bytes.length < recordBytes) return this.#dropSlot(seat, 'truncated');
    const record = bytes.subarray(0, recordBytes);
    const image = peer.images[mediumIndex] ?? null;
    if (image === null ? isZero(record) : sameBytes(image, record)) {
      track.noteRead(nowMs, {valid: image !== null});
      track.clearFault(nowMs);
      return {kind: 'unchanged', node: peer.node};
    }
    const header = this.#checkRecord(seat, record);
    const frame = typeof header === 'string' ? header : readFrame(header);
    if (typeof header === 'string' || typeof frame === 'string') {
      return this.#dropSlot(seat, frame as DropReason);
    }
    const isFirstFrame = this.#commit(seat, frame);
    peer.keepImage(mediumIndex, record);
    // Is the record a sign of life? On the first read, or the first after a failure of the disk, it
    // may be years old. It then only counts if it acknowledges a recent heartbeat of ours, and its
    // silence is measured from now. On later reads, any change of the record counts.
    track.forgetWatchAfterGap(nowMs);
    const isLate = !isFirstFrame && this.#mayBeLate(seat, frame, options);
    const fresh = !options.draining && !isLate && (track.isWatched || track.isProven(nowMs));
    track.noteRead(nowMs, {valid: true});
    track.clearFault(nowMs);
    if (fresh) track.hear(nowMs);
    const pages = readPages(header, bytes, this.#auth);
    for (const reason of pages.dropped) this.#drops[reason] += 1;
    const frames = [frame, ...pages.frames];
    return {kind: 'accepted', node: peer.node, frames, isFirstFrame, fresh};
  }

  /**
   * True if a changed slot may be the delayed last write of a node that is out. Such a slot is no
   * sign of life, unless it acknowledges a heartbeat that was sent after the node was out.
   */
  #mayBeLate({peer, mediumIndex, nowMs}: Seat, frame: Frame, options: ReceiveOptions): boolean {
    const {outSinceMs} = options;
    if (outSinceMs === undefined || this.#readEchoes(frame, null) > outSinceMs) return false;
    return peer.tracks[mediumIndex]!.excuseLateWrite(outSinceMs, nowMs);
  }

  /**
   * Records a valid heartbeat in the peer's state. Returns true if the peer's daemon was restarted.
   */
  #commit(seat: Seat, frame: Frame): boolean {
    const {peer, mediumIndex, nowMs} = seat;
    const isFirstFrame = frame.incarnation > peer.incarnation;
    if (isFirstFrame) peer.beginIncarnation(frame, nowMs);
    peer.hasLeft = frame.flags.leaving || frame.flags.keeping;
    peer.commit(mediumIndex, frame.sequence);
    peer.committedMs = nowMs;
    this.#own.later.hear(frame, this.#own, nowMs);
    const echoedMs = this.#readEchoes(frame, peer);
    if (echoedMs === never) return isFirstFrame;
    const track = peer.tracks[mediumIndex]!;
    track.prove(echoedMs);
    // This heartbeat acknowledges one of ours, so it is no replay: it comes from the peer's current
    // daemon. `floor` holds the peer's incarnation as we saved it earlier. If the current
    // incarnation is lower, the peer must have lost its state directory. Discard `floor` then, or
    // the peer's records on the shared disk would be rejected as outdated.
    if (frame.incarnation < peer.floor.incarnation) peer.floor = noIncarnation;
    peer.echoSentMs = Math.max(peer.echoSentMs, echoedMs);
    peer.heardProven = true;
    if (peer.provenSequence === 0) peer.provenSequence = frame.sequence;
    return isFirstFrame;
  }

  /**
   * Reads the acknowledgements in `frame`. Returns when we sent the newest acknowledged heartbeat,
   * or `never`. If `peer` is given, also records on which links our heartbeats have reached it.
   */
  #readEchoes(frame: Frame, peer: PeerTrack | null): number {
    let newestMs = never;
    for (const entry of frame.heard) {
      if (entry.peer !== this.#own.hash) continue;
      if (entry.incarnation !== this.#own.incarnation) continue;
      const sentMs = this.#own.sent.dateOf(entry.sequence);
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
    const {node: self, nonce, incarnation} = this.#own;
    if (header.incarnation === incarnation && header.nonce === nonce) {
      return {kind: 'unchanged', node: self};
    }
    const verified = verifyTag(bytes, header, this.#auth);
    const frame = verified === 'ok' ? readFrame(header) : verified;
    if (typeof frame === 'string') return this.#drop(frame, self);
    if (header.incarnation > incarnation) {
      const {sender: peer, medium, sequence} = header;
      this.#own.twin = {peer, medium, incarnation: header.incarnation, sequence};
      this.#own.later.noteAlive(nowMs);
    }
    // Decide whether a second machine uses our name. A heartbeat with our incarnation or a higher
    // one shows that it does. A heartbeat with a lower incarnation may just be a replay from our
    // previous daemon, so it only counts if it was provably sent after this daemon started.
    if (header.incarnation >= incarnation || this.#isOfOurTime(frame)) {
      this.#own.duplicateMs = nowMs;
    }
    return this.#drop('own-name', self);
  }

  /**
   * True if `frame` was certainly sent after this daemon started. That is so if it acknowledges one
   * of our heartbeats. The other proof is indirect. A peer's heartbeats with a sequence number of
   * `provenSequence` or higher are known to have been sent after our start. If `frame` acknowledges
   * such a heartbeat, `frame` was sent even later.
   */
  #isOfOurTime(frame: Frame): boolean {
    if (this.#readEchoes(frame, null) !== never) return true;
    return frame.heard.some((entry) => {
      const peer = this.#peerByHash.get(entry.peer);
      if (peer === undefined || peer.provenSequence === 0) return false;
      return entry.incarnation === peer.incarnation && entry.sequence >= peer.provenSequence;
    });
  }

  /**
   * Drops a heartbeat that uses the peer's name but comes from an old daemon or a second machine.
   * If that sender seems to be alive, the peer must not count as silent on this link. The heartbeat
   * is then recorded as unreadable, because a link with several unreadable heartbeats does not
   * count as silent.
   */
  #receiveStranger(seat: Seat, header: FrameHeader, bytes: Uint8Array): Dropped {
    const {peer, mediumIndex, nowMs} = seat;
    const track = peer.tracks[mediumIndex]!;
    const verified = verifyTag(bytes, header, this.#auth);
    const frame = verified === 'ok' ? readFrame(header) : verified;
    const sameIncarnation = header.incarnation === peer.incarnation;
    if (typeof frame === 'string') {
      if (sameIncarnation) track.noteUnreadable(nowMs);
      return this.#drop(sameIncarnation ? frame : 'older-life', peer.node);
    }
    // The sender may in turn discard our heartbeats, because it has heard a clone of this node. Its
    // acknowledgements are then the only hint that our incarnation is too low.
    this.#own.later.hear(frame, this.#own, nowMs);
    peer.noteEarlier(frame, track.medium.beatMs, nowMs);
    if (sameIncarnation || this.#isStillRunning(seat, frame)) {
      peer.noteStranger(header.nonce, nowMs);
      track.noteUnreadable(nowMs);
    }
    return this.#drop('older-life', peer.node);
  }

  /**
   * True if the sender of this heartbeat runs beside the peer's current daemon. The heartbeat could
   * be a late one from a daemon that has since ended. So it must acknowledge a recent heartbeat of
   * ours, which we sent after the peer's current daemon appeared.
   */
  #isStillRunning({peer, mediumIndex, nowMs}: Seat, frame: Frame): boolean {
    const echoedMs = this.#readEchoes(frame, null);
    return (
      echoedMs > peer.daemonSinceMs && nowMs - echoedMs < peer.tracks[mediumIndex]!.medium.deadMs
    );
  }

  /**
   * Checks the first record of a slot. The signature is verified before the incarnation and the
   * sequence number are compared with those of earlier reads, because a partly written record may
   * contain any values.
   */
  #checkRecord(seat: Seat, record: Uint8Array): FrameHeader | DropReason {
    const {peer, mediumIndex, nowMs} = seat;
    const auth = this.#auth;
    const disk = this.#mediumHashes[mediumIndex]!;
    const header = peekLiveness(record, {self: this.#own.hash, owner: peer.hash, disk}, auth);
    if (typeof header === 'string') return header;
    const track = peer.tracks[mediumIndex]!;
    const verified = verifyTag(record, header, auth);
    if (verified !== 'ok') {
      if (peer.garbled[mediumIndex] !== header.sequence) track.noteUnreadable(nowMs);
      peer.garbled[mediumIndex] = header.sequence;
      return verified;
    }
    if (peer.isStranger(header)) {
      const frame = readFrame(header);
      const isTwin = typeof frame !== 'string' && this.#isStillRunning(seat, frame);
      if (isTwin) peer.noteStranger(header.nonce, nowMs);
      return 'older-life';
    }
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
}
