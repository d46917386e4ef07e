/** Acting on a part of a service. */

import {describe, expect, it} from 'vitest';
import type {ServiceFacts} from '../../../src/state/saved-state.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {resourceId, type ServiceName} from '../../../src/base/common/ids.ts';
import {startedHere, web} from '../rig.ts';
import {naming} from '../../naming.ts';
import {bench, part, running, type Bench, type Change} from './bench.ts';

describe('a part that is stopped where the service runs', () => {
  it('is left alone until it is started again, and the service stays started', () => {
    const {desk, see, plans, replies, facts, last} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('b')});
    expect(plans()).toEqual(['stop b']);
    expect(facts().held).toEqual(['b']);
    expect(last()).toMatchObject({within: true, others: []});
    desk.finish('done');
    see('a');
    expect(replies()).toEqual([
      naming(/^0: b stopped/, 'ha start web --rid b', 'STARTED', 'node1'),
    ]);
    expect(desk.state()).toBe('STARTED');
    expect(desk.waiting()).toBe('part-stopped');
    expect(plans()).toEqual([]);
    desk.command({verb: 'start', service: web, select: part('b')});
    expect(plans()).toEqual(['start b']);
    desk.finish('done');
    see('ab');
    expect(facts().held).toBeUndefined();
    expect(desk.waiting()).toBe('nothing');
    see('a');
    expect(plans()).toEqual(['start a b']);
  });

  it('leaves what else fails to the monitor, which does not start it either', () => {
    const {desk, see, plans} = running({a: {}, b: {}, c: {}});
    desk.command({verb: 'stop', service: web, select: part('b')});
    desk.finish('done');
    plans();
    see('a');
    expect(plans()).toEqual(['start a c']);
  });

  it('stays so for the next daemon, which finds the service running', () => {
    const first = running({a: {}, b: {}});
    first.desk.command({verb: 'stop', service: web, select: part('b')});
    const second = bench({a: {}, b: {}}, new Map([[web, first.facts()]]));
    second.see('a');
    expect(second.desk.state()).toBe('STARTED');
    expect(second.plans()).toEqual([]);
  });

  it('is forgotten when the service is stopped', () => {
    const {desk, see, plans, facts} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('b')});
    desk.finish('done');
    see('a');
    desk.command({verb: 'stop', service: web});
    expect(plans()).toEqual(['stop b', 'stop b a']);
    desk.finish('done');
    expect(facts().held).toBeUndefined();
  });

  it('does not make a service of which nothing is left start again', () => {
    const {desk, see, plans} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('a,b')});
    desk.finish('done');
    see('');
    expect(desk.state()).toBe('STARTED');
    expect(plans()).toEqual(['stop b a']);
  });

  it('that fails to stop is reported, and stays wanted down', () => {
    const {desk, replies, facts} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('b')});
    desk.finish('failed', false);
    expect(replies()).toEqual(['1: as told']);
    expect(facts().held).toEqual(['b']);
    expect(desk.state()).toBe('STARTED');
  });
});

describe('a part that is restarted', () => {
  it('is stopped, then started, and watched again', () => {
    const {desk, see, plans, replies, facts} = running({a: {}, b: {}});
    desk.command({verb: 'restart', service: web, select: part('b')});
    desk.finish('done');
    expect(plans()).toEqual(['stop b', 'start b']);
    expect(replies()).toEqual([]);
    desk.finish('done');
    see('ab');
    expect(replies()).toEqual([naming(/^0: b started/, 'STARTED', 'node1')]);
    expect(facts().held).toBeUndefined();
  });

  it('is not started where its stop has failed', () => {
    const {desk, plans} = running({a: {}, b: {}});
    desk.command({verb: 'restart', service: web, select: part('b')});
    desk.finish('failed', false);
    expect(plans()).toEqual(['stop b']);
  });
});

describe('a part that is started where nothing runs', () => {
  const still = (): Bench => {
    const made = bench({a: {}, b: {}, c: {}});
    const config = made.desk.engine.services[0]!;
    config.config = {...config.config, orchestrate: 'no'};
    made.see('');
    return made;
  };

  it('is a start of the service, and the rest counts as stopped by hand', () => {
    const {desk, see, plans, last, facts} = still();
    desk.command({verb: 'start', service: web, select: part('a')});
    desk.runUntil(desk.nowMs + 5_000);
    see('');
    expect(plans()).toEqual(['start a']);
    expect(last().others.map(({rid}) => rid)).toEqual(['b', 'c']);
    expect(last().within).toBe(false);
    expect(facts()).toMatchObject({held: ['b', 'c'], owner: true, underWay: 'start'});
    desk.finish('done');
    see('a');
    expect(desk.state()).toBe('STARTED');
    expect(plans()).toEqual([]);
    desk.command({verb: 'start', service: web});
    expect(plans()).toEqual(['start b c']);
  });

  it('does not bind the next start of all of it', () => {
    const {desk, see, plans} = still();
    desk.command({verb: 'start', service: web, select: part('a')});
    desk.finish('failed');
    see('');
    desk.command({verb: 'start', service: web});
    see('');
    expect(plans().at(-1)).toBe('start a b c');
  });

  it('is refused where the service is frozen', () => {
    const {desk, replies} = still();
    const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};
    desk.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
    replies();
    desk.command({verb: 'start', service: web, select: part('a')});
    expect(replies()).toEqual([naming(/^6: /, 'FROZEN_STOP', 'ha unfreeze web')]);
  });
});

describe('an order about a part', () => {
  it('gives way to a stop of the service', () => {
    const {desk, plans} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('b')});
    const side = desk.engine.services[0]!.sidePlan!.id;
    desk.command({verb: 'stop', service: web});
    expect(plans()).toEqual(['stop b', 'stop b a']);
    const aborted = desk.engine.services[0]!.sidePlan;
    expect(aborted).toMatchObject({id: side, aborted: true});
  });

  it('is refused while another one is under way, or the service is', () => {
    const {desk, replies} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('b')});
    desk.command({verb: 'stop', service: web, select: part('a')});
    expect(replies()).toMatchSnapshot();
    desk.command({verb: 'stop', service: web});
    desk.command({verb: 'start', service: web, select: part('a')});
    expect(replies()).toMatchSnapshot();
  });

  it('that names nothing is refused', () => {
    const {desk, replies} = running({a: {}, b: {}});
    desk.command({verb: 'stop', service: web, select: part('z')});
    expect(replies()[0]).toEqual(naming(/^1: /, 'z', 'b a'));
  });
});

describe('a resource with stop_requires', () => {
  const place = {file: 'web.conf', line: 9};
  const onB = (...states: ('up' | 'down')[]): Change => ({
    stopRequires: [{rid: 'b', states, place}],
  });

  it('is not stopped by command where it does not hold, but with --force', () => {
    const {desk, plans, replies} = running({a: onB('down'), b: {}});
    desk.command({verb: 'stop', service: web, select: part('a')});
    expect(replies()).toEqual([
      naming(/^107: /, 'resource b', 'down', 'up', 'stop_requires', '--force'),
    ]);
    expect(plans()).toEqual([]);
    desk.command({verb: 'stop', service: web, select: part('a'), force: true});
    expect(plans()).toEqual(['stop a']);
  });

  it('is stopped where the stop itself brings it about', () => {
    const {desk, plans} = running({a: onB('down'), b: {}});
    desk.command({verb: 'stop', service: web});
    expect(plans()).toEqual(['stop b a']);
  });

  it('keeps no stop from being made that nobody ordered', () => {
    const {desk, plans} = running({a: onB('up'), b: {}});
    desk.command({verb: 'stop', service: web});
    expect(plans()).toEqual([]);
    desk.command({verb: 'shutdown', keep: false, keepMs: 0});
    expect(plans()).toEqual(['stop b a']);
  });
});

describe('a resource that says after a restart that it failed', () => {
  const facts = (change: Partial<ServiceFacts>): ReadonlyMap<ServiceName, ServiceFacts> =>
    new Map([
      [
        web,
        {
          ...startedHere,
          epoch: 3,
          ...change,
        },
      ],
    ]);
  const told = (made: Bench, other: 'up' | 'down' | 'unknown' = 'up'): Bench => {
    const resources = [
      {rid: resourceId('a'), state: 'unknown' as const, broken: true as const},
      {rid: resourceId('b'), state: other},
    ].map((one) => ({...one, verifiable: true, detail: 'as told'}));
    const probe = mergeProbes(resources, made.desk.engine.services[0]!.config.resources);
    made.desk.give({type: 'probe-result', service: web, probe});
    return made;
  };
  const change = {a: {}, b: {}};

  it('is repaired like any other where the service ran', () => {
    const {desk, plans} = told(bench(change, facts({})));
    expect(desk.state()).toBe('STARTED');
    expect(plans()).toEqual(['start a b']);
  });

  it('is taken down where it did not run, which is able to start it then', () => {
    const {desk, plans} = told(bench(change, facts({lastAction: 'stopped'})), 'down');
    expect(plans()).toEqual(['stop b a']);
    expect(desk.state()).toBe('STOPPING');
    desk.finish('done');
    expect(desk.state()).toBe('STARTING');
  });

  it.each([
    ['another one is unknown', {}, 'unknown'],
    ['its stop had failed', {failed: 'stop'}, 'up'],
    ['a start had not ended', {underWay: 'start'}, 'up'],
  ] as const)('waits where %s', (_title, changed, other) => {
    const {desk, plans} = told(bench(change, facts(changed)), other);
    expect(plans()).toEqual([]);
    expect(desk.state()).not.toBe('STARTED');
  });
});
