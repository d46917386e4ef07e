/**
 * Checks rule S6: a frozen service is neither started nor stopped until an operator unfreezes it.
 * The rule applies as soon as the freeze is saved. The exceptions are:
 * - The commands `stop` and `freeze-stop` still stop the service.
 * - If a daemon exits in the middle of a stop, the restarted daemon completes the stop.
 * Nor does a frozen node start or stop a service by itself. And a node that has heard of a freeze
 * does not take the service over, unless an operator orders that.
 */

import type {Command, RecordEntry} from '../../engine/state/types.ts';
import type {ActionPlan} from '../../failover/types.ts';
import type {NodeName} from '../../kernel/ids.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import {findingOf} from './known-findings.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';

const stopVerbs: ReadonlySet<Command['verb']> = new Set(['freeze-stop', 'stop', 'restart']);
const takeVerbs: ReadonlySet<Command['verb'] | undefined> = new Set(['takeover', 'start']);
/** The verdicts that rest on what an operator did. */
const orderedReasons: ReadonlySet<string> = new Set(['operator-confirmed-dead', 'clean-leave']);
/** The reasons of the stops that a freeze must prevent. */
const automaticStops: ReadonlySet<string> = new Set(['lease-lost']);

export class FrozenSilence implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /** The last command that the daemon has carried out for a service. */
  readonly #lastVerb = new Map<string, Command['verb']>();
  /**
   * Frozen services as `node/service`, frozen nodes by their name. The value is `Ledger.turn` at
   * the freeze.
   */
  readonly #frozen = new Map<string, number>();
  /** `Ledger.turn` at the last `unfreeze` of a service. It overrules a silent node's freeze. */
  readonly #overruled = new Map<string, number>();
  /** The services that were running when their daemon last told, as `node/service`. */
  readonly #running = new Set<string>();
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
    for (const {name} of this.#ledger.world.configured(node).config.services) {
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
        if (command.verb === 'unfreeze' && command.scope.kind === 'service') {
          this.#overruled.set(`${node}/${command.scope.service}`, this.#ledger.turn);
        }
      } else if (effect.type === 'record') this.#checkRecord(node, effect.entry);
      else if (effect.type === 'run-plan') this.#checkPlan(node, effect.plan);
    }
  }

  #checkRecord(node: NodeName, {kind, service, cause, data}: RecordEntry): void {
    const key = `${node}/${service}`;
    if (kind === 'transition') {
      if (data['to'] === 'STARTED' || data['to'] === 'FROZEN_START') this.#running.add(key);
      else this.#running.delete(key);
      const {reason} = cause;
      const stops = data['from'] === 'STARTED' && data['to'] === 'STOPPING';
      if (!stops || !this.#frozen.has(node) || !automaticStops.has(reason)) return;
      const text = `the service is stopped (${reason}) although the node is frozen`;
      this.#report({rule: 'S6', node, service, text, known: findingOf({frozenStop: {reason}})});
    } else if (kind === 'verdict' && data['decision'] === 'take') {
      const over = String(data['over']) as NodeName;
      if (orderedReasons.has(cause.reason) || takeVerbs.has(this.#lastVerb.get(key))) return;
      const {turn} = this.#ledger.heardMade(node, over);
      const isHeard = (what: string): boolean => {
        const since = this.#frozen.get(what) ?? Infinity;
        return since <= turn && since > (this.#overruled.get(key) ?? -1);
      };
      const frozen = isHeard(`${over}/${service}`) ? 'service' : isHeard(over) ? 'node' : null;
      // Release 0.2 heeds only the freeze of a service, and others judge it as it judges them.
      const isOld = [node, over].some((one) => this.#ledger.isLikeOld(one));
      if (frozen === 'node' && isOld) return;
      if (frozen === null || !this.#running.has(`${over}/${service}`)) return;
      const text = `the service is taken over from ${over} although the ${frozen} is frozen`;
      const frozenTakeover = {proof: String(data['proof'])};
      const known = frozen === 'node' ? findingOf({frozenTakeover}) : undefined;
      this.#report({rule: 'S6', node, service, text, known});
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
    if (!frozen) this.#frozen.delete(key);
    else if (!this.#frozen.has(key)) this.#frozen.set(key, this.#ledger.turn);
  }
}
