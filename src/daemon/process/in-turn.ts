/** Runs steps one after the other. If one step fails, the next ones are still run. */

import {attempt, settled} from '../../base/host/faults.ts';

/**
 * Maps the description of each step to the function that performs it. The description is used in
 * the error message if the step fails.
 */
export type Steps = Readonly<Record<string, () => unknown>>;

/** Runs all steps in this turn of the event loop, so that the engine gets no input in between. */
export function atOnce(steps: Steps): readonly string[] {
  const failed: string[] = [];
  for (const [what, step] of Object.entries(steps)) {
    attempt(
      what,
      () => void step(),
      (why) => void failed.push(why),
    );
  }
  return failed;
}

/** Runs each step after the previous one has ended. */
export async function inTurn(steps: Steps): Promise<readonly string[]> {
  const failed: string[] = [];
  for (const [what, step] of Object.entries(steps)) {
    await settled(
      what,
      async () => void (await step()),
      (why) => void failed.push(why),
    );
  }
  return failed;
}

/** Closes the parts one after the other. Null stands for a part that does not exist. */
export async function closeInTurn(parts: readonly ({close(): unknown} | null)[]): Promise<void> {
  for (const part of parts) {
    if (part !== null) await inTurn({[`closing ${part.constructor.name}`]: () => part.close()});
  }
}
