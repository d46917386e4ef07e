/** Splits of a pair whose fence devices are prompt, slow or broken, with the timeout of IPMI. */

import {expect, test} from 'vitest';
import {Chance} from '../../src/base/common/chance.ts';
import type {NodeName} from '../../src/base/common/ids.ts';
import type {BmcMode} from '../../src/tools/sim/bmc.ts';
import {
  configOf,
  defaultService,
  defaultShape,
  type ClusterShape,
} from '../../src/tools/sim/shape.ts';
import {World} from '../../src/tools/sim/world.ts';

const modes: readonly BmcMode[] = ['ok', 'ok', 'ok', 'slow', 'slow', 'hang', 'refuse'];
const rounds = 200;

interface Round {
  readonly isPlain: boolean;
  readonly active: NodeName;
  readonly switchedOff: readonly NodeName[];
}

/** What happens to the active node about the time of the split. */
type Trouble = 'none' | 'stall' | 'unheard' | 'held up';

function withIpmiTimeout(shape: ClusterShape): ReturnType<typeof configOf> {
  const usual = configOf(shape);
  return {...usual, fences: usual.fences.map((one) => ({...one, timeoutMs: 30_000}))};
}

function split(seed: number, trouble: Trouble): Round {
  const chance = new Chance(seed);
  const service = {...defaultService, serviceClass: 'data', monitorMs: 0} as const;
  const disks = trouble === 'none' ? chance.pick([0, 0, 1]) : 0;
  const shape: ClusterShape = {...defaultShape, disks, fence: 'off', services: [service]};
  const config = withIpmiTimeout(shape);
  const switchedOff: NodeName[] = [];
  const observers = () => [{onSwitchOff: (node: NodeName) => void switchedOff.push(node)}];
  const world = new World({shape, config, seed, noise: true, observers});
  const run = (ms: number): void => world.runUntil(world.clock.nowMs() + ms);
  for (const node of world.nodes) world.apply({verb: 'boot', node});
  run(12_000);
  if (chance.percent(50)) world.apply({verb: 'ha', node: 'node1', command: 'switch web'});
  run(3_000);
  const devices = world.nodes.map(
    (node) => ({verb: 'bmc', node, mode: trouble === 'none' ? chance.pick(modes) : 'ok'}) as const,
  );
  for (const action of devices) world.apply(action);
  run(chance.between(0, 2_000));
  const active = world.nodes.find((node) =>
    world.machine(node).isActive(config.services[0]!.name),
  )!;
  const cutOff = world.nodes.filter(() => disks > 0 && chance.percent(50));
  if (trouble === 'unheard') {
    world.apply({verb: 'cut', link: '*', from: active, to: '*'});
    run(chance.between(0, 6_000));
  }
  world.apply({verb: 'cut', link: '*', from: '*', to: '*'});
  if (trouble === 'stall') {
    run(chance.between(0, 5_500));
    world.apply({verb: 'pause', node: active});
    run(chance.between(500, 4_000));
    world.apply({verb: 'resume', node: active});
  }
  if (trouble === 'held up') {
    // The standby's device is slow for a moment, but long enough for the standby to notice.
    const node = world.nodes.find((one) => one !== active)!;
    run(chance.between(0, 2_000));
    world.apply({verb: 'bmc', node, mode: 'slow'});
    run(chance.between(1_200, 5_000));
    world.apply({verb: 'bmc', node, mode: 'ok'});
  }
  for (const node of cutOff) world.apply({verb: 'disk', node, disk: '*', mode: 'eio'});
  run(60_000);
  const isPlain = devices.every(({mode}) => mode === 'ok') && !cutOff.includes(active);
  return {isPlain, active, switchedOff};
}

test('two nodes never switch each other off, and a split alone spares the active one', () => {
  const played = Array.from({length: rounds}, (_, at) => ({
    seed: at + 1,
    ...split(at + 1, 'none'),
  }));
  expect(played.filter(({switchedOff}) => switchedOff.length > 1)).toEqual([]);
  const plain = played.filter(({isPlain}) => isPlain);
  expect(plain.filter(({switchedOff, active}) => switchedOff.includes(active))).toEqual([]);
  expect(plain.filter(({switchedOff}) => switchedOff.length === 1).length).toBeGreaterThan(10);
}, 120_000);

test.each(['stall', 'unheard', 'held up'] as const)(
  'a split leaves exactly one node, also if the active one is late: %s',
  (trouble) => {
    const played = Array.from({length: 30}, (_, at) => ({seed: at + 1, ...split(at + 1, trouble)}));
    expect(played.filter(({switchedOff}) => switchedOff.length !== 1)).toEqual([]);
  },
  120_000,
);

test.each([1, 2, 3, 4, 5, 6])(
  'after a panic, a device that is slow for one call costs less than its timeout: seed %i',
  (seed) => {
    const service = {...defaultService, serviceClass: 'data', monitorMs: 0} as const;
    const shape: ClusterShape = {...defaultShape, disks: 0, fence: 'off', services: [service]};
    const config = withIpmiTimeout(shape);
    const world = new World({shape, config, seed, noise: true, observers: () => []});
    const run = (ms: number): void => world.runUntil(world.clock.nowMs() + ms);
    for (const node of world.nodes) world.apply({verb: 'boot', node});
    run(6_000);
    world.apply({verb: 'panic', node: 'node1'});
    run(seed * 600);
    world.apply({verb: 'bmc', node: 'node2', mode: 'slow'});
    run(1_000);
    world.apply({verb: 'bmc', node: 'node2', mode: 'ok'});
    const hasTakenOver = () => world.machine(world.nodes[1]!).isActive(config.services[0]!.name);
    expect(hasTakenOver()).toBe(false);
    run(25_000);
    expect(hasTakenOver()).toBe(true);
  },
);
