/** What the guard has done to suspend one service, so that it can check that, and undo it. */

import type {Grip} from '../base/common/grip.ts';

type Check = () => string | null;

/** None of these functions may throw or wait. A check says what is left to do, or null. */
export interface ResourcePorts {
  /** Applies a grip. Frozen processes end without running again. */
  strike(grip: Grip): Check;
  freeze(grip: Grip): Check;
  thaw(grip: Grip): void;
}

export class Suspension {
  /** The grips as they were then. A later answer of a driver may be about other processes. */
  readonly grips: ReadonlyMap<string, Grip>;
  /** True once all resources were seen to be suspended. */
  isSettled = false;
  readonly #ports: ResourcePorts;
  readonly #checks: Check[] = [];

  /** Suspends what can be suspended. The addresses go at the first call of `isWhole`. */
  constructor(ports: ResourcePorts, grips: ReadonlyMap<string, Grip>) {
    this.#ports = ports;
    this.grips = new Map(grips);
    for (const grip of grips.values()) {
      if (grip.suspend === 'freeze') this.#checks.push(ports.freeze(grip));
      else if (grip.suspend === 'end') this.#checks.push(ports.strike({...grip, addresses: []}));
      else this.#checks.push(() => 'it can not be suspended');
      this.#checks.push(removalOf(ports, grip));
    }
  }

  /** True if nothing of the service runs at this moment. */
  isWhole(): boolean {
    return this.#checks.map((check) => check()).every((left) => left === null);
  }

  killFrozen(): void {
    for (const grip of this.grips.values()) if (grip.suspend === 'freeze') this.#ports.strike(grip);
  }
}

/**
 * Returns a check that removes the addresses when it is first called. They go after the last kill
 * or freeze, because a network driver that hangs can block that.
 */
export function removalOf(ports: ResourcePorts, {addresses = []}: Grip): Check {
  let check: Check | undefined;
  return () => (check ??= ports.strike({addresses, isWhole: true}))();
}

export function canSuspend(grips: Iterable<Grip>): boolean {
  return [...grips].every(({suspend}) => suspend !== undefined);
}
