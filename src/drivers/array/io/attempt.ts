/**
 * The result of one command to an array. All access methods (ssh, the vendor's CLI client, a proxy)
 * return this type.
 */

export type ArrayReply =
  | {
      readonly kind: 'answered';
      readonly code: number;
      readonly stdout: string;
      readonly stderr: string;
    }
  /** The command certainly had no effect. */
  | {readonly kind: 'unsent'; readonly why: string}
  /** The command may have been carried out, or may still be running. */
  | {readonly kind: 'unknown'; readonly why: string};

export interface ArrayBounds {
  /** The timeout of the command, ms. It includes the time that the command waits in the queue. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

/** The result of one try. `busy`: the array rejected the session before it ran the command. */
export type Attempt = ArrayReply | {readonly kind: 'busy'; readonly why: string};
export type Send = (
  words: readonly string[],
  table: boolean,
  bounds: ArrayBounds,
) => Promise<Attempt>;

export interface Way {
  readonly send: Send;
  readonly close: () => void;
}
