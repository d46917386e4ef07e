/** The progress of a long operation. A new report replaces the previous one. */
export interface Progress {
  /** The text, one line. */
  readonly text: string;
  /** The completed part, from 0 to 1. Null if the total is unknown. */
  readonly share: number | null;
}
