/** A program runs but fails its check: it is restarted and moved only if that may help. */

import {describe, expect, it} from 'vitest';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {problemsOf} from '../../src/operator/status/problems.ts';
import {Stage} from './stage.ts';

/** An address, and a program that the faults hit. */
const ordinary = 'resources=2 addresses=1 weak=2 monitor=2s restarts=1';
const standby = `${ordinary} standby=2`;

function play(nodes: number, service: string, lines: string): Stage {
  const boots = names(nodes).map((node) => `boot ${node}`);
  const text = [`cluster nodes=${nodes}`, `service web ${service}`, ...boots, lines].join('; ');
  return new Stage(text.replaceAll('; ', '\n'));
}

const names = (count: number): string[] => Array.from({length: count}, (_, at) => `node${at + 1}`);
const checks = (nodes: readonly string[], mode: string): string =>
  nodes.map((node) => `probe-answers ${node} web ${mode}`).join('; ');
const failing = (nodes: number, mode = 'wrong'): string =>
  `run 90s; ${checks(names(nodes), mode)}; run 2m`;

function go(stage: Stage, lines: string, ms: number): void {
  for (const line of lines.split('; ')) stage.do(line);
  stage.run(ms);
}

/** The nodes on which the service has come up, in their order. */
const homes = ({records}: Stage): string[] =>
  records.filter(({data}) => data['to'] === 'STARTED').map(({node}) => node);
const restarts = ({records}: Stage): number =>
  records.filter(({kind, data}) => kind === 'plan' && data['repair'] === true).length;
const problems = (stage: Stage, node: string) => problemsOf(stage.view(node) as DaemonView);
const broken = (stage: Stage, node: string) =>
  problems(stage, node).filter(({code}) => code === 'RESOURCE_BROKEN');

/** `fails` if it stays with an alarm, `well` if it serves. */
function condition(stage: Stage, node: string): string {
  const {state, waiting, probe} = stage.engine(node).services[0]!;
  if (state !== 'STARTED' || probe?.resources[0]?.state !== 'up') return state;
  if (broken(stage, node).length === 0) return waiting === null ? 'well' : waiting.reason;
  return waiting?.reason === 'check-fails' ? 'fails' : 'broken';
}

describe('a standby resource whose check fails', () => {
  it.each([2, 3])('on all of %i nodes keeps the service where it is', (nodes) => {
    const stage = play(nodes, standby, failing(nodes));
    expect([homes(stage), restarts(stage)]).toEqual([['node1'], 1]);
    expect(condition(stage, 'node1')).toBe('fails');
    const ofStandby = stage.records.filter(
      ({kind, node, atMs}) => kind === 'plan' && node === 'node2' && atMs > 90_000,
    );
    expect(ofStandby).toHaveLength(1);
    go(stage, checks(names(nodes), 'ok'), 3_000);
    expect([homes(stage), condition(stage, 'node1')]).toEqual([['node1'], 'well']);
    stage.run(10_000);
    expect(problems(stage, 'node1').map(({code}) => code)).not.toContain('NOT_READY');
  });

  it('stays in a second fault too, although its restarts are spent', () => {
    const stage = play(2, standby, 'run 90s');
    for (const _ of [1, 2, 3]) {
      go(stage, checks(names(2), 'wrong'), 30_000);
      go(stage, checks(names(2), 'ok'), 5_000);
    }
    expect([homes(stage), condition(stage, 'node1')]).toEqual([['node1'], 'well']);
  });

  it('on one node moves, also if the last check of the other node is old', () => {
    const stage = play(2, standby, `run 90s; ${checks(['node1'], 'wrong')}; run 20s`);
    expect([homes(stage), condition(stage, 'node2')]).toEqual([['node1', 'node2'], 'well']);
  });

  it('is checked by the other node first, however seldom that looks by itself', () => {
    const seldom = standby.replace('monitor=2s', 'monitor=20s');
    expect(homes(play(2, seldom, `run 125s; ${checks(names(2), 'wrong')}; run 2m`))).toEqual([
      'node1',
    ]);
  });

  it('moves as soon as the cause is mended on another node alone', () => {
    const stage = play(3, standby, failing(3));
    go(stage, checks(['node3'], 'ok'), 10_000);
    expect([homes(stage), condition(stage, 'node3')]).toEqual([['node1', 'node3'], 'well']);
    go(stage, checks(names(3), 'ok'), 15_000);
    expect(problems(stage, 'node3').map(({code}) => code)).not.toContain('NOT_READY');
  });
});

describe.each(['wrong', 'down'])('a program whose check says %s', (mode) => {
  it.each([2, 3])('on all of %i nodes is tried on each, and stays on the last', (nodes) => {
    const stage = play(nodes, ordinary, failing(nodes, mode));
    const last = `node${nodes}`;
    expect([homes(stage), condition(stage, last)]).toEqual([['node1', last], 'fails']);
    go(stage, checks(names(nodes), 'ok'), 3_000);
    expect([homes(stage).length, restarts(stage), condition(stage, last)]).toEqual([2, 1, 'well']);
    expect(problems(stage, last).map(({code}) => code)).not.toContain('NOT_READY');
    expect(stage.broken).toEqual([]);
  });

  it('is started all the same where the check fails from the beginning', () => {
    const stage = play(2, ordinary, `${checks(names(2), mode)}; run 2m`);
    expect([homes(stage), condition(stage, 'node2')]).toEqual([['node2'], 'fails']);
  });

  it('stays while the other node is away, and moves when that is back', () => {
    const away = `run 20s; crash node2; run 20s; ${checks(['node1'], mode)}; run 1m`;
    const stage = play(2, `${ordinary} class=none`, away);
    expect([homes(stage), condition(stage, 'node1')]).toEqual([['node1'], 'fails']);
    go(stage, 'boot node2', 30_000);
    expect(condition(stage, 'node2')).toBe('well');
  });
});

describe('a service that stays', () => {
  it('is restarted at once if its process dies', () => {
    const stage = play(2, ordinary, failing(2));
    go(stage, `die node2 web; ${checks(['node2'], 'ok')}`, 5_000);
    expect([restarts(stage), condition(stage, 'node2')]).toEqual([2, 'well']);
  });

  it('is restarted only every five minutes if it has no other node', () => {
    const stage = play(1, ordinary, `${failing(1)}; run 10m`);
    expect([homes(stage), restarts(stage)]).toEqual([['node1'], 3]);
  });

  it('tries a node again when the failure there is cleared, or five minutes old', () => {
    for (const ends of ['ha node1 clear web; run 15s', 'run 4m']) {
      const stage = play(2, ordinary, `${failing(2)}; ${checks(['node1'], 'ok')}; ${ends}`);
      expect(condition(stage, 'node1')).toBe('well');
    }
  });

  it('goes back to a node where it has failed in another way', () => {
    const crashes = 'die node1 web; run 5s; die node1 web; run 40s';
    const stage = play(2, ordinary, `run 20s; ${checks(['node2'], 'wrong')}; ${crashes}`);
    expect(condition(stage, 'node1')).toBe('well');
  });

  it('goes back to a node whose check failed before the service was last well', () => {
    const first = `run 20s; ${checks(['node1'], 'wrong')}; run 40s; ${checks(['node1'], 'ok')}`;
    const stage = play(2, ordinary, `${first}; ${checks(['node2'], 'wrong')}; run 30s`);
    expect(homes(stage)).toEqual(['node1', 'node2', 'node1']);
  });

  it('has an alarm that offers no restart', () => {
    const [alarm] = broken(play(2, standby, failing(2)), 'node1');
    expect(alarm?.commands).toEqual(['ha explain web']);
  });
});

it('a switch to a node whose check fails is a failure, and the service comes back', () => {
  const stage = play(2, ordinary, `run 20s; ${checks(['node2'], 'wrong')}`);
  expect(stage.order('node1', 'switch web --to node2')?.exit).not.toBe(0);
  stage.run(30_000);
  expect(homes(stage)).toEqual(['node1', 'node1']);
});
