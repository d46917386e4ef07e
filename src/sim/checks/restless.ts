/**
 * Checks rule L8: a service must not keep restarting without a cause. After each fault, repair or
 * command, only a few starts are allowed. This check ignores two cases, which other rules cover:
 * - retries after a failed start (L9), and the starts of a child that follows its parent
 * - services of class `address` or `none`, which packet loss can cause to move repeatedly (L3)
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import type {Observer, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import type {Report} from './rule.ts';

/**
 * Maximum number of starts after one fault, repair or command: two on the old node and two on the
 * new one.
 */
const startsMax = 4;

export class Restless implements Observer {
  readonly #report: Report;
  readonly #starts = new Map<string, number>();
  /** Services whose last start failed, or that stopped for a parent, as `node/service`. */
  readonly #failed = new Set<string>();
  #sinceMs = 0;
  readonly #world: World;

  constructor(world: World, report: Report) {
    this.#world = world;
    this.#report = report;
  }

  /** True if the class of the service needs P2 or more, in the files of every node. */
  #isWatched(service: ServiceName): boolean {
    return this.#world.nodes
      .flatMap((node) => this.#world.configured(node).config.services)
      .filter(({name}) => name === service)
      .every(({serviceClass}) => proofRank(proofNeeded[serviceClass]) >= proofRank('P2'));
  }

  onAction(atMs: number): void {
    this.#starts.clear();
    this.#sinceMs = atMs;
  }

  onEffects({node, engine, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const {service, data, cause} = effect.entry;
      // A failed rollback is a new fault: its node may be fenced, with all its other services.
      if (data['from'] === 'STARTING' && data['to'] === 'STOP_FAILED') this.#starts.clear();
      const isStart = data['from'] === 'STARTING' && data['to'] === 'STARTED';
      if (data['to'] === 'START_FAILED') this.#failed.add(`${node}/${service}`);
      if (data['to'] === 'STOPPING' && cause.reason === 'parent-down')
        this.#failed.add(`${node}/${service}`);
      if (!isStart || service === null || !this.#isWatched(service)) continue;
      if (this.#failed.delete(`${node}/${service}`)) continue;
      const isFlex = engine.byName.get(service)?.config.flex !== undefined;
      const key = isFlex ? `${node}/${service}` : service;
      const starts = (this.#starts.get(key) ?? 0) + 1;
      this.#starts.set(key, starts);
      if (starts <= startsMax) continue;
      const forMs = Math.round(atMs - this.#sinceMs);
      const text =
        `the service was started ${starts} times in ${forMs} ms, although there was no new ` +
        'fault, repair or command in that time';
      this.#report({rule: 'L8', node, service, text});
    }
  }
}
