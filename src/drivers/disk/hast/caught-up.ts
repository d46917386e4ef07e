/**
 * Tracks for each primary HAST resource whether the peer's replica is up to date. hastd does not
 * report this: its status `complete` only means that the nodes are connected. A replica becomes up
 * to date when the nodes are connected and almost no data is left to send. It stays up to date
 * until the connection is lost.
 */

import type {Hint} from '../../../base/common/hint.ts';
import {isWhole} from './hastctl-text.ts';
import type {HastSight} from './judge.ts';

/** The hastd events which mean that the peer's replica is missing data. */
const cuts = new Set(['disconnect', 'syncstart', 'syncintr']);

export class CaughtUp {
  readonly #names = new Set<string>();

  /**
   * Marks the peer's replica as outdated when hastd reports one of the events in `cuts`. Probes
   * alone would miss a short disconnect.
   */
  heed({source, words: [event = '', name = '']}: Hint): void {
    if (source === 'hast' && cuts.has(event)) this.#names.delete(name);
  }

  /** Returns the primary resources whose replica on the peer is missing or incomplete. */
  lacking(sights: readonly HastSight[]): readonly HastSight[] {
    return sights.filter(({name, reading}) => {
      if (reading === null || reading.role !== 'primary' || reading.status !== 'complete') {
        this.#names.delete(name);
      } else if (isWhole(reading)) this.#names.add(name);
      return reading?.role === 'primary' && !this.#names.has(name);
    });
  }
}
