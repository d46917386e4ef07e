/**
 * Checks rule S6: a frozen service is neither started nor stopped until an operator unfreezes it.
 * The rule applies as soon as the freeze is saved. The exceptions are:
 * - The commands `stop` and `freeze-stop` still stop the service.
 * - If a daemon exits in the middle of a stop, the restarted daemon completes the stop.
 * - A frozen node starts nothing, but must still stop its services when its lease expires.
 */

import type {Command} from '../../engine/state/types.ts';
import type {ActionPlan} from '../../failover/types.ts';
import type {NodeName} from '../../kernel/ids.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

const stopVerbs: ReadonlySet<Command['verb']> = new Set(['freeze-stop', 'stop', 'restart']);

export class FrozenSilence implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /** The last command that the daemon has carried out for a service. */
  readonly #lastVerb = new Map<string, Command['verb']>();
  /** Frozen services as `node/service`, frozen nodes by their name. */
  readonly #frozen = new Set<string>();
  /**
   * Services that were being stopped when the daemon exited. The restarted daemon completes the
   * stop, even if the service is frozen.
   */
  readonly #unfinished = new Set<string>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  /**
   * When a daemon starts, resets this check's record of the node's freezes to what the node has
   * saved. A freeze that the previous daemon did not save no longer applies.
   */
  onDaemon(node: NodeName, event: DaemonEvent): void {
    if (event !== 'up') return;
    this.#mark(node, this.#ledger.isNodeFrozen(node));
    for (const {name} of this.#ledger.world.config.services) {
      const facts = this.#ledger.facts(node, name);
      const key = `${node}/${name}`;
      this.#mark(key, (facts?.frozen ?? null) !== null);
      if (facts?.underWay === 'stop') this.#unfinished.add(key);
      else this.#unfinished.delete(key);
    }
  }

  onEffects({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'persist-service') {
        this.#mark(`${node}/${effect.service}`, effect.facts.frozen !== null);
      } else if (effect.type === 'persist-node') {
        const {frozen, clusterFrozen} = effect.facts;
        this.#mark(node, frozen !== null || clusterFrozen !== null);
      } else if (effect.type === 'record' && effect.entry.kind === 'command') {
        const command = effect.entry.data['command'] as Command;
        if ('service' in command) this.#lastVerb.set(`${node}/${command.service}`, command.verb);
      } else if (effect.type === 'run-plan') this.#checkPlan(node, effect.plan);
    }
  }

  #checkPlan(node: NodeName, {id, service, kind}: ActionPlan): void {
    const verb = this.#lastVerb.get(`${node}/${service}`);
    const key = `${node}/${service}`;
    const isRest = this.#unfinished.delete(key);
    const meant = kind === 'stop' && (isRest || stopVerbs.has(verb ?? 'probe'));
    if (this.#frozen.has(key) && !meant) {
      const text = `the daemon issued action ${id} although the service is frozen`;
      this.#report({rule: 'S6', node, service, text});
    }
    if (kind === 'start' && this.#frozen.has(node)) {
      const text = `the daemon issued action ${id} although the node is frozen`;
      this.#report({rule: 'S6', node, service, text});
    }
  }

  #mark(key: string, frozen: boolean): void {
    if (frozen) this.#frozen.add(key);
    else this.#frozen.delete(key);
  }
}
