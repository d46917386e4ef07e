/**
 * Checks rule S15: after `ha stop` has succeeded, no node starts the service until an operator
 * gives another command that may start it. A node can not know of the stop if it has not saved it,
 * and hears no node that has.
 */

import type {Command} from '../../../state/commands.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Observer, Turn} from '../observer.ts';
import {view} from '../../../engine/index.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {startsService, type Report} from './rule.ts';

const harmlessVerbs: ReadonlySet<Command['verb']> = new Set([
  'stop',
  'freeze',
  'freeze-stop',
  'probe',
]);

export class StopOrder implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /** For each stopped service, the nodes that have saved the order and still have that state. */
  readonly #holders = new Map<ServiceName, Set<NodeName>>();
  readonly #liftedMs = new Map<ServiceName, number>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onAsked(_node: NodeName, _id: number, command: Command, atMs: number): void {
    if (harmlessVerbs.has(command.verb)) return;
    const about = 'scope' in command ? command.scope : command;
    if (!('service' in about)) return;
    this.#holders.delete(about.service);
    this.#liftedMs.set(about.service, atMs);
  }

  onObeyed(command: Command, askedMs: number): void {
    if (command.verb !== 'stop') return;
    const {service} = command;
    if ((this.#liftedMs.get(service) ?? -Infinity) >= askedMs) return;
    const holders = this.#ledger.world.nodes.filter(
      (node) => (this.#ledger.facts(node, service)?.frozen ?? null) !== null,
    );
    this.#holders.set(service, new Set(holders));
    noteJudged('S15');
  }

  onStateReplaced(node: NodeName): void {
    for (const holders of this.#holders.values()) holders.delete(node);
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'persist-service' && effect.facts.frozen !== null)
        this.#holders.get(effect.service)?.add(node);
      if (effect.type !== 'run-plan' || !startsService(effect.plan)) continue;
      const {service} = effect.plan;
      const holders = this.#holders.get(service);
      if (holders === undefined) continue;
      // The service is running again, so the other nodes no longer regard it as stopped.
      this.#holders.delete(service);
      if (!holders.has(node) && !this.#hearsAny(node, holders)) continue;
      const text = 'the service was started although an operator has stopped it';
      this.#report({rule: 'S15', node, service, text});
    }
  }

  #hearsAny(node: NodeName, holders: ReadonlySet<NodeName>): boolean {
    const daemon = this.#ledger.world.daemon(node);
    return (
      daemon !== null &&
      view(daemon.engine, daemon.nowMs()).nodes.some(
        ({name, state}) => holders.has(name) && (state === 'alive' || state === 'degraded'),
      )
    );
  }
}
