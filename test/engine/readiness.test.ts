/** What a node measures about a service that it does not run, and what the other one hears. */

import {describe, expect, it} from 'vitest';
import type {ServiceConfig} from '../../src/config/types.ts';
import {view} from '../../src/engine/index.ts';
import type {NodeName} from '../../src/kernel/ids.ts';
import {clusterConfig, Desk, node2, run, web} from './rig.ts';

const missing = {word: 'not-ready', detail: '/dev/sdb is missing'} as const;

function pair(service: Partial<ServiceConfig> = {}): readonly [Desk, Desk] {
  const config = clusterConfig({service});
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  for (const desk of desks) desk.probe('down');
  run(desks, 5_000);
  desks[0].probe('down');
  desks[1].probe('down');
  run(desks, 500);
  desks[0].finish('done');
  run(desks, 500);
  expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'STOPPED']);
  return desks;
}

function readiness(desk: Desk, of: NodeName = node2) {
  const [service] = view(desk.engine, desk.nowMs, web).services;
  return service!.instances.find(({node}) => node === of)!.readiness;
}

/** Lets time pass, answers each check of `two` with `missing`, and returns when they came. */
function checkTimes([one, two]: readonly [Desk, Desk], ms: number): readonly number[] {
  const times: number[] = [];
  two.ready = null;
  for (let passedMs = 0; passedMs < ms; passedMs += 100) {
    run([one, two], 100);
    if (!two.take().includes('check-ready')) continue;
    times.push(two.nowMs);
    two.give({type: 'ready-result', service: web, checks: [{...missing, about: 'script'}]});
  }
  return times.slice(1).map((atMs, index) => Math.round((atMs - times[index]!) / 1_000));
}

describe('readiness', () => {
  it('is shown for the passive node on both nodes, and not for the active one', () => {
    const desks = pair();
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['ready', 'ready']);
    expect(readiness(desks[1])?.checks).toMatchObject([{about: 'script', word: 'ready'}]);
    expect(readiness(desks[1], desks[0].engine.node)).toBeUndefined();
  });

  it('has its age and its copies in the status of all services, also while ready', () => {
    const desks = pair({readyMs: 3_000});
    const copy = {writer: null, isWhole: true, lacks: {ms: 5}};
    desks[1].ready = {word: 'ready', detail: '', copy};
    run(desks, 7_000);
    const own = view(desks[1].engine, desks[1].nowMs).services[0]!.instances[1]!.readiness;
    expect(own?.checks).toMatchObject([{copy}]);
    expect(own?.ageMs).toBeLessThanOrEqual(3_100);
  });

  it('follows a fault and its repair, and stops nothing', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = missing;
    run(desks, 3_500);
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['not-ready', 'not-ready']);
    expect(readiness(desks[1])?.why).toMatchObject(missing);
    desks[1].ready = {word: 'ready', detail: ''};
    run(desks, 3_500);
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['ready', 'ready']);
    expect(desks[0].state()).toBe('STARTED');
  });

  it('shows the checks of another node only while they fit its heartbeats', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = missing;
    run(desks, 3_500);
    const checks = [{...missing, about: 'script', ageMs: 100}];
    desks[0].give({type: 'peer-checks', node: node2, service: web, checks});
    run(desks, 1_000);
    expect(readiness(desks[0])?.why).toEqual({...checks[0], ageMs: 1_100});
    desks[1].ready = {word: 'ready', detail: ''};
    run(desks, 3_500);
    expect(readiness(desks[0])).toMatchObject({word: 'ready', why: null, checks: []});
  });

  it('is not ready for a takeover on a late copy, but for a planned move', () => {
    const desks = pair({readyMs: 3_000});
    desks[1].ready = {...missing, isMendedByMove: true};
    run(desks, 3_500);
    const late = {word: 'not-ready', startWord: 'ready'};
    expect(desks.map((desk) => readiness(desk))).toMatchObject([late, late]);
  });

  it('is checked again after news of a copy, also if a check is running then', () => {
    const [one, two] = pair();
    two.ready = null;
    for (const isRunning of [false, true]) {
      two.take();
      two.command({verb: 'probe', service: web});
      two.probe('down');
      if (isRunning) two.give({type: 'ready-result', service: web, checks: []});
      run([one, two], 200);
      expect(two.take()).toContain('check-ready');
    }
  });

  it('is checked sooner after a fault, with growing pauses', () => {
    expect(checkTimes(pair(), 245_000)).toEqual([2, 4, 8, 16, 32, 60, 60]);
  });

  it('is never checked more often than the configuration allows', () => {
    expect(checkTimes(pair({readyMs: 20_000}), 85_000)).toEqual([20, 20, 20]);
  });

  it('is checked again when a drain ends, because the node may have been worked on', () => {
    const desks = pair({readyMs: 600_000});
    const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};
    desks[1].give({type: 'command', id: 1, command: {verb: 'drain', freeze}, actor: 'root'});
    desks[1].ready = missing;
    run(desks, 1_000);
    expect(readiness(desks[1])?.word).toBe('ready');
    desks[1].give({type: 'command', id: 2, command: {verb: 'undrain'}, actor: 'root'});
    // The probe that was open does not count, so another one follows.
    for (let probe = 0; probe < 2; probe += 1) {
      desks[1].probe('down');
      run(desks, 500);
    }
    expect(readiness(desks[1])?.word).toBe('not-ready');
  });

  it('is unknown while a check flaps', () => {
    const desks = pair({readyMs: 1_000});
    for (let round = 0; round < 4; round += 1) {
      desks[1].ready = round % 2 === 0 ? missing : {word: 'ready', detail: ''};
      run(desks, 1_000);
    }
    expect(desks.map((desk) => readiness(desk)?.word)).toEqual(['unknown', 'unknown']);
    run(desks, 8_000);
    expect(readiness(desks[0])?.word).toBe('ready');
  });

  it('is unknown if a check gives no answer, or is overdue', () => {
    const desks = pair({readyMs: 1_000});
    desks[1].ready = null;
    run(desks, 35_000);
    expect(readiness(desks[0])?.word).toBe('unknown');
    desks[1].give({type: 'ready-result', service: web, checks: []});
    expect(readiness(desks[1])?.why).toMatchObject({about: 'script', word: 'unknown'});
  });

  it('is checked at once when the active node asks, and then called fresh', () => {
    const [one, two] = pair();
    const {ready} = one.engine.services[0]!;
    two.ready = missing;
    ready.asks = true;
    one.command({verb: 'probe', service: web});
    one.probe('up');
    run([one, two], 500);
    expect(ready.heard.get(node2)?.claim).toMatchObject({word: 'not-ready', isFresh: true});
  });
});
