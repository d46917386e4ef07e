/** What the journals and the status say about the past. */

import {availabilityOf, periodMs, type Availability} from '../../status/history/availability.ts';
import {incidentsOf, outageStretches, type Incident} from '../../status/history/incidents.ts';
import {isGone} from '../../status/history/signs.ts';
import {stretchesOf, type Present, type Stretch} from '../../status/history/stretches.ts';
import type {Told} from './journals.ts';
import type {Status} from './status.ts';

export interface Past extends Told {
  readonly incidents: readonly Incident[];
  readonly stretches: readonly Stretch[];
  readonly availability: ReadonlyMap<string, Availability>;
}

export function pastOf(told: Told, status: Status): Past {
  const present = presentOf(status);
  const all = incidentsOf(told.records, present);
  const stretches = stretchesOf(told.records, present);
  const incidents = all.filter(({atMs, isOver}) => !isOver || atMs > present.atMs - periodMs);
  const availability = availabilityOf(all, stretches, present);
  const outages = outageStretches(all, present.atMs);
  return {...told, incidents, stretches: [...stretches, ...outages], availability};
}

function presentOf({at, nodes, services}: Status): Present {
  const ms = (text: string | null | undefined): number | null => (text ? Date.parse(text) : null);
  const atMs = Date.parse(at);
  const gone = Object.entries(nodes).filter(([, {state}]) => isGone(state));
  return {
    atMs,
    silent: new Map(gone.map(([name, {since}]) => [name, ms(since) ?? atMs])),
    clones: Object.entries(services).flatMap(([name, {flex}]) => (flex ? name : [])),
    instances: Object.entries(services).flatMap(([service, {instances}]) =>
      Object.entries(instances).map(([node, {state, since}]) => ({
        service,
        node,
        state,
        sinceMs: ms(since),
      })),
    ),
  };
}
