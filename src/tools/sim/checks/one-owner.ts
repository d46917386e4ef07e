/**
 * Checks safety rule S22: no thing is up on two machines, whichever services have started it and
 * whatever the files say now. The exceptions are those of S1.
 */

import type {ServiceName} from '../../../base/common/ids.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {isDown} from '../../../state/reports.ts';
import type {Machine} from '../machine.ts';
import type {Observer, Turn} from '../observer.ts';
import {heldBy} from '../texts/samples.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import {excuses} from './excuses.ts';
import {isExcused, type Report} from './rule.ts';
import {lookMs, type Witnesses} from './single-effect.ts';

interface Owner {
  readonly machine: Machine;
  readonly service: ServiceName;
}

export class OneOwner implements Observer {
  readonly #witnesses: Witnesses;
  readonly #report: Report;
  /** For `NODE/SERVICE`, with the name that the drivers get: the service at its last start. */
  readonly #services = new Map<string, ServiceConfig>();
  /** Since when two machines have a thing. NaN once that is reported. */
  #sinceMs = new Map<string, number>();
  #isWatching = false;

  constructor(witnesses: Witnesses, report: Report) {
    this.#witnesses = witnesses;
    this.#report = report;
  }

  onDecision({node, engine, effects}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'run-plan' || effect.plan.kind !== 'start') continue;
      const {config, startedAs} = engine.byName.get(effect.plan.service)!;
      this.#services.set(`${node}/${(startedAs ?? config).name}`, config);
    }
  }

  onTruth(): void {
    const {machines, clock} = this.#witnesses.ledger.world;
    const before = this.#sinceMs;
    this.#sinceMs = new Map();
    const owners = new Map<string, readonly Owner[]>();
    for (const machine of machines) {
      for (const [thing, service] of machine.holdings.owned()) {
        const others = owners.get(thing) ?? [];
        owners.set(thing, [...others, {machine, service}]);
        for (const other of others) {
          const key = `${thing} ${other.machine.bootId} ${machine.bootId}`;
          const sinceMs = before.get(key) ?? clock.nowMs();
          const isWrong = this.#isWrong(thing, [other, {machine, service}], sinceMs);
          this.#sinceMs.set(key, isWrong ? NaN : sinceMs);
        }
      }
    }
    if (this.#sinceMs.size === 0 && owners.size > 0) noteJudged('S22');
    if (this.#sinceMs.size === 0 || this.#isWatching) return;
    this.#isWatching = true;
    clock.at(clock.nowMs() + lookMs, () => {
      this.#isWatching = false;
      this.onTruth();
    });
  }

  #isWrong(thing: string, pair: readonly [Owner, Owner], sinceMs: number): boolean {
    if (Number.isNaN(sinceMs)) return true;
    if (this.#isExcused(pair, sinceMs)) return false;
    noteJudged('S22');
    const owners = pair.map(({machine, service}) => `${service} on ${machine.node}`);
    const text = `${thing} has two owners: ${owners.join(' and ')}`;
    this.#report({rule: 'S22', node: null, service: null, text, kind: thing});
    return true;
  }

  #isExcused(pair: readonly [Owner, Owner], sinceMs: number): boolean {
    const {ledger, circumstances} = this.#witnesses;
    const {world} = ledger;
    // A node that has never started the service can still have a resource that was started by hand.
    const services = pair.map(
      ({machine, service}) =>
        this.#services.get(`${machine.node}/${service}`) ??
        world.config.services.find(({name}) => name === service)!,
    );
    const starts = pair.map(({machine}, at) => circumstances.start(machine, services[at]!.name));
    const [later] = starts.flatMap((one) => one ?? []).toSorted((a, b) => b.atMs - a.atMs);
    return pair.some(({machine}, index) => {
      const service = services[index]!;
      const rival = pair[1 - index]!.machine;
      return isExcused(excuses, {
        ...this.#witnesses,
        service,
        serviceClass: (later ?? service).serviceClass,
        machine,
        rival,
        sight: starts[1 - index]?.sights.get(machine) ?? null,
        ownSight: starts[index]?.sights.get(rival) ?? null,
        sinceMs,
        nowMs: world.clock.nowMs(),
      });
    });
  }
}

/** Rule L4 after edits: what is up belongs to a service that runs there, or is a standby. */
export function checkNothingLeft(world: World, report: Report): void {
  for (const node of world.config.nodes) {
    const engine = world.daemon(node)?.engine;
    const meant = world.config.services.flatMap(({name, resources}) => {
      const runs = !isDown(engine?.byName.get(name)?.state);
      return resources.filter((one) => !one.disabled && (runs || one.standby)).map(heldBy);
    });
    for (const thing of world.machine(node).holdings.up()) {
      noteJudged('L4');
      if (meant.includes(thing)) continue;
      report({rule: 'L4', node, service: null, text: `${thing} is left behind`, kind: 'left'});
    }
  }
}
