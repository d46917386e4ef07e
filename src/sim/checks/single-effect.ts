/**
 * Checks safety rule S1: at most one machine runs a service. A service counts as running from the
 * call of its start script to the end of its stop script, whatever the daemons report, and whatever
 * name they have for it. Only the cases of `excuses.ts` are no violation. A service with
 * `topology = flex` is exempt. If both machines have promoted a resource, the rule is S19.
 */

import type {ServiceConfig} from '../../config/types.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Machine} from '../machine.ts';
import type {Observer, ScriptCall} from '../observer.ts';
import {excuses} from './excuses.ts';
import type {Report} from './rule.ts';
import {stoppingSinceMs} from './suspect.ts';
import type {Suspect} from './suspect.ts';

/** While a service runs twice, its excuse is checked at this interval, ms. */
const lookMs = 50;

type Witnesses = Pick<Suspect, 'ledger' | 'circumstances' | 'byHand'>;

/** For each pair of machines that run the service: since when they do. */
type Duals = Map<string, number>;

export class SingleEffect implements Observer {
  readonly #witnesses: Witnesses;
  readonly #report: Report;
  readonly #duals = new Map<ServiceName, Duals>();
  /** The double runs that were reported as violations. */
  readonly #reported = new WeakSet<Duals>();

  constructor(witnesses: Witnesses, report: Report) {
    this.#witnesses = witnesses;
    this.#report = report;
  }

  onTruth(_node: NodeName, name: ServiceName, atMs: number): void {
    const {services} = this.#witnesses.ledger.world.firstConfig;
    const service = services.find((one) => one.name === name);
    if (service !== undefined && service.flex === undefined) this.#look(service, atMs);
  }

  /** Checks that two starts of the same resource never overlap, not even on the same node. */
  onScript({node, plan, action, rid}: ScriptCall): void {
    const resource = this.#witnesses.ledger.world.machine(node).resource(plan.service, rid);
    if (action !== 'start' || resource.running('start') === 0) return;
    const text = `action ${plan.id} started ${rid} again before its previous start had finished`;
    this.#report({rule: 'S1', node, service: plan.service, text});
  }

  #look(service: ServiceConfig, nowMs: number): void {
    const {world} = this.#witnesses.ledger;
    const active = world.machines.filter((machine) => machine.isActive(service.name));
    if (active.length < 2) {
      this.#duals.delete(service.name);
      return;
    }
    const known = this.#duals.get(service.name);
    const duals = known ?? new Map<string, number>();
    const before = new Map(duals);
    duals.clear();
    for (const [index, left] of active.entries()) {
      for (const right of active.slice(index + 1)) {
        const key = `${left.bootId}/${right.bootId}`;
        const sinceMs = before.get(key) ?? nowMs;
        duals.set(key, sinceMs);
        if (this.#reported.has(duals)) continue;
        if (!this.#judge(service, [left, right], sinceMs)) this.#reported.add(duals);
      }
    }
    if (known !== undefined) return;
    this.#duals.set(service.name, duals);
    this.#watch(service, duals);
  }

  #watch(service: ServiceConfig, duals: Duals): void {
    const {clock} = this.#witnesses.ledger.world;
    clock.at(clock.nowMs() + lookMs, () => {
      if (this.#duals.get(service.name) !== duals) return;
      this.#look(service, clock.nowMs());
      this.#watch(service, duals);
    });
  }

  /** Reports a double run unless it is excused. Returns true if it is. */
  #judge(service: ServiceConfig, pair: readonly [Machine, Machine], sinceMs: number): boolean {
    const {ledger, circumstances} = this.#witnesses;
    const starts = pair.map((machine) => circumstances.start(machine, service.name));
    const [later] = starts
      .filter((start) => start !== undefined)
      .toSorted((left, right) => right.atMs - left.atMs);
    const {serviceClass} = later ?? service;
    const nowMs = ledger.world.clock.nowMs();
    const common = {...this.#witnesses, service, serviceClass, sinceMs, nowMs};
    const suspects = pair.map((machine, index): Suspect => {
      const sight = starts[1 - index]?.sights.get(machine) ?? null;
      const rival = pair[1 - index]!;
      return {...common, machine, rival, sight, ownSight: starts[index]?.sights.get(rival) ?? null};
    });
    if (suspects.some((suspect) => excuses.some(({covers}) => covers(suspect)))) return true;
    // A stop that begins during a double run ends one whose cause was judged before.
    if (suspects.some((suspect) => (stoppingSinceMs(suspect) ?? -1) > sinceMs)) return true;
    const states = pair.map(({node, isClone}) =>
      isClone
        ? `a clone of ${node}`
        : `${node} ${ledger.state(node, service.name)?.state ?? 'UNKNOWN'}`,
    );
    const isPromoted = service.resources.some(
      ({part, rid}) => part === 'primary' && pair.every((one) => one.resource(service.name, rid).active),
    );
    const what = isPromoted ? 'has two primaries' : 'is active on more than one node';
    const text = `the service (class ${serviceClass}) ${what}: ${states.join(' and ')}`;
    this.#report({rule: isPromoted ? 'S19' : 'S1', node: null, service: service.name, text});
    return false;
  }
}
