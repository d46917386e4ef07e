/**
 * Runs the normal stop of a service for the guard, the process that ends services when the node's
 * lease expires. A stop can block, so it runs in a child process, the stop helper.
 *
 * For example, node1's daemon hangs, and `db` must stop before node1's lease expires:
 * 1. The guard calls `stop`, which starts the helper and returns false, because the helper is still
 *    `loading`.
 * 2. The helper reports that it is `ready`. The guard is woken, and calls `stop` again if the stop
 *    is still due.
 * 3. The helper stops `db` with the instructions that the daemon has sent earlier. It reports each
 *    stopped resource, and then the result.
 * 4. The helper is terminated when it has nothing left to stop.
 */

import type {ServiceName} from '../base/common/ids.ts';
import {Guard} from './guard.ts';
import type {Child, FromStopHelper, PackedInstructions, ToStopHelper} from './messages.ts';
import {type ProcessPorts, pauseMs} from './process-ports.ts';

/**
 * Runs the guard's normal stops in the stop helper, which exists only while there is something to
 * stop.
 */
export class NormalStops {
  readonly #ports: ProcessPorts;
  readonly #guard: Guard;
  readonly #wake: () => void;
  readonly #stopInstructions = new Map<ServiceName, PackedInstructions>();
  readonly #running = new Set<ServiceName>();
  #helper: Child<ToStopHelper> | null = null;
  #state: 'loading' | 'ready' | 'failed' = 'loading';

  constructor(ports: ProcessPorts, guard: Guard, wake: () => void) {
    this.#ports = ports;
    this.#guard = guard;
    this.#wake = wake;
  }

  get isBusy(): boolean {
    return this.#running.size > 0;
  }

  /** Stores the instructions that the helper needs in order to stop the service. */
  describe(service: ServiceName, order: PackedInstructions): void {
    this.#stopInstructions.set(service, order);
  }

  /**
   * Begins the stop of the service, and returns true if the helper has been told to run it. Returns
   * false if there are no instructions for the service or the helper is not ready, and starts the
   * helper if necessary. No stop is queued while the helper is loading, so a daemon that returns in
   * that time keeps its services.
   */
  stop(service: ServiceName): boolean {
    const stop = this.#stopInstructions.get(service);
    if (stop === undefined || this.#state === 'failed') return false;
    this.#helper ??= this.#ports.startStopHelper({
      hear: (message) => this.#hear(message),
      ended: () => this.#helperDied(),
    });
    if (this.#state !== 'ready') return false;
    this.#running.add(service);
    this.#helper.tell({stop});
    return true;
  }

  /** Forgets the service, and cancels its stop if one is running. */
  release(service: ServiceName): void {
    this.#stopInstructions.delete(service);
    if (this.#running.has(service)) this.#helper?.tell({cancel: service});
  }

  /** Terminates the helper if it has nothing to do. Call this after each tick of the guard. */
  endIdleHelper(): void {
    if (this.#state !== 'ready' || this.isBusy) return;
    this.#helper?.kill();
    this.#helper = null;
    this.#state = 'loading';
  }

  /** Handles the helper's report that it is ready, or has stopped a resource or a whole service. */
  #hear(message: FromStopHelper): void {
    if ('ready' in message) this.#state = 'ready';
    else if ('rid' in message) this.#guard.resourceStopped(message.service, message.rid);
    else this.#reportStopResult(message.service, message.isClean);
    this.#wake();
  }

  /** Passes the result of a stop to the guard. `isClean` is true if the stop succeeded. */
  #reportStopResult(service: ServiceName, isClean: boolean): void {
    this.#running.delete(service);
    this.#guard.stopEnded(service, isClean);
  }

  /**
   * Handles the death of the helper. Its stops count as failed, and the guard still enforces the
   * deadlines. A new helper can be started after `pauseMs`.
   */
  #helperDied(): void {
    this.#helper = null;
    this.#state = 'failed';
    for (const service of this.#running) this.#reportStopResult(service, false);
    this.#ports.host.later(pauseMs, () => {
      this.#state = 'loading';
      this.#wake();
    });
  }
}
