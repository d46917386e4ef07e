/**
 * Collects statistics for each service from the first fault on: where the service ran, how long it
 * was down, and how long it ran on several nodes at once.
 */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Flex} from '../../config/options/flex.ts';

export interface Tallied {
  readonly service: ServiceName;
  /** The nodes that ran the service at the first fault (`before`) and at the end (`after`). */
  readonly before: readonly NodeName[];
  readonly after: readonly NodeName[];
  /**
   * `downMs` is the service's total downtime. `twiceMs` is the total time for which it ran on
   * several nodes, or as a clone on more than its maximum.
   */
  readonly downMs: number;
  readonly twiceMs: number;
  /** In a drill with a pause, the time from the fault until the service ran on another node. */
  readonly movedMs?: number;
  /** Absent unless the service is a clone. */
  readonly flex?: Flex;
}

interface Count {
  readonly flex: Flex | undefined;
  readonly before: readonly NodeName[];
  now: readonly NodeName[];
  sinceMs: number;
  downMs: number;
  twiceMs: number;
}

export class Tally {
  readonly #counts = new Map<ServiceName, Count>();

  begin(service: ServiceName, nodes: readonly NodeName[], atMs: number, flex?: Flex): void {
    const times = {sinceMs: atMs, downMs: 0, twiceMs: 0};
    this.#counts.set(service, {flex, before: nodes, now: nodes, ...times});
  }

  /** Records the nodes that now run the service. Returns true if this set of nodes has changed. */
  turn(service: ServiceName, nodes: readonly NodeName[], atMs: number): boolean {
    const count = this.#counts.get(service);
    if (count === undefined) return false;
    const passedMs = atMs - count.sinceMs;
    if (count.now.length === 0) count.downMs += passedMs;
    if (count.now.length > (count.flex?.max ?? 1)) count.twiceMs += passedMs;
    count.sinceMs = atMs;
    const isNews = String(nodes) !== String(count.now);
    count.now = nodes;
    return isNews;
  }

  end(atMs: number): readonly Tallied[] {
    return [...this.#counts].map(([service, count]) => {
      this.turn(service, count.now, atMs);
      const {before, now: after, downMs, twiceMs, flex} = count;
      return {service, before, after, downMs, twiceMs, ...(flex && {flex})};
    });
  }
}
