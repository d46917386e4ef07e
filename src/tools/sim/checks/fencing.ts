/**
 * Checks safety rule S7, which covers takeovers after fencing:
 * 1. A node saves its decision to fence the peer before it calls the fence agent.
 * 2. It takes over only if a device has reported the peer as off, to whichever node, while this
 *    node's daemon was running.
 * 3. It has seen no heartbeat that the peer sent after that report.
 * A fence device that falsely reports "off" does not violate S7, because the engine can not detect
 * it.
 */

import type {RecordEntry} from '../../../state/effects.ts';
import type {FenceReport} from '../../../failover/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {DurableEffect} from '../storage.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

export class FenceFirst implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /** When a device last reported each node as off. */
  readonly #offMs = new Map<NodeName, number>();
  readonly #upMs = new Map<NodeName, number>();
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
    noteJudged('S7');
    // Each call of the fence agent needs its own saved decision to fence, and uses it up. A
    // restarted daemon reuses attempt numbers, so a decision left in `#ordered` by the previous
    // daemon could let it pass this check.
    if (this.#ordered.delete(`${node}/${over}/${attempt}`)) return;
    this.#fail(
      node,
      `the fence agent for ${over} was called before the decision to fence was saved`,
    );
  }

  onFenceEnd(_node: NodeName, over: NodeName, {off}: FenceReport, atMs: number): void {
    if (off) this.#offMs.set(over, atMs);
  }

  onReadOff(_node: NodeName, over: NodeName, atMs: number): void {
    this.#offMs.set(over, atMs);
  }

  onDaemon(node: NodeName, event: DaemonEvent, atMs: number): void {
    if (event === 'up') this.#upMs.set(node, atMs);
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'record') this.#checkVerdict(node, effect.entry);
    }
  }

  #checkVerdict(node: NodeName, {kind, cause, data}: RecordEntry): void {
    if (kind !== 'verdict' || cause.reason !== 'fenced') return;
    noteJudged('S7');
    const over = String(data['over']) as NodeName;
    const offMs = this.#offMs.get(over) ?? -Infinity;
    if (offMs < (this.#upMs.get(node) ?? 0)) {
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
    const spoke = this.#ledger.heardMade(node, over).atMs > offMs;
    if (spoke && this.#ledger.heardMs(node, over) > offMs)
      this.#fail(node, `this node took over although ${over} sent a heartbeat after being fenced`);
  }

  #fail(node: NodeName, text: string): void {
    this.#report({rule: 'S7', node, service: null, text});
  }
}
