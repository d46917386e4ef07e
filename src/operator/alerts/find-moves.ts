/**
 * Finds the unplanned outages that are over, in the words of `ha history`. An outage that ended on
 * another node is an event of the kind MOVED, and any other is one of the kind OUTAGE.
 */

import type {EventRecord} from '../status/events.ts';
import {incidentsOf, type Outage} from '../status/history/incidents.ts';
import {onOneClock} from '../status/history/one-clock.ts';
import type {FoundMoves} from './moves.ts';

/** Outages of one service that are at most this many ms apart are one outage for its clients. */
const adjacentMs = 1_000;
/** An outage whose beginning no node has recorded is assumed to be up to this many ms longer. */
const unrecordedMs = 86_400_000;

/**
 * `journals` are those of the living nodes, with null for one that could not be read. The first is
 * this node's own.
 */
export function movesIn(journals: readonly (readonly EventRecord[] | null)[]): FoundMoves {
  const all = journals.flatMap((one) => one ?? []);
  const records = onOneClock(all, all[0]?.node ?? '');
  return {moves: unplanned(records), isWhole: !journals.includes(null)};
}

function unplanned(records: readonly EventRecord[]): FoundMoves['moves'] {
  const incidents = incidentsOf(records).filter(({isPlanned}) => !isPlanned);
  const outages = incidents.flatMap((one) => one.outages);
  const beginOf = ({service, fromMs}: Outage): number => {
    const before = outages.find(
      (one) => one.service === service && one.fromMs < fromMs && endOf(one) >= fromMs - adjacentMs,
    );
    return before === undefined ? fromMs : beginOf(before);
  };
  const wholes = Map.groupBy(outages, (one) => `${one.service} ${beginOf(one)}`);
  return incidents.flatMap(({isOver, sentence, outages: own}) =>
    own.flatMap((outage) => {
      const {service, from, to, fromMs, endedAt, isBeginUnknown} = outage;
      if (to === null) return [];
      const kind = to === from ? 'OUTAGE' : 'MOVED';
      const parts = kind === 'MOVED' ? [outage] : wholes.get(`${service} ${beginOf(outage)}`)!;
      // Adjacent outages share one alert, which describes the longest of them.
      if (parts.some((one) => (one.awayMs ?? 0) > (outage.awayMs ?? 0))) return [];
      const endMs = Math.max(...parts.map(endOf));
      const cause = {
        // The time is the one that a record was written with, so all nodes get the same key.
        key: `${kind} ${service} ${endedAt === undefined ? endMs : Date.parse(endedAt)}`,
        kind,
        severity: 'warning' as const,
        node: to,
        service,
        sentence: sentence.replace(/\.$/, ''),
        proof: [],
        commands: [`ha history ${service}`],
        graceMs: isBeginUnknown === true ? -unrecordedMs : 0,
      };
      return [{cause, sinceMs: kind === 'MOVED' ? fromMs : beginOf(outage), endMs, isOver}];
    }),
  );
}

/** If the journals contradict each other, only the time of the stop is known. */
const endOf = ({fromMs, toMs}: Outage): number => toMs ?? fromMs;
