/**
 * Tracks the first process (init) of each running container, to verify later that the container has
 * really stopped. LXC reports "stopped" as soon as the LXC monitor process has exited, even if
 * processes in the container still run. Init is a reliable sign, because the kernel lets init exit
 * only after all other processes of the container.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {leaderOf, signalOwn} from '../../../base/host/find-processes.ts';
import type {Leader} from '../../../base/common/kill-target.ts';

/**
 * How long to wait for the end of a killed process, ms. Only a process that hangs in the kernel
 * takes longer.
 */
const endMsMax = 2_000;
const endPollMs = 20;

export class FirstSeen {
  readonly #seen = new Map<string, Leader>();

  /** Remembers the first process of a running container. `pid` comes from `lxc-info`. */
  async learn(container: string, pid: number): Promise<void> {
    if (this.#seen.get(container)?.pid === pid) return;
    const leader = await leaderOf(pid);
    if (leader !== null) this.#seen.set(container, leader);
  }

  /**
   * Returns the pid of the container's first process (init), if that process still exists. Null if
   * it has ended, or if `learn` has not recorded it.
   */
  async left(container: string): Promise<number | null> {
    const leader = this.#seen.get(container);
    if (leader === undefined) return null;
    if ((await leaderOf(leader.pid))?.started === leader.started) return leader.pid;
    this.#seen.delete(container);
    return null;
  }

  /**
   * Kills a container that LXC has left running, and waits up to `endMsMax` for it to exit. Killing
   * the first process is enough: the kernel then kills all others.
   */
  async end(container: string): Promise<void> {
    const leader = this.#seen.get(container);
    if (leader === undefined) return;
    await signalOwn(leader, 'SIGKILL');
    const untilMs = performance.now() + endMsMax;
    while ((await this.left(container)) !== null && performance.now() < untilMs) {
      await delay(endPollMs);
    }
  }
}
