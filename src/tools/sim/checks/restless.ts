/**
 * Checks rule L8: a service must not keep restarting without a cause. After each fault, repair or
 * command, only a few starts are allowed.
 */

import type {ServiceName} from '../../../base/common/ids.ts';
import {proofNeeded, proofRank} from '../../../base/common/proof.ts';
import type {Observer, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

/**
 * Maximum number of starts after one fault, repair or command: two on the old node and two on the
 * new one.
 */
const startsMax = 4;

interface Restart {
  readonly world: World;
  readonly service: ServiceName;
  readonly isOwed: boolean;
}

export const restarts: readonly Excuse<Restart>[] = [
  {
    when:
      'The service has class `address` or `none` in the configuration of at least one node. ' +
      'Packet loss alone can make such a service move.',
    covers: ({world, service}) =>
      world.nodes
        .flatMap((node) => world.configured(node).config.services)
        .filter(({name}) => name === service)
        .some(({serviceClass}) => proofRank(proofNeeded[serviceClass]) < proofRank('P2')),
  },
  {
    when: 'The start follows a failure of the service, or a stop that was caused by its parent.',
    covers: ({isOwed}) => isOwed,
  },
];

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

  onAction(atMs: number): void {
    this.#starts.clear();
    this.#sinceMs = atMs;
  }

  onDecision({node, engine, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const {service, data, cause} = effect.entry;
      // A failed rollback is a new fault: its node may be fenced, with all its other services.
      if (data['from'] === 'STARTING' && data['to'] === 'STOP_FAILED') this.#starts.clear();
      const isStart = data['from'] === 'STARTING' && data['to'] === 'STARTED';
      if (data['to'] === 'START_FAILED') this.#failed.add(`${node}/${service}`);
      if (data['to'] === 'STOPPING' && cause.reason === 'parent-down')
        this.#failed.add(`${node}/${service}`);
      if (!isStart || service === null) continue;
      const isOwed = this.#failed.delete(`${node}/${service}`);
      if (isExcused(restarts, {world: this.#world, service, isOwed})) continue;
      noteJudged('L8');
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
