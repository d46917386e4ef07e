/**
 * Checks rule S6: a frozen service is neither started nor stopped until an operator unfreezes it.
 * Nor does a frozen node start a service by itself, or stop one once the others have answered its
 * freeze. And a node that has heard of a freeze does not take the service over.
 */

import type {Command} from '../../../state/commands.ts';
import type {RecordEntry} from '../../../state/effects.ts';
import type {ActionPlan} from '../../../failover/types.ts';
import type {GuardNews} from '../../../guard/types.ts';
import type {NodeName} from '../../../base/common/ids.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';

import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';
import {appliesToNode, isActiveDirective} from '../../../state/directive-row.ts';
import type {DirectiveRow} from '../../../state/saved-state.ts';

const stopVerbs: ReadonlySet<Command['verb']> = new Set(['freeze-stop', 'stop', 'restart']);
const takeVerbs: ReadonlySet<Command['verb'] | undefined> = new Set(['takeover', 'start']);
/** The verdicts that rest on what an operator did. */
const orderedReasons: ReadonlySet<string> = new Set(['operator-confirmed-dead', 'clean-leave']);

interface Act {
  readonly kind: ActionPlan['kind'];
  /** The last command for the service on this node. */
  readonly verb: Command['verb'] | undefined;
  readonly isResumed: boolean;
  readonly isUnfinished: boolean;
}

export const frozenActs: readonly Excuse<Act>[] = [
  {
    when: 'The action resumes a suspended service, which gets its addresses back.',
    covers: ({isResumed}) => isResumed,
  },
  {
    when:
      'An operator has requested the stop, or the stop began before the freeze or before the ' +
      'daemon restarted.',
    covers: ({kind, verb = 'probe', isUnfinished}) =>
      kind === 'stop' && (isUnfinished || stopVerbs.has(verb)),
  },
];

export const frozenNodeStops: readonly Excuse<{
  readonly reason: string;
  readonly isAnswered: boolean;
  readonly isBegun: boolean;
}>[] = [
  {
    when:
      'Only the node is frozen, not the service, and the service is stopped for a reason other ' +
      'than an expired lease.',
    covers: ({reason}) => reason !== 'lease-lost',
  },
  {
    when: 'The lease expires before all other nodes have acknowledged that the node is frozen.',
    covers: ({isAnswered}) => !isAnswered,
  },
  {
    when:
      'The guard began the stop before all other nodes had acknowledged the freeze, and the ' +
      'daemon completes that stop.',
    covers: ({isBegun}) => isBegun,
  },
];

export const frozenTakeovers: readonly Excuse<
  Pick<Act, 'verb'> & {readonly reason: string; readonly isKnown: boolean}
>[] = [
  {
    when:
      'An operator has requested the takeover, has confirmed that the owner is dead, or has shut ' +
      'the owner down.',
    covers: ({verb, reason}) => orderedReasons.has(reason) || takeVerbs.has(verb),
  },
  {
    when:
      'The node that takes over has not learned of the freeze, or knows that it has ' +
      'been lifted.',
    covers: ({isKnown}) => !isKnown,
  },
];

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
  /** The record of orders that each node saved last. */
  readonly #orders = new Map<NodeName, readonly DirectiveRow[]>();
  /** For `node/id` of an order: `Ledger.turn` when the node first saved it. */
  readonly #saved = new Map<string, number>();
  /**
   * Services that were being stopped when the daemon exited. The restarted daemon completes the
   * stop, even if the service is frozen. So does a daemon whose stop has waited for children.
   */
  readonly #unfinished = new Set<string>();
  /** The services that the guard began to stop while no freeze of their node was answered. */
  readonly #doomed = new Set<string>();
  /** The services that were just resumed, and may get their addresses back. */
  readonly #resumed = new Set<string>();
  /** For `node/other`: `Ledger.turn` when `other` had first heard the node's freeze. */
  readonly #told = new Map<string, number>();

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

  onGuard(node: NodeName, {service, kind}: GuardNews): void {
    if (kind === 'stopping' && !this.#isAnswered(node)) this.#doomed.add(`${node}/${service}`);
  }

  onEffects({node}: Turn): void {
    if (this.#frozen.size > 0) this.#noteTold(node);
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'persist-service') {
        this.#mark(`${node}/${effect.service}`, effect.facts.frozen !== null);
      } else if (effect.type === 'persist-node') {
        const {frozen, clusterFrozen} = effect.facts;
        this.#mark(node, frozen !== null || clusterFrozen !== null);
        this.#noteLifts(node, effect.facts.orders);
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
      if (reason === 'guard-resumed') this.#resumed.add(key);
      else this.#resumed.delete(key);
      const stops = data['from'] === 'STARTED' && data['to'] === 'STOPPING';
      const mayStop = !this.#frozen.has(key) || stopVerbs.has(this.#lastVerb.get(key) ?? 'probe');
      if (data['to'] === 'STOPPING' && mayStop) this.#unfinished.add(key);
      if (data['to'] === 'STOPPED') this.#doomed.delete(key);
      if (!stops || !this.#frozen.has(node)) return;
      const stop = {reason, isAnswered: this.#isAnswered(node), isBegun: this.#doomed.has(key)};
      if (isExcused(frozenNodeStops, stop)) return;
      const text = `the service is stopped (${reason}) although the node is frozen`;
      this.#report({rule: 'S6', node, service, text});
    } else if (kind === 'verdict' && data['decision'] === 'take') {
      const over = String(data['over']) as NodeName;
      if (!this.#running.has(`${over}/${service}`)) return;
      if (!this.#frozen.has(`${over}/${service}`) && !this.#frozen.has(over)) return;
      const {turn} = this.#ledger.heardMade(node, over);
      const isHeard = (what: string): boolean => {
        const since = this.#frozen.get(what) ?? Infinity;
        return since <= turn && since > (this.#overruled.get(key) ?? -1);
      };
      const frozen = isHeard(`${over}/${service}`) ? 'service' : isHeard(over) ? 'node' : null;
      const isKnown = frozen === 'node' ? !this.#isLifted(node, over) : frozen !== null;
      const verb = this.#lastVerb.get(key);
      if (isExcused(frozenTakeovers, {verb, reason: cause.reason, isKnown})) return;
      const text = `the service is taken over from ${over} although the ${frozen} is frozen`;
      this.#report({rule: 'S6', node, service, text});
    }
  }

  #noteTold(other: NodeName): void {
    for (const node of this.#ledger.world.nodes) {
      const since = this.#frozen.get(node);
      if (since === undefined) continue;
      const key = `${node}/${other}`;
      if ((this.#told.get(key) ?? -1) >= since) continue;
      if (this.#ledger.heardMade(other, node).turn > since) this.#told.set(key, this.#ledger.turn);
    }
  }

  /** True if the node is frozen, and has heard each other node after that one had heard of it. */
  #isAnswered(node: NodeName): boolean {
    const ledger = this.#ledger;
    const since = this.#frozen.get(node) ?? Infinity;
    return ledger.world.nodes.every((other) => {
      const told = this.#told.get(`${node}/${other}`) ?? -1;
      const isAnswered = told >= since && ledger.heardMade(node, other).turn > told;
      return other === node || isAnswered;
    });
  }

  /** An unfreeze counts on a node that knows of it, wherever it was typed. */
  #noteLifts(node: NodeName, rows: readonly DirectiveRow[] = []): void {
    const before = this.#orders.get(node) ?? [];
    this.#orders.set(node, rows);
    for (const {id} of rows) {
      if (!this.#saved.has(`${node}/${id}`)) this.#saved.set(`${node}/${id}`, this.#ledger.turn);
    }
    for (const row of before) {
      if (!isActiveDirective(row) || row.service === undefined || rows.some((one) => one === row))
        continue;
      this.#overruled.set(`${node}/${row.service}`, this.#ledger.turn);
    }
  }

  /** True if `node` knows that each freeze of `over` that it has heard of was lifted. */
  #isLifted(node: NodeName, over: NodeName): boolean {
    const [own = [], theirs = []] = [node, over].map((one) => this.#orders.get(one));
    const {turn} = this.#ledger.heardMade(node, over);
    const lifted = new Set(own.flatMap((row) => (isActiveDirective(row) ? [] : row.id)));
    const heard = theirs.filter(({id}) => this.#saved.get(`${over}/${id}`)! <= turn);
    return [...own, ...heard].every(
      (row) =>
        !isActiveDirective(row) ||
        row.kind !== 'freeze' ||
        row.service !== undefined ||
        !appliesToNode(row, over) ||
        lifted.has(row.id),
    );
  }

  #checkPlan(node: NodeName, {id, service, kind}: ActionPlan): void {
    const verb = this.#lastVerb.get(`${node}/${service}`);
    const key = `${node}/${service}`;
    const isResumed = kind === 'start' && this.#resumed.delete(key);
    const isUnfinished = !isResumed && this.#unfinished.delete(key);
    const isBarred = this.#frozen.has(key) || (kind === 'start' && this.#frozen.has(node));
    if (!isBarred || isExcused(frozenActs, {kind, verb, isResumed, isUnfinished})) return;
    if (this.#frozen.has(key)) {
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
    else if (!this.#frozen.has(key)) {
      // The rule is obeyed by doing nothing, so each freeze counts as one case.
      noteJudged('S6');
      this.#frozen.set(key, this.#ledger.turn);
    }
  }
}
