/**
 * Tracks which HAST resources have a split brain, that is, both replicas were written while the
 * nodes were disconnected. hastd reports this only as an event, at each attempt to connect. The
 * split brain counts as resolved once the nodes are connected again.
 */

import type {Hint} from '../../../base/common/hint.ts';
import type {HastSight} from './judge.ts';

export class SplitBrains {
  readonly #names = new Set<string>();

  /** Records a split-brain event. Returns true if the event may concern one of these resources. */
  heed(names: readonly string[], {source, words}: Hint): boolean {
    const [event = '', name = ''] = words;
    if (source === 'hast') {
      if (!names.includes(name)) return false;
      if (event === 'split-brain') this.#names.add(name);
      return true;
    }
    // Let a CARP event trigger a probe too. The event says nothing about the HAST replicas, but an
    // extra probe does no harm.
    if (source === 'carp' || (source === 'devd' && event === 'CARP')) return true;
    return source === 'devd' && words.some((word) => /^(?:cdev=)?hast\//.test(word));
  }

  /** Returns a message with the commands that resolve the split brain, or null if there is none. */
  judge(sights: readonly HastSight[]): string | null {
    for (const {name, reading} of sights) {
      if (reading?.status === 'complete') this.#names.delete(name);
    }
    const split = sights.filter(({name}) => this.#names.has(name)).map(({name}) => name);
    if (split.length === 0) return null;
    const orders = split.map((name) =>
      ['role init', 'create', 'role secondary'].map((verb) => `hastctl ${verb} ${name}`).join('; '),
    );
    const what =
      `split brain: both replicas of ${split.join(' and ')} were written while the nodes ` +
      'were disconnected';
    return (
      `${what}. On the node whose data you want to discard, and only there, run: ` +
      orders.join('; ')
    );
  }
}
