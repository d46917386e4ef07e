/**
 * Checks safety rule S1: at most one machine runs a service. A service counts as running from the
 * call of its start script to the end of its stop script, whatever the daemons report, and whatever
 * name they have for it. Only the cases of `excuses.ts` are no violation. A service with
 * `topology = flex` may run on `flex_max` nodes (S20). If two machines have promoted a resource,
 * the rule is S19. A suspended service does not run.
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {GuardNews} from '../../../guard/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Machine} from '../machine.ts';
import type {Observer, ScriptCall} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import {excuses} from './excuses.ts';
import {isExcused, type Report} from './rule.ts';
import type {Suspect} from './suspect.ts';

/** While a service runs twice, its excuse is checked at this interval, ms. */
export const lookMs = 50;

const texts = {
  S1: 'is active on more than one node',
  S19: 'has two primaries',
  S20: 'has more instances than flex_max',
} as const;

export type Witnesses = Pick<Suspect, 'ledger' | 'circumstances' | 'byHand'>;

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
    if (service !== undefined) this.#look(service, atMs);
  }

  /** Checks that two starts of the same resource never overlap, not even on the same node. */
  onScript({node, plan, action, rid}: ScriptCall): void {
    const resource = this.#witnesses.ledger.world.machine(node).resource(plan.service, rid);
    if (action !== 'start' || resource.running('start') === 0) return;
    const text = `action ${plan.id} started ${rid} again before its previous start had finished`;
    this.#report({rule: 'S1', node, service: plan.service, text});
  }

  /** Suspended processes know nothing of what another machine has done, so they must not go on. */
  onGuard(node: NodeName, {service: name, kind}: GuardNews, atMs: number): void {
    const {ledger, circumstances} = this.#witnesses;
    const {world} = ledger;
    const service = world.firstConfig.services.find((one) => one.name === world.firstName(name));
    if (kind !== 'resumed' || service === undefined || service.flex !== undefined) return;
    const machine = world.machine(node);
    const startedMs = (one: Machine): number => circumstances.start(one, name)?.atMs ?? NaN;
    const later = world.machines.find(
      (one) => startedMs(one) > startedMs(machine) && one.lastStartMs(name) > startedMs(machine),
    );
    if (later === undefined || this.#isExcused(service, [machine, later], atMs)) return;
    const text = `the service is resumed although ${later.node} has run it meanwhile`;
    this.#report({rule: 'S1', node, service: name, text});
  }

  #look(service: ServiceConfig, nowMs: number): void {
    const {world} = this.#witnesses.ledger;
    const active = world.machines.filter((machine) => machine.isActive(service.name));
    const {flex} = service;
    const count = flex === undefined ? active.length : new Set(active.map(({node}) => node)).size;
    if (count <= (flex?.max ?? 1)) {
      if (count > 0) noteJudged(ruleOf(service, active));
      this.#duals.delete(service.name);
      return;
    }
    const known = this.#duals.get(service.name);
    const duals = known ?? new Map<string, number>();
    const before = new Map(duals);
    duals.clear();
    const unexcused: (readonly Machine[])[] = [];
    for (const [index, left] of active.entries()) {
      for (const right of active.slice(index + 1)) {
        const key = `${left.bootId}/${right.bootId}`;
        const sinceMs = before.get(key) ?? nowMs;
        duals.set(key, sinceMs);
        if (this.#reported.has(duals)) continue;
        if (!this.#isExcused(service, [left, right], sinceMs)) unexcused.push([left, right]);
      }
    }
    // Of a clone, one instance that another could not know of explains the surplus.
    if (unexcused.length >= (flex === undefined ? 1 : duals.size)) {
      this.#reported.add(duals);
      this.#complain(service, flex === undefined ? unexcused[0]! : active);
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

  #isExcused(service: ServiceConfig, pair: readonly [Machine, Machine], sinceMs: number): boolean {
    const {ledger, circumstances} = this.#witnesses;
    const starts = pair.map((machine) => circumstances.start(machine, service.name));
    const serviceClass = this.#classOf(service, pair);
    const nowMs = ledger.world.clock.nowMs();
    const common = {...this.#witnesses, service, serviceClass, sinceMs, nowMs};
    const suspects = pair.map((machine, index): Suspect => {
      const sight = starts[1 - index]?.sights.get(machine) ?? null;
      const rival = pair[1 - index]!;
      return {...common, machine, rival, sight, ownSight: starts[index]?.sights.get(rival) ?? null};
    });
    return suspects.some((suspect) => isExcused(excuses, suspect));
  }

  /** The class under which the latest of these instances was started. */
  #classOf(service: ServiceConfig, machines: readonly Machine[]): ServiceConfig['serviceClass'] {
    const [later] = machines
      .flatMap((machine) => this.#witnesses.circumstances.start(machine, service.name) ?? [])
      .toSorted((left, right) => right.atMs - left.atMs);
    return (later ?? service).serviceClass;
  }

  #complain(service: ServiceConfig, machines: readonly Machine[]): void {
    const {ledger} = this.#witnesses;
    const serviceClass = this.#classOf(service, machines);
    const states = machines.map(({node, isClone}) =>
      isClone
        ? `a clone of ${node}`
        : `${node} ${ledger.state(node, service.name)?.state ?? 'UNKNOWN'}`,
    );
    const rule = ruleOf(service, machines);
    noteJudged(rule);
    const text = `the service (class ${serviceClass}) ${texts[rule]}: ${states.join(' and ')}`;
    this.#report({rule, node: null, service: service.name, text});
  }
}

/** Returns the rule that limits the service, given the machines on which it is active. */
function ruleOf(service: ServiceConfig, machines: readonly Machine[]): keyof typeof texts {
  if (service.flex !== undefined) return 'S20';
  const isPromoted = service.resources.some(
    ({part, rid}) =>
      part === 'primary' && machines.every((one) => one.resource(service.name, rid).active),
  );
  return isPromoted ? 'S19' : 'S1';
}
