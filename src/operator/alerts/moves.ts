/** Decides when the journals are searched for moves, and which of these are news. */

import {isOutage} from '../../base/common/outage.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {Happening} from './book.ts';
import {runningNodes} from '../status/model.ts';

export interface FoundMoves {
  readonly moves: readonly (Happening & {readonly isOver: boolean})[];
  /** False if a journal could not be read. */
  readonly isWhole: boolean;
}

/** A move that is found later than so many ms is only history. */
const newsMs = 1_800_000;
/** A move waits so many ms for the other services of its incident, to share their alert. */
const gatherMs = 60_000;
/** The journals are read so many ms after a start, and then at doubling intervals if need be. */
const pauseMs = 2_000;

export class Moves {
  /** Where the services ran at the last look. */
  #runs: ReadonlySet<string> = new Set();
  #wait: {readonly fromMs: number; readonly forMs: number} | null = null;

  /**
   * True if the journals must be read, because an outage may have ended since they were last read
   * whole: a service was started or serves again, or this node was paused.
   */
  isDue({services, alarms, stalls}: DaemonView, nowMs: number): boolean {
    const unserved = new Set(alarms.filter(isOutage).map(({service}) => service));
    const runs = services.flatMap((service) => {
      const {name, owner, epoch, flex} = service;
      const nodes = flex === undefined ? [owner ?? []].flat() : runningNodes(service);
      if (unserved.has(name) || runningNodes(service).length === 0) return [];
      return nodes.map((node) => `${name} ${node} ${epoch} ${stalls.count}`);
    });
    if (runs.some((run) => !this.#runs.has(run)) && this.#wait?.forMs !== pauseMs) {
      this.#wait = {fromMs: nowMs, forMs: pauseMs};
    }
    this.#runs = new Set(runs);
    return this.#wait !== null && Math.abs(nowMs - this.#wait.fromMs) >= this.#wait.forMs;
  }

  get isWaiting(): boolean {
    return this.#wait !== null;
  }

  read({moves, isWhole}: FoundMoves, nowMs: number): readonly Happening[] {
    const recent = moves.filter(({endMs}) => Math.abs(nowMs - endMs) < newsMs);
    const ripe = recent.filter(({isOver, endMs}) => isOver || nowMs - endMs >= gatherMs);
    const isDone = ripe.length === recent.length && isWhole;
    const forMs = 2 * (this.#wait?.forMs ?? pauseMs);
    this.#wait = isDone || forMs > newsMs ? null : {fromMs: nowMs, forMs};
    return ripe;
  }
}
