/** Lists what each rule has judged in a set of runs, and how often each exception has applied. */

import {downtimeKinds, type Coverage, type DowntimeKind} from './checks/coverage.ts';
import {excusesOf, type RuleId} from './checks/index.ts';

export interface CoverageReport {
  readonly rules: readonly {readonly rule: RuleId; readonly cases: number; readonly ms: number}[];
  readonly exceptions: readonly {
    readonly rules: readonly RuleId[];
    readonly text: string;
    readonly applied: number;
  }[];
  readonly downtimeMs: Readonly<Record<DowntimeKind, number>>;
}

/** L14 has a test of its own, and X1 and X2 are the limits and assertions of the run itself. */
const unmeasured: readonly RuleId[] = ['L14', 'X1', 'X2'];
const ruleIds = Object.keys(excusesOf) as readonly RuleId[];

/** Every exception, each once, although several rules may share it. */
export const allExceptions: readonly object[] = [
  ...new Set(Object.values(excusesOf).flat()),
].filter((one) => 'covers' in one);

/** Returns the sentence with which the manual describes the exception. */
export function textOf(exception: object): string {
  return String('when' in exception ? exception.when : 'what' in exception && exception.what);
}

export function rulesOf(exception: object): readonly RuleId[] {
  return ruleIds.filter((rule) => excusesOf[rule].includes(exception));
}

export function reportOf({judged, applied, downtimeMs}: Coverage): CoverageReport {
  const downtime = downtimeKinds.map((kind) => [kind, downtimeMs.get(kind) ?? 0] as const);
  return {
    rules: ruleIds
      .filter((rule) => !unmeasured.includes(rule))
      .map((rule) => {
        const {cases = 0, ms = 0} = judged.get(rule) ?? {};
        return {rule, cases, ms: Math.round(ms)};
      }),
    exceptions: allExceptions.map((one) => ({
      rules: rulesOf(one),
      text: textOf(one),
      applied: applied.get(one) ?? 0,
    })),
    downtimeMs: Object.fromEntries(downtime) as CoverageReport['downtimeMs'],
  };
}
