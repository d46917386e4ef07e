/** Finds the moves that nobody has ordered, in the words of `ha history`. */

import type {DaemonView} from '../control/daemon-view.ts';
import {byTime, type EventRecord} from '../status/events.ts';
import {incidentsOf} from '../status/history/incidents.ts';
import type {Happening} from './book.ts';
import {runningNodes} from '../status/model.ts';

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

  /** True if the journals must be read: a service was started since they were last read whole. */
  isDue({services}: DaemonView, nowMs: number): boolean {
    const runs = services.flatMap((service) => {
      const {name, owner, epoch, flex} = service;
      const nodes = flex === undefined ? [owner ?? []].flat() : runningNodes(service);
      return nodes.map((node) => `${name} ${node} ${epoch}`);
    });
    if (runs.some((run) => !this.#runs.has(run)) && this.#wait?.forMs !== pauseMs) {
      this.#wait = {fromMs: nowMs, forMs: pauseMs};
    }
    this.#runs = new Set(runs);
    return this.#wait !== null && Math.abs(nowMs - this.#wait.fromMs) >= this.#wait.forMs;
  }

  /** `journals` are those of the living nodes, with null for one that could not be read. */
  read(journals: readonly (readonly EventRecord[] | null)[], nowMs: number): readonly Happening[] {
    const records = byTime(journals.flatMap((one) => one ?? []));
    const recent = movesIn(records).filter(({endMs}) => Math.abs(nowMs - endMs) < newsMs);
    const ripe = recent.filter(({isOver, endMs}) => isOver || nowMs - endMs >= gatherMs);
    const isDone = ripe.length === recent.length && !journals.includes(null);
    const forMs = 2 * (this.#wait?.forMs ?? pauseMs);
    this.#wait = isDone || forMs > newsMs ? null : {fromMs: nowMs, forMs};
    return ripe;
  }
}

function movesIn(records: readonly EventRecord[]): readonly (Happening & {isOver: boolean})[] {
  return incidentsOf(records).flatMap(({isPlanned, isOver, sentence, outages}) =>
    outages.flatMap(({service, from, to, fromMs, toMs}) => {
      if (isPlanned || to === null || to === from) return [];
      // If the clocks of two nodes differ much, only the time of the stop is known.
      const endMs = toMs ?? fromMs;
      const cause = {
        // The time is that of one record, so all nodes get the same key.
        key: `MOVED ${service} ${endMs}`,
        kind: 'MOVED',
        severity: 'warning' as const,
        node: to,
        service,
        sentence: sentence.replace(/\.$/, ''),
        proof: [],
        commands: [`ha history ${service}`],
        graceMs: 0,
      };
      return [{cause, sinceMs: fromMs, endMs, isOver}];
    }),
  );
}
