/**
 * Checks rule S4: after a pause, a daemon must read all queued packets before it starts anything.
 * An action that began before the pause may continue.
 */

import type {Timing} from '../../../config/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {DaemonEvent, Observer, ScriptCall, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

export const shortPause: readonly Excuse<Timing & {readonly pauseMs: number}>[] = [
  {
    when:
      'The pause lasted no longer than one beat plus `stall`, so the daemon might ' +
      'not notice it.',
    covers: ({pauseMs, beatMs, stallMs}) => pauseMs <= (beatMs + stallMs) * 1.01,
  },
];

export const underWay: readonly Excuse<{readonly action: string; readonly isBegun: boolean}>[] = [
  {
    when:
      'The script is a stop script, or is part of a start that was already in progress before ' +
      'the stall.',
    covers: ({action, isBegun}) => action === 'stop' || isBegun,
  },
];

export class StallBarrier implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  readonly #barred = new Set<NodeName>();
  readonly #begun = new Set<string>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    if (event === 'down') this.#barred.delete(node);
    if (event !== 'resumed') return;
    const pauseMs = atMs - this.#ledger.blind(node).sinceMs;
    const {timing} = this.#ledger.world.config;
    if (isExcused(shortPause, {...timing, pauseMs})) return;
    noteJudged('S4');
    this.#barred.add(node);
  }

  onTurn({node, input, effects}: Turn): void {
    if (input.type === 'drained') this.#barred.delete(node);
    if (!this.#barred.has(node)) return;
    for (const effect of effects) {
      if (effect.type !== 'run-plan') continue;
      const {id, service} = effect.plan;
      const text =
        `the daemon resumed after a pause and issued action ${id} before it had read the ` +
        'packets that arrived during the pause';
      this.#report({rule: 'S4', node, service, text});
    }
  }

  onScript({node, plan, action}: ScriptCall): void {
    const key = `${node}/${plan.id}`;
    const isBegun = this.#begun.has(key);
    if (action !== 'stop') this.#begun.add(key);
    if (!this.#barred.has(node) || isExcused(underWay, {action, isBegun})) return;
    const text =
      `the daemon resumed after a pause and began action ${plan.id} before it had read the ` +
      'packets that arrived during the pause';
    this.#report({rule: 'S4', node, service: plan.service, text});
  }
}
