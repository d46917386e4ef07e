/**
 * After a restart, a simulated daemon kills the scripts that the previous daemon left running. As
 * in the real daemon, probes, starts and stops wait until the first kill attempt has finished. A
 * script can survive if it is stuck in the kernel or its pid was never recorded. The attempt is
 * then repeated.
 */

import type {ClusterConfig} from '../../config/types.ts';
import type {Input} from '../../state/inputs.ts';
import {killGraceMs, unkillableMs} from '../../base/common/ending.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {wait, type Work} from '../../base/common/work.ts';
import type {Machine} from './machine.ts';
import type {Resource} from './resource.ts';
import type {Life} from './life.ts';

export interface LeftoverPorts {
  readonly life: Life;
  readonly machine: Machine;
  readonly config: ClusterConfig;
  readonly give: (input: Input) => void;
}

/** How many ms to wait for a process to exit after SIGTERM. This includes a small margin. */
const dyingMs = 50;
const againMs = 5_000;

interface Remains {
  left: readonly Resource[];
  readonly kind: 'start' | 'stop';
  readonly graceMs: number;
  wasCut: boolean;
  isSettled: boolean;
}

export class SimLeftovers {
  readonly #ports: LeftoverPorts;
  readonly #remains = new Map<ServiceName, Remains>();
  readonly #waiting: (() => void)[] = [];

  constructor(ports: LeftoverPorts) {
    this.#ports = ports;
    const {config, machine} = ports;
    for (const name of machine.holdings.users(config)) {
      const resources = config.services.find((one) => one.name === name)?.resources ?? [];
      const left = machine.resourcesOf(name).filter((one) => one.entered !== null);
      if (left.length === 0) continue;
      const kind = left.every((one) => one.entered === 'stop') ? 'stop' : 'start';
      const graceMs = Math.max(
        0,
        ...resources.map((one) => killGraceMs(Math.max(one.startMs, one.stopMs))),
      );
      this.#remains.set(name, {left, kind, graceMs, wasCut: false, isSettled: false});
    }
  }

  kinds(): ReadonlyMap<ServiceName, 'start' | 'stop'> {
    return new Map([...this.#remains].map(([name, {kind}]) => [name, kind]));
  }

  /** True if a script of the resource may be left. `key` is `SERVICE/RID`. */
  has(key: string): boolean {
    if (this.#remains.size === 0) return false;
    const resource = this.#ports.machine.holdings.at(key)!;
    return [...this.#remains.values()].some(({left}) => left.includes(resource));
  }

  /** Waits until the first attempt to kill this service's leftover scripts has finished. */
  *settled(service: ServiceName): Work<void> {
    while (this.#remains.get(service)?.isSettled === false) {
      yield* wait<void>((resume) => {
        this.#waiting.push(() => resume());
      });
    }
  }

  begin(): void {
    for (const [name, remains] of this.#remains) this.#end(name, remains);
  }

  #end(name: ServiceName, remains: Remains): void {
    for (const resource of remains.left) {
      if (resource.endLeft()) remains.wasCut = true;
    }
    const {life} = this.#ports;
    life.later(dyingMs, () => {
      if (remains.left.every((resource) => !resource.mayBeLeft)) this.#settle(name, remains);
      else life.later(remains.graceMs + unkillableMs, () => this.#settle(name, remains));
    });
  }

  #settle(name: ServiceName, remains: Remains): void {
    for (const resource of remains.left) resource.forgetEnded();
    remains.left = remains.left.filter((resource) => resource.mayBeLeft);
    const isOver = remains.left.length === 0;
    if (isOver) this.#remains.delete(name);
    const state = !isOver ? 'lingers' : remains.wasCut ? 'ended' : 'gone';
    const detail = isOver ? '' : 'the script is stuck in the kernel, or its pid was not recorded';
    this.#ports.give({type: 'leftover', service: name, state, detail});
    remains.isSettled = true;
    for (const resume of this.#waiting.splice(0)) resume();
    if (!isOver) this.#ports.life.later(againMs, () => this.#end(name, remains));
  }
}
