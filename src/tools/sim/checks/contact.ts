/**
 * Tracks which nodes have a good connection. A connection is good while every heartbeat arrives
 * promptly over a network link.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import type {Heard, Observer} from '../observer.ts';
import type {World} from '../world.ts';
import {PairMap} from './pair-map.ts';

/** A connection counts as good only if its heartbeats arrive within this many ms. */
const freshMs = 100;

export class Contact implements Observer {
  readonly #world: World;
  /**
   * For each pair of nodes: when the current unbroken series of heartbeats began, and when the
   * latest heartbeat arrived.
   */
  readonly #well = new PairMap(() => ({sinceMs: -Infinity, lastMs: -Infinity}));
  readonly #gapMs: number;

  constructor(world: World) {
    this.#world = world;
    this.#gapMs = 1.5 * world.config.timing.beatMs;
  }

  onHeard({from, to, medium, sentMs, atMs}: Heard): void {
    if (atMs - sentMs > freshMs) return;
    if (!this.#world.config.links.some((link) => link.id === medium)) return;
    const run = this.#well.of(to, from);
    if (atMs - run.lastMs > this.#gapMs) run.sinceMs = atMs;
    run.lastMs = atMs;
  }

  /**
   * Returns how long `node` has had a good connection, in both directions, to all nodes in
   * `others`. Returns 0 if any of these connections is currently not good.
   */
  contactMs(node: NodeName, others: readonly NodeName[]): number {
    const nowMs = this.#world.clock.nowMs();
    const spans = others
      .flatMap((other) => [this.#well.of(node, other), this.#well.of(other, node)])
      .map(({sinceMs, lastMs}) => (nowMs - lastMs > this.#gapMs ? 0 : nowMs - sinceMs));
    return Math.min(Infinity, ...spans);
  }
}
