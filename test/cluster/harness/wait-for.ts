/** Waiting for a named condition: no test sleeps for a time and hopes. */

import {setTimeout as delay} from 'node:timers/promises';
import {askedAgain, during} from './session.ts';

/** Generous: a slow machine must not fail a test; only something that never comes does. */
export const patienceMs = 60_000;
/** Shortest pause between two looks; as long as a look took, where that is longer. */
const pollMs = 20;

type Look<Value> = () =>
  Promise<Value | false | null | undefined> | Value | false | null | undefined;

const isThere = <Value>(value: Value | false | null | undefined): value is Value =>
  value !== false && value !== null && value !== undefined;

/**
 * Resolves to the first value of `look` that is neither false, null nor undefined. A throwing
 * `look` counts as "not yet"; its message is part of the failure when the deadline passes.
 */
export function waitFor<Value>(
  description: string,
  look: Look<Value>,
  deadlineMs: number = patienceMs,
): Promise<Value> {
  return during(`Waiting until ${description}`, () => poll(description, look, deadlineMs));
}

async function poll<Value>(
  description: string,
  look: Look<Value>,
  deadlineMs: number,
): Promise<Value> {
  const endMs = performance.now() + deadlineMs;
  let last: unknown = 'nothing';
  for (;;) {
    const beginMs = performance.now();
    try {
      const value = await askedAgain(look, isThere);
      if (isThere(value)) return value;
      last = value;
    } catch (error) {
      last = error;
    }
    if (performance.now() > endMs) {
      const seen = last instanceof Error ? last.message : String(last);
      throw new Error(`waited ${deadlineMs} ms for: ${description}; last seen: ${seen}`);
    }
    await delay(Math.max(pollMs, performance.now() - beginMs));
  }
}
