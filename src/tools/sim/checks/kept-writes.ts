/**
 * Checks what happens to a PostgreSQL replica whose history differs from its primary's.
 * - S25: every confirmed write still exists somewhere, in a replica or in data that was set aside.
 *   A write that a restore has destroyed on its last copy is not counted, because no rewind did it.
 * - L25: no data is set aside unless an operator has forced a start or restored something.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import type {Copy} from '../copies/copy.ts';
import {commonOf, upTo, type Point} from '../copies/history.ts';
import type {Observer} from '../observer.ts';
import type {Client, Replication} from '../replication.ts';
import {noteJudged} from './coverage.ts';
import type {Gap, Restores} from './restores.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

export const unnoticedRestore: Excuse<{readonly restores: Restores; readonly gap: Gap}> = {
  when:
    "A restore of a node's data has destroyed the write there, and the write is later than every " +
    '[confirmed position](../reference/rules.md#restored-data) that the deciding node has saved. ' +
    'The write then cannot be told from one that was never acknowledged.',
  covers: ({restores, gap}) => restores.isUnnoticeable(gap),
};

export class KeptWrites implements Observer, Client {
  readonly #replication: Replication;
  readonly #restores: Restores;
  readonly #report: Report;
  /** The last confirmed write of each promotion, by the number of its line. */
  readonly #confirmed = new Map<number, Point>();
  #hasOperatorIntervened = false;

  constructor(replication: Replication, restores: Restores, report: Report) {
    this.#replication = replication;
    this.#restores = restores;
    this.#report = report;
  }

  onPromoted(copy: Copy): void {
    this.#hasOperatorIntervened ||= copy.isForced;
  }

  onRestored(): void {
    this.#hasOperatorIntervened = true;
  }

  onStateReplaced(): void {
    this.#hasOperatorIntervened = true;
  }

  onConfirmed(_copy: Copy, point: Point): void {
    this.#confirmed.set(point.line.number, point);
  }

  onRewound(copy: Copy, before: Point, source: Copy): void {
    if (!this.#hasOperatorIntervened) noteJudged('L25');
    if (!this.#hasOperatorIntervened && copy.kept.includes(before))
      this.#complain('L25', copy.node, `${copy.node} keeps old data after an ordinary failure`);
    const remaining = this.#replication.copies.flatMap(({head, kept}) => [head, ...kept]);
    for (const last of this.#confirmed.values()) {
      const had = commonOf(before, last).at;
      const lost = had - Math.max(...remaining.map((one) => commonOf(one, last).at));
      if (lost <= 0) continue;
      const gap = {data: upTo(last, had), source: source.head, nodes: [copy.node]};
      if (isExcused([unnoticedRestore], {restores: this.#restores, gap})) return;
      const text = `${copy.node} has overwritten the last copy of ${lost} confirmed writes`;
      this.#complain('S25', copy.node, text);
      break;
    }
    noteJudged('S25');
  }

  #complain(rule: 'S25' | 'L25', node: NodeName, text: string): void {
    this.#report({rule, node, service: this.#replication.service, text});
  }
}
