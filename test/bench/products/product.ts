/** What a comparison needs to know of a product. */

import {setTimeout as sleep} from 'node:timers/promises';
import type {Cluster, ClusterOptions} from '../../cluster/harness/cluster.ts';
import type {ClusterNode, NodeProcess} from '../../cluster/harness/node.ts';
import type {Machine} from '../../recipes/kit/machine.ts';

export interface Product {
  readonly name: string;
  readonly hardware: ClusterOptions;
  /** Between two heartbeats. */
  readonly beatMs: number;
  readonly install: (cluster: Cluster) => Installed | Promise<Installed>;
}

export interface Installed {
  /** Where the nodes have disks of their own: these switch their power. */
  readonly machines?: readonly Machine[];
  /** What init does on a node that has booted. */
  readonly start: (node: ClusterNode) => Promise<unknown>;
  /** One look: the node with the service. Fails unless the other one could take over. */
  readonly active: () => Promise<ClusterNode>;
  /** A planned switch. Afterwards `from` may take over again. */
  readonly move: (from: ClusterNode, to: ClusterNode) => Promise<unknown>;
  /** What init does at a shutdown. */
  readonly stop: (node: ClusterNode) => Promise<unknown>;
  /** Restarts the daemon in the gentlest way of its manual. */
  readonly restart: (node: ClusterNode) => Promise<unknown>;
  /** Kills the main process of the daemon, and starts it again. */
  readonly crash: (node: ClusterNode) => Promise<unknown>;
}

const lookPauseMs = 1_000;
/** `RestartSec` of our unit. */
const restartMs = 100;

/** Like `waitFor`, but seldom: a look starts programs, beside others whose time is measured. */
export async function until<Value>(
  what: string,
  look: () => Promise<Value | false> | Value | false,
  deadlineMs = 60_000,
): Promise<Value> {
  for (const endMs = performance.now() + deadlineMs; ; await sleep(lookPauseMs)) {
    let seen = '';
    try {
      const value = await look();
      if (value !== false) return value;
    } catch (error) {
      seen = `: ${String(error)}`;
    }
    if (performance.now() > endMs) throw new Error(`waited in vain until ${what}${seen}`);
  }
}

/** One program on each node, as a service manager runs it. */
export class Unit {
  readonly #name: string;
  readonly #command: readonly string[];
  readonly #running = new Map<ClusterNode, NodeProcess>();

  constructor(name: string, command: readonly string[]) {
    this.#name = name;
    this.#command = command;
  }

  /** Unless it runs. */
  async start(node: ClusterNode): Promise<void> {
    if (this.#running.get(node)?.hasEnded() === false) return;
    this.#running.set(node, await node.start(['setsid', ...this.#command], this.#name));
  }

  /** Waits for its end. Without a signal, something else has told it to end. */
  async end(node: ClusterNode, signal?: NodeJS.Signals): Promise<void> {
    const one = this.#running.get(node)!;
    if (signal !== undefined) one.signal(signal);
    const late = sleep(60_000, undefined, {ref: false});
    await Promise.race([one.ended, late]);
    if (!one.hasEnded()) throw new Error(`${this.#name} on ${node.name} does not end`);
  }

  async restart(node: ClusterNode, signal?: NodeJS.Signals): Promise<void> {
    await this.end(node, signal);
    await sleep(restartMs);
    await this.start(node);
  }

  /** Since its last start. */
  output(node: ClusterNode): string {
    return this.#running.get(node)?.output() ?? '';
  }
}
