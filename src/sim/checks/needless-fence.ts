/**
 * Checks rule S16: no node is fenced while its frames reach the machine that fences it, unless it
 * could not stop a service or an operator has asked for it.
 */

import type {Command} from '../../engine/state/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Sender} from '../network.ts';
import type {Observer, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import {PairMap} from './pair-map.ts';
import type {Report} from './rule.ts';

export class NeedlessFence implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /** The series of frames without a gap that has last reached a machine. */
  readonly #runs = new PairMap(() => ({sinceMs: 0, lastMs: -Infinity}));
  /** The nodes that may be fenced alive. */
  readonly #deserving = new Set<NodeName>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onWire(from: Sender, to: Sender, atMs: number): void {
    if (from.isClone || to.isClone) return;
    const run = this.#runs.of(to.node, from.node);
    if (atMs - run.lastMs > this.#gapMs()) run.sinceMs = atMs;
    run.lastMs = atMs;
  }

  onAsked(_node: NodeName, _id: number, command: Command): void {
    if (command.verb === 'fence') this.#deserving.add(command.node);
  }

  onEffects({node, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'record' && effect.entry.data['to'] === 'STOP_FAILED') {
        this.#deserving.add(node);
      }
      if (effect.type !== 'fence' || this.#deserving.has(effect.node)) continue;
      const {sinceMs, lastMs} = this.#runs.of(node, effect.node);
      const {deadMs} = this.#ledger.world.config.timing;
      if (atMs - lastMs > this.#gapMs() || atMs - sinceMs < deadMs) continue;
      const text = `${effect.node} is fenced although its frames reach this machine`;
      this.#report({rule: 'S16', node, service: null, text});
    }
  }

  #gapMs(): number {
    return 1.5 * this.#ledger.world.config.timing.beatMs;
  }
}
