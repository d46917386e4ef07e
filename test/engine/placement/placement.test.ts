/** Where a service starts: the pure order, and that nodes which see it in two ways do no harm. */

import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import {placementPolicies, plainPlacement} from '../../../src/config/options/placement.ts';
import type {PlacementPolicy} from '../../../src/config/options/placement.ts';
import {step as engineStep} from '../../../src/engine/index.ts';
import {placementOrder} from '../../../src/engine/placement/placement.ts';
import {mix32} from '../../../src/base/common/hash.ts';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import type {NodeName} from '../../../src/base/common/ids.ts';
import type {StepFunction} from '../../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../../src/tools/sim/explore.ts';
import {drawSchedule} from '../../../src/tools/sim/swarm.ts';
import type {Schedule, TimedAction} from '../../../src/tools/sim/schedule.ts';

const all = ['a', 'b', 'c', 'd'].map(nodeName);
const ask = (
  policy: PlacementPolicy,
  extra: {
    readonly service?: string;
    readonly lastOwner?: NodeName;
    readonly able?: Readonly<Record<string, number>>;
    /** Load averages and scores, in the order of the nodes. */
    readonly loads?: readonly (readonly [number, number])[];
  } = {},
): string => {
  const {service = 'web', lastOwner = null, able = {a: 0, b: 0, c: 0, d: 0}, loads = []} = extra;
  const known = new Map(Object.entries(able).map(([node, count]) => [nodeName(node), count]));
  const told = new Map(loads.map(([steps, score], at) => [all[at]!, {steps, score}]));
  const of = {policy, service: serviceName(service), nodes: all, lastOwner};
  return placementOrder({...of, able: known, loads: told}).join('');
};

describe('the order of the nodes', () => {
  it.each([
    ['nodes order', {}, 'abcd'],
    ['nodes order', {lastOwner: nodeName('c')}, 'abcd'],
    ['last start', {lastOwner: nodeName('c')}, 'cabd'],
    ['last start', {lastOwner: nodeName('x')}, 'abcd'],
    ['last start', {lastOwner: nodeName('c'), able: {a: 0, b: 0}}, 'ab'],
    ['shift', {}, 'abcd'],
    ['shift', {service: '1.web'}, 'bcda'],
    ['shift', {service: '6.web'}, 'cdab'],
    ['nodes order', {able: {a: 2, b: 1, c: 1}}, 'bca'],
    ['last start', {lastOwner: nodeName('a'), able: {a: 1, b: 0}}, 'ba'],
    [
      'load avg',
      {
        loads: [
          [4, 99],
          [1, 50],
          [4, 60],
          [0, 70],
        ],
      },
      'dbac',
    ],
    [
      'score',
      {
        loads: [
          [4, 60],
          [1, 50],
          [4, 99],
          [0, 60],
        ],
      },
      'cadb',
    ],
    // Who did not say comes last, and where nobody did the order of nodes decides.
    [
      'load avg',
      {
        loads: [
          [9, 42],
          [8, 42],
        ],
      },
      'bacd',
    ],
    [
      'score',
      {
        loads: [
          [9, 0],
          [8, 42],
        ],
      },
      'bacd',
    ],
    ['load avg', {}, 'abcd'],
    ['score', {}, 'abcd'],
    [
      'load avg',
      {
        loads: [
          [0, 99],
          [2, 99],
        ],
        able: {a: 1, b: 0},
      },
      'ba',
    ],
  ] as const)('%s with %j is %s', (policy, extra, order) => {
    expect(ask(policy, extra)).toBe(order);
  });

  it('spreads many services over all nodes, each always in the same way', () => {
    const firsts = Array.from({length: 400}, (_, at) => ask('spread', {service: `s${at}`})[0]!);
    for (const node of all) {
      expect(firsts.filter((first) => first === node).length).toBeGreaterThan(60);
    }
    expect(ask('spread', {service: 's7'})).toBe(ask('spread', {service: 's7'}));
    // Whoever is gone changes nothing among the others.
    const whole = ask('spread', {service: 's7'});
    const rest = ask('spread', {service: 's7', able: {a: 0, c: 0, d: 0}});
    expect(rest).toBe(whole.replace('b', ''));
  });

  it('is the same for the same facts, and names each able node once', () => {
    const arbitrary = fc.record({
      policy: fc.constantFrom(...placementPolicies),
      service: fc.string({minLength: 1}).map(serviceName),
      nodes: fc.uniqueArray(fc.string({minLength: 1}).map(nodeName), {maxLength: 8}),
      owner: fc.nat(9),
      wishes: fc.array(fc.option(fc.nat(3)), {minLength: 8, maxLength: 8}),
      told: fc.array(fc.record({steps: fc.nat(3), score: fc.nat(3)}), {maxLength: 8}),
    });
    fc.assert(
      fc.property(arbitrary, ({policy, service, nodes, owner, wishes, told}) => {
        const entries = nodes.flatMap((node, at): [NodeName, number][] =>
          wishes[at] == null ? [] : [[node, wishes[at]]],
        );
        const lastOwner = nodes[owner] ?? null;
        const loads = new Map(nodes.flatMap((node, at) => (told[at] ? [[node, told[at]]] : [])));
        const base = {policy, service, nodes, lastOwner, loads};
        const order = placementOrder({...base, able: new Map(entries)});
        const again = placementOrder({...base, able: new Map(entries.toReversed())});
        expect(again).toEqual(order);
        expect(order.toSorted()).toEqual(entries.map(([node]) => node).toSorted());
        const [first] = order;
        if (first === undefined) return;
        const able = new Map(entries);
        for (const node of order) expect(able.get(first)!).toBeLessThanOrEqual(able.get(node)!);
      }),
    );
  });
});

/** The four tests take about 20 s of one core. */
const seedsInCi = 4;

/** The clusters of the swarm, with a policy that asks more than the default. */
function withPolicy(seed: number, nodes: number): Schedule {
  const drawn = drawSchedule(seed, {nodes});
  const policies = placementPolicies.slice(1);
  const services = drawn.shape.services.map((service, at) => ({
    ...service,
    placement: policies[(seed + at) % policies.length]!,
  }));
  const actions = [...drawn.actions, ...loadsOver(drawn)].toSorted((a, b) => a.atMs - b.atMs);
  return {...drawn, shape: {...drawn.shape, services}, actions};
}

/** Every node is now busy, now idle, and the others hear of it late. */
function loadsOver({seed, endMs, shape}: Schedule): TimedAction[] {
  const everyMs = 20_000;
  return Array.from({length: Math.floor(endMs / everyMs) * shape.nodes}, (_, at) => {
    const node = `node${1 + (at % shape.nodes)}`;
    const average = mix32(seed, at) % 4;
    return {atMs: Math.floor(at / shape.nodes) * everyMs, action: {verb: 'load', node, average}};
  });
}

/** Each node reads the policy that puts itself first, where there is one: several are the best. */
const divided: StepFunction = (engine, input, nowMs) => {
  for (const service of engine.services) {
    const {nodes, name} = service.config;
    const able = new Map(nodes.map((node) => [node, 0]));
    const puts = (policy: PlacementPolicy): boolean =>
      placementOrder({policy, service: name, nodes, lastOwner: null, able, loads: new Map()})[0] ===
      engine.node;
    const policy = placementPolicies.slice(1).find(puts) ?? 'nodes order';
    if (service.config.placement.policy === policy) continue;
    service.config = {...service.config, placement: {...plainPlacement, policy}};
  }
  return engineStep(engine, input, nowMs);
};

describe('under faults', () => {
  it.each([
    ['three nodes that agree', 3, engineStep],
    ['four nodes that agree', 4, engineStep],
    ['three nodes that do not', 3, divided],
    ['four nodes that do not', 4, divided],
  ] as const)('a service runs once, and runs, on %s', {timeout: 300_000}, (_name, nodes, step) => {
    for (let seed = 1; seed <= seedsInCi; seed += 1) {
      const violation = runSchedule(withPolicy(seed, nodes), {step});
      const text = violation === null ? '' : `seed ${seed}: ${violation.rule} ${violation.text}`;
      expect(text).toBe('');
    }
  });
});
