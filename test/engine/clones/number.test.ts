/** A clone keeps its number of instances, and never exceeds `flex_max`. */

import {describe, expect, it} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import {freeze, web, whyRefused} from '../rig.ts';
import {configOf, node, Nodes} from './nodes.ts';

const start = {verb: 'start', service: web} as const;
const scope = {kind: 'service', service: web} as const;
const apart = (at: number) => (from: number, to: number) => from !== at && to !== at;

describe('the number of instances', () => {
  it.each([0, 1, 2, 3])('is %i after the boot, and nothing more happens', (target) => {
    const nodes = new Nodes(configOf([0, target, 3]));
    nodes.saveCount = 0;
    nodes.live();
    expect(nodes.runners()).toEqual([1, 2, 3].slice(0, target));
    expect(nodes).toMatchObject({most: target, actions: [], saveCount: 0});
  });

  it('is filled in the order of the placement', () => {
    const name = '1.web' as typeof web;
    const placement = {...plainPlacement, policy: 'shift'} as const;
    expect(new Nodes(configOf([1, 2, 3], {name, placement})).runners(name)).toEqual([2, 3]);
  });

  it('is kept after a crash, and the returning node stays a spare', () => {
    const nodes = new Nodes(configOf([1, 2, 3]));
    nodes.crash(1);
    nodes.boot(1);
    expect([nodes.runners(), nodes.most]).toEqual([[2, 3], 2]);
    expect(nodes.desks.get(1)!.waiting()).toBe('enough-instances');
  });

  it('is kept when an instance dies: in place first, then on the spare', () => {
    const nodes = new Nodes(configOf([1, 2, 2], {restarts: 1}));
    for (const runners of [
      [1, 2],
      [2, 3],
    ]) {
      nodes.up.delete('web 1');
      nodes.live();
      expect(nodes.runners()).toEqual(runners);
    }
  });

  it('is kept after a shutdown', () => {
    const nodes = new Nodes(configOf([1, 2, 2]));
    nodes.order([2], {verb: 'shutdown', keep: false, keepMs: 0, ifReady: true});
    expect(nodes.actions).toEqual(['stop web 2', 'start web 3']);
  });

  it('counts the instance of a daemon in maintenance, until that is overdue', () => {
    const nodes = new Nodes(configOf([1, 2, 3]));
    const keep = {verb: 'shutdown', keep: true, keepMs: 30_000} as const;
    nodes.order([1], keep);
    nodes.boot(1);
    nodes.order([1], keep);
    expect(nodes.actions).toEqual([]);
    nodes.live();
    expect(nodes.actions).toEqual(['start web 3']);
  });

  it('is filled on each side of a split, and lowered afterwards', () => {
    const nodes = new Nodes(configOf([1, 2, 3]));
    nodes.hears = apart(1);
    nodes.live();
    nodes.hears = () => true;
    nodes.live();
    expect(nodes.actions).toEqual(['start web 3', 'stop web 3']);
  });

  it('follows a new target, and spares a frozen instance', () => {
    const nodes = new Nodes(configOf([1, 1, 3]));
    nodes.reload(configOf([1, 3, 3]));
    expect(nodes.runners()).toEqual([1, 2, 3]);
    nodes.order([3], {verb: 'freeze', scope, freeze});
    nodes.reload(configOf([1, 2, 3]));
    expect(nodes.runners()).toEqual([1, 3]);
  });

  it('survives a freeze and an unfreeze without an action', () => {
    const nodes = new Nodes(configOf([1, 2, 3]));
    nodes.order([1], {verb: 'freeze', scope, freeze, on: '*'});
    nodes.saveCount = 0;
    nodes.live();
    expect(nodes.saveCount).toBe(0);
    nodes.order([3], {verb: 'unfreeze', scope, on: '*'});
    expect(nodes.actions).toEqual([]);
  });

  it('survives a new name without an action', () => {
    const nodes = new Nodes(configOf([1, 2, 3]));
    nodes.reload(configOf([1, 2, 3], {name: 'shop' as typeof web}));
    expect(nodes.actions).toEqual([]);
    expect([...nodes.desks.get(2)!.engine.byName.keys()]).toEqual(['shop']);
  });

  it('is reached once with orchestrate = start', () => {
    const nodes = new Nodes(configOf([1, 2, 3], {orchestrate: 'start'}));
    nodes.crash(1);
    expect(nodes.runners()).toEqual([2]);
  });

  it('is not raised by an ordered start, nor moved by a restart', () => {
    const nodes = new Nodes(configOf([1, 2, 3]));
    expect(nodes.order([3], start)).toEqual([exitCodes.failed]);
    expect(nodes.order([2], {verb: 'restart', service: web})).toEqual([0]);
    expect(nodes.actions).toEqual(['stop web 2', 'start web 2']);
  });
});

describe('flex_max', () => {
  it('counts a silent node until it is proved out', () => {
    const nodes = new Nodes(configOf([1, 2, 2]));
    nodes.crash(1);
    expect(nodes.runners()).toEqual([2]);
    nodes.order([2], {verb: 'confirm-dead', node: node(1)});
    expect(nodes.runners()).toEqual([2, 3]);
  });

  it('counts an instance that has failed to stop', () => {
    const nodes = new Nodes(configOf([1, 2, 2]));
    nodes.broken.add('stop web 1');
    nodes.order([1], {verb: 'freeze-stop', service: web, freeze});
    expect([nodes.most, nodes.desks.get(3)!.waiting()]).toEqual([2, 'peer-stop-failed']);
  });

  it('counts the frozen instances that only the last daemon has heard of', () => {
    const nodes = new Nodes(configOf([1, 2, 2], {serviceClass: 'none'}));
    nodes.order([1, 2], {verb: 'freeze', scope, freeze});
    nodes.hears = apart(3);
    nodes.boot(3);
    expect(nodes.most).toBe(2);
  });

  it.each([1, 2])('= %i holds when all nodes are told to start at once', (max) => {
    const nodes = new Nodes(configOf([1, 1, max], {orchestrate: 'no'}));
    expect(nodes.order([1, 2, 3], start).filter((exit) => exit === 0)).toHaveLength(max);
    expect(nodes.most).toBe(max);
  });

  it('holds when each node has seen only one other get ahead of it', () => {
    const nodes = new Nodes(configOf([1, 1, 2], {orchestrate: 'no'}));
    const hear = (...ways: readonly string[]): void => {
      nodes.hears = (from, to) => ways.includes(`${from}>${to}`);
      nodes.live(1_100);
    };
    for (const at of [2, 3]) nodes.desks.get(at)!.command(start);
    hear('2>3', '3>2');
    hear('1>3', '3>1');
    nodes.desks.get(1)!.command(start);
    hear('1>3', '3>1', '1>2', '2>1');
    nodes.hears = () => true;
    nodes.live();
    expect(nodes.most).toBe(2);
  });
});

describe('a change of the topology', () => {
  it('adds instances to a running service, and is taken back only with one left', () => {
    const failover = configOf(null);
    const nodes = new Nodes(failover);
    const barrier = () => whyRefused(nodes.desks.get(3)!.engine, failover);
    nodes.reload(configOf([1, 2, 3]));
    expect(barrier()?.[0]).toContain('node1, node2');
    nodes.reload(configOf([1, 1, 3]));
    expect(barrier()).toBeNull();
    nodes.reload(failover);
    nodes.order([1], {verb: 'restart', service: web});
    expect(nodes.actions).toEqual(['start web 2', 'stop web 2', 'stop web 1', 'start web 1']);
  });

  it('that has passed the barrier with several instances leaves one', () => {
    const nodes = new Nodes(configOf([1, 3, 3]));
    nodes.reload(configOf(null));
    expect(nodes.runners()).toEqual([1]);
  });
});
