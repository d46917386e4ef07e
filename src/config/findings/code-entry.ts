/**
 * Functions that create the entries for the tables of codes. There is one function for each
 * severity.
 */

import type {Finding} from './place.ts';

/** One code: its severity, its meaning, and its remedy. */
export interface CodeEntry {
  readonly severity: Finding['severity'];
  readonly sentence: string;
  readonly remedy: string;
  /** Set for an error that the operator can accept in the section `[accept]`. */
  readonly isRisk?: true;
}

export const error = (sentence: string, remedy: string): CodeEntry => ({
  severity: 'error',
  sentence,
  remedy,
});
/** An error for settings that work, but can destroy data. */
export const risk = (sentence: string, remedy: string): CodeEntry => ({
  ...error(sentence, remedy),
  isRisk: true,
});
export const warning = (sentence: string, remedy: string): CodeEntry => ({
  severity: 'warning',
  sentence,
  remedy,
});
export const note = (sentence: string, remedy: string): CodeEntry => ({
  severity: 'note',
  sentence,
  remedy,
});
