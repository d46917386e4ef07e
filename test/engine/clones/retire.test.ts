/** An instance leaves its node: by a stop, a switch or a drain. */

import {describe, expect, it} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import {rehearse} from '../../../src/engine/rehearse.ts';
import {freeze, web} from '../rig.ts';
import {configOf, node, Nodes} from './nodes.ts';

const drain = {verb: 'drain', freeze} as const;
const move = {verb: 'switch', service: web, to: null} as const;
const vip = {name: serviceName('vip'), placement: {...plainPlacement, hardAffinity: [web]}};

describe.each([move, drain])('a $verb', (command) => {
  it.each([
    [3, 'ha', ['start web 3', 'stop web 1']],
    [3, 'start', ['start web 3', 'stop web 1']],
    [2, 'ha', ['stop web 1', 'start web 3']],
  ] as const)('with flex_max = %i and orchestrate = %s: %j', (max, orchestrate, actions) => {
    const nodes = new Nodes(configOf([2, 2, max], {orchestrate}));
    const dry = rehearse(nodes.desks.get(1)!.engine, {command, handed: [], handedBy: null});
    expect([...dry.moves]).toEqual([[web, node(3)]]);
    expect(nodes.order([1], command)).toEqual([0]);
    expect(nodes.actions).toEqual(actions);
  });

  it('leaves the instance running if its successor fails to start', () => {
    const nodes = new Nodes(configOf([2, 2, 3]));
    nodes.broken.add('start web 3');
    expect(nodes.order([1], command)).toEqual([exitCodes.failed]);
    expect(nodes.actions).toEqual(['start web 3']);
  });

  it.each([1, 3])('takes along a service that needs the instance, with flex_max = %i', (max) => {
    const nodes = new Nodes(configOf([1, 1, max], {}, [vip]));
    expect(nodes.order([1], command)).toEqual([0]);
    expect(nodes.actions.filter((one) => one.endsWith('1'))).toEqual(['stop vip 1', 'stop web 1']);
    expect([...nodes.up]).toEqual(['web 2', 'vip 2']);
  });

  it('stops nothing if such a service can not move', () => {
    const nodes = new Nodes(configOf([1, 2, 3], {}, [{...vip, nodes: [node(1)]}]));
    expect(nodes.order([1], command)[0]).toBeGreaterThan(0);
    expect(nodes.actions).toEqual([]);
  });
});

describe('a drain without a spare', () => {
  it('goes down to flex_min and no further', () => {
    const nodes = new Nodes(configOf([2, 3, 3]));
    expect(nodes.order([1], drain)).toEqual([0]);
    expect(nodes.order([2], drain)).toEqual([exitCodes.failed]);
    expect(nodes.desks.get(2)!.waiting()).toBe('too-few-instances');
    nodes.order([1], {verb: 'undrain'});
    expect(nodes.actions).toEqual(['stop web 1', 'start web 1', 'stop web 2']);
  });

  it('of two nodes at once keeps flex_min too', () => {
    const nodes = new Nodes(configOf([2, 3, 3]));
    nodes.order([1, 2], drain);
    expect(nodes.runners().length).toBeGreaterThanOrEqual(2);
  });

  it('stops a clone before the one that it needs', () => {
    const upper = {...vip, flex: {min: 1, target: 3, max: 3}};
    const nodes = new Nodes(configOf([1, 3, 3], {}, [upper]));
    expect(nodes.order([1], drain)).toEqual([0]);
    expect(nodes.actions).toEqual(['stop vip 1', 'stop web 1']);
  });
});

it('two drains at once do not count on the same spare', () => {
  const nodes = new Nodes(configOf([2, 2, 2]));
  nodes.order([1, 2], drain);
  expect(nodes.runners()).toEqual([2, 3]);
});

it('a stop on one node is made up for, and a stop on all is not', () => {
  const nodes = new Nodes(configOf([1, 2, 3]));
  const stop = {verb: 'freeze-stop', service: web, freeze} as const;
  expect([nodes.order([1], stop), nodes.runners()]).toEqual([[0], [2, 3]]);
  expect([nodes.order([1], {...stop, on: '*'}), nodes.runners()]).toEqual([[0], []]);
});

it('a child lets each instance stop but the last', () => {
  const child = {...vip, placement: {...plainPlacement, parents: [web]}};
  const nodes = new Nodes(configOf([1, 3, 3], {}, [child]));
  const stop = {verb: 'freeze-stop', service: web, freeze} as const;
  expect(nodes.order([1], {...stop, on: '*'})).toEqual([exitCodes.unsafe]);
  expect([1, 2, 3].flatMap((at) => nodes.order([at], stop))).toEqual([0, 0, exitCodes.unsafe]);
  expect(nodes.actions).toEqual(['stop web 1', 'stop web 2']);
});
