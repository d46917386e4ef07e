/** One node, beside one that was never there: what follows a start that did not succeed. */

import {describe, expect, it} from 'vitest';
import {retriesOfMemory} from '../../../src/config/older-keys.ts';
import type {ClusterConfig, ServiceConfig} from '../../../src/config/types.ts';
import type {ServiceFacts} from '../../../src/engine/index.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {Desk, clusterConfig, freeze, node2, startedHere, web} from '../rig.ts';

const retry = {startRetries: 1, retryDelayMs: 10_000, retryDelayMaxMs: 300_000};
const refused = {refusedBy: [resourceId('script')], untouched: true} as const;

/** In the middle of its first start. */
function starting(
  change: Partial<ServiceConfig> = {retry},
  facts?: ServiceFacts,
  cluster: Partial<ClusterConfig> = {},
): Desk {
  const known = facts === undefined ? {} : {facts: new Map([[web, facts]])};
  const desk = new Desk(clusterConfig({service: change, change: cluster}), known);
  desk.probe('down');
  desk.runUntil(6_000);
  return desk;
}

function plans(desk: Desk): number {
  return desk.take().filter((line) => line === 'run-plan start').length;
}

/** What the engine has written down last of the service. */
function lastFacts(desk: Desk): ServiceFacts {
  const facts = desk.effects.flatMap((one) => (one.type === 'persist-service' ? [one.facts] : []));
  return facts.at(-1)!;
}

describe('a start that failed and was undone', () => {
  it('is made again at once, then after a pause, and says when', () => {
    const desk = starting();
    desk.take();
    desk.finish('failed');
    expect([desk.state(), plans(desk)]).toEqual(['STARTING', 1]);
    desk.finish('failed');
    expect([desk.state(), desk.waiting(), plans(desk)]).toEqual([
      'START_FAILED',
      'start-paused',
      0,
    ]);
    desk.runUntil(15_000);
    expect(plans(desk)).toBe(0);
    desk.runUntil(17_000);
    expect([desk.state(), plans(desk)]).toEqual(['STARTING', 1]);
  });

  it('is made again though a takeover was the reason for it', () => {
    const desk = starting({retry, serviceClass: 'none'});
    for (let round = 0; round < 6; round += 1) {
      desk.finish('failed');
      desk.runUntil(desk.nowMs + 200_000);
      expect(desk.state()).toBe('STARTING');
    }
  });

  it('is made at once when another node turns out to be off, not for one that was before', () => {
    const desk = starting();
    desk.finish('failed');
    desk.finish('failed');
    desk.take();
    desk.command({verb: 'confirm-dead', node: node2});
    expect(plans(desk)).toBe(1);
    desk.finish('failed');
    expect([desk.state(), desk.waiting()]).toEqual(['START_FAILED', 'start-paused']);
  });

  it('is left alone where a person has to clear it', () => {
    const desk = starting(retriesOfMemory(0));
    desk.finish('failed');
    desk.runUntil(3_600_000);
    expect(desk.state()).toBe('START_FAILED');
  });

  it('is made again after a pause if something of it could not be taken down at first', () => {
    const desk = starting();
    desk.finish('failed', false);
    desk.probe('down');
    desk.probe('down');
    expect([desk.state(), desk.waiting()]).toEqual(['START_FAILED', 'start-paused']);
    desk.runUntil(17_000);
    expect(desk.state()).toBe('STARTING');
  });

  it('waits for a person once that has happened with stop_failed = latch', () => {
    const desk = starting({retry}, undefined, {stopFailed: 'latch'});
    desk.finish('failed', false);
    expect(desk.state()).toBe('STOP_FAILED');
    desk.probe('down');
    desk.probe('down');
    desk.runUntil(3_600_000);
    expect(desk.state()).toBe('START_FAILED');
    const next = starting({retry}, lastFacts(desk));
    next.runUntil(3_600_000);
    expect(next.state()).toBe('START_FAILED');
  });

  it('is not made on a node that is frozen, and is once that ends', () => {
    const desk = starting();
    desk.finish('failed');
    desk.finish('failed');
    desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    desk.take();
    desk.runUntil(600_000);
    expect([desk.state(), plans(desk)]).toEqual(['START_FAILED', 0]);
    desk.command({verb: 'unfreeze', scope: {kind: 'node'}});
    desk.probe('down');
    desk.probe('down');
    desk.runUntil(610_000);
    expect(plans(desk)).toBe(1);
  });

  it('is made at once when its configuration has changed, and not for another reload', () => {
    const desk = starting(retriesOfMemory(0));
    desk.finish('failed');
    desk.give({type: 'reload', config: clusterConfig({service: retriesOfMemory(0)})});
    desk.runUntil(60_000);
    expect(desk.state()).toBe('START_FAILED');
    desk.give({type: 'reload', config: clusterConfig({service: {retry}})});
    expect(desk.state()).toBe('STARTING');
  });

  it('goes on with its pauses after a restart of the daemon', () => {
    const desk = starting();
    for (const _ of [1, 2]) desk.finish('failed');
    desk.runUntil(17_000);
    desk.finish('failed');
    const facts = lastFacts(desk);
    expect(facts).toMatchObject({failed: 'start', tries: {count: 3, pauses: 2}});
    const next = new Desk(clusterConfig({service: {retry}}), {facts: new Map([[web, facts]])});
    next.probe('down');
    next.runUntil(19_000);
    expect(next.state()).toBe('START_FAILED');
    next.runUntil(21_000);
    expect(next.state()).toBe('STARTING');
  });

  it('is made again by a newer daemon than the one that left it failed', () => {
    const failed = {...startedHere, failed: 'start', lastAction: 'stopped'} as const;
    const desk = starting({retry}, failed);
    expect(desk.state()).toBe('START_FAILED');
    desk.runUntil(11_000);
    expect(desk.state()).toBe('STARTING');
  });
});

describe('a start that was refused before anything was touched', () => {
  function inTheWay(desk: Desk, detail: string | null): void {
    const word = detail === null ? 'ready' : 'not-ready';
    desk.give({
      type: 'ready-result',
      service: web,
      checks: [{about: 'script', word, detail: detail ?? ''}],
    });
  }

  /** Refused once, and the first look has found why. */
  function waiting(): Desk {
    const desk = starting();
    desk.finish('failed', true, refused);
    inTheWay(desk, 'eth0 has no carrier');
    desk.take();
    return desk;
  }

  it('raises one alarm, and is retried once a check finds the obstacle gone', () => {
    const desk = waiting();
    expect([desk.state(), desk.waiting()]).toEqual(['START_FAILED', 'not-possible-now']);
    const lines: string[] = [];
    for (let look = 0; look < 20; look += 1) {
      desk.runUntil(desk.nowMs + 5_000);
      const [asked, ...told] = desk.take();
      expect(asked).toBe('check-ready');
      lines.push(...told);
      inTheWay(desk, 'eth0 has no carrier');
    }
    // The other node was never heard, so the alarm is NOT_KNOWN.
    expect(lines).toEqual(['record alarm peer-not-proven-dead']);
    desk.runUntil(desk.nowMs + 5_000);
    desk.take();
    inTheWay(desk, null);
    expect([desk.state(), plans(desk)]).toEqual(['STARTING', 1]);
  });

  it('is retried without a pause if a check has seen the obstacle come and go', () => {
    const desk = waiting();
    // The next check is due after 5 s, and the first pause would last 10 s.
    desk.runUntil(desk.nowMs + 5_000);
    expect(desk.take()).toContain('check-ready');
    inTheWay(desk, null);
    expect([desk.state(), plans(desk)]).toEqual(['STARTING', 1]);
  });

  it('is checked at once if the system reports a change, or a node is known to be off', () => {
    const desk = waiting();
    desk.command({verb: 'probe', service: web});
    desk.probe('down');
    expect(desk.take()).toContain('check-ready');
    inTheWay(desk, 'another host has it');
    desk.take();
    desk.command({verb: 'confirm-dead', node: node2});
    expect(desk.take()).toContain('check-ready');
  });

  it('is retried with growing pauses if no check can see the obstacle', () => {
    const desk = starting();
    const made: number[] = [];
    for (let round = 0; round < 5; round += 1) {
      desk.finish('failed', true, refused);
      inTheWay(desk, null);
      const sinceMs = desk.nowMs;
      while (desk.state() !== 'STARTING') desk.runUntil(desk.nowMs + 1_000);
      made.push(Math.round((desk.nowMs - sinceMs) / 1_000));
    }
    expect(made).toEqual([10, 20, 40, 80, 160]);
  });

  it('is not made at once each time where what is in its way comes and goes', () => {
    const desk = waiting();
    let starts = 0;
    for (const endMs = desk.nowMs + 600_000; desk.nowMs < endMs;) {
      desk.runUntil(desk.nowMs + 6_000);
      inTheWay(desk, null);
      if (desk.state() !== 'STARTING') continue;
      starts += 1;
      desk.finish('failed', true, refused);
      inTheWay(desk, 'eth0 has no carrier');
    }
    expect(starts).toBe(5);
  });

  it('is no failure that a restart of the daemon remembers', () => {
    const desk = starting(retriesOfMemory(0));
    desk.finish('failed', true, refused);
    expect(desk.state()).toBe('START_FAILED');
    expect(lastFacts(desk).failed).toBeNull();
  });
});
