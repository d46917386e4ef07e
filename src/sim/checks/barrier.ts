/**
 * Checks rule S4: after a pause, a daemon must read all queued packets before it starts anything.
 * An action that began before the pause may continue.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {DaemonEvent, Observer, ScriptCall, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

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
    const {beatMs, stallMs} = this.#ledger.world.config.timing;
    // Ignore pauses that are too short for the engine to detect. The engine runs once per heartbeat
    // interval (`beatMs`), and notices a pause only if it runs more than `stallMs` late. So only a
    // pause longer than the sum of these two times is certain to be noticed.
    if (atMs - this.#ledger.blind(node).sinceMs > (beatMs + stallMs) * 1.01) this.#barred.add(node);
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
    // Stop scripts are always allowed. For example, a cancelled start stops the resources that it
    // has already started.
    if (action === 'stop') return;
    const key = `${node}/${plan.id}`;
    if (this.#begun.has(key)) return;
    this.#begun.add(key);
    if (!this.#barred.has(node)) return;
    const text =
      `the daemon resumed after a pause and began action ${plan.id} before it had read the ` +
      'packets that arrived during the pause';
    this.#report({rule: 'S4', node, service: plan.service, text});
  }
}
