/**
 * Detects that this daemon's incarnation (the number of a daemon start) is too low. This happens if
 * the node has lost its state directory and its clock is behind.
 * The other nodes then report a higher incarnation for this node. If the daemon with that
 * incarnation has ended, this daemon takes the next number above it. If it still runs, another
 * machine uses this node's name.
 */

import type {Frame} from './types.ts';

export interface OwnLife {
  /** The hash of our name. */
  readonly hash: number;
  readonly incarnation: number;
}

export class LaterLife {
  /**
   * The daemon with the higher incarnation is assumed to have exited if no node has heard it for
   * this many ms.
   */
  readonly #silenceMs: number;
  /**
   * Other nodes report a daemon with our node name and a higher incarnation than ours. For each of
   * these nodes: the sequence number of the last heartbeat that it received from that daemon.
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
  hear({sender, heard}: Frame, own: OwnLife, nowMs: number): void {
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
    // Decide whether this report is a sign of life of the daemon with the higher incarnation.
    // `sequence` is the number of the last heartbeat that the peer has received from that daemon.
    // If it is unchanged, the peer has heard nothing new. But a peer reports 0 instead of the real
    // number while it suspects that two machines use our name, so 0 always counts as a sign of
    // life.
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
   * Returns the incarnation that this daemon must take: one more than the higher incarnation that
   * other nodes report. Null if they report none, or if the daemon with that higher incarnation may
   * still run.
   */
  next({incarnation}: OwnLife): number | null {
    if (this.#incarnation <= incarnation) return null;
    return this.#namedMs - this.#aliveMs < this.#silenceMs ? null : this.#incarnation + 1;
  }
}
