/** Follows the instances of the clones through the journals. A clone is away only without any. */

import {word, type EventRecord} from '../events.ts';
import {isRunning} from './signs.ts';

export class Clones {
  /** Where each clone was up, as its last transition has seen it. */
  readonly #up = new Map<string | null, readonly string[]>();
  /** "SERVICE NODE" of the instances that are down by their own node's word, which comes first. */
  readonly #down = new Set<string>();

  /** Returns false if the transition is not that of a clone. */
  take({service, node, data: {upOn, to}}: EventRecord): boolean {
    this.#up.delete(service);
    if (!Array.isArray(upOn)) return false;
    this.#up.set(service, [...upOn.map(word), node]);
    if (isRunning(to)) this.#down.delete(`${service} ${node}`);
    else this.#down.add(`${service} ${node}`);
    return true;
  }

  lose(node: string): void {
    for (const [service, up] of this.#up)
      this.#up.set(
        service,
        up.filter((one) => one !== node),
      );
  }

  /** True if the record is from the only instance that is up. */
  isLast(record: EventRecord): boolean {
    const isUp =
      this.#up.has(record.service) && !this.#down.has(`${record.service} ${record.node}`);
    return isUp && !this.goesOn(record);
  }

  /** True if the record is about a clone that is up on another node. */
  goesOn({service, node}: EventRecord): boolean {
    const up = this.#up.get(service) ?? [];
    return up.some((one) => one !== node && !this.#down.has(`${service} ${one}`));
  }
}
