import type {ServiceConfig} from '../../../config/types.ts';
import type {ActionPlan} from '../../../failover/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {isWithdrawn, noteApplied} from './coverage.ts';
import type {RuleId} from './rule-id.ts';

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

/**
 * Returns true if one of the exceptions covers the case, and notes which one did (coverage.ts).
 * Checks must apply their exceptions through this function, or they would not be measured.
 */
export function isExcused<Case>(
  excuses: readonly Pick<Excuse<Case>, 'covers'>[],
  found: Case,
): boolean {
  const excuse = excuses.find((one) => !isWithdrawn(one) && one.covers(found));
  if (excuse !== undefined) noteApplied(excuse);
  return excuse !== undefined;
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
