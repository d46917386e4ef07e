/**
 * Expected errors are returned as a Result and not thrown. A thrown error is a bug in this program
 * (see assert.ts).
 */

import type {ErrorCode} from './error-codes.ts';

export type Result<Value, Failure = HaError> =
  {readonly ok: true; readonly value: Value} | {readonly ok: false; readonly error: Failure};

/** An error with a code that never changes, and a remedy if there is one. */
export interface HaError {
  readonly code: ErrorCode;
  /** What went wrong and where, in one sentence. */
  readonly message: string;
  /** What to type or change. */
  readonly hint?: string;
}

export const ok = <Value>(value: Value): {readonly ok: true; readonly value: Value} => ({
  ok: true,
  value,
});

export const err = <Failure>(error: Failure): {readonly ok: false; readonly error: Failure} => ({
  ok: false,
  error,
});

/** The text of something that was thrown. */
export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);
