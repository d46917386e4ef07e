/**
 * Plays a property against spoiled input. The gate plays few rounds, always the same ones, so
 * that it fails for a change alone; the tool `fuzz` plays as many as it is told, of its own seed.
 */

import fc from 'fast-check';
import {expect} from 'vitest';

const rounds = Number(process.env['HA_FUZZ_COUNT'] ?? 150);
const seed = Number(process.env['HA_FUZZ_SEED'] ?? 1);

/** Of the processor, for one input, ms: others may use it too, which is not counted. */
const cpuMsMax = 5_000;
/** For one property, ms. */
const msMax = 60_000 + 10 * rounds;
/** What is read of a text holds it once, with names around each part of it. */
const growthMax = 100;

export function play<Input>(inputs: fc.Arbitrary<Input>, holds: (input: Input) => void): void {
  const property = fc.property(inputs, (input) => expectQuick(() => holds(input)));
  // It looks for the smallest input that fails, but not for ever.
  fc.assert(property, {numRuns: rounds, seed, interruptAfterTimeLimit: msMax});
}

export function expectQuick(read: () => unknown): void {
  const before = process.cpuUsage();
  read();
  const {user} = process.cpuUsage(before);
  expect(user / 1_000, 'ms of the processor').toBeLessThan(cpuMsMax);
}

/** It is data, and not much more of it than came in. */
export function expectModest(read: unknown, text: string): void {
  // JSON spells one character with up to six.
  const chars = JSON.stringify(plain(read))?.replaceAll(/\\(?:u.{4}|.)/g, '.').length ?? 0;
  expect(chars, 'characters kept').toBeLessThan(growthMax * (text.length + 100));
}

function plain(value: unknown): unknown {
  return value instanceof Map ? [...(value as Map<unknown, unknown>)] : value;
}
