/**
 * Runs the lease watcher for the guard. It needs the shared disks or etcd, so it gets a process of
 * its own. That runs whenever this node is alone: a busy machine might not start it in time later.
 */

import {startHelper, type Helper} from '../../base/host/start-helper.ts';
import {readLines, type FromLeaseWatcher} from './wire.ts';

const flags = ['--disable-sigusr1', '--v8-pool-size=1', '--max-semi-space-size=1'];
/** The pause before a lease watcher that has ended is started again, ms. */
const pauseMs = 500;

export class LeaseWatcher {
  readonly #url: string;
  readonly #keep: (untilMs: number) => void;
  #helper: Helper | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(url: string, keep: (untilMs: number) => void) {
    this.#url = url;
    this.#keep = keep;
  }

  /** Replaces the lease watcher by one with this order, or by none. */
  watch(order: string | null): void {
    clearTimeout(this.#timer);
    this.#helper?.kill();
    this.#helper = null;
    if (order === null) return;
    this.#helper = startHelper({
      script: new URL(this.#url),
      flags,
      argument: '',
      isUrgent: true,
      onText: readLines((message) => this.#keep((message as FromLeaseWatcher).keptMs)),
      onEnd: () => (this.#timer = setTimeout(() => this.watch(order), pauseMs)),
    });
    // The order contains the cluster's keys, and everybody can read an argument.
    this.#helper.tell(`${order}\n`);
  }
}
