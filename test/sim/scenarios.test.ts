/** The syntax of scenarios. transcripts.ts plays those in test/scenarios. */

import {describe, expect, it} from 'vitest';
import {formatAction} from '../../src/tools/sim/actions.ts';
import {moments} from '../../src/tools/sim/copies/copy.ts';
import {drawCopies} from '../../src/tools/sim/copy-faults.ts';
import {drawHiccups} from '../../src/tools/sim/hiccups.ts';
import {drawMeddling} from '../../src/tools/sim/meddling.ts';
import {drawStoreRun} from '../../src/tools/sim/store-runs.ts';
import {parseAction} from '../../src/tools/sim/parse-action.ts';
import {parseScenario, playScenario} from '../../src/tools/sim/scenario.ts';
import {drawSchedule} from '../../src/tools/sim/swarm.ts';
import {drawWorkday} from '../../src/tools/sim/workday.ts';
import {naming} from '../naming.ts';

describe('the scenario', () => {
  it('that says something else is refused with its line', () => {
    const refused = parseScenario('cluster colour=red\nservice web\nfly node1\n');
    expect(refused.ok ? '' : refused.error).toMatchSnapshot();
  });

  it.each([
    'rollback etcd TIME',
    'data-back node1 TIME',
    'state-back node1 TIME',
    'restore node1 TIME',
    'date node1 TIME',
    'date node1 -TIME',
    `crash-after node1 ${moments[0]} TIME`,
    'medium etcd node1 delay TIME',
    'replace etcd same TIME',
    'weather hb#1 delay=TIME',
    'weather hb#1 jitter=TIME',
  ])('accepts milliseconds or a duration, and nothing else, in "%s"', (line) => {
    const parse = (time: string) => parseAction(line.replace('TIME', time));
    expect(formatAction(parse('40s')!)).toContain('40000');
    expect(parse('40s')).toEqual(parse('40000'));
    expect(['', 'soon', '40x', '--40'].map(parse)).toEqual([null, null, null, null]);
  });

  it('reads every action that a schedule prints', () => {
    const draws = [drawSchedule, drawWorkday, drawHiccups, drawCopies, drawMeddling, drawStoreRun];
    for (let seed = 1; seed <= 200; seed += 1) {
      const schedules = draws.map((draw) => draw(seed, {nodes: null}));
      for (const {action} of schedules.flatMap(({actions}) => actions)) {
        expect(parseAction(formatAction(action))).toEqual(action);
      }
    }
  });

  it('that has not come to rest where it should have is broken', () => {
    const scenario = parseScenario('cluster\nservice web\nboot node1\nrun 20s\nsettled 10s\n');
    if (!scenario.ok) throw new Error(scenario.error);
    expect(playScenario(scenario.value)).toEqual(naming(/BROKEN L4: .*daemon .*not running/));
  });
});
