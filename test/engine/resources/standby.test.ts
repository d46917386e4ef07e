/** What is kept up where the service is not. */

import {describe, expect, it} from 'vitest';
import type {ResourceProbe} from '../../../src/failover/types.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {clusterConfig, Desk, node2, run, web} from '../rig.ts';
import {bench, part, resource, running, type Bench, type Change} from './bench.ts';

describe('what is standby', () => {
  const rest = (changes: Readonly<Record<string, Change>>): Bench => {
    const made = bench(changes);
    const service = made.desk.engine.services[0]!;
    service.config = {...service.config, orchestrate: 'no'};
    return made;
  };
  const both = {a: {}, s: {standby: true}};

  it('is started where the service rests, which stays stopped', () => {
    const {desk, see, plans, last} = rest(both);
    see('');
    expect(plans()).toEqual(['start s']);
    expect(last()).toMatchObject({within: true, standby: true});
    desk.finish('done');
    see('s');
    expect(desk.state()).toBe('STOPPED');
    expect(desk.epoch()).toBe(0);
    expect(plans()).toEqual([]);
  });

  it('is tried again and again with growing pauses, and is not ready meanwhile', () => {
    const {desk, see} = rest(both);
    const service = desk.engine.services[0]!;
    service.config = {...service.config, nodes: [desk.engine.node, node2]};
    service.listed = service.config.nodes;
    const times: number[] = [];
    while (times.length < 5 && desk.nowMs < 600_000) {
      if (service.probes.isRunning) see('');
      if (service.sidePlan === null) desk.runUntil(desk.nowMs + 1_000);
      else {
        times.push(desk.nowMs);
        desk.finish('failed');
      }
    }
    const pauses = times.slice(1).map((atMs, index) => (atMs - times[index]!) / 1_000);
    expect(pauses).toEqual([0, 10, 20, 40]);
    see('');
    expect(service.ready.sent.word).toBe('not-ready');
    desk.command({verb: 'probe', service: web});
    see('s');
    expect(service.ready.sent.word).toBe('ready');
  });

  it('is tried twice at once, and again at once after ha clear', () => {
    const {desk, see, plans} = rest(both);
    for (const _ of [1, 2, 3]) {
      see('');
      if (desk.engine.services[0]!.sidePlan !== null) desk.finish('failed');
    }
    expect(plans()).toEqual(['start s', 'start s']);
    desk.command({verb: 'clear', service: web, confirmStopped: false});
    see('');
    expect(plans()).toEqual(['start s']);
  });

  it('is tried again when another node has started the service', () => {
    const resources = [resource('a'), resource('s', {standby: true})];
    const config = clusterConfig({service: {resources, orchestrate: 'no'}});
    const active = new Desk(config);
    const passive = new Desk(config, {node: node2});
    const desks = [active, passive];
    const see = (desk: Desk, up: string): void => {
      const states = resources.map(({rid}): ResourceProbe => {
        const state = up.includes(rid) ? 'up' : 'down';
        return {rid, state, verifiable: true, detail: ''};
      });
      desk.give({type: 'probe-result', service: web, probe: mergeProbes(states, resources)});
    };
    const tries = (): boolean => passive.engine.services[0]!.sidePlan !== null;
    const fail = (): void => {
      see(passive, '');
      expect(tries()).toBe(true);
      passive.finish('failed');
    };
    see(active, 's');
    run(desks, 1_000);
    fail();
    fail();
    see(passive, '');
    run(desks, 1_000);
    expect(tries()).toBe(false);

    active.command({verb: 'start', service: web});
    run(desks, 1_000);
    active.finish('done');
    see(active, 'as');
    run(desks, 2_000);
    fail();
    fail();
    see(passive, '');
    expect(tries()).toBe(false);
  });

  it('is not touched while the service is frozen', () => {
    const {desk, see, plans} = rest(both);
    const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};
    desk.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
    see('');
    expect(plans()).toEqual([]);
  });

  it('that is up alone is not the service running', () => {
    const {desk, see} = rest(both);
    see('s');
    expect(desk.state()).toBe('STOPPED');
  });

  it('stays up when the service stops, and goes down with --force and stays so', () => {
    const {desk, see, plans, facts} = running(both);
    desk.command({verb: 'restart', service: web});
    expect(plans()).toEqual(['stop a']);
    desk.finish('done');
    see('s');
    desk.runUntil(desk.nowMs + 1_000);
    expect(plans()).toEqual(['start a s']);
    desk.finish('done');
    see('as');
    desk.command({verb: 'stop', service: web, force: true});
    expect(plans()).toEqual(['stop s a']);
    desk.finish('done');
    expect(facts().held).toEqual(['s']);
  });

  it('goes down where the service rests and the daemon leaves', () => {
    const {desk, see, plans} = rest(both);
    see('s');
    desk.command({verb: 'shutdown', keep: false, keepMs: 0});
    expect(plans()).toEqual(['stop s']);
    expect(desk.take().some((line) => line.startsWith('exit'))).toBe(false);
  });

  it.each([
    ['the daemon leaves', {verb: 'shutdown', keep: false, keepMs: 0}],
    ['the service is stopped with --force', {verb: 'stop', service: web, force: true}],
  ] as const)('that is being started by command goes down where %s', (_title, command) => {
    const {desk, see, plans, replies} = rest(both);
    see('s');
    desk.command({verb: 'stop', service: web, select: part('s'), force: true});
    desk.finish('done');
    see('');
    desk.command({verb: 'start', service: web, select: part('s')});
    expect(plans()).toEqual(['stop s', 'start s']);
    replies();
    const {id} = desk.engine.services[0]!.sidePlan!;
    desk.command(command);
    expect(desk.effects).toContainEqual({type: 'abort-plan', plan: id, service: web});
    expect(plans()).toEqual(['stop s']);
    expect(replies()).toMatchSnapshot();
    desk.finish('done');
    see('');
    expect(replies()).toHaveLength(1);
  });

  it('goes down with --force while another part is being stopped, which goes on', () => {
    const {desk, see, plans, replies} = rest(both);
    see('s');
    desk.command({verb: 'stop', service: web, select: part('a')});
    desk.command({verb: 'stop', service: web, force: true});
    expect(desk.effects.some(({type}) => type === 'abort-plan')).toBe(false);
    expect(plans()).toEqual(['stop a', 'stop s']);
    expect(replies()).toMatchSnapshot();
  });

  it('gives way to the start of the service', () => {
    const {desk, see, plans, last} = rest(both);
    see('');
    desk.command({verb: 'start', service: web});
    desk.runUntil(desk.nowMs + 1_000);
    expect(plans()).toEqual(['start s', 'start a s']);
    expect(last().standby).toBeUndefined();
  });

  it('is restarted in place where the service runs', () => {
    const {see, plans, desk} = running(both);
    see('a');
    expect(plans()).toEqual(['start a s']);
    expect(desk.state()).toBe('STARTED');
  });
});
