import type {ServiceConfig} from '../../../config/types.ts';
import type {ActionPlan} from '../../../failover/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';

/** docs/internals/safety-evidence.md describes the rules. */
export type RuleId =
  | 'S1'
  | 'S2'
  | 'S3'
  | 'S4'
  | 'S5'
  | 'S6'
  | 'S7'
  | 'S8'
  | 'S9'
  | 'S10'
  | 'S11'
  | 'S12'
  | 'S13'
  | 'S14'
  | 'S15'
  | 'S16'
  | 'S17'
  | 'S18'
  | 'S19'
  | 'S20'
  | 'S21'
  | 'S22'
  | 'S23'
  | 'S24'
  | 'L1'
  | 'L2'
  | 'L3'
  | 'L4'
  | 'L5'
  | 'L6'
  | 'L7'
  | 'L8'
  | 'L9'
  | 'L10'
  | 'L11'
  | 'L12'
  | 'L13'
  | 'L14'
  | 'L15'
  | 'L16'
  | 'L17'
  | 'L18'
  | 'L19'
  | 'L20'
  | 'L21'
  | 'L22'
  | 'X1'
  | 'X2';

/** A broken rule. It ends the run. */
export interface Violation {
  readonly rule: RuleId;
  readonly atMs: number;
  readonly node: NodeName | null;
  readonly service: ServiceName | null;
  readonly text: string;
  /**
   * A fixed name for a defect whose `text` can differ from one violation to the next. If it is set,
   * `isSameDefect` compares this name instead of `text`.
   */
  readonly kind?: string;
}

/**
 * A case in which a rule does not apply. The manual prints each (`excusesOf` in index.ts), so the
 * simulator excuses nothing that the reader is not told.
 */
export interface Excuse<Case> {
  /** The words of the manual. */
  readonly when: string;
  readonly covers: (found: Case) => boolean;
}

export interface RemediedExcuse<Case> extends Excuse<Case> {
  readonly remedy: string;
}

export function isExcused<Case>(excuses: readonly Excuse<Case>[], found: Case): boolean {
  return excuses.some(({covers}) => covers(found));
}

export const flexService: Excuse<{readonly service: Pick<ServiceConfig, 'flex'>}> = {
  when: 'The service is a clone, whose instances are meant to run at the same time.',
  covers: ({service}) => service.flex !== undefined,
};

export const repair: Excuse<{readonly isRepair: boolean}> = {
  when:
    'The start merely restarts a failed resource of a service that is already ' +
    'running on the node.',
  covers: ({isRepair}) => isRepair,
};

export type Report = (violation: Omit<Violation, 'atMs'>) => void;

/**
 * True if two violations are probably the same defect: the same rule, service and node, and the
 * same text apart from changing numbers.
 */
export function isSameDefect(left: Violation, right: Violation): boolean {
  return (
    left.rule === right.rule &&
    left.service === right.service &&
    left.node === right.node &&
    kindOf(left) === kindOf(right)
  );
}

function kindOf({kind, text}: Violation): string {
  return kind ?? text.replaceAll(/(?<![A-Za-z\d])\d+(?:\.\d+)?/g, '#');
}

/**
 * True if the action starts more than standby resources, which need no ownership, or the addresses
 * of a resumed service, whose ownership goes on.
 */
export function startsService({kind, steps, resumes}: ActionPlan): boolean {
  return kind === 'start' && resumes !== true && !steps.every(({standby}) => standby);
}
