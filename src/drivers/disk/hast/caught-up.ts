/**
 * Tracks for each primary HAST resource whether the peer's replica is up to date. hastd does not
 * report this: its status `complete` only means that the nodes are connected, and its count of dirty
 * extents includes both the rest of a synchronization and the writes that are on their way.
 *
 * A replica becomes up to date when the nodes are connected and no extent is dirty. That may never
 * be seen under load, so it is also enough that two probes in a row find only a few. The replica
 * then stays up to date until the connection is lost.
 */

import type {Hint} from '../../../base/common/hint.ts';
import {isWhole} from './hastctl-text.ts';
import type {HastSight} from './judge.ts';

/** The hastd events which mean that the peer's replica is missing data. */
const cuts = new Set(['disconnect', 'syncstart', 'syncintr']);

export class CaughtUp {
  readonly #states = new Map<string, 'nearly' | 'whole'>();

  /**
   * Marks the peer's replica as outdated when hastd reports one of the events in `cuts`. Probes
   * alone would miss a short disconnect.
   */
  heed({source, words: [event = '', name = '']}: Hint): void {
    if (source === 'hast' && cuts.has(event)) this.#states.delete(name);
  }

  /** Returns the primary resources whose replica on the peer is missing or incomplete. */
  lacking(sights: readonly HastSight[]): readonly HastSight[] {
    return sights.filter(({name, reading}) => {
      const before = this.#states.get(name);
      const isConnected = reading?.role === 'primary' && reading.status === 'complete';
      if (isConnected && isWhole(reading)) {
        this.#states.set(
          name,
          before !== undefined || reading.dirtyBytes === 0 ? 'whole' : 'nearly',
        );
      } else if (!isConnected || before !== 'whole') this.#states.delete(name);
      return reading?.role === 'primary' && this.#states.get(name) !== 'whole';
    });
  }
}
