/**
 * Generates random runs of short faults, one at a time, on a small cluster that is otherwise left
 * alone. Each lasts from half to three times as long as one of the cluster's timers, so that it
 * ends just before or after the nodes react to it. Rule L6 judges what it has cost.
 */

import {leasesOf, stopReserveMs} from '../../config/times/inequalities.ts';
import {Chance} from '../../base/common/chance.ts';
import type {Action} from './actions.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {configOf, defaultService, defaultShape} from './shape.ts';
import type {ClusterShape, ServiceShape} from './shape.ts';
import {calmOf, nodesOf, quietMs} from './swarm.ts';

/** These runs have seeds of their own: the first of them, and the first one after them. */
const [firstSeed, endSeed] = [3_000_000, 4_000_000];

export const isHiccupSeed = (seed: number): boolean => seed >= firstSeed && seed < endSeed;

/** By this time the cluster has settled, after its boot or after a node has gone. */
const settledMs = 30_000;
/** Longer than rule L6 waits for its last verdict on a service with two resources. */
const restMs = 90_000;
/** A shutdown without services has ended after this time. */
const leaveMs = 3_000;

/** The actions that begin a fault on a node, and those that end it. */
type Fault = (node: string, chance: Chance) => readonly [readonly Action[], readonly Action[]];

const machine: Fault = (node) => [[{verb: 'suspend', node}], [{verb: 'wake', node}]];
const daemon: Fault = (node) => [[{verb: 'pause', node}], [{verb: 'resume', node}]];
const death: Fault = (node) => [[{verb: 'kill-daemon', node}], [{verb: 'start-daemon', node}]];

const links: Fault = (node, chance) => {
  const link = '*';
  if (chance.percent(30)) return [[{verb: 'unplug', node, link}], [{verb: 'plug', node, link}]];
  const both = (verb: 'cut' | 'heal'): Action[] => [
    {verb, link, from: node, to: '*'},
    {verb, link, from: '*', to: node},
  ];
  return [both('cut'), both('heal')];
};

/** The disk and etcd, as far as the cluster has them. */
const leases: Fault = (node, chance) => {
  const set = (mode: 'ok' | 'hang' | 'eio'): Action[] => [
    {verb: 'disk', node, disk: '*', mode},
    {verb: 'etcd', node, mode: mode === 'ok' ? 'ok' : 'hang'},
  ];
  return [set(chance.pick(['hang', 'hang', 'eio'])), set('ok')];
};

const blocked: Fault = (node) => [
  [{verb: 'io', node, service: defaultService.name, mode: 'hang'}],
  [{verb: 'io', node, service: defaultService.name, mode: 'ok'}],
];

const kinds: readonly (readonly Fault[])[] = [
  [machine],
  [machine],
  [daemon],
  [death],
  [links],
  [leases],
  [links, leases],
  [links, leases],
  [leases, blocked],
  [links, leases, blocked],
];

export function drawHiccups(seed: number, options: {readonly nodes: number | null}): Schedule {
  const chance = new Chance(seed ^ 0x41cc_0000);
  const shape = drawShape(chance.fork(), options.nodes);
  const nodes = nodesOf(shape);
  const actions: TimedAction[] = nodes.map((node) => ({atMs: 0, action: {verb: 'boot', node}}));
  const add = (atMs: number, list: readonly Action[]): unknown =>
    actions.push(...list.map((action) => ({atMs, action})));
  let atMs = settledMs;
  const away = chance.percent(40) ? nodes.at(-1)! : null;
  if (away !== null) {
    if (chance.percent(70)) add(atMs, [{verb: 'ha', node: away, command: 'shutdown'}]);
    add(atMs + leaveMs, [{verb: 'crash', node: away}]);
    atMs += settledMs;
  }
  const present = nodes.filter((node) => node !== away);
  const timersMs = timersOf(shape);
  for (let left = chance.between(2, 4); left > 0; left -= 1) {
    atMs += chance.between(0, 3_000);
    const hit = chance.pick([present, present, ['node1'], ['node1'], [chance.pick(present)]]);
    const endMs = atMs + Math.round((chance.pick(timersMs) * chance.between(50, 300)) / 100);
    for (const [begin, end] of chance
      .pick(kinds)
      .flatMap((one) => hit.map((n) => one(n, chance)))) {
      add(atMs, begin);
      add(endMs, end);
    }
    atMs = endMs + (left > 1 && chance.percent(25) ? chance.between(500, 10_000) : restMs);
  }
  actions.sort((one, two) => one.atMs - two.atMs);
  const calm = calmOf(atMs, nodes, null);
  // Only a virtual machine can be paused together with its watchdog.
  const isPaused = actions.some(({action}) => action.verb === 'suspend');
  const kind = isPaused && shape.watchdogMs !== undefined && {virtual: true as const};
  return {
    seed,
    shape: {...shape, ...kind},
    actions: [...actions, ...calm],
    quietFromMs: atMs,
    endMs: atMs + quietMs,
  };
}

function timersOf(shape: ClusterShape): readonly number[] {
  const config = configOf(shape);
  const {timing, disks, services} = config;
  const leasesMs = leasesOf(config).map(({leaseMs}) => leaseMs);
  const reserveMs = stopReserveMs(services[0]!, leasesOf(config));
  return [
    timing.stallMs,
    timing.deadMs,
    ...leasesMs.flatMap((leaseMs) => [leaseMs - reserveMs, leaseMs]),
    ...disks.map(({waitMs}) => waitMs),
    ...(shape.watchdogMs === undefined ? [] : [shape.watchdogMs]),
  ];
}

function drawShape(chance: Chance, count: number | null): ClusterShape {
  const nodes = count ?? (chance.percent(20) ? 3 : 2);
  const proof = chance.pick<Partial<ClusterShape>>([
    {disks: 1},
    {disks: 1},
    {disks: 1},
    {etcd: true},
    {etcd: true},
    {disks: 1, etcd: true},
    {disks: 1, watchdogMs: 5_000},
    {disks: 1, fence: 'reboot'},
    nodes > 2 ? {quorum: 'stop'} : {fence: 'reboot'},
  ]);
  const services = [drawService(chance)];
  return {...defaultShape, nodes, links: chance.between(1, 2), disks: 0, ...proof, services};
}

function drawService(chance: Chance): ServiceShape {
  return {
    ...defaultService,
    serviceClass: chance.pick(['exclusive', 'exclusive', 'exclusive', 'data', 'address']),
    orchestrate: chance.pick(['ha', 'ha', 'ha', 'start']),
    stopMs: chance.pick([300, 300, 1_200]),
    monitorMs: chance.pick([2_000, 10_000]),
    resources: 2,
    ...chance.pick([{}, {addresses: [1]}, {addresses: [1]}, {addresses: [1], loose: [2]}]),
  };
}
