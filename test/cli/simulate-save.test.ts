/** What `ha simulate --save` writes of a seed that breaks a rule. */

import {describe, expect, it} from 'vitest';
import {scenarioOf} from '../../src/tools/simulate/simulate.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import {formatSchedule} from '../../src/tools/sim/schedule.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';

describe('the scenario', () => {
  it('plays the schedule of a seed to the same end', () => {
    for (const seed of [1, 2, 3]) {
      const schedule = formatSchedule(drawSchedule(seed, {nodes: null, density: 2}));
      const failure = {seed, rule: 'S1', atMs: 1, text: 'two\nlines', schedule};
      const scenario = parseScenario(scenarioOf(failure));
      if (!scenario.ok) throw new Error(scenario.error);
      const drawn = drawSchedule(seed, {nodes: null, density: 2});
      expect(scenario.value.shape).toEqual(drawn.shape);
      const ends = scenario.value.lines.map(({step}) => (step.kind === 'run' ? step.ms : 0));
      expect(ends.reduce((sum, ms) => sum + ms)).toBe(drawn.endMs);
      expect(scenario.value.lines.at(-1)?.text).toBe('settled 120000ms');
    }
  });
});
