/** How much of the last 30 days each service has run. Time that no journal covers is unknown. */

import {formatAge} from '../../../base/common/duration.ts';
import type {Incident} from './incidents.ts';
import {spanText} from './sentence.ts';
import type {Present, Stretch} from './stretches.ts';

export const periodDays = 30;
export const periodMs = periodDays * 86_400_000;

/** The four times add up to `periodMs`. */
export interface Availability {
  readonly upMs: number;
  readonly unplannedMs: number;
  readonly plannedMs: number;
  readonly unknownMs: number;
  /** Those in which the service was away, oldest first. */
  readonly incidents: readonly Incident[];
}

type Span = readonly [fromMs: number, toMs: number];
type Spans = Record<'up' | 'planned' | 'unplanned', Span[]> & {readonly incidents: Set<Incident>};

export function availabilityOf(
  incidents: readonly Incident[],
  stretches: readonly Stretch[],
  {atMs, instances}: Present,
): ReadonlyMap<string, Availability> {
  const all = new Map<string, Spans>();
  for (const {service} of instances) {
    all.set(service, {up: [], planned: [], unplanned: [], incidents: new Set()});
  }
  for (const {service, activity, fromMs, toMs} of stretches) {
    if (activity === 'runs') all.get(service)?.up.push([fromMs, toMs]);
  }
  for (const incident of incidents) {
    for (const {service, state, fromMs, toMs} of incident.outages) {
      const own = all.get(service);
      const endMs = toMs ?? (state === 'untimed' ? fromMs : atMs);
      if (own === undefined || endMs < atMs - periodMs) continue;
      own.incidents.add(incident);
      if (state === 'doubted') continue;
      own[incident.isPlanned ? 'planned' : 'unplanned'].push([fromMs, endMs]);
    }
  }
  return new Map([...all].map(([service, spans]) => [service, sumOf(spans, atMs)]));
}

/** Where spans overlap, the worse one counts. */
function sumOf({up, planned, unplanned, incidents}: Spans, nowMs: number): Availability {
  const unplannedMs = lengthOf(unplanned, nowMs);
  const awayMs = lengthOf([...unplanned, ...planned], nowMs);
  const knownMs = lengthOf([...unplanned, ...planned, ...up], nowMs);
  return {
    upMs: knownMs - awayMs,
    unplannedMs,
    plannedMs: awayMs - unplannedMs,
    unknownMs: periodMs - knownMs,
    incidents: [...incidents],
  };
}

function lengthOf(spans: readonly Span[], nowMs: number): number {
  let sumMs = 0;
  let reachedMs = nowMs - periodMs;
  for (const [fromMs, toMs] of spans.toSorted(([a], [b]) => a - b)) {
    const endMs = Math.min(toMs, nowMs);
    sumMs += Math.max(0, endMs - Math.max(fromMs, reachedMs));
    reachedMs = Math.max(reachedMs, endMs);
  }
  return sumMs;
}

/** The share of the known time. It is rounded down, so only no outage at all gives 100 %. */
export function shareText({upMs, unknownMs}: Availability): string {
  const knownMs = periodMs - unknownMs;
  if (knownMs <= 0) return 'unknown';
  const steps = upMs / knownMs >= 0.99 ? 1_000 : 10;
  return `${Math.floor((upMs / knownMs) * 100 * steps) / steps} %`;
}

/** What `shareText` is a share of. */
export function baseText({unknownMs}: Availability): string {
  if (unknownMs >= periodMs) return '';
  return unknownMs === 0 ? `of ${periodDays} d` : `of ${formatAge(periodMs - unknownMs)} on record`;
}

export function awayText({unplannedMs, plannedMs, incidents}: Availability): string {
  if (incidents.length === 0) return 'no known outage';
  const count = `${incidents.length} ${incidents.length === 1 ? 'incident' : 'incidents'}`;
  const parts = [
    ...(unplannedMs > 0 ? [`${spanText(unplannedMs)} unplanned`] : []),
    ...(plannedMs > 0 ? [`${spanText(plannedMs)} planned`] : []),
  ];
  return parts.length === 0 ? count : `${count}, downtime ${parts.join(' and ')}`;
}

export function availabilityText(one: Availability): string {
  if (one.unknownMs >= periodMs) return `Its availability is unknown: ${awayText(one)}.`;
  const rest = one.unknownMs > 0 ? ` The rest of the last ${periodDays} days is unknown.` : '';
  return `It ran ${shareText(one)} ${baseText(one)}: ${awayText(one)}.${rest}`;
}

/** What a reader must know if the journals of these nodes could not be read. */
export function muteText(nodes: readonly string[]): string {
  return `The journal of ${nodes.join(' and ')} cannot be read now, so incidents may be missing.`;
}
