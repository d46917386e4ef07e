/**
 * Checks safety rule S7, which covers takeovers after fencing. Three things must happen in
 * sequence:
 * 1. The node saves its decision to fence the peer.
 * 2. It calls the fence agent, and the agent reports that the peer is off.
 * 3. It takes over, but only if it has seen no heartbeat that the peer sent after that report.
 * A fence device that falsely reports "off" does not violate S7, because the engine can not detect
 * it.
 */

import type {RecordEntry} from '../../engine/state/types.ts';
import type {FenceReport} from '../../failover/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Observer, Turn} from '../observer.ts';
import type {DurableEffect} from '../storage.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

interface Shot {
  readonly off: boolean;
  readonly atMs: number;
}

export class FenceFirst implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /**
   * The latest result of each fence agent. The key is `caller/target`: the node that ran the agent,
   * and the node to be powered off.
   */
  readonly #shots = new Map<string, Shot>();
  /** The saved decisions to fence a peer. The key is `caller/target/attempt`. */
  readonly #ordered = new Set<string>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onDurable(node: NodeName, effect: DurableEffect): void {
    if (effect.type !== 'record' || effect.entry.kind !== 'fence') return;
    if (effect.entry.cause.reason !== 'fencing') return;
    const {over, attempt} = effect.entry.data;
    this.#ordered.add(`${node}/${String(over)}/${String(attempt)}`);
  }

  onFenceBegin(node: NodeName, over: NodeName, attempt: number): void {
    this.#shots.delete(`${node}/${over}`);
    // Each call of the fence agent needs its own saved decision to fence, and uses it up. A
    // restarted daemon reuses attempt numbers, so a decision left in `#ordered` by the previous
    // daemon could let it pass this check.
    if (this.#ordered.delete(`${node}/${over}/${attempt}`)) return;
    this.#fail(
      node,
      `the fence agent for ${over} was called before the decision to fence was saved`,
    );
  }

  onFenceEnd(node: NodeName, over: NodeName, {off}: FenceReport, atMs: number): void {
    this.#shots.set(`${node}/${over}`, {off, atMs});
  }

  onEffects({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'record') this.#checkVerdict(node, effect.entry);
    }
  }

  #checkVerdict(node: NodeName, {kind, cause, data}: RecordEntry): void {
    if (kind !== 'verdict' || cause.reason !== 'fenced') return;
    const over = String(data['over']) as NodeName;
    const shot = this.#shots.get(`${node}/${over}`);
    if (shot?.off !== true) {
      this.#fail(
        node,
        `this node treated ${over} as fenced and took over, but no fence agent reported ` +
          `${over} as off`,
      );
      return;
    }
    // The takeover is wrong if the peer sent a heartbeat after the fence agent had reported the
    // peer as off. Compare the time at which the heartbeat was created, because a heartbeat sent
    // before the power-off can arrive after the report.
    const spoke = this.#ledger.heardMade(node, over).atMs > shot.atMs;
    if (spoke && this.#ledger.heardMs(node, over) > shot.atMs)
      this.#fail(node, `this node took over although ${over} sent a heartbeat after being fenced`);
  }

  #fail(node: NodeName, text: string): void {
    this.#report({rule: 'S7', node, service: null, text});
  }
}
