/** Finds the moves that nobody has ordered, in the words of `ha history`. */

import {byTime, type EventRecord} from '../status/events.ts';
import {incidentsOf} from '../status/history/incidents.ts';
import type {FoundMoves} from './moves.ts';

/** `journals` are those of the living nodes, with null for one that could not be read. */
export function movesIn(journals: readonly (readonly EventRecord[] | null)[]): FoundMoves {
  const records = byTime(journals.flatMap((one) => one ?? []));
  return {moves: unordered(records), isWhole: !journals.includes(null)};
}

function unordered(records: readonly EventRecord[]): FoundMoves['moves'] {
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
