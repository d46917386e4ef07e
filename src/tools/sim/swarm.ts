/**
 * Generates random runs. The seed selects a cluster layout, a few types of faults, and a few points
 * in time. Faults are injected in bursts at these times, so that they overlap. Each run uses only a
 * few fault types ("swarm testing"), because many such runs find more defects than one run that
 * mixes all types.
 */

import {serviceClasses} from '../../config/types.ts';
import {Chance} from '../../base/common/chance.ts';
import {drawClientFaults, withClientNetworks} from './faults-clients.ts';
import {withGuardTroubles} from './faults-guard.ts';
import {drawRare} from './faults-rare.ts';
import {drawRollbacks, drawStartFaults, withShortPauses} from './faults-starts.ts';
import {etcdFaultKinds, faultKinds, fenceFaultKinds, type Draw, type FaultKind} from './faults.ts';
import {withRelatives} from './relatives.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {withFailback} from './shape-failback.ts';
import {drawResources} from './shape-resources.ts';
import {defaultService, defaultShape, type ClusterShape, type ServiceShape} from './shape.ts';

/** Ten simulated minutes: eight with faults, and two without. */
const quietFromMs = 480_000;
export const quietMs = 120_000;
/** The time between the two repairs at the end of a run, ms. */
const againMs = 30_000;
const momentsMax = 6;
const faultsMax = 24;
/** Faults are injected in bursts. All faults of one burst begin within this many ms. */
const momentMs = 20_000;

export interface SwarmOptions {
  /** The number of nodes. Null for a random number from two to five. */
  readonly nodes: number | null;
  /** How many independent sets of faults are combined in one run. Default: 1. */
  readonly density?: number;
  /** True to give every cluster a witness. By default, 20% of the clusters have one. */
  readonly etcd?: boolean;
  /** True to configure fencing in every cluster. By default, 25% of the clusters have fencing. */
  readonly fence?: boolean;
}

/** How many sets of faults `--dense` combines. */
export const denseDensity = 3;

export function drawSchedule(seed: number, options: SwarmOptions): Schedule {
  const chance = new Chance(seed);
  const drawn = drawShape(chance.fork(), options);
  const {more, ...extras} = drawExtras(seed, options);
  const nodes = options.nodes ?? (drawn.nodes > 2 ? drawn.nodes + more : drawn.nodes);
  const disks = drawDisks(seed, drawn.disks);
  const rough = new Chance(seed ^ 0xb099).percent(20) ? {rough: true as const} : {};
  const services = drawResources(seed, drawn.services);
  const whole = {
    ...drawn,
    ...extras,
    services,
    nodes,
    disks,
    ...drawWatchdog(seed, drawn),
    ...rough,
  };
  const sited = withDisasterSites(seed, withShortPauses(seed, withClientNetworks(seed, whole)));
  const shape = withRelatives(seed, withFailback(seed, sited));
  const actions = drawBoot(chance.fork(), shape);
  for (let layer = 0; layer < (options.density ?? 1); layer += 1) {
    actions.push(...drawFaults(chance.fork(), shape));
  }
  actions.push(...drawRareFaults(seed, shape));
  actions.push(...drawRollbacks(seed, shape, quietFromMs - momentMs));
  actions.push(...drawClientFaults(seed, shape, quietFromMs - momentMs));
  actions.push(...drawStartFaults(seed, shape, quietFromMs - momentMs));
  const lifted = chance.percent(60) ? shape.services.map(({name}) => name) : null;
  const calm = calmOf(quietFromMs, nodesOf(shape), lifted);
  const early = actions.filter(({atMs}) => atMs < quietFromMs);
  early.sort((left, right) => left.atMs - right.atMs);
  const endMs = quietFromMs + quietMs;
  return withGuardTroubles({seed, shape, actions: [...early, ...calm], quietFromMs, endMs});
}

/**
 * Picks further random properties of the cluster, such as up to two extra nodes. They come from a
 * separate random generator, so that adding a property does not change the faults of existing
 * seeds.
 */
function drawExtras(
  seed: number,
  options: SwarmOptions,
): Pick<ClusterShape, 'plans' | 'fence' | 'ping' | 'stopFailed'> & {readonly more: number} {
  const chance = new Chance(seed ^ 0x5eed);
  const more = chance.pick([0, 0, 1, 2]);
  const plans = chance.percent(20) ? {plans: chance.pick([1, 2])} : {};
  const isFenced = chance.percent(25) || options.fence === true;
  if (!isFenced) return {more, ...plans};
  return {
    more,
    ...plans,
    fence: chance.pick(['off', 'reboot']),
    ...(chance.percent(25) ? {ping: true} : {}),
    ...(chance.percent(20) ? {stopFailed: 'latch'} : {}),
  };
}

/** In 25% of the clusters, makes the last node the disaster site of some services. */
function withDisasterSites(seed: number, shape: ClusterShape): ClusterShape {
  const chance = new Chance(seed ^ 0xd15a);
  if (!chance.percent(25)) return shape;
  const services = shape.services.map((service) =>
    chance.percent(60) ? {...service, drp: [shape.nodes]} : service,
  );
  return {...shape, services};
}

/**
 * Picks a random number of shared disks, from one to three. `disks` only says whether the cluster
 * has shared disks at all: if it is 0, so is the result.
 */
function drawDisks(seed: number, disks: number): number {
  return disks === 0 ? 0 : new Chance(seed ^ 0xd15c).pick([1, 1, 2, 3]);
}

/** Selects the type of the watchdogs, if there are any. */
function drawWatchdog(
  seed: number,
  {watchdogMs = 0}: ClusterShape,
): Pick<ClusterShape, 'virtual' | 'watchdogKind'> {
  if (watchdogMs === 0) return {};
  const chance = new Chance(seed ^ 0xd06);
  return {
    ...(new Chance(seed ^ 0x7ac).percent(30) ? {virtual: true} : {}),
    ...(chance.percent(30) ? {watchdogKind: chance.pick(['any-close', 'alarm'] as const)} : {}),
  };
}

/** One run in three has rare faults. */
function drawRareFaults(seed: number, shape: ClusterShape): readonly TimedAction[] {
  const chance = new Chance(seed ^ 0xfa17);
  if (!chance.percent(35)) return [];
  return drawRare(chance, shape, (own) => ({
    chance: own,
    shape,
    nodes: nodesOf(shape),
    atMs: own.between(5_000, quietFromMs - momentMs),
    deadMs: shape.profile === 'fast' ? 1_000 : 5_000,
  }));
}

function drawShape(chance: Chance, options: SwarmOptions): ClusterShape {
  const services = Array.from({length: chance.between(1, 4)}, (_, index) =>
    drawService(chance, index),
  );
  const shape = {
    ...defaultShape,
    nodes: options.nodes ?? (chance.percent(25) ? 3 : 2),
    links: chance.between(1, 3),
    disks: chance.percent(65) ? 1 : 0,
    profile: chance.percent(10) ? 'fast' : 'default',
    takeover: chance.percent(5) ? 'manual' : 'proven',
    dampingMs: chance.pick([0, 30_000, 300_000]),
    services,
  } as const;
  // Each `chance` call below runs only if its condition requires it. Keep it that way: an extra
  // call would shift all later random numbers, and existing seeds would give different runs.
  const withEtcd =
    options.etcd === true || chance.percent(20)
      ? {...shape, etcd: true as const, disks: chance.percent(75) ? 0 : shape.disks}
      : shape;
  const isLeased = shape.disks > 0 || 'etcd' in withEtcd;
  const guarded = isLeased && services.some((one) => one.serviceClass === 'data');
  return guarded ? {...withEtcd, watchdogMs: chance.pick([0, 3_000, 5_000])} : withEtcd;
}

function drawService(chance: Chance, index: number): ServiceShape {
  return {
    ...defaultService,
    name: `s${index + 1}`,
    serviceClass: chance.pick(serviceClasses),
    orchestrate: chance.percent(90) ? 'ha' : chance.pick(['start', 'no']),
    origin: chance.percent(15) ? 'openha' : 'service',
    nodes: chance.percent(30) ? [2, 1] : [],
    resources: chance.percent(75) ? 1 : chance.between(2, 3),
    probe: chance.percent(75),
    startMs: chance.pick([20, 300, 1_000, 4_000]),
    stopMs: chance.pick([20, 300, 1_000, 2_500]),
    startLimitMs: 10_000,
    stopLimitMs: chance.pick([1_500, 3_000, 6_000]),
    monitorMs: chance.pick([0, 2_000, 10_000]),
    restarts: chance.pick([0, 0, 1, 2]),
    failureMemoryMs: chance.pick([null, null, null, 0, 30_000]),
  };
}

/** The nodes boot together, or one after the other, or one of them much later. */
function drawBoot(chance: Chance, shape: ClusterShape): TimedAction[] {
  const spreadMs = chance.pick([0, 50, 1_000, 10_000, 60_000]);
  return nodesOf(shape).map((node) => ({
    atMs: chance.between(0, spreadMs),
    action: {verb: 'boot', node},
  }));
}

function drawFaults(chance: Chance, shape: ClusterShape): TimedAction[] {
  const all = [
    ...faultKinds,
    ...(shape.etcd === true ? etcdFaultKinds : []),
    ...(shape.fence === undefined ? [] : fenceFaultKinds),
  ];
  const kinds = all.filter(() => chance.percent(30));
  const subset: readonly FaultKind[] = kinds.length === 0 ? [chance.pick(all)] : kinds;
  const moments = Array.from({length: chance.between(1, momentsMax)}, () =>
    chance.between(5_000, quietFromMs - momentMs),
  );
  const actions: TimedAction[] = [];
  const count = chance.between(1, faultsMax);
  for (let index = 0; index < count; index += 1) {
    const kind = chance.pick(subset);
    const draw: Draw = {
      chance: chance.fork(),
      shape,
      nodes: nodesOf(shape),
      atMs: chance.pick(moments) + chance.between(0, momentMs),
      deadMs: shape.profile === 'fast' ? 1_000 : 5_000,
    };
    actions.push(...kind(draw));
  }
  return actions;
}

/**
 * The end of a run: everything is repaired at `fromMs`. Unless `services` is null, the operator
 * then lifts all freezes and drains. Nobody clears a failure: it must end by itself (L1).
 */
export function calmOf(
  fromMs: number,
  nodes: readonly string[],
  services: readonly string[] | null,
): TimedAction[] {
  const repairs: TimedAction[] = [
    {atMs: fromMs, action: {verb: 'repair-all'}},
    // A fencing or a shutdown that was under way may switch a node off after the first repair.
    {atMs: fromMs + againMs, action: {verb: 'repair-all'}},
  ];
  if (services === null) return repairs;
  const ha = (node: string, command: string): TimedAction => ({
    atMs: fromMs + againMs + 10_000,
    action: {verb: 'ha', node, command},
  });
  const lifts = nodes.flatMap((node) => [
    ha(node, 'unfreeze --all'),
    ha(node, 'unfreeze --node'),
    ha(node, 'undrain'),
    ...services.map((name) => ha(node, `unfreeze ${name}`)),
  ]);
  return [...repairs, ...lifts];
}

export function nodesOf(shape: ClusterShape): string[] {
  return Array.from({length: shape.nodes}, (_, index) => `node${index + 1}`);
}
