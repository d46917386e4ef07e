import type {Hint} from '../../common/hint.ts';

/** A local socket, or a program, that writes one line for each event of the system. */
export type EventSource = ({readonly pipe: string} | {readonly argv: readonly string[]}) & {
  /** Null if the event does not concern a service. */
  readonly hintOf: (line: string) => Hint | null;
  /**
   * Hears the same events from the kernel itself. Returns how to stop listening. Null if the
   * program is needed.
   */
  readonly listen?: (tell: (hint: Hint) => void) => Promise<(() => void) | null>;
};
