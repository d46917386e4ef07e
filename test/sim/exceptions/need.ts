/** A scenario that needs one of the checker's exceptions, and the test that shows it. */

import {expect, it} from 'vitest';
import {Coverage} from '../../../src/tools/sim/checks/coverage.ts';
import {allExceptions, rulesOf, textOf} from '../../../src/tools/sim/coverage-report.ts';
import {parseScenario, playScenario} from '../../../src/tools/sim/scenario.ts';

export interface Need {
  /** A part of the exception's text that no other exception has. */
  readonly exception: string;
  /** The lines of the scenario, separated by semicolons. */
  readonly scenario: string;
}

/** The usual beginning of a scenario, after which node1 runs the services. */
export const up = 'boot node1; boot node2; run 20s';

export function exceptionOf({exception: part}: Need): object {
  const found = allExceptions.filter((one) => textOf(one).includes(part));
  if (found.length !== 1) throw new Error(`${found.length} exceptions contain "${part}"`);
  return found[0]!;
}

/** Plays the scenario without the exception `withdrawn`, and returns the lines of broken rules. */
function brokenLines({scenario: text}: Need, withdrawn: object | null): readonly string[] {
  const scenario = parseScenario(text.replaceAll('; ', '\n'));
  if (!scenario.ok) throw new Error(scenario.error);
  const transcript = new Coverage(withdrawn).measure(() => playScenario(scenario.value));
  return transcript.match(/(?<= BROKEN ).*/g) ?? [];
}

/** Each scenario must pass, and must break a rule of its exception once that is withdrawn. */
export function testNeeds(needs: readonly Need[]): void {
  it.each(needs)('a scenario needs the exception $exception', (need) => {
    const exception = exceptionOf(need);
    const ofItsRules = new RegExp(`^(?:${rulesOf(exception).join('|')}):`);
    expect(brokenLines(need, null)).toEqual([]);
    expect(brokenLines(need, exception)).toContainEqual(expect.stringMatching(ofItsRules));
  });
}
