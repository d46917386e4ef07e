/** A daemon that stood still looks at every service before anything else counts. */

import {describe, expect, it} from 'vitest';
import type {Input} from '../../../src/engine/index.ts';
import {nextDueMs, view} from '../../../src/engine/index.ts';
import {linkId, serviceName} from '../../../src/base/common/ids.ts';
import {servicesPerTurnMax} from '../../../src/base/common/limits.ts';
import {fenceOff, fences, lost} from '../fenced-pair.ts';
import {
  Desk,
  clusterConfig,
  disk,
  exchange,
  node1,
  node2,
  run,
  serviceConfig,
  web,
} from '../rig.ts';

const freeze = {by: 'root', why: 'work', since: '2026-01-01T00:00:00Z', untilMs: null, until: null};
const up = {state: 'up', partial: false, verifiable: true, resources: []} as const;
const down = {...up, state: 'down'} as const;

/** More services than one turn looks at, all STARTED, on the right of a disk. */
function crowdedDesk(): {desk: Desk; last: ReturnType<typeof serviceName>} {
  const names = Array.from({length: servicesPerTurnMax + 6}, (_, index) =>
    serviceName(`s${index}`),
  );
  const services = names.map((name) =>
    serviceConfig({name, serviceClass: 'exclusive', monitorMs: 60_000, restarts: 1}),
  );
  const desk = new Desk(clusterConfig({disk: true, change: {services}}));
  for (const service of names) desk.give({type: 'probe-result', service, probe: up});
  desk.runUntil(1);
  write(desk);
  return {desk, last: names.at(-1)!};
}

function write(desk: Desk): void {
  desk.give({type: 'disk-state', disk, action: 'write', issuedMs: desk.nowMs, fault: null});
}

/** The daemon stands still until its lease is long over, and has emptied its sockets. */
function standStill(desk: Desk, meanwhile: readonly Input[] = []): void {
  desk.take();
  desk.nowMs += 60_000;
  desk.give({type: 'tick'});
  for (const input of meanwhile) desk.give(input);
  desk.give({type: 'drained'});
}

function stateOf(desk: Desk, name: string): string | undefined {
  const seen = view(desk.engine, desk.nowMs).services.find((service) => service.name === name);
  return seen?.instances.find((instance) => instance.local !== null)?.state;
}

const count = (lines: readonly string[], what: string) =>
  lines.filter((line) => line === what).length;

describe('after a stall that outlasted the lease', () => {
  it('a command waits until the last service was reviewed', () => {
    const {desk, last} = crowdedDesk();
    const scope = {kind: 'service', service: last} as const;
    const actor = 'root@pts/0';
    const order = (id: number): Input => ({
      type: 'command',
      id,
      command: {verb: 'freeze', scope, freeze},
      actor,
    });
    standStill(desk, [order(1)]);
    // It comes between two looks, and must not overtake the first.
    desk.give(order(2));
    desk.runUntil(desk.nowMs);
    expect(stateOf(desk, last)).toBe('STOPPING');
    expect(desk.effects.filter(({type}) => type === 'reply')).toEqual([
      expect.objectContaining({id: 1}),
      expect.objectContaining({id: 2}),
    ]);
  });

  it('an order to start is not refused, but waits for the review', () => {
    const service = {serviceClass: 'none', orchestrate: 'no', nodes: [node1]} as const;
    const desk = new Desk(clusterConfig({service}));
    desk.probe('down');
    desk.runUntil(30_000);
    standStill(desk);
    desk.command({verb: 'start', service: web});
    desk.runUntil(desk.nowMs + 1);
    expect(desk.take().join('\n')).not.toMatch(/reply|run-plan/);
    desk.runUntil(desk.nowMs + 20_000);
    expect(desk.take()).toContain('run-plan start');
  });

  it('a service starts as soon as every other node has answered, and not before', () => {
    const config = clusterConfig({service: {serviceClass: 'none', orchestrate: 'no'}});
    const one = new Desk(config);
    const two = new Desk(config, {node: node2});
    for (const desk of [one, two]) desk.probe('down');
    run([one, two], 10_000);
    one.take();
    two.runUntil(two.nowMs + 2_000);
    one.nowMs = two.nowMs;
    one.give({type: 'tick'});
    one.give({type: 'drained'});
    one.command({verb: 'start', service: web});
    one.runUntil(one.nowMs + 1);
    expect(one.take().join('\n')).not.toContain('run-plan');
    run([one, two], 100);
    expect(one.take()).toContain('run-plan start');
  });

  it('a disk write during the review does not restore the lease', () => {
    const {desk, last} = crowdedDesk();
    standStill(desk);
    expect(stateOf(desk, last)).toBe('STARTED');
    write(desk);
    desk.runUntil(desk.nowMs);
    expect(stateOf(desk, last)).toBe('STOPPING');
    expect(count(desk.take(), 'run-plan stop')).toBe(servicesPerTurnMax + 6);
  });

  it('no resource is restarted in place before its service was reviewed', () => {
    const {desk, last} = crowdedDesk();
    standStill(desk);
    desk.give({type: 'probe-result', service: last, probe: down});
    desk.runUntil(desk.nowMs);
    expect(count(desk.take(), 'run-plan start')).toBe(0);
  });

  it('a start that ended meanwhile does not come to rest in a freeze', () => {
    const config = clusterConfig({serviceClass: 'exclusive', disk: true, change: {fences}});
    const desk = new Desk(config);
    desk.probe('down');
    desk.runUntil(6_000);
    write(desk);
    fenceOff(desk);
    desk.command({
      verb: 'freeze',
      scope: {kind: 'service', service: config.services[0]!.name},
      freeze,
    });
    expect(desk.state()).toBe('STARTING');
    desk.nowMs += 60_000;
    desk.finish('done');
    desk.give({type: 'drained'});
    desk.runUntil(desk.nowMs);
    expect(desk.state()).toBe('STOPPING');
  });

  it('no stop is ordered before the sockets were read', () => {
    const desk = new Desk(clusterConfig({}));
    desk.probe('down');
    desk.runUntil(5_000);
    desk.command({verb: 'shutdown', keep: false, keepMs: 0});
    desk.take();
    desk.nowMs += 60_000;
    desk.finish('done');
    expect(desk.take()).not.toContain('run-plan stop');
    desk.give({type: 'drained'});
    desk.runUntil(desk.nowMs);
    expect(desk.take()).toContain('run-plan stop');
  });
});

it('after a stall in the middle of a takeover the rest is taken over as well', () => {
  const length = servicesPerTurnMax + 6;
  const names = Array.from({length}, (_, index) => serviceName(`s${index}`));
  const config = clusterConfig({change: {services: names.map((name) => serviceConfig({name}))}});
  const desk = new Desk(config);
  const other = new Desk(config, {node: node2});
  for (const service of names) {
    desk.give({type: 'probe-result', service, probe: down});
    other.give({type: 'probe-result', service, probe: up});
  }
  for (let atMs = 500; atMs <= 5_000; atMs += 500) {
    desk.runUntil(atMs);
    other.runUntil(atMs);
    exchange(other, desk);
    exchange(desk, other);
  }
  // The other node dies. More services than one turn looks at are to be started.
  const starts = (): number => desk.take().filter((line) => line === 'run-plan start').length;
  expect(starts()).toBe(0);
  let first = 0;
  while (first === 0) {
    desk.nowMs = nextDueMs(desk.engine);
    desk.give({type: 'tick'});
    first = starts();
  }
  expect(first).toBe(servicesPerTurnMax);
  desk.nowMs += 2_000;
  desk.give({type: 'tick'});
  desk.give({type: 'drained'});
  desk.runUntil(desk.nowMs + 60_000);
  expect(starts()).toBe(6);
});

describe('a busy daemon', () => {
  it('judges no timer while more heartbeats wait', () => {
    const {one} = lost();
    const stray = {type: 'packet', link: linkId('hb#1'), bytes: Uint8Array.of(), from: ''} as const;
    const dueMs = nextDueMs(one.engine);
    one.effects.length = 0;
    one.nowMs = dueMs + 100;
    one.give({...stray, hasMore: true});
    expect([one.effects, nextDueMs(one.engine)]).toEqual([[], dueMs]);
    one.give(stray);
    expect(nextDueMs(one.engine)).toBeGreaterThan(one.nowMs);
  });

  it('has stalled if it is behind with its inputs, although its timers are on time', () => {
    const {one} = lost();
    const {stallMs} = one.engine.config.timing;
    one.give({type: 'tick', waitedMs: stallMs});
    expect(one.engine.stall.isDraining).toBe(false);
    one.give({type: 'tick', waitedMs: stallMs + 1});
    expect(one.engine.stall.isDraining).toBe(true);
  });
});
