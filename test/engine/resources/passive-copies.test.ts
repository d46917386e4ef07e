/**
 * A passive copy that follows nobody is put into its place, again and again, ever more seldom; one
 * that is cut off is marked as old, once another node is known to write on.
 */

import {describe, expect, it} from 'vitest';
import {resourceId} from '../../../src/base/common/ids.ts';
import {Desk, clusterConfig, exchange, node1, node2, web} from '../rig.ts';

const rid = resourceId('script');

function look(desk: Desk, flag: 'adrift' | 'severed' | null): void {
  const own = {rid, state: 'down', verifiable: true, detail: 'without a role'} as const;
  const resources = [flag === null ? own : {...own, [flag]: true as const}];
  const probe = {state: 'down', partial: false, verifiable: true, resources} as const;
  desk.give({type: 'probe-result', service: web, probe});
}

/** Stops that were ordered since the last call, by what they are for. */
function ordered(desk: Desk): readonly string[] {
  const effects = desk.effects.splice(0);
  return effects.flatMap((effect) =>
    effect.type === 'run-plan'
      ? [`${effect.plan.kind} ${effect.plan.steps.map((one) => one.rid).join()}`]
      : [],
  );
}

function stopped(): Desk {
  const config = clusterConfig({service: {orchestrate: 'no'}});
  const desk = new Desk(config);
  desk.probe('down');
  desk.command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
  desk.probe('down');
  desk.effects.splice(0);
  return desk;
}

describe('a resource that is adrift', () => {
  it('is put into its place where the service rests', () => {
    const desk = stopped();
    expect(desk.state()).toBe('STOPPED');
    look(desk, 'adrift');
    expect(ordered(desk)).toEqual(['stop script']);
    desk.finish('done');
    look(desk, null);
    expect([desk.state(), ordered(desk)]).toEqual(['STOPPED', []]);
  });

  it('is tried again, each time later', () => {
    const desk = stopped();
    const triedMs: number[] = [];
    for (let atMs = 0; atMs < 1_000_000; atMs += 5_000) {
      desk.runUntil(atMs);
      look(desk, 'adrift');
      if (ordered(desk).length === 0) continue;
      triedMs.push(desk.nowMs);
      desk.finish('failed');
    }
    expect(triedMs).toEqual([0, 30_000, 90_000, 210_000, 450_000, 930_000]);
    expect(desk.state()).toBe('STOPPED');
  });

  it('is left alone where the service is frozen', () => {
    const desk = new Desk(clusterConfig({service: {orchestrate: 'no'}}));
    desk.probe('down');
    desk.command({
      verb: 'freeze',
      scope: {kind: 'service', service: web},
      freeze: {by: '', why: 'disk swap', since: '', untilMs: null, until: null},
    });
    expect(desk.state()).toBe('FROZEN_STOP');
    desk.effects.splice(0);
    look(desk, 'adrift');
    expect(ordered(desk)).toEqual([]);
  });
});

describe('a copy that is cut off', () => {
  const config = clusterConfig({service: {orchestrate: 'no'}});

  /** Both know of each other; the service runs on the first, and rests on the second. */
  function pair(): readonly [Desk, Desk] {
    const desks = [new Desk(config, {node: node1}), new Desk(config, {node: node2})] as const;
    desks[0].probe('up');
    desks[1].probe('down');
    talk(desks, 2_000);
    desks[1].command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
    desks[1].probe('down');
    expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'STOPPED']);
    desks[1].effects.splice(0);
    return desks;
  }

  function talk([one, two]: readonly [Desk, Desk], untilMs: number): void {
    for (let atMs = one.nowMs; atMs <= untilMs; atMs += 100) {
      for (const desk of [one, two]) desk.runUntil(atMs);
      exchange(one, two);
      exchange(two, one);
    }
  }

  it('is marked as old once its writer was heard a dead time later', () => {
    const desks = pair();
    const [, two] = desks;
    look(two, 'severed');
    talk(desks, 6_000);
    expect(ordered(two)).toEqual([]);
    look(two, 'severed');
    talk(desks, 8_000);
    look(two, 'severed');
    const plan = two.effects.flatMap((one) => (one.type === 'run-plan' ? [one.plan] : []))[0];
    expect(plan).toMatchObject({kind: 'stop', stale: true});
  });

  it('is as good as before where its writer died with the connection', () => {
    const desks = pair();
    const [, two] = desks;
    look(two, 'severed');
    for (let atMs = 3_000; atMs < 60_000; atMs += 1_000) {
      two.runUntil(atMs);
      look(two, 'severed');
    }
    expect(ordered(two)).toEqual([]);
  });
});
