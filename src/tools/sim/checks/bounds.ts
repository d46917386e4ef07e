/** S12: no queue or table in a daemon may grow without a limit, whatever happens. */

import {ordersMax, servicesPerTurnMax} from '../../../base/common/limits.ts';
import type {Observer, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

/**
 * Maximum number of effects (decisions) that one engine step may produce: a few per service, plus
 * the heartbeats.
 */
const effectsMax = servicesPerTurnMax * 16;
/**
 * Maximum number of batches of decisions that may be queued for writing to disk. The limit allows
 * for a slow disk that blocks writes for a few seconds.
 */
const batchesMax = 512;

export class Bounds implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onTurn({node, engine, effects}: Turn): void {
    const sizes = this.#ledger.world.daemon(node)?.queueSizes;
    const {length: services} = engine.services;
    noteJudged('S12');
    this.#check(node, 'effects in one turn', effects.length, effectsMax);
    this.#check(node, 'orders', engine.commandsInProgress.size, ordersMax);
    this.#check(node, 'dirty services', engine.dirty.length, services);
    this.#check(node, 'unprocessed internal events', engine.internal.length, 0);
    this.#check(node, 'extra heartbeats queued', engine.burst.length, 2);
    this.#check(node, 'batches', sizes?.batches ?? 0, batchesMax);
    this.#check(node, 'plans', sizes?.plans ?? 0, 2 * services);
  }

  #check(node: Turn['node'], what: string, count: number, most: number): void {
    if (count <= most) return;
    this.#report({
      rule: 'S12',
      node,
      service: null,
      text: `${count} ${what}, but the limit is ${most}`,
    });
  }
}
