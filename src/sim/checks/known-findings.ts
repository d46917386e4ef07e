/**
 * The defects of the product that are known and not yet removed. The simulator counts them and goes
 * on, so that they hide nothing that happens later. Each is recognised by its cause, and has a
 * scenario `known-NAME.txt`. docs/safety.md prints this table. Delete an entry with its defect.
 */

interface KnownFinding {
  readonly name: string;
  /** The words of the manual. */
  readonly what: string;
}

export const knownFindings: readonly KnownFinding[] = [];
