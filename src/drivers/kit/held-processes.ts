/**
 * The main processes of the programs that were last found up. The kernel says at little cost
 * whether they still exist. So a death is told at once, and a check without a clear answer has a
 * second witness.
 */

import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {exists} from '../../base/host/process-facts.ts';
import {system} from '../../base/os/system.ts';
import type {ResourceConfig} from '../../config/types.ts';
import type {DriverContext} from '../../failover/types.ts';

interface Holder {
  readonly resource: Pick<ResourceConfig, 'rid'>;
  readonly context: Pick<DriverContext, 'service'>;
}

interface Held {
  readonly service: ServiceName;
  readonly rid: ResourceId;
  readonly pids: readonly number[];
  /** For how many more looks one of them may be missing before that is told. */
  patience: number;
  /** How often it was told, or may be. A check that raced with the death asks for a second time. */
  told: number;
  toldMax: number;
  /** Their CPU times at the last probe, if a signal had stopped all of them. */
  stoppedAt?: string | undefined;
}

const lookMs = 500;
/** So many looks a server gets that somebody else may be restarting, as logrotate does. */
const restartLooks = 2;

const keyOf = ({resource, context}: Holder): string => `${context.service.name}/${resource.rid}`;

export class HeldProcesses {
  readonly #held = new Map<string, Held>();
  readonly #onEnded: (service: ServiceName, rid: ResourceId) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(onEnded: (service: ServiceName, rid: ResourceId) => void = () => {}) {
    this.#onEnded = onEnded;
  }

  /** Without `pids` it forgets them. */
  note(holder: Holder, pids: readonly number[], {mayRestart = false} = {}): void {
    const key = keyOf(holder);
    const last = this.#held.get(key);
    if (pids.length === 0) this.#held.delete(key);
    else if (last?.pids.join() === pids.join()) last.toldMax = Math.min(2, last.told + 1);
    else {
      const {service} = holder.context;
      const names = {service: (service.current ?? service).name, rid: holder.resource.rid};
      const patience = mayRestart ? restartLooks : 0;
      this.#held.set(key, {...names, pids, patience, told: 0, toldMax: 1});
      this.#timer ??= setInterval(() => this.look(), lookMs).unref();
    }
  }

  /**
   * The program is up without them. Unless their end was told before, it may have died just now.
   */
  outlive(holder: Holder): void {
    if ((this.#held.get(keyOf(holder))?.told ?? 0) > 0) this.note(holder, []);
  }

  /** The held processes, if all of them have ended. */
  async endedOf(holder: Holder): Promise<readonly number[] | null> {
    const {pids = []} = this.#held.get(keyOf(holder)) ?? {};
    const found = await Promise.all(pids.map((pid) => system.processes.factsOf(pid)));
    return pids.length > 0 && found.every((one) => one === null || !exists(one)) ? pids : null;
  }

  /** The held processes, if a signal has kept all of them stopped since the previous call. */
  async stoppedOf(holder: Holder): Promise<readonly number[] | null> {
    const held = this.#held.get(keyOf(holder));
    if (held === undefined) return null;
    const found = await Promise.all(held.pids.map((pid) => system.processes.factsOf(pid)));
    const before = held.stoppedAt;
    const areStopped = found.every((one) => one?.state === 'T');
    held.stoppedAt = areStopped ? found.map((one) => one?.cpuMs).join() : undefined;
    return areStopped && held.stoppedAt === before ? held.pids : null;
  }

  /** Has the resource checked now, because its driver has news. */
  checkNow({resource, context: {service}}: Holder): void {
    this.#onEnded((service.current ?? service).name, resource.rid);
  }

  look(): void {
    if (this.#held.size === 0) this.close();
    for (const held of this.#held.values()) {
      if (held.told >= held.toldMax || held.pids.every(isThere)) continue;
      held.patience -= 1;
      if (held.patience >= 0) continue;
      held.told += 1;
      this.#onEnded(held.service, held.rid);
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

export function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}
