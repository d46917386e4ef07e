/**
 * A failed assertion is a bug in this program, never invalid input. The process ends and is
 * restarted.
 */
export class AssertionError extends Error {
  override readonly name = 'AssertionError';
}

/**
 * Throws if the condition is false. Assertions stay enabled in production, because a wrong decision
 * would be worse than a restart of the daemon.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new AssertionError(message);
}

/** Call this in the default branch of a `switch`, to get a compile error if a case is missing. */
export function unreachable(value: never): never {
  throw new AssertionError(`unexpected value ${JSON.stringify(value)}`);
}
