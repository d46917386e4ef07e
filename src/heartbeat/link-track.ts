/**
 * Tracks one peer on one link or disk. There are no timers: the state is computed from three
 * timestamps on our monotonic clock. Each is `never` at first, and expires after the dead time.
 * - `lastMs`: when the peer's last valid heartbeat arrived on this link.
 * - `provenMs` shows that what we receive on this link is current, and not a replay. The peer's
 *   heartbeats on this link acknowledge ours. This is when we sent the newest acknowledged one.
 * - `ackMs` shows that this link works from us to the peer. This is when we sent the newest
 *   heartbeat that the peer says it has received on this link.
 */

import {backoff} from '../base/common/backoff.ts';
import type {DiskId, LinkId} from '../base/common/ids.ts';
import {never} from './sent-ring.ts';

/** The properties of the link or disk. */
export interface MediumSpec {
  readonly id: LinkId | DiskId;
  readonly kind: 'link' | 'disk';
  /** After this silence the link counts as down, ms. */
  readonly deadMs: number;
  /** The interval between heartbeats, or between writes to a disk, ms. */
  readonly beatMs: number;
}

export type Direction = 'up' | 'down' | 'unknown';
export type LinkState = 'up' | 'degraded' | 'down' | 'unknown' | 'auth' | 'held-down';

/** The state of one other node on one link or disk at a given time. */
export interface LinkHealth {
  /**
   * When the last valid heartbeat came (link), or when the slot last changed (disk). Null if never.
   */
  readonly lastMs: number | null;
  readonly ageMs: number | null;
  readonly deadMs: number;
  readonly rx: Direction;
  readonly tx: Direction;
  /**
   * True if a heartbeat received on this link has acknowledged a recent heartbeat of ours. This
   * proves that the peer's heartbeats on this link are current, and not replays.
   */
  readonly proven: boolean;
  /**
   * `held-down`: the node is alive, but this link has recently failed. It must work for some time
   * before it counts as up again.
   */
  readonly state: LinkState;
  /**
   * True if at least three of the peer's heartbeats within the dead time had a bad signature or
   * could not be decoded.
   */
  readonly authFailing: boolean;
  /**
   * When the link went down, on our clock. Null if its state is `up`, `held-down` or `unknown`.
   * Used to tell a failed link from a failed peer: if a heartbeat has arrived on another link since
   * this time, only the link has failed.
   */
  readonly lostMs: number | null;
  /** What is wrong with the link or disk, as text. Null if there is no fault. */
  readonly fault: string | null;
  /**
   * For a disk: the time since a valid record was first read from the slot, or 0. A slot counts as
   * unchanged only for this long, because this node does not know what happened before.
   */
  readonly watchedMs: number;
  /** For a disk: set if the peer counts as silent before its timeout (see `giveUp`). */
  readonly isGivenUp?: true;
}

/** After a failure, this many heartbeats in a row are needed until the link counts as up. */
const beatsToRise = 3;
/**
 * A link that has failed must deliver several heartbeats in a row before it counts as up again. A
 * gap of this many heartbeat intervals restarts the count. The limit for a disk is one higher,
 * because a disk is polled, and a poll may miss a heartbeat.
 */
const gapBeatsMax = {link: 2, disk: 3} as const;
/**
 * The number of unreadable heartbeats within the dead time that keeps a peer from counting as
 * silent. A heartbeat is unreadable if it has a bad signature or can not be decoded. Such a peer is
 * still sending, so it is alive. It might just use a different cluster key.
 */
const unreadableMax = 3;
/**
 * Upper limit for a link's failure counter. Each failure doubles the hold-down time, but that time
 * reaches its own maximum long before the counter reaches this limit.
 */
const flapsMax = 32;

/**
 * Returns `instantMs` if it is in the future and earlier than `dueMs`. Otherwise returns `dueMs`.
 */
export function sooner(nowMs: number, dueMs: number, instantMs: number): number {
  return instantMs > nowMs && instantMs < dueMs ? instantMs : dueMs;
}

export class LinkTrack {
  readonly medium: MediumSpec;
  readonly #holdMsMax: number;
  /**
   * The highest sequence number of a valid heartbeat since the peer's daemon started. 0 if there is
   * none.
   */
  sequence = 0;
  #window = 0;
  /**
   * When we began to wait for the peer's heartbeats on this link. The dead time counts from this
   * time or from the last heartbeat, whichever is later. Set when this daemon starts, when the
   * peer's daemon restarts, and when the peer is heard again after a silence.
   */
  #baseMs: number;
  #lastMs = never;
  #isGivenUp = false;
  #provenMs = never;
  #ackMs = never;
  #readMs = never;
  #watchedSinceMs = never;
  /** For a disk: when `excuseLateWrite` last returned true. */
  #lateWriteMs = never;
  /** When the current incarnation of the node was first heard, on any link or disk. */
  #incarnationMs = never;
  #runStartMs = never;
  #runLastMs = never;
  #runCount = 0;
  #flapCount = 0;
  #holdMs = 0;
  readonly #unreadableMs: number[] = Array.from({length: unreadableMax}, () => never);
  #unreadableNext = 0;
  #fault: string | null = null;
  #faultUntilMs = never;

  constructor(medium: MediumSpec, options: {holdDownMsMax: number; nowMs: number}) {
    this.medium = medium;
    this.#holdMsMax = Math.max(options.holdDownMsMax, beatsToRise * medium.beatMs);
    this.#baseMs = options.nowMs;
  }

  /**
   * Classifies a heartbeat by its sequence number. `new`: higher than all before. `again`: a
   * duplicate of one of the last 32 heartbeats. `old`: anything else.
   */
  judgeSequence(sequence: number): 'new' | 'again' | 'old' {
    const behind = this.sequence - sequence;
    if (behind < 0) return 'new';
    return behind < 32 && ((this.#window >>> behind) & 1) === 1 ? 'again' : 'old';
  }

  /**
   * Stores the sequence number of a verified `new` heartbeat. A gap does not mean packet loss,
   * because the sender uses one counter for all its links and disks.
   */
  commitSequence(sequence: number): void {
    const ahead = sequence - this.sequence;
    this.#window = (ahead < 32 ? this.#window << ahead : 0) | 1;
    this.sequence = sequence;
  }

  /**
   * Resets the sequence number and the timestamps after the peer's daemon has restarted. The count
   * of this link's recent failures is kept, so a flapping link keeps its longer hold-down time.
   */
  forgetIncarnation(nowMs: number): void {
    this.sequence = 0;
    this.#window = 0;
    this.#incarnationMs = nowMs;
    this.#baseMs = nowMs;
    this.#lastMs = never;
    this.#provenMs = never;
    this.#ackMs = never;
  }

  /**
   * Records a new valid heartbeat as a sign of life. Do not call this for a heartbeat that was
   * queued during a stall of this daemon, because the peer may have died since.
   */
  hear(nowMs: number): void {
    const gapMs = nowMs - this.#runLastMs;
    const gapMsMax = gapBeatsMax[this.medium.kind] * this.medium.beatMs;
    if (this.#runLastMs === never) {
      this.#baseMs = nowMs;
      this.#startRun(nowMs);
    } else if (gapMs >= this.medium.deadMs) this.#return(nowMs);
    else if (this.#isHeld(nowMs) && gapMs >= gapMsMax) this.#startRun(nowMs);
    else this.#runCount += 1;
    this.#runLastMs = nowMs;
    this.#lastMs = nowMs;
    this.#isGivenUp = false;
  }

  /**
   * Makes the peer count as silent at once, until it is heard again. The engine does this for a
   * disk when the peer's short lease has expired, because a takeover is then already safe.
   */
  giveUp(): void {
    this.#isGivenUp = true;
  }

  get isGivenUp(): boolean {
    return this.#isGivenUp;
  }

  /**
   * Call this when a heartbeat received on this link acknowledges one of ours. `sentMs` is when we
   * sent the acknowledged heartbeat. It does not matter on which link we sent it.
   */
  prove(sentMs: number): void {
    this.#provenMs = Math.max(this.#provenMs, sentMs);
  }

  /**
   * Call this if one of our heartbeats has reached the other node over this link. `sentMs`: when we
   * sent it.
   */
  acknowledge(sentMs: number): void {
    this.#ackMs = Math.max(this.#ackMs, sentMs);
  }

  /** Records a heartbeat of the other node that could not be verified or read. */
  noteUnreadable(nowMs: number): void {
    this.#unreadableMs[this.#unreadableNext] = nowMs;
    this.#unreadableNext = (this.#unreadableNext + 1) % unreadableMax;
  }

  /**
   * For a disk: records that the peer's slot was read, and whether it held a valid record. The
   * first valid record starts `watchedMs`.
   */
  noteRead(nowMs: number, options: {valid: boolean}): void {
    this.#readMs = nowMs;
    if (options.valid && this.#watchedSinceMs === never) this.#watchedSinceMs = nowMs;
  }

  /** For a disk: starts `watchedMs` anew if the slot was not read for the dead time. */
  forgetWatchAfterGap(nowMs: number): void {
    if (!this.isWatched || nowMs - this.#readMs < this.medium.deadMs) return;
    this.#watchedSinceMs = never;
    this.#baseMs = nowMs;
  }

  /**
   * For a disk: decides whether a change of the slot is a sign of life, after the peer was proved
   * to be down at `outSinceMs`. The peer's last write may still have been on its way, so the first
   * change is not, and the result is true. A node has only one write in flight, so any further
   * change is. The late write may have renewed a lease, so `watchedMs` starts anew.
   */
  excuseLateWrite(outSinceMs: number, nowMs: number): boolean {
    if (this.#lateWriteMs >= outSinceMs) return false;
    this.#lateWriteMs = this.#watchedSinceMs = this.#baseMs = nowMs;
    return true;
  }

  /** When the last sign of life came. */
  get lastMs(): number {
    return this.#lastMs;
  }

  get isWatched(): boolean {
    return this.#watchedSinceMs !== never;
  }

  /**
   * For a disk: records that the peer's slot is faulty, and so can not be trusted. The fault lasts
   * at least until `untilMs`. After that, it ends as soon as a valid slot is read.
   */
  setFault(text: string, untilMs: number): void {
    this.#fault = text;
    this.#faultUntilMs = Math.max(this.#faultUntilMs, untilMs);
  }

  /**
   * Call this when a valid slot was read. Clears the fault, unless the minimum duration that was
   * passed to `setFault` has not passed yet.
   */
  clearFault(nowMs: number): void {
    if (nowMs >= this.#faultUntilMs) this.#fault = null;
  }

  isFresh(nowMs: number): boolean {
    return !this.#isGivenUp && nowMs - this.#lastMs < this.medium.deadMs;
  }

  /**
   * Returns the time at which the peer will have missed `beats` heartbeats in a row on this link.
   * If no new heartbeat has arrived by then, the peer's daemon has probably exited. A disk is only
   * polled, so a missed heartbeat means nothing there, and the result is `never` (minus infinity).
   */
  freshUntilMs(beats: number): number {
    return this.medium.kind === 'link' ? this.#lastMs + beats * this.medium.beatMs : never;
  }

  /** True if both nodes hear each other reliably on this link. */
  isUp(nowMs: number): boolean {
    if (this.#fault !== null || !this.isFresh(nowMs) || this.#isHeld(nowMs)) return false;
    return nowMs - this.#ackMs < this.medium.deadMs && this.isProven(nowMs);
  }

  isProven(nowMs: number): boolean {
    return nowMs - this.#provenMs < this.medium.deadMs;
  }

  /**
   * Call this after this daemon was stalled from `sinceMs` to `nowMs`. It could not receive
   * heartbeats during the stall, so that time must not count as silence. Each timestamp that had
   * not expired at `sinceMs` is set to now. So a link that was up stays up, and one that was down
   * stays down.
   */
  restart(sinceMs: number, nowMs: number): void {
    const deadMs = this.medium.deadMs;
    const revive = (dateMs: number): number => (sinceMs - dateMs < deadMs ? nowMs : dateMs);
    this.#runLastMs = revive(this.#runLastMs);
    this.#lastMs = revive(this.#lastMs);
    this.#provenMs = revive(this.#provenMs);
    this.#ackMs = revive(this.#ackMs);
    this.#readMs = revive(this.#readMs);
    this.#baseMs = revive(this.#baseMs);
  }

  /**
   * Returns the state of the peer on this link or disk. `peerFresh` says whether the peer was
   * recently heard on any link. It is needed to judge the sending direction: if a living peer does
   * not acknowledge our heartbeats on this link, they are not reaching the peer.
   */
  health(nowMs: number, peerFresh: boolean): LinkHealth {
    const heard = this.#lastMs !== never;
    const rx = this.#receiving(nowMs);
    const tx = this.#sending(nowMs, peerFresh);
    const authFailing = this.#isUnreadable(nowMs);
    const state = this.#state({nowMs, rx, tx, authFailing});
    return {
      lastMs: heard ? this.#lastMs : null,
      ageMs: heard ? Math.max(0, nowMs - this.#lastMs) : null,
      deadMs: this.medium.deadMs,
      rx,
      tx,
      proven: this.isProven(nowMs),
      state,
      authFailing,
      lostMs: this.#lostMs(state),
      fault: this.#fault,
      watchedMs: this.isWatched ? Math.max(0, nowMs - this.#watchedSinceMs) : 0,
      ...(this.#isGivenUp && {isGivenUp: true}),
    };
  }

  /**
   * The earliest time at which `health` can change without any input. Infinity if there is none.
   */
  nextDueMs(nowMs: number): number {
    const deadMs = this.medium.deadMs;
    let dueMs = Infinity;
    dueMs = sooner(nowMs, dueMs, this.#lastMs + deadMs);
    dueMs = sooner(nowMs, dueMs, this.#provenMs + deadMs);
    dueMs = sooner(nowMs, dueMs, this.#ackMs + deadMs);
    dueMs = sooner(nowMs, dueMs, this.#baseMs + deadMs);
    dueMs = sooner(nowMs, dueMs, this.#readMs + deadMs);
    dueMs = sooner(nowMs, dueMs, this.#unreadableMs[this.#unreadableNext]! + deadMs);
    if (this.#holdMs > 0) dueMs = sooner(nowMs, dueMs, this.#runStartMs + this.#holdMs);
    return dueMs;
  }

  #receiving(nowMs: number): Direction {
    if (this.#fault !== null) return 'down';
    if (this.isFresh(nowMs)) return 'up';
    const deadMs = this.medium.deadMs;
    const silentSinceMs = Math.max(this.#lastMs, this.#baseMs);
    if (this.medium.kind === 'link') return nowMs - silentSinceMs < deadMs ? 'unknown' : 'down';
    // On a disk, the peer counts as down only if our last read is recent, and the peer's slot had
    // been unchanged for the dead time at that read. If we can not read the disk, the peer's state
    // is unknown.
    const wasRead = nowMs - this.#readMs < deadMs && this.#readMs - silentSinceMs >= deadMs;
    return wasRead ? 'down' : 'unknown';
  }

  #sending(nowMs: number, peerFresh: boolean): Direction {
    const deadMs = this.medium.deadMs;
    if (nowMs - this.#ackMs < deadMs) return 'up';
    if (!peerFresh) return 'unknown';
    return nowMs - this.#baseMs < deadMs ? 'unknown' : 'down';
  }

  #state(seen: {nowMs: number; rx: Direction; tx: Direction; authFailing: boolean}): LinkState {
    const {nowMs, rx, tx, authFailing} = seen;
    if (this.isUp(nowMs)) return 'up';
    if (this.#fault !== null) return 'down';
    if (!this.isFresh(nowMs)) return authFailing ? 'auth' : rx;
    if (this.#isHeld(nowMs)) return 'held-down';
    if (tx === 'down' || nowMs - this.#baseMs >= this.medium.deadMs) return 'degraded';
    return 'unknown';
  }

  #isHeld(nowMs: number): boolean {
    if (this.#holdMs === 0) return false;
    return this.#runCount < beatsToRise || nowMs - this.#runStartMs < this.#holdMs;
  }

  #isUnreadable(nowMs: number): boolean {
    return nowMs - this.#unreadableMs[this.#unreadableNext]! < this.medium.deadMs;
  }

  #startRun(nowMs: number): void {
    this.#runStartMs = nowMs;
    this.#runCount = 1;
  }

  /**
   * Returns when the link went down (`LinkHealth.lostMs`). This time tells a failed link from a
   * crashed peer: if a heartbeat has arrived on another link since then, only the link has failed.
   *
   * A crash of the peer never causes a faulty disk slot or bad signatures. For these faults the
   * result is `never` (minus infinity), so that any heartbeat on another link is enough to blame
   * this link.
   */
  #lostMs(state: LinkState): number | null {
    const {deadMs} = this.medium;
    switch (state) {
      case 'up':
      case 'held-down':
      case 'unknown':
        return null;
      case 'auth':
        return never;
      case 'down':
        return this.#fault === null ? Math.max(this.#lastMs, this.#baseMs) + deadMs : never;
      case 'degraded':
        return Math.max(Math.min(this.#ackMs, this.#provenMs), this.#baseMs) + deadMs;
    }
  }

  /**
   * Handles the first heartbeat after the link was silent for a dead time or more. The link must
   * now work for the hold-down time before it counts as up. Each outage doubles that time, and long
   * stable periods reduce it again. A silence caused by a restart of the peer's daemon does not
   * count as an outage.
   */
  #return(nowMs: number): void {
    const isRestart =
      nowMs - this.#incarnationMs < this.medium.deadMs && this.#runLastMs < this.#incarnationMs;
    const calmMs = this.#runLastMs - this.#runStartMs;
    const forgiven = Math.floor(calmMs / this.#holdMsMax);
    const flaps = Math.max(0, this.#flapCount - forgiven) + (isRestart ? 0 : 1);
    this.#flapCount = Math.min(flapsMax, flaps);
    const holdMs = backoff(beatsToRise * this.medium.beatMs, this.#flapCount - 1, this.#holdMsMax);
    this.#holdMs = this.#flapCount === 0 ? 0 : holdMs;
    this.#baseMs = nowMs;
    this.#startRun(nowMs);
  }
}
