/** Finds in the journal of a node how long the stops of its services have taken. */

import type {ServiceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';

/** The kinds of journal records that `longestStops` needs. */
export const stopRecordKinds = ['plan', 'step', 'plan-end'] as const;

/** Only this many stops count, so that the warning ends some time after the cause was removed. */
const stopsCounted = 5;

interface StopRecord {
  readonly kind: string;
  readonly service: string | null;
  readonly data: Readonly<Record<string, unknown>>;
}

/**
 * The longest of the recent stops of each service, ms. `records` has the oldest first. The
 * hand-over of copied folders does not count, because a stop at the end of a lease leaves it out.
 */
export function longestStops(
  services: readonly ServiceConfig[],
  records: readonly StopRecord[],
): ReadonlyMap<string, number> {
  const byService = Map.groupBy(records, ({service}) => service);
  return new Map(
    services.flatMap((service) => {
      const recent = stopsOf(service, byService.get(service.name) ?? []).slice(-stopsCounted);
      return recent.length === 0 ? [] : [[service.name, Math.round(Math.max(...recent))]];
    }),
  );
}

function stopsOf({resources}: ServiceConfig, records: readonly StopRecord[]): readonly number[] {
  const handovers = new Set<unknown>(
    resources.filter((one) => traitsOf(one).handsOver === true).map(({rid}) => rid),
  );
  /** For each stop that has begun, the time of its steps that do not count. */
  const open = new Map<unknown, number>();
  const stops: number[] = [];
  for (const {kind, data} of records) {
    const {plan, durationMs} = data;
    if (kind === 'plan' && data['kind'] === 'stop') open.set(plan, 0);
    else if (kind === 'plan') open.delete(plan);
    const leftOutMs = open.get(plan);
    if (leftOutMs === undefined || typeof durationMs !== 'number') continue;
    if (kind === 'step' && handovers.has(data['rid'])) open.set(plan, leftOutMs + durationMs);
    if (kind === 'plan-end') stops.push(durationMs - leftOutMs);
  }
  return stops;
}
