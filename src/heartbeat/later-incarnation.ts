/**
 * Detects that this daemon's incarnation (the number of a daemon start) is too low. This happens if
 * the node has lost its state directory and its clock is behind. The other nodes then report a
 * higher incarnation for this node. If the daemon with the higher incarnation has ended, this
 * daemon takes the next number above that incarnation. If that other daemon is still running, then
 * a second machine is using this node's name.
 */

import type {Frame} from './types.ts';

export interface OwnIncarnation {
  /** The hash of our name. */
  readonly hash: number;
  readonly incarnation: number;
}

export class LaterIncarnation {
  /**
   * Other nodes can report a second daemon with our node name and a higher incarnation than ours.
   * If no node has heard that daemon for this many ms, we assume that it has exited.
   */
  readonly #silenceMs: number;
  /**
   * Has an entry for each node that reports a daemon with our node name and a higher incarnation
   * than ours. The value is the sequence number of the last heartbeat that the node received from
   * that daemon.
   */
  readonly #heard = new Map<number, number>();
  #incarnation = 0;
  /** When the daemon with the higher incarnation last gave a sign of life. */
  #aliveMs = 0;
  /** When another node last reported the daemon with the higher incarnation. */
  #namedMs = 0;

  constructor(silenceMs: number) {
    this.#silenceMs = silenceMs;
  }

  /**
   * Checks whether a valid heartbeat of another node reports a higher incarnation for this node.
   */
  hear({sender, heard}: Frame, own: OwnIncarnation, nowMs: number): void {
    let incarnation = own.incarnation;
    let sequence = 0;
    for (const entry of heard) {
      if (entry.peer !== own.hash || entry.incarnation < incarnation) continue;
      sequence = entry.incarnation > incarnation ? 0 : sequence;
      incarnation = entry.incarnation;
      sequence = Math.max(sequence, entry.sequence);
    }
    if (incarnation === own.incarnation || incarnation < this.#incarnation) return;
    if (incarnation > this.#incarnation) this.#heard.clear();
    this.#incarnation = incarnation;
    this.#namedMs = nowMs;
    // Another daemon with our node name and a higher incarnation might still be running. It counts
    // as alive if the peer has received a new heartbeat from it, that is, if `sequence` has changed
    // since the peer's last report. A `sequence` of 0 always counts as a sign of life, because a
    // peer reports 0 instead of the real number as long as it suspects that two machines use our
    // name.
    if (sequence !== 0 && this.#heard.get(sender) === sequence) return;
    this.#heard.set(sender, sequence);
    this.#aliveMs = nowMs;
  }

  /**
   * Records a sign of life of the daemon with the higher incarnation, which postpones the time at
   * which it counts as exited. Call this when one of its heartbeats arrives. Also call this after
   * our own daemon was stalled, because we may have missed such a heartbeat.
   */
  noteAlive(nowMs: number): void {
    this.#aliveMs = nowMs;
  }

  /**
   * Returns a new incarnation for this daemon if its own is too low. That is the case if other
   * nodes report a higher incarnation for our node name. The result is the reported number plus
   * one. Returns null if no higher number was reported, or if the daemon with that number might
   * still be running.
   */
  next({incarnation}: OwnIncarnation): number | null {
    if (this.#incarnation <= incarnation) return null;
    return this.#namedMs - this.#aliveMs < this.#silenceMs ? null : this.#incarnation + 1;
  }
}
