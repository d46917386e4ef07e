/**
 * Checks the order between services, while all nodes hear each other well.
 * - S21: a child starts only after its parent. A parent stops only after its children, unless
 *   safety demands the stop, or they have had their time.
 * - L18: no child with `parents_down = stop` runs on without its parent.
 */

import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {tiesToChildren, tiesToParents, type Tie} from '../../../config/service/order.ts';
import {isDown} from '../../../state/reports.ts';
import type {RecordEntry} from '../../../state/effects.ts';
import type {Observer, Turn} from '../observer.ts';
import type {Contact} from './contact.ts';
import {noteJudged} from './coverage.ts';
import {areInStep, stoppedFor, type AtService, type Duty} from './duties.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

/** A state that is this old is known to all nodes, ms. */
const toldMs = 2_000;
const safetyReasons: ReadonlySet<string> = new Set([
  'lease-lost',
  'higher-epoch',
  'reservation-lost',
]);

export const hastyStop: readonly Excuse<AtService & {readonly reason: string}>[] = [
  {
    when:
      'The parent must stop immediately, because it has lost its lease or its SCSI reservation, ' +
      'or because it is running on two nodes.',
    covers: ({reason}) => safetyReasons.has(reason),
  },
  {
    when:
      'The parent is already being stopped for another reason, and is waiting for its children, ' +
      'when a probe finds that it has lost its SCSI reservation.',
    covers: ({ledger: {world}, node, service, reason}) =>
      reason !== 'reservation-lost' &&
      world
        .machine(node)
        .resourcesOf(service.name)
        .some((one) => one.isLost),
  },
];

export class ChildOrder implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #report: Report;
  /** The reason of each stop of a running service that has not begun, by `node/service`. */
  readonly #stops = new Map<string, string>();
  /** When each service last left a state in which it may have been up. */
  readonly #upMs = new Map<string, number>();

  constructor(ledger: Ledger, contact: Contact, report: Report) {
    this.#ledger = ledger;
    this.#contact = contact;
    this.#report = report;
  }

  onDecision({node, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type === 'record') this.#note(effect.entry, atMs);
      if (effect.type !== 'run-plan' || effect.plan.kind !== 'stop') continue;
      const {service} = effect.plan;
      const reason = this.#stops.get(`${node}/${service}`);
      this.#stops.delete(`${node}/${service}`);
      if (reason !== undefined) this.#checkStop(node, service, reason);
    }
    if (stoppedFor('parent-down', effects).length > 0 && this.#isCalm()) noteJudged('L18');
  }

  #note({kind, node, service, data, cause}: RecordEntry, atMs: number): void {
    if (kind !== 'transition' || service === null) return;
    const key = `${node}/${service}`;
    if (mayBeUp(data['from'])) this.#upMs.set(key, atMs);
    const stops = data['from'] === 'STARTED' && data['to'] === 'STOPPING';
    if (stops) this.#stops.set(key, cause.reason);
    else this.#stops.delete(key);
    if (data['to'] !== 'STARTING') return;
    for (const tie of tiesToParents(this.#ledger.world.config.services, service)) {
      if (tie.kind === 'soft' || !this.#isCalm()) continue;
      noteJudged('S21');
      if (placesOf(tie, node).some((one) => this.#wasUp(one, tie, atMs))) continue;
      const text = `the service starts before its parent ${tie.parent.name}`;
      this.#report({rule: 'S21', node, service, text});
    }
  }

  #checkStop(node: NodeName, service: ServiceName, reason: string): void {
    const ledger = this.#ledger;
    const {world} = ledger;
    const atMs = world.clock.nowMs();
    const ties = tiesToChildren(world.config.services, service);
    if (ties.length === 0 || !this.#isCalm()) return;
    if (isExcused(hastyStop, {ledger, node, service: ledger.first(service), reason})) return;
    noteJudged('S21');
    const sinceMs = this.#ledger.state(node, service)!.sinceMs;
    for (const tie of ties) {
      const {name, nodes, resources} = tie.child;
      if (atMs - sinceMs >= resources.reduce((sum, {stopMs}) => sum + stopMs, 0)) continue;
      const left = nodes.find((on) => this.#isLeft(tie, {node, on, atMs}));
      if (left === undefined) continue;
      const text = `the service stops before its child ${name} on ${left}`;
      this.#report({rule: 'S21', node, service, text});
    }
  }

  /** True if the child on the node `on` should be down before its parent stops on `node`. */
  #isLeft(
    tie: Tie,
    {node, on, atMs}: {readonly node: NodeName; readonly on: NodeName; readonly atMs: number},
  ): boolean {
    const places = placesOf(tie, on);
    const known = this.#ledger.state(on, tie.child.name);
    if (!places.includes(node) || !this.#ledger.world.machine(on).isActive(tie.child.name))
      return false;
    if (known === undefined || (on !== node && known.sinceMs > atMs - toldMs)) return false;
    if (
      tie.parent.nodes.some(
        (one) =>
          one !== node &&
          (places.includes(one) || tie.parent.flex === undefined) &&
          this.#wasUp(one, tie, atMs),
      )
    )
      return false;
    return known.state === 'STOPPING' || (known.state === 'STARTED' && stopsChild(tie));
  }

  #wasUp(node: NodeName, {parent}: Tie, atMs: number): boolean {
    const upMs = this.#upMs.get(`${node}/${parent.name}`) ?? -Infinity;
    return upMs > atMs - toldMs || mayBeUp(this.#ledger.state(node, parent.name)?.state);
  }

  duties(): readonly Duty[] {
    const ledger = this.#ledger;
    const {services} = ledger.world.config;
    const ties = services.flatMap(({name}) => tiesToParents(services, name)).filter(stopsChild);
    if (ties.length === 0 || !this.#isCalm()) return [];
    return ties.flatMap((tie) => {
      const {child, parent} = tie;
      const text = `the service still runs without its parent ${parent.name}`;
      return child.nodes
        .filter((node) => ledger.state(node, child.name)?.state === 'STARTED')
        .filter((node) =>
          placesOf(tie, node).every((one) => isDown(ledger.state(one, parent.name)?.state)),
        )
        .map((node): Duty => ({rule: 'L18', node, service: child.name, text}));
    });
  }

  #isCalm(): boolean {
    return areInStep(this.#ledger, this.#contact, this.#ledger.world.nodes);
  }
}

function stopsChild({kind, child}: Tie): boolean {
  return kind === 'beside' || (kind === 'hard' && child.parentsDown === 'stop');
}

/** The nodes on which the parent is of use to a child on the node `on`. */
function placesOf({kind, node, parent}: Tie, on: NodeName): readonly NodeName[] {
  if (kind === 'beside') return [on];
  return node === null ? parent.nodes : [node];
}

function mayBeUp(state: unknown = 'UNKNOWN'): boolean {
  return ['STARTED', 'FROZEN_START', 'STOP_FAILED', 'UNKNOWN'].includes(state as string);
}
