/**
 * Checks the rules about a disk, bucket or witness that misbehaves.
 * - S24: a late write of a node without power does not make another node report that this node runs
 *   a service or was not powered off, and so freezes no service.
 * - L21: as long as only the media have failed, no service is suspended or stopped.
 * - L22: a healthy medium is never disqualified.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import type {GuardNews} from '../../../guard/types.ts';
import type {Action} from '../actions.ts';
import type {StoreFaults} from '../store-faults.ts';
import type {DaemonEvent, Observer, ScriptCall, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import type {Report} from './rule.ts';

/** The actions that harm no node and no link. */
const harmless: ReadonlySet<Action['verb']> = new Set([
  'boot',
  'medium',
  'replace',
  'rollback',
  'disk',
  'etcd',
  'etcd-members',
  'daemon-reload',
  'repair-all',
]);

export class Media implements Observer {
  readonly #world: World;
  readonly #report: Report;
  readonly #faults: readonly StoreFaults[];
  #isRestHealthy: boolean;

  constructor(world: World, report: Report) {
    this.#world = world;
    this.#report = report;
    this.#faults = [...world.disks, world.etcd].flatMap((one) => one?.faults ?? []);
    this.#isRestHealthy = world.shape.rough !== true;
  }

  /** These rules are obeyed by doing nothing, so the faults that test them count as the cases. */
  onAction(_atMs: number, {verb}: Action): void {
    this.#isRestHealthy &&= harmless.has(verb);
    if (this.#isOnlyMediumFaulty()) noteJudged('L21');
    if (this.#faults.some((one) => one.past.size > 0 && this.#isHealthy(one))) noteJudged('L22');
    if (this.#deadWriter() !== undefined) noteJudged('S24');
  }

  onDecision({node, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record') continue;
      const {cause, service, data} = effect.entry;
      if (cause.reason === 'medium-disqualified' && this.#isHealthy(this.#faultsOf(data['medium'])))
        this.#report({rule: 'L22', node, service, text: `${cause.detail}, but it is healthy`});
      if (cause.reason !== 'dual-active' && cause.reason !== 'fence-lied') continue;
      const dead = this.#deadWriter();
      if (dead === undefined) continue;
      const text = `a late write of ${dead}, which has no power, leads to ${cause.reason}`;
      this.#report({rule: 'S24', node, service, text});
    }
  }

  onScript({node, plan, action}: ScriptCall): void {
    if (action === 'stop') this.#harm(node, plan.service, 'the service is stopped');
  }

  onGuard(node: NodeName, {service, kind}: GuardNews): void {
    this.#harm(node, service, `the guard acts (${kind})`);
  }

  onDaemon(node: NodeName, event: DaemonEvent): void {
    if (event === 'power-off') this.#harm(node, null, 'the node is reset');
  }

  #faultsOf(id: unknown): StoreFaults {
    return (this.#world.disks.find(({config}) => config.id === id) ?? this.#world.etcd!).faults;
  }

  /** A medium is healthy even if it is slow, unreachable or throttled, or refuses a late write. */
  #isHealthy(faults: StoreFaults): boolean {
    const disk = this.#world.disks.find((one) => one.faults === faults);
    const {past, isDamaged} = faults;
    const late = disk?.acceptsLateWrites === true ? [] : ['delay', 'duplicate'];
    return !isDamaged && [...past].every((one) => one === 'throttle' || late.includes(one));
  }

  /** A node that has lost its power, and of which a late write has arrived. */
  #deadWriter(): NodeName | undefined {
    const writers = this.#faults.flatMap(({lateWriters}) => [...lateWriters]);
    return writers.find((one) => !this.#world.machine(one).powered);
  }

  #isOnlyMediumFaulty(): boolean {
    return this.#isRestHealthy && this.#faults.some(({past}) => past.size > 0);
  }

  #harm(node: NodeName, service: GuardNews['service'] | null, harm: string): void {
    if (!this.#isOnlyMediumFaulty()) return;
    const text = `${harm}, although only a medium has failed and the nodes reach each other`;
    this.#report({rule: 'L21', node, service, text});
  }
}
