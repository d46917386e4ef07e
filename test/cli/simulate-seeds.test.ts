/** `ha simulate` with seeds that break rules. No real seed does, so the runs are replaced. */

import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {beforeEach, describe, expect, test, vi} from 'vitest';
import {noteApplied, noteDowntime, noteJudged} from '../../src/tools/sim/checks/coverage.ts';
import type {Violation} from '../../src/tools/sim/checks/index.ts';
import {flexService} from '../../src/tools/sim/checks/rule.ts';
import {runSchedule, shrink} from '../../src/tools/sim/explore.ts';
import {Place} from './cli.ts';

vi.mock('../../src/tools/sim/explore.ts', {spy: true});

const broken = new Map<number, Violation['rule']>([
  [12, 'L6'],
  [13, 'S1'],
  [15, 'L6'],
]);

beforeEach(() => {
  vi.mocked(runSchedule).mockReset();
  vi.mocked(runSchedule).mockImplementation(({seed}) => {
    const rule = broken.get(seed);
    if (rule === undefined) return null;
    return {rule, atMs: 1_500, node: null, service: null, text: `fault ${seed}`};
  });
  vi.mocked(shrink).mockReset();
  vi.mocked(shrink).mockImplementation((schedule) => ({...schedule, actions: []}));
});

const sixSeeds = ['simulate', '--from', '11', '--seeds', '6'];
const withoutTimes = (text: string): string => text.replace(/ \([^)]*\)\n$/, '\n');

describe('seeds that break a rule', () => {
  test('end the command at the first one, which is shortened', async () => {
    const {exit, stdout} = await new Place().ha([...sixSeeds, '--json']);
    expect(exit).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({seeds: 2, passed: 1, failed: 1, failure: {seed: 12}});
    expect(shrink).toHaveBeenCalledOnce();
  });

  test('are repeated by a command with the same options', async () => {
    const {stdout} = await new Place().ha([...sixSeeds, '--dense', '--nodes', '3']);
    expect(stdout).toMatchSnapshot();
  });

  test('are all played with --keep-going, and listed by rule', async () => {
    const {exit, stdout} = await new Place().ha([...sixSeeds, '--keep-going']);
    expect(exit).toBe(1);
    expect(withoutTimes(stdout)).toMatchSnapshot();
    expect(shrink).not.toHaveBeenCalled();
  });

  test('are counted for programs with --keep-going and --json', async () => {
    const {exit, stdout} = await new Place().ha([...sixSeeds, '--keep-going', '--json']);
    const failure = (seed: number): object => ({
      seed,
      atMs: 1_500,
      text: `fault ${seed}`,
      command: `ha simulate --from ${seed} --seeds 1`,
    });
    expect(exit).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({
      seeds: 6,
      passed: 3,
      failed: 3,
      failure: {seed: 12, rule: 'L6'},
      rules: [
        {rule: 'L6', failures: [failure(12), failure(15)]},
        {rule: 'S1', failures: [failure(13)]},
      ],
    });
  });

  test('leave the first one in the file of --save, shortened, with --keep-going too', async () => {
    const place = new Place();
    const path = join(place.directory, 'seed.txt');
    await place.ha([...sixSeeds, '--keep-going', '--save', path]);
    expect(readFileSync(path, 'utf8')).toMatch(/^noise 12\nrun \d+ms\nsettled \d+ms\n$/m);
  });
});

test('--keep-going exits with 0 and counts, if no seed breaks a rule', async () => {
  const {exit, stdout} = await new Place().ha(['simulate', '--seeds', '3', '--keep-going']);
  expect(exit).toBe(0);
  expect(withoutTimes(stdout)).toMatchSnapshot();
});

describe('the measurement of the checker', () => {
  const oneSeed = ['simulate', '--from', '3000000', '--seeds', '1'];
  beforeEach(() => {
    vi.mocked(runSchedule).mockImplementation(() => {
      noteJudged('L23', 2_000);
      noteApplied(flexService);
      noteDowntime('judged', 2_000);
      noteDowntime('unable', 6_000);
      return null;
    });
  });

  test('is printed with --coverage, above the totals', async () => {
    const {stdout} = await new Place().ha([...oneSeed, '--coverage']);
    expect(stdout).toMatch(/^L23 +1 +2 s$/m);
    expect(stdout).toMatch(/^S1 +0$/m);
    expect(stdout).toMatch(/^ +1 {2}S2, S3, /m);
    expect(stdout).toMatch(/^ +25\.0 % {2}judged by rule L23\n\n1 seeds, /m);
    expect((await new Place().ha(oneSeed)).stdout).toMatch(/^1 seeds, [^\n]*\n$/);
  });

  test('is always a part of the JSON', async () => {
    const {stdout} = await new Place().ha([...oneSeed, '--json']);
    expect(JSON.parse(stdout)).toMatchObject({
      coverage: {
        rules: expect.arrayContaining([{rule: 'L23', cases: 1, ms: 2_000}]) as unknown,
        downtimeMs: {judged: 2_000, unable: 6_000, excused: 0},
      },
    });
  });
});
