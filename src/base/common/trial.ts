/**
 * The steps of a disaster recovery test on a replica (`ha dr test`). Replication continues during
 * the test.
 */

export const trialSteps = ['begin', 'move', 'end'] as const;

export interface TrialOrder {
  /**
   * `begin` and `end` start and finish a test. `move` ends the running test and begins a new one
   * with another snapshot.
   */
  readonly step: (typeof trialSteps)[number];
  /** The snapshot: its name, a part of its name, a time or an age. Null for the latest one. */
  readonly at: string | null;
  /** True to only report what would be done. */
  readonly dryRun: boolean;
}
