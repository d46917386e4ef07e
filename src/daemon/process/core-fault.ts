/**
 * An error in the engine, whose state may now be inconsistent. Only `boundary.ts` catches this
 * error, and it ends the process.
 */
export class CoreFault extends Error {
  override readonly name = 'CoreFault';

  constructor(cause: unknown) {
    super('the engine has failed', {cause});
  }
}

let hasFailed = false;

/**
 * Runs a function of the engine or the main loop, and turns any error into a `CoreFault`. After the
 * first error, further calls do nothing, so that the engine does not run while the process exits.
 */
export function inCore(work: () => void): void {
  if (hasFailed) return;
  try {
    work();
  } catch (error) {
    hasFailed = true;
    throw error instanceof CoreFault ? error : new CoreFault(error);
  }
}
