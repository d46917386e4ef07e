/**
 * Suspends one service when the node's lease expires, and checks that it stays suspended. The guard
 * process does this by pausing the service's processes with the cgroup freezer and removing its IP
 * addresses. Each resource has a kill target, which lists its processes and addresses.
 */

import type {KillTarget} from '../base/common/kill-target.ts';

type Check = () => string | null;

/**
 * The operations on one resource. None of them may throw or block. A returned check describes what
 * is still running, or returns null when the operation is complete.
 */
export interface ResourcePorts {
  /** Returns true if the resource's main processes are still in its cgroups. */
  holds(killTarget: KillTarget): boolean;
  /** Kills the processes and removes the addresses. Paused processes die without running again. */
  kill(killTarget: KillTarget): Check;
  freeze(killTarget: KillTarget): Check;
  thaw(killTarget: KillTarget): void;
}

/** One suspension of a service, from the moment at which its processes are paused. */
export class Suspension {
  /**
   * The kill targets at the time of the suspension. They are copied, because later targets from the
   * drivers may describe other processes.
   */
  readonly killTargets: ReadonlyMap<string, KillTarget>;
  /** True once all resources were seen to be suspended. */
  hasTakenEffect = false;
  readonly #ports: ResourcePorts;
  readonly #checks: Check[] = [];

  /**
   * Suspends each resource that can be suspended. The addresses are removed later, by the first
   * call of `isNothingRunning`.
   */
  constructor(ports: ResourcePorts, killTargets: ReadonlyMap<string, KillTarget>) {
    this.#ports = ports;
    this.killTargets = new Map(killTargets);
    for (const killTarget of killTargets.values()) {
      // `freeze` pauses the processes. `end` kills them, for a resource that restarts harmlessly.
      if (killTarget.suspend === 'freeze') this.#checks.push(ports.freeze(killTarget));
      else if (killTarget.suspend === 'end')
        this.#checks.push(ports.kill({...killTarget, addresses: []}));
      else this.#checks.push(() => 'it cannot be suspended');
      this.#checks.push(deferredAddressRemoval(ports, killTarget));
    }
  }

  /** The cgroups whose processes were told to pause. */
  get frozenGroups(): readonly string[] {
    return [...this.killTargets.values()]
      .flatMap(({suspend, processes = []}) => (suspend === 'freeze' ? processes : []))
      .flatMap((set) => ('group' in set ? set.group : []));
  }

  /** Returns true if no part of the service runs at this moment. */
  isNothingRunning(): boolean {
    return this.#checks.map((check) => check()).every((left) => left === null);
  }

  /** Kills the paused processes. */
  killFrozen(): void {
    for (const killTarget of this.killTargets.values())
      if (killTarget.suspend === 'freeze') this.#ports.kill(killTarget);
  }
}

/**
 * Returns a check that removes the addresses when it is first called. The removal is deferred until
 * all processes have been killed or paused, because it can block on a network driver that hangs.
 */
export function deferredAddressRemoval(ports: ResourcePorts, {addresses = []}: KillTarget): Check {
  let check: Check | undefined;
  return () => (check ??= ports.kill({addresses, isWhole: true}))();
}

/** Returns true if every one of the resources can be suspended. */
export function canSuspend(killTargets: Iterable<KillTarget>): boolean {
  return [...killTargets].every(({suspend}) => suspend !== undefined);
}
