/** The state of one other node over all links and disks. */

import {hashName} from '../base/common/hash.ts';
import type {NodeName} from '../base/common/ids.ts';
import {recordBytes} from './layout.ts';
import {LinkTrack, type MediumSpec} from './link-track.ts';
import {never} from './sent-ring.ts';
import type {Heard} from './types.ts';
import {mediumHash} from './medium-hash.ts';

/**
 * One acknowledgement in our outgoing heartbeats. The object is updated in place for each
 * heartbeat.
 */
interface OwnHeard extends Heard {
  incarnation: number;
  sequence: number;
}

/** Identifies one heartbeat of a peer, by the sender's incarnation and the sequence number. */
export interface KnownIncarnation {
  readonly incarnation: number;
  readonly sequence: number;
}

/**
 * When a new daemon appears under a peer's name, the previous daemon may still be running on
 * another machine. It is assumed to have exited once it has missed this many heartbeats.
 */
const beatsToFallSilent = 2;

export const noIncarnation: KnownIncarnation = {incarnation: 0, sequence: 0};

export class PeerTrack {
  readonly node: NodeName;
  readonly hash: number;
  /** One for each link or disk, in the order of `media`. */
  readonly tracks: readonly LinkTrack[];
  readonly heard: readonly OwnHeard[];
  /**
   * For each disk: a copy of the first record of the peer's slot, as last read and found valid.
   * Comparing a new read with this copy is a fast way to see whether the slot has changed.
   */
  readonly images: (Uint8Array | null)[];
  /**
   * For each disk: the sequence number of the last record that had a bad signature. A record stays
   * on the disk and is read at every poll. Remembering its number keeps it from being counted as a
   * new error each time.
   */
  readonly garbled: number[];
  /**
   * The oldest heartbeat that we accept from the peer's slot on a shared disk. It is the last
   * heartbeat of this peer that we had saved in our state directory. Anything older is rejected as
   * outdated.
   */
  floor: KnownIncarnation;
  /**
   * The last known incarnation of the peer's daemon, or 0 if none is known yet. It never decreases.
   */
  incarnation = 0;
  nonce = 0;
  /** When the other daemon was first heard after its last start. */
  daemonSinceMs = never;
  /**
   * After the peer's daemon has restarted, we do not acknowledge its heartbeats until this time,
   * because the previous daemon may still be running.
   */
  youngUntilMs = never;
  /** When the last valid heartbeat of the other daemon came, on any link or disk. */
  committedMs = never;
  /** True if the last heartbeat of the other daemon announced a shutdown or maintenance. */
  hasLeft = false;
  /** How many starts of the other daemon were heard since our own start. */
  incarnationCount = 0;
  /**
   * When we sent the newest of our heartbeats that the peer has acknowledged. The value is kept
   * when the peer's daemon restarts.
   */
  echoSentMs = never;
  /** True if the peer has acknowledged one of our heartbeats since this daemon started. */
  heardProven = false;
  /**
   * The sequence number of the peer's first heartbeat that acknowledged one of ours, or 0. That
   * heartbeat and all later ones were certainly sent after this daemon started.
   */
  provenSequence = 0;
  /**
   * When a "stranger" last used the peer's name. A stranger is a second machine with that name, or
   * an old daemon that should have exited.
   */
  strangerMs = never;
  /** The nonce in the stranger's heartbeats. Null if there were several strangers. */
  #strangerNonce: number | null = 0;
  /** The last heartbeat that the previous daemon had sent when the present one appeared. */
  #former: KnownIncarnation = noIncarnation;

  constructor(
    node: NodeName,
    media: readonly MediumSpec[],
    options: {
      holdDownMsMax: number;
      nowMs: number;
      known?: ReadonlyMap<NodeName, KnownIncarnation>;
    },
  ) {
    this.node = node;
    this.hash = hashName(node);
    this.floor = options.known?.get(node) ?? noIncarnation;
    this.tracks = media.map((medium) => new LinkTrack(medium, options));
    this.heard = media.map((medium) => ({
      peer: this.hash,
      medium: mediumHash(medium.id),
      incarnation: 0,
      sequence: 0,
    }));
    this.images = media.map(() => null);
    this.garbled = media.map(() => 0);
  }

  /**
   * Handles the first valid heartbeat after a restart of the other daemon. Data about the previous
   * daemon becomes invalid.
   */
  beginIncarnation(sender: {incarnation: number; nonce: number}, nowMs: number): void {
    const restMs = this.tracks.map((track) => track.freshUntilMs(beatsToFallSilent) - nowMs);
    restMs.push(this.#diskOnlyMs(nowMs));
    // Decide when to begin acknowledging the new daemon. If the previous daemon has announced its
    // exit, begin at once. Otherwise it may still run on another machine, so wait until it has
    // missed `beatsToFallSilent` heartbeats on every link.
    this.youngUntilMs = this.hasLeft ? never : nowMs + Math.max(0, ...restMs);
    // Drop a false suspicion that a second machine (a "stranger") uses the name of the node. A
    // daemon chooses a random nonce at its start, and keeps that nonce even if it later raises its
    // incarnation number. So if the nonces are equal, the stranger's heartbeats came from this same
    // daemon, under its old number.
    if (sender.nonce === this.#strangerNonce) this.strangerMs = never;
    const sequence = Math.max(0, ...this.tracks.map((track) => track.sequence));
    this.#former = {incarnation: this.incarnation, sequence};
    this.incarnation = sender.incarnation;
    this.nonce = sender.nonce;
    this.daemonSinceMs = nowMs;
    this.incarnationCount += 1;
    this.provenSequence = 0;
    for (const track of this.tracks) track.forgetIncarnation(nowMs);
    for (const entry of this.heard) {
      entry.incarnation = sender.incarnation;
      entry.sequence = 0;
    }
  }

  /**
   * If the peer is only heard on a disk, returns the dead time of that disk: it takes that long to
   * see whether its daemon still writes there. Otherwise 0.
   */
  #diskOnlyMs(nowMs: number): number {
    const fresh = this.tracks.filter((track) => track.isFresh(nowMs));
    const disks = fresh.filter(({medium}) => medium.kind === 'disk');
    const outlived = disks.filter(({lastMs}) =>
      this.tracks.every((link) => link.medium.kind === 'disk' || !link.isFresh(lastMs)),
    );
    return Math.max(0, ...outlived.map(({medium}) => medium.deadMs));
  }

  /**
   * True if the heartbeat comes from an earlier daemon of the node, or from a second machine with
   * the same name.
   */
  isStranger(sender: {readonly incarnation: number; readonly nonce: number}): boolean {
    if (sender.incarnation < this.incarnation) return true;
    return sender.incarnation === this.incarnation && sender.nonce !== this.nonce;
  }

  /**
   * Call this with a valid heartbeat of an earlier daemon. If it is a new one, that daemon has not
   * fallen silent yet: wait until its next heartbeat can show whether it still runs.
   */
  noteEarlier({incarnation, sequence}: KnownIncarnation, beatMs: number, nowMs: number): void {
    const isNew = incarnation === this.#former.incarnation && sequence > this.#former.sequence;
    if (!isNew || nowMs >= this.youngUntilMs) return;
    this.youngUntilMs = Math.max(
      this.youngUntilMs,
      this.daemonSinceMs + beatsToFallSilent * beatMs,
    );
  }

  /** Records that another machine, or an earlier daemon, uses the name of the node. */
  noteStranger(nonce: number, nowMs: number): void {
    const isSame = this.strangerMs === never || this.#strangerNonce === nonce;
    this.#strangerNonce = isSame ? nonce : null;
    this.strangerMs = nowMs;
  }

  /** Stores the sequence number of a valid heartbeat. */
  commit(mediumIndex: number, sequence: number): void {
    this.tracks[mediumIndex]!.commitSequence(sequence);
  }

  /**
   * Updates the acknowledgements for this peer that go into our next heartbeat. The caller sets
   * `isDoubtful` if two machines may be using the peer's name. Nothing is then acknowledged,
   * because both machines could take an acknowledgement as a promise that we will not take over.
   */
  echo(isDoubtful: boolean): void {
    for (let index = 0; index < this.heard.length; index += 1) {
      this.heard[index]!.sequence = isDoubtful ? 0 : this.tracks[index]!.sequence;
    }
  }

  keepImage(mediumIndex: number, record: Uint8Array): void {
    const image = (this.images[mediumIndex] ??= new Uint8Array(recordBytes));
    image.set(record);
  }

  /** True if the node was heard on any link or disk within the dead time. */
  isFresh(nowMs: number): boolean {
    return this.tracks.some((track) => track.isFresh(nowMs));
  }
}
