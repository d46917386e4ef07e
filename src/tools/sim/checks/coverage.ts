/**
 * Measures the checker itself. A run that passes shows little if a rule had nothing to judge, or if
 * an exception excused most of what happened. The checks therefore note each case that they judge
 * and each exception that they apply, much as instrumented code notes the lines that it executes.
 *
 * The notes go to the `Coverage` whose `measure` method is running, and are dropped if there is
 * none. A simulation is synchronous, so two measurements cannot be mixed up.
 */

import type {RuleId} from './rule-id.ts';

/** What a rule has judged, that is, where its premise held and no exception applied. */
export interface Judged {
  /** The number of events or inspections. */
  cases: number;
  /** The simulated time. It stays 0 for a rule that judges single events. */
  ms: number;
}

/**
 * Why a service serves nowhere, in the order in which rule L23 asks. Each second of downtime counts
 * for the last of these stages that any node has reached:
 * - `unwanted`: the configuration or an operator does not want an automatic start.
 * - `unable`: no node is healthy and could start the service.
 * - `unentitled`: no such node can know that the others are out and that its data is current.
 * - `excused`: an exception releases the entitled nodes from their duty.
 * - `judged`: a node is obliged to end the outage in time.
 */
export const downtimeKinds = ['unwanted', 'unable', 'unentitled', 'excused', 'judged'] as const;
export type DowntimeKind = (typeof downtimeKinds)[number];

let active: Coverage | null = null;

export class Coverage {
  readonly judged = new Map<RuleId, Judged>();
  /** How often each exception was the first of its list to cover a case. */
  readonly applied = new Map<object, number>();
  /** The time during which services served nowhere, summed over all services. */
  readonly downtimeMs = new Map<DowntimeKind, number>();
  /** An exception that covers nothing during this measurement, to show that a scenario needs it. */
  readonly withdrawn: object | null;

  constructor(withdrawn: object | null = null) {
    this.withdrawn = withdrawn;
  }

  /** Runs `work`, and adds what the checks note meanwhile to this measurement. */
  measure<Result>(work: () => Result): Result {
    return measureInto(this, work);
  }
}

function measureInto<Result>(coverage: Coverage, work: () => Result): Result {
  const before = active;
  active = coverage;
  try {
    return work();
  } finally {
    active = before;
  }
}

/** Notes that a rule has judged one case, which may have lasted for `ms` of simulated time. */
export function noteJudged(rule: RuleId, ms = 0): void {
  if (active === null) return;
  const judged = active.judged.get(rule) ?? {cases: 0, ms: 0};
  judged.cases += 1;
  judged.ms += ms;
  active.judged.set(rule, judged);
}

export function noteApplied(exception: object): void {
  active?.applied.set(exception, (active.applied.get(exception) ?? 0) + 1);
}

export function noteDowntime(kind: DowntimeKind, ms: number): void {
  active?.downtimeMs.set(kind, (active.downtimeMs.get(kind) ?? 0) + ms);
}

export function isWithdrawn(exception: object): boolean {
  return active?.withdrawn === exception;
}
