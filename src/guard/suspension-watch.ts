/**
 * Runs the *suspension watcher*, a helper process of the guard that exists only while a service is
 * suspended. The kernel still accepts connections for paused processes and acknowledges their data,
 * so clients would wait for them indefinitely. The watcher prevents that in two ways:
 * - It refuses new connections, for exactly as long as it lives.
 * - If the daemon is absent, it looks for a takeover (takeover-lookout.ts). The guard then kills
 *   the service, which closes the existing connections.
 *
 * Safety does not depend on the watcher. It can only end a suspension early, by a kill.
 */

import type {ServiceName} from '../base/common/ids.ts';
import type {Guard} from './guard.ts';
import type {Child, ChildListener, FromSuspensionWatcher} from './messages.ts';
import type {PackedInstructions, ToSuspensionWatcher} from './messages.ts';
import type {Suspension} from './suspension.ts';

/** Starting a process blocks the guard briefly, so it is not done this close to a deadline, ms. */
const clearanceMs = 1_000;
/** The pause before a watcher that has exited is replaced, ms. */
const retryMs = 2_000;

interface GuardSide {
  readonly guard: Pick<Guard, 'suspensions' | 'nextActionMs' | 'isDaemonAbsent' | 'endSuspension'>;
  start(listener: ChildListener<FromSuspensionWatcher>): Child<ToSuspensionWatcher> | undefined;
  nowMs(): number;
  wake(): void;
}

export class SuspensionWatch {
  /** The packed `LookoutInstructions` from the daemon. */
  instructions: PackedInstructions | null = null;
  readonly #ports: GuardSide;
  #watcher: Child<ToSuspensionWatcher> | undefined;
  #watched: ReadonlyMap<ServiceName, Suspension> = new Map();
  #isLookingOut = false;
  #retryAtMs = -Infinity;

  constructor(ports: GuardSide) {
    this.#ports = ports;
  }

  /**
   * Starts, replaces or kills the watcher, so that it serves exactly the current suspensions. Call
   * this after each tick. The guard ticks regularly while a service is suspended.
   */
  update(): void {
    const {guard} = this.#ports;
    const nowMs = this.#ports.nowMs();
    const current = guard.suspensions;
    const mayStart = nowMs >= this.#retryAtMs && guard.nextActionMs > nowMs + clearanceMs;
    const hasEnded = [...this.#watched].some(([name, one]) => current.get(name) !== one);
    if (hasEnded || (mayStart && current.size > this.#watched.size)) this.#stop();
    if (mayStart && current.size > this.#watched.size) this.#start(current);
    if (this.#watcher === undefined || this.#isLookingOut) return;
    if (this.instructions === null || !guard.isDaemonAbsent(nowMs)) return;
    this.#isLookingOut = true;
    this.#watcher.tell({lookout: this.instructions});
  }

  #start(suspensions: ReadonlyMap<ServiceName, Suspension>): void {
    this.#watched = suspensions;
    this.#watcher = this.#ports.start({
      hear: ({taken}) => {
        this.#ports.guard.endSuspension(taken);
        this.#ports.wake();
      },
      ended: () => {
        this.#stop();
        this.#retryAtMs = this.#ports.nowMs() + retryMs;
      },
    });
    const groups = [...suspensions.values()].flatMap((one) => one.frozenGroups);
    this.#watcher?.tell({services: [...suspensions.keys()], groups});
  }

  #stop(): void {
    this.#watcher?.kill();
    this.#watcher = undefined;
    this.#watched = new Map();
    this.#isLookingOut = false;
  }
}
