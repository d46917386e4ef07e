/** What the guard has done to suspend one service, so that it can check that, and undo it. */

import type {KillTarget} from '../base/common/kill-target.ts';

type Check = () => string | null;

/** None of these functions may throw or wait. A check says what is left to do, or null. */
export interface ResourcePorts {
  /** True if its main processes are still in its cgroups. */
  holds(killTarget: KillTarget): boolean;
  /** Applies a kill target. Frozen processes end without running again. */
  kill(killTarget: KillTarget): Check;
  freeze(killTarget: KillTarget): Check;
  thaw(killTarget: KillTarget): void;
}

export class Suspension {
  /**
   * The kill targets as they were then. A later answer of a driver may be about other processes.
   */
  readonly killTargets: ReadonlyMap<string, KillTarget>;
  /** True once all resources were seen to be suspended. */
  isSettled = false;
  readonly #ports: ResourcePorts;
  readonly #checks: Check[] = [];

  /** Suspends what can be suspended. The addresses go at the first call of `isWhole`. */
  constructor(ports: ResourcePorts, killTargets: ReadonlyMap<string, KillTarget>) {
    this.#ports = ports;
    this.killTargets = new Map(killTargets);
    for (const killTarget of killTargets.values()) {
      if (killTarget.suspend === 'freeze') this.#checks.push(ports.freeze(killTarget));
      else if (killTarget.suspend === 'end')
        this.#checks.push(ports.kill({...killTarget, addresses: []}));
      else this.#checks.push(() => 'it can not be suspended');
      this.#checks.push(removalOf(ports, killTarget));
    }
  }

  /** True if nothing of the service runs at this moment. */
  isWhole(): boolean {
    return this.#checks.map((check) => check()).every((left) => left === null);
  }

  killFrozen(): void {
    for (const killTarget of this.killTargets.values())
      if (killTarget.suspend === 'freeze') this.#ports.kill(killTarget);
  }
}

/**
 * Returns a check that removes the addresses when it is first called. They go after the last kill
 * or freeze, because a network driver that hangs can block that.
 */
export function removalOf(ports: ResourcePorts, {addresses = []}: KillTarget): Check {
  let check: Check | undefined;
  return () => (check ??= ports.kill({addresses, isWhole: true}))();
}

export function canSuspend(killTargets: Iterable<KillTarget>): boolean {
  return [...killTargets].every(({suspend}) => suspend !== undefined);
}
