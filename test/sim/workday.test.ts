/** The simulated operator: what the chores do, and that random workdays can break the rules. */

import {describe, expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {formatSchedule, type Schedule} from '../../src/tools/sim/schedule.ts';
import {drawWorkday} from '../../src/tools/sim/workday.ts';
import {Stage} from './stage.ts';

function staged(text: string): Stage {
  const lines = `cluster; service web; boot node1; boot node2; run 20s; ${text}`;
  return new Stage(lines.replaceAll('; ', '\n'));
}

const alarmsOf = (stage: Stage, node: string): readonly string[] =>
  stage.view(node)!.alarms.map(({code}) => code);

describe('a chore', () => {
  it('edits one node, until the other one reloads', () => {
    const stage = staged('edit node1 class web data; run 5s');
    const classOn = (node: string) => stage.engine(node).config.services[0]!.serviceClass;
    expect([classOn('node1'), classOn('node2')]).toEqual(['exclusive', 'exclusive']);
    expect(alarmsOf(stage, 'node2')).toEqual(['CONFIG_PENDING']);
    stage.do('reload node2');
    stage.run(5_000);
    expect([classOn('node1'), classOn('node2')]).toEqual(['data', 'data']);
    expect(alarmsOf(stage, 'node2')).toEqual([]);
  });

  it('renames a service, whose application goes on running', () => {
    const stage = staged('edit node1 rename web shop; reload node2; run 20s');
    const states = stage.engine('node1').services.map(({config, state}) => [config.name, state]);
    expect(states).toEqual([['shop', 'STARTED']]);
    const starts = stage.records.filter(({data}) => data['to'] === 'STARTING');
    expect(starts.map(({service}) => service)).toEqual(['web']);
  });

  it('restores the files of a node with its state', () => {
    const stage = staged('edit node2 timeout web; reload node1; run 10s; crash node2');
    for (const line of ['restore node2 20000', 'boot node2']) stage.do(line);
    stage.run(10_000);
    expect(alarmsOf(stage, 'node1')).toContain('CONFIG_SKEW');
  });

  it.each([
    ['clone node1', 'DUP_NODE'],
    ['copy-disks node2', 'DISK_NOT_SHARED'],
  ])('%s is noticed as %s', (line, code) => {
    expect(alarmsOf(staged(`${line}; run 30s`), 'node2')).toContain(code);
  });
});

/** Each breaks a promise that only the operator's work puts to the test. */
const planted: Readonly<Record<string, StepFunction>> = {
  // A confirmation is answered, and then forgotten.
  L23: (engine, input, nowMs) => {
    if (input.type !== 'command' || input.command.verb !== 'confirm-dead') {
      return engineStep(engine, input, nowMs);
    }
    const command = {verb: 'probe', service: engine.config.services[0]!.name} as const;
    return engineStep(engine, {...input, command}, nowMs);
  },
  // The nodes know nothing of affinities.
  L13: (engine, input, nowMs) => {
    for (const service of engine.services) {
      const {hardAffinity, hardAntiAffinity} = service.config.placement;
      // Each new configuration has the kill targets measured again.
      if (hardAffinity.length + hardAntiAffinity.length === 0) continue;
      const placement = {...service.config.placement, hardAffinity: [], hardAntiAffinity: []};
      service.config = {...service.config, placement};
    }
    return engineStep(engine, input, nowMs);
  },
};

/** The runs in which each of these defects can matter. */
const premises: Readonly<Record<string, (run: Schedule) => boolean>> = {
  L23: (run) => formatSchedule(run).includes('confirm-dead'),
  L13: (run) => / (?:affinity|anti)=/.test(formatSchedule(run)),
};

describe('a workday', () => {
  it('is the same for the same seed', () => {
    const text = (seed: number): string => formatSchedule(drawWorkday(seed, {nodes: null}));
    expect(text(7)).toBe(text(7));
    expect(text(7)).not.toBe(text(8));
  });

  it.each(Object.entries(planted))('can break %s', {timeout: 300_000}, (rule, step) => {
    const seeds = Array.from({length: 200}, (_, index) => index + 1);
    const runs = seeds.map((seed) => drawWorkday(seed, {nodes: 2})).filter(premises[rule]!);
    expect(runs.some((run) => runSchedule(run, {step})?.rule === rule)).toBe(true);
  });
});
