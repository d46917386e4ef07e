/** What the rules about instances and about the order share: time limits, and who can act. */

import type {NodeName} from '../../base/common/ids.ts';
import type {Contact} from './contact.ts';
import type {Ledger} from './ledger.ts';
import type {Report, Violation} from './rule.ts';
import {sharesMachine} from '../../config/check/guard.ts';

export type Duty = Omit<Violation, 'atMs'>;

const lookEveryMs = 1_000;

/** Reports a duty that stays open for six dead times and three grace times. */
export class Duties {
  readonly #ledger: Ledger;
  readonly #report: Report;
  #sinceMs = new Map<string, number>();
  #nextMs = 0;

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  look(atMs: number, open: () => readonly Duty[]): void {
    if (atMs < this.#nextMs) return;
    const before = atMs - this.#nextMs > lookEveryMs ? null : this.#sinceMs;
    this.#nextMs = atMs + lookEveryMs;
    this.#sinceMs = new Map();
    const {deadMs, graceMs} = this.#ledger.world.config.timing;
    for (const duty of open()) {
      const key = `${duty.node}/${duty.service}/${duty.text}`;
      const sinceMs = before?.get(key) ?? atMs;
      if (atMs - sinceMs > 6 * deadMs + 3 * graceMs) this.#report(duty);
      else this.#sinceMs.set(key, sinceMs);
    }
  }
}

/** True if these nodes hear each other well, have the newest files, and none of them is frozen. */
export function areInStep(ledger: Ledger, contact: Contact, nodes: readonly NodeName[]): boolean {
  const {world} = ledger;
  if (ledger.isCloneRemembered()) return false;
  return nodes.every(
    (node, index) =>
      world.daemon(node)?.paused === false &&
      world.daemon(node)?.engine.leaving !== 'keeping' &&
      world.version(node) === 'same' &&
      world.machine(node).storage.mode === 'ok' &&
      world.configured(node).config === world.config &&
      !sharesMachine(world.config) &&
      !ledger.isNodeFrozen(node) &&
      contact.contactMs(node, nodes.slice(index + 1)) >= 2 * world.config.timing.deadMs,
  );
}
