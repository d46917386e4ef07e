/**
 * Checks rule L23, which takes the view of a client: if a service serves nowhere, and a node is
 * entitled and able to run it, the service serves within the time that this node's status has
 * promised. The rule applies while faults last, and not only after their repair.
 *
 * Whether a node is able (ability.ts), is entitled (entitlement.ts) and has the data
 * (current-data.ts) is decided from the simulated world. Only the time limit comes from the engine
 * (promise.ts).
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {Observer} from '../observer.ts';
import {isAble, isWanted} from './ability.ts';
import type {Contact} from './contact.ts';
import {downtimeKinds, noteDowntime, type DowntimeKind} from './coverage.ts';
import {CurrentData} from './current-data.ts';
import {checkEveryMs, cloned, oldFiles, type Duty} from './duties.ts';
import {groundsOf, type Candidate} from './entitlement.ts';
import type {History} from './history.ts';
import type {Ledger} from './ledger.ts';
import {limitOf} from './promise.ts';
import {isExcused, type Excuse} from './rule.ts';
import {servers} from './served.ts';

export const unserved: readonly Excuse<Candidate>[] = [cloned, oldFiles];

export class Downtime implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #history: History;
  readonly #data: CurrentData;
  /** The limit of each open duty, which is fixed when the duty begins. */
  #limitsMs = new Map<string, number>();

  constructor(ledger: Ledger, contact: Contact, history: History) {
    this.#ledger = ledger;
    this.#contact = contact;
    this.#history = history;
    this.#data = new CurrentData(ledger.world, history);
  }

  /** The action may end the primary, so note now whether its standbys are still current. */
  onAction(): void {
    this.#data.inspect();
  }

  duties(): readonly Duty[] {
    const {world} = this.#ledger;
    this.#history.inspect();
    this.#data.inspect();
    const limitsMs = new Map<string, number>();
    const open = world.config.services
      .filter((service) => service.flex === undefined && servers(world, service).length === 0)
      .flatMap((service) => this.#dutiesFor(service, limitsMs));
    this.#limitsMs = limitsMs;
    return open;
  }

  #dutiesFor(service: ServiceConfig, limitsMs: Map<string, number>): readonly Duty[] {
    const common = {ledger: this.#ledger, contact: this.#contact, history: this.#history, service};
    const standings = service.nodes.map((node) => this.#standingOf({...common, node}, limitsMs));
    const kinds = standings.map((one) => (typeof one === 'string' ? one : 'judged'));
    const kind = downtimeKinds.findLast((one) => kinds.includes(one))!;
    noteDowntime(kind, checkEveryMs);
    return standings.filter((one) => typeof one !== 'string');
  }

  /** Returns the node's duty, or the reason why it has none. */
  #standingOf(candidate: Candidate, limitsMs: Map<string, number>): Duty | DowntimeKind {
    const {node, service} = candidate;
    if (!isWanted(candidate)) return 'unwanted';
    if (!isAble(candidate)) return 'unable';
    const grounds = groundsOf(candidate);
    if (grounds === null || !this.#data.isOn(node, service, grounds)) return 'unentitled';
    // The configuration of a node that was confirmed dead no longer matters.
    const {nodes} = this.#ledger.world;
    const isAlone = nodes.every((one) => one === node || grounds.get(one) === 'confirmation');
    if (isExcused(isAlone ? [cloned] : unserved, candidate)) return 'excused';
    const failures = this.#ledger.facts(node, service.name)?.tries?.count ?? 0;
    const situation = [...grounds]
      .map(([peer, ground]) => `${peer}: ${ground}`)
      .concat(failures === 0 ? [] : `failed starts: ${failures}`)
      .join(', ');
    const key = `${service.name} ${node} ${situation}`;
    const limitMs = this.#limitsMs.get(key) ?? limitOf(candidate, [...grounds.values()]);
    limitsMs.set(key, limitMs);
    const text = complaint(candidate, situation, limitMs);
    return {rule: 'L23', node, service: service.name, text, situation, limitMs};
  }
}

function complaint({ledger, node, service}: Candidate, situation: string, limitMs: number): string {
  const why = ledger.world.daemon(node)!.engine.byName.get(service.name)?.waiting?.detail ?? '-';
  const limit = `${(limitMs / 1_000).toFixed(1)} s`;
  const entitled = `${node} may run it (${situation})`;
  return `the service is still down after ${limit}, although ${entitled}: ${why}`;
}
