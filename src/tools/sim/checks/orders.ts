/** L5: if the daemon stays alive, every command gets exactly one answer. */

import type {Command} from '../../../state/commands.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {DaemonEvent, Observer} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

interface Open {
  readonly node: NodeName;
  readonly verb: string;
  readonly atMs: number;
}

export class Orders implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  readonly #open = new Map<number, Open>();
  readonly #answered = new Set<number>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onAsked(node: NodeName, id: number, command: Command, atMs: number): void {
    this.#open.set(id, {node, verb: command.verb, atMs});
  }

  onReply(node: NodeName, id: number): void {
    noteJudged('L5');
    if (this.#answered.has(id)) {
      this.#report({rule: 'L5', node, service: null, text: `command ${id} was answered twice`});
    }
    this.#answered.add(id);
    this.#open.delete(id);
  }

  /**
   * Forgets the pending commands of a daemon that has exited. They get no answer; their clients see
   * the connection close.
   */
  onDaemon(node: NodeName, event: DaemonEvent): void {
    if (event !== 'down') return;
    for (const [id, order] of this.#open) if (order.node === node) this.#open.delete(id);
  }

  /** Call this at the end of a run. `quietMs` is the time since the last fault. */
  checkEnd(quietMs: number): void {
    const nowMs = this.#ledger.world.clock.nowMs();
    const {config, firstConfig} = this.#ledger.world;
    const services = [...config.services, ...firstConfig.services];
    const longestMs = Math.max(quietMs, ...services.map(orderMs));
    for (const [id, {node, verb, atMs}] of this.#open) {
      if (nowMs - atMs < longestMs) continue;
      const text = `command ${id} (${verb}) has no answer after ${Math.round(nowMs - atMs)} ms`;
      this.#report({rule: 'L5', node, service: null, text});
    }
  }
}

function orderMs(service: {
  readonly resources: readonly {
    readonly startMs: number;
    readonly stopMs: number;
    readonly probeMs: number;
  }[];
}): number {
  const slackMs = 60_000;
  const sumMs = service.resources.reduce(
    (sum, one) => sum + one.startMs + 2 * one.stopMs + 2 * one.probeMs,
    slackMs,
  );
  return 2 * sumMs;
}
