/**
 * Checks two things that a node must not do.
 * - S11: send anything after it has decided to reset itself.
 * - L3: take over the same service twice within a short time, if another node ran the service in
 *   between. An operator's command for the service lifts this restriction, and so does a
 *   failback.
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {Effect, RecordEntry} from '../../../state/effects.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {flexService, isExcused, type Excuse, type Report} from './rule.ts';

interface Taken {
  readonly atMs: number;
  /**
   * The other nodes that have started the service since this node last did. Each is mapped to the
   * time of its start, on the logical clock `Ledger.turn`.
   */
  readonly since: Map<NodeName, number>;
}

interface Retaken {
  readonly ledger: Ledger;
  readonly node: NodeName;
  readonly service: ServiceConfig;
  readonly proof: string;
  readonly taken: Taken;
}

export const undamped: readonly Excuse<Retaken>[] = [
  flexService,
  {
    when: 'The takeover is based on P2, P3 or P4.',
    covers: ({proof}) => ['P2', 'P3', 'P4'].includes(proof),
  },
  {
    when:
      'The node has not learned that another node has run the service since its own ' +
      'last takeover.',
    covers: ({ledger, node, taken}) =>
      [...taken.since].every(([other, turn]) => ledger.heardMade(node, other).turn < turn),
  },
];

export class Restraint implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  readonly #fenced = new Set<NodeName>();
  /** The last successful takeover of each service by each node. The keys are `node/service`. */
  readonly #taken = new Map<string, Taken>();
  /**
   * Takeovers in progress: the node has decided to take over, but the service is not running yet.
   */
  readonly #taking = new Set<string>();
  /** When the last takeover was given back, and when the last one that did not count for that. */
  readonly #givenBack = new Map<string, number>();
  readonly #forgiven = new Map<string, number>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  /**
   * When a daemon restarts, forget the node's earlier takeovers, because the new daemon does not
   * remember them either.
   */
  onDaemon(node: NodeName, event: DaemonEvent): void {
    if (event !== 'up' && event !== 'down') return;
    this.#fenced.delete(node);
    for (const {name} of this.#ledger.world.config.services) {
      this.#drop(`${node}/${name}`);
      this.#forgiven.delete(`${node}/${name}`);
    }
  }

  onEffects({node, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'self-fence') {
        this.#fenced.add(node);
        noteJudged('S11');
      } else if (effect.type === 'record') this.#noteRecord(effect.entry, atMs);
      else if (this.#fenced.has(node)) this.#checkMute(node, effect);
    }
  }

  #checkMute(node: NodeName, effect: Effect): void {
    if (effect.type !== 'send' && effect.type !== 'write-slot') return;
    const text = `the node sent a heartbeat (${effect.type}) after it had decided to reset itself`;
    this.#report({rule: 'S11', node, service: null, text});
  }

  #noteRecord({kind, node, service, cause, data}: RecordEntry, atMs: number): void {
    // Rule L3 forbids a second takeover soon after the first, unless an operator has given a
    // command in between. Commands that the daemon has issued itself do not count, so ignore them.
    if (data['actor'] === 'understudy') return;
    if (service === null) {
      // A command for a whole node also counts for each of its services.
      if (kind === 'command') this.#forget(node);
      return;
    }
    if (kind === 'command') this.#drop(`${node}/${service}`);
    else if (kind === 'verdict' && data['decision'] === 'take') {
      this.#checkDamping(node, service, {atMs, proof: String(data['proof'])});
    } else if (kind === 'alarm' && 'keptAs' in data) {
      this.#noteState(node, service, {to: 'STARTED', atMs});
    } else if (kind === 'transition') {
      if (cause.reason === 'higher-epoch') this.#noteGivenBack(node, service, atMs);
      if (cause.reason === 'failback') this.#drop(`${node}/${service}`);
      // A change to STARTED that does not come from STARTING is not counted as a start. It happens,
      // for example, if a restarted daemon finds the service already running.
      const isFound = data['from'] !== 'STARTING' && data['to'] === 'STARTED';
      if (!isFound) this.#noteState(node, service, {to: String(data['to']), atMs});
    }
  }

  /** The instance that stays has run the service without a break, so nobody ran it in between. */
  #noteGivenBack(node: NodeName, service: ServiceName, atMs: number): void {
    this.#givenBack.set(`${node}/${service}`, atMs);
    for (const machine of this.#ledger.world.machines) {
      if (machine.isActive(service))
        this.#taken.get(`${machine.node}/${service}`)?.since.delete(node);
    }
  }

  #forget(node: NodeName): void {
    for (const {name} of this.#ledger.world.config.services) this.#drop(`${node}/${name}`);
  }

  #drop(key: string): void {
    this.#taken.delete(key);
    this.#taking.delete(key);
  }

  #noteState(
    node: NodeName,
    service: ServiceName,
    {to, atMs}: {readonly to: string; readonly atMs: number},
  ): void {
    const key = `${node}/${service}`;
    if (to === 'STARTED') {
      for (const other of this.#ledger.world.nodes) {
        const since = this.#taken.get(`${other}/${service}`)?.since;
        // The node that ran the service last takes it from nobody.
        if (other === node) since?.clear();
        else since?.set(node, this.#ledger.turn);
      }
      if (this.#taking.has(key)) {
        this.#taken.set(key, {atMs, since: new Map()});
        this.#givenBack.delete(key);
      }
    }
    if (to !== 'STARTING') this.#taking.delete(key);
  }

  #checkDamping(
    node: NodeName,
    service: ServiceName,
    {atMs, proof}: {readonly atMs: number; readonly proof: string},
  ): void {
    const key = `${node}/${service}`;
    if (proof !== 'P4') this.#taking.add(key);
    const taken = this.#taken.get(key);
    if (taken === undefined) return;
    const ledger = this.#ledger;
    const sinceMs = atMs - taken.atMs;
    // The factor tolerates clock drift.
    const windowMs = ledger.world.config.timing.dampingMs * 0.998;
    const retaken = {ledger, node, service: ledger.first(service), proof, taken};
    if (sinceMs < windowMs && isExcused(undamped, retaken)) return;
    noteJudged('L3');
    if (sinceMs >= windowMs) return;
    const [backMs, lastMs = -Infinity] = [this.#givenBack.get(key), this.#forgiven.get(key)];
    if (backMs !== undefined && (backMs === lastMs || backMs - lastMs >= windowMs)) {
      this.#forgiven.set(key, backMs);
      return;
    }
    const text = `the service was taken over twice within ${Math.round(sinceMs)} ms`;
    this.#report({rule: 'L3', node, service, text});
  }
}
