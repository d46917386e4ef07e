/** The state of one other node over all links and disks. */

import {hashName} from '../kernel/hash.ts';
import type {NodeName} from '../kernel/ids.ts';
import {recordBytes} from './layout.ts';
import {LinkTrack} from './link-track.ts';
import type {MediumSpec} from './link-track.ts';
import {never} from './sent-ring.ts';
import type {Heard} from './types.ts';

/**
 * One acknowledgement in our outgoing heartbeats. The object is updated in place for each
 * heartbeat.
 */
interface OwnHeard extends Heard {
  incarnation: number;
  sequence: number;
}

/**
 * The number of a daemon start (`incarnation`), and the number of a heartbeat from this daemon
 * (`sequence`).
 */
export interface KnownLife {
  readonly incarnation: number;
  readonly sequence: number;
}

/**
 * When a peer seems to have restarted, its previous daemon may still run on another machine. That
 * daemon counts as ended once it has been silent for this many beats.
 */
const beatsToFallSilent = 2;

export const noLife: KnownLife = {incarnation: 0, sequence: 0};

export class PeerTrack {
  readonly node: NodeName;
  readonly hash: number;
  /** One for each link or disk, in the order of `media`. */
  readonly tracks: readonly LinkTrack[];
  readonly heard: readonly OwnHeard[];
  /**
   * For a disk: a copy of the last valid record from the beginning of the slot. A comparison with
   * it quickly shows whether the slot has changed.
   */
  readonly images: (Uint8Array | null)[];
  /**
   * For each disk: the sequence number of the last record with a bad signature. It keeps repeated
   * reads of that record from being counted as further errors.
   */
  readonly garbled: number[];
  /**
   * Identifies the peer's latest heartbeat that we have saved in the state directory. An older
   * record on a shared disk is outdated and proves nothing.
   */
  floor: KnownLife;
  /**
   * The incarnation of the other daemon: the number of its last known start. 0 if there is none
   * yet. It only grows.
   */
  incarnation = 0;
  nonce = 0;
  /** When the other daemon was first heard after its last start. */
  lifeSinceMs = never;
  /**
   * Until this time, we do not confirm heartbeats of the restarted daemon on the node, because the
   * previous one may still run.
   */
  youngUntilMs = never;
  /** When the last valid heartbeat of the other daemon came, on any link or disk. */
  committedMs = never;
  /** True if the last heartbeat of the other daemon announced a shutdown or maintenance. */
  hasLeft = false;
  /** How many starts of the other daemon were heard since our own start. */
  lifeCount = 0;
  /**
   * When we sent the newest heartbeat that the node has confirmed. It is kept when the other daemon
   * restarts.
   */
  echoSentMs = never;
  /** True if the node has confirmed one of our heartbeats since our start. */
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

  constructor(
    node: NodeName,
    media: readonly MediumSpec[],
    options: {
      holdDownMsMax: number;
      nowMs: number;
      known?: ReadonlyMap<NodeName, KnownLife>;
    },
  ) {
    this.node = node;
    this.hash = hashName(node);
    this.floor = options.known?.get(node) ?? noLife;
    this.tracks = media.map((medium) => new LinkTrack(medium, options));
    this.heard = media.map((medium) => ({
      peer: this.hash,
      medium: hashName(medium.id),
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
  beginLife(life: {incarnation: number; nonce: number}, nowMs: number): void {
    const restMs = this.tracks.map((track) => track.freshUntilMs(beatsToFallSilent) - nowMs);
    // If the previous daemon has announced its end, it sends nothing more. So it can not run at the
    // same time as the new one.
    this.youngUntilMs = this.hasLeft ? never : nowMs + Math.max(0, ...restMs);
    // If the nonce matches, the suspected second machine was this same daemon before it raised its
    // incarnation. So the suspicion is dropped.
    if (life.nonce === this.#strangerNonce) this.strangerMs = never;
    this.incarnation = life.incarnation;
    this.nonce = life.nonce;
    this.lifeSinceMs = nowMs;
    this.lifeCount += 1;
    this.provenSequence = 0;
    for (const track of this.tracks) track.forgetLife(nowMs);
    for (const entry of this.heard) {
      entry.incarnation = life.incarnation;
      entry.sequence = 0;
    }
  }

  /**
   * True if the heartbeat comes from an earlier daemon of the node, or from a second machine with
   * the same name.
   */
  isStranger(life: {readonly incarnation: number; readonly nonce: number}): boolean {
    if (life.incarnation < this.incarnation) return true;
    return life.incarnation === this.incarnation && life.nonce !== this.nonce;
  }

  /** Records that another machine, or an earlier daemon, uses the name of the node. */
  noteStranger(nonce: number, nowMs: number): void {
    const isSame = this.strangerMs === never || this.#strangerNonce === nonce;
    this.#strangerNonce = isSame ? nonce : null;
    this.strangerMs = nowMs;
  }

  /** Stores the number of a valid heartbeat. */
  commit(mediumIndex: number, sequence: number): void {
    this.tracks[mediumIndex]!.commitSequence(sequence);
  }

  /**
   * Updates the list of heartbeats that our next heartbeat confirms. `isDoubtful`: two machines may
   * use the name of the node, so none of its heartbeats is confirmed.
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
