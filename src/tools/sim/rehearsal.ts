/**
 * Implements `ha simulate` for the user's own configuration. It boots the cluster in memory, waits
 * until all services run, and then injects the faults. The outcome for each service is judged by
 * what really runs, not by what the nodes report. Clocks do not drift, so the same command always
 * gives the same output.
 */

import type {ClusterConfig} from '../../config/types.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import {createChecks, type Violation} from './checks/index.ts';
import {guarded} from './explore.ts';
import {formatAction} from './actions.ts';
import type {TimedAction} from './schedule.ts';
import {defaultService, defaultShape, type ServiceShape} from './shape.ts';
import {Tally, type Tallied} from './tally.ts';
import {Transcript} from './transcript.ts';
import {World} from './world.ts';

export interface ServiceOutcome extends Tallied {
  /**
   * Why the service is down at the end of the simulation. There is one `NODE: REASON` entry per
   * node. Empty if the service runs.
   */
  readonly why: readonly string[];
}

export interface Rehearsal {
  /**
   * The log of events as text. Times count from the end of the start-up phase, when all services
   * run and no fault has happened yet.
   */
  readonly transcript: string;
  readonly services: readonly ServiceOutcome[];
  readonly broken: readonly Violation[];
}

/** A command that an operator has given on a node before the first fault, such as `freeze web`. */
export interface StandingOrder {
  readonly node: NodeName;
  readonly command: string;
}

/** The state of the cluster when the first fault happens. */
export interface Standing {
  /** The node on which each service runs. A service without an entry runs on its preferred node. */
  readonly owners: ReadonlyMap<ServiceName, NodeName>;
  /** The nodes on which each clone runs. */
  readonly instances?: ReadonlyMap<ServiceName, readonly NodeName[]>;
  /** These commands are given once every service is on its node. */
  readonly orders: readonly StandingOrder[];
}

/**
 * The length of the start-up phase, in ms. The faults begin after it. By then, all nodes hear each
 * other, hold their leases, and run their services.
 */
const settleMs = 60_000;
/**
 * The time, in ms, at which services are moved to the nodes in `Standing.owners`. By then, every
 * service runs on its preferred node.
 */
const placeMs = 45_000;
/**
 * The time, in ms, at which the commands in `Standing.orders` are given. By then, the services run
 * on the nodes in `Standing.owners`.
 */
const ordersMs = 52_000;

/**
 * Returns the configuration without tasks and replication resources, because these are not started
 * as part of a service. A service that has no other resources is left unchanged.
 */
function whatRuns(config: ClusterConfig): ClusterConfig {
  const services = config.services.map((service) => {
    const resources = service.resources.filter(({neutral}) => !neutral);
    return resources.length === 0 ? service : {...service, resources};
  });
  return {...config, services};
}

export function rehearse(options: {
  readonly config: ClusterConfig;
  /** The faults to inject. Their times are relative to the end of the start-up phase. */
  readonly faults: readonly TimedAction[];
  readonly runMs: number;
  /** Default: every service runs on its preferred node. */
  readonly standing?: Standing;
}): Rehearsal {
  const {faults, runMs, standing = {owners: new Map(), orders: []}} = options;
  const config = whatRuns(options.config);
  const transcript = new Transcript(settleMs);
  const tally = new Tally();
  const onTruth = (_node: NodeName, service: ServiceName, atMs: number): void => {
    tally.turn(service, activeOn(world, service), atMs);
  };
  let checks: ReturnType<typeof createChecks> | null = null;
  const world: World = new World({
    shape: {...defaultShape, nodes: config.nodes.length, services: looseShapes(config)},
    config,
    seed: 0,
    noise: false,
    observers: (self) => {
      checks = createChecks(self);
      return [...checks.observers, {onTruth}, transcript];
    },
  });
  const thrown = guarded(world, () => {
    bringUp(world, standing);
    transcript.begin();
    for (const {name, flex} of config.services) {
      tally.begin(name, activeOn(world, name), settleMs, flex);
    }
    for (const {atMs, action} of faults.filter((fault) => fault.atMs <= runMs)) {
      world.runUntil(settleMs + atMs);
      transcript.note(`** ${formatAction(action)}`, world.clock.nowMs());
      world.apply(action);
    }
    world.runUntil(settleMs + runMs);
  });
  const {violations} = checks!;
  return {
    transcript: transcript.text(),
    services:
      thrown === null
        ? tally.end(world.clock.nowMs()).map((tallied) => withReasons(world, tallied))
        : [],
    broken: thrown === null ? violations : [...violations, thrown],
  };
}

function looseShapes({services, outliving = []}: ClusterConfig): ServiceShape[] {
  return services
    .filter(({name}) => outliving.some(({service}) => service === name))
    .map(({name, resources}) => ({
      ...defaultService,
      name,
      loose: resources.map((_, at) => at + 1),
    }));
}

function activeOn(world: World, service: ServiceName): readonly NodeName[] {
  return world.nodes.filter((node) => world.machine(node).isActive(service));
}

function bringUp(world: World, {owners, instances, orders}: Standing): void {
  for (const node of world.nodes) world.apply({verb: 'boot', node});
  world.runUntil(settleMs / 2);
  // A new OpenHA service starts out frozen. Unfreeze all services, as an operator would have done
  // on the real cluster.
  for (const node of world.nodes) {
    for (const {name} of world.config.services) {
      world.apply({verb: 'ha', node, command: `unfreeze ${name}`});
    }
  }
  const barred = [...(instances ?? [])].flatMap(([name, nodes]) => placeClone(world, name, nodes));
  world.runUntil(placeMs);
  for (const [service, owner] of owners) {
    const active = activeOn(world, service);
    if (active.includes(owner)) continue;
    // Use `start` if the service is not running anywhere, because `switch` only moves a running
    // one.
    const command = active.length === 0 ? `start ${service}` : `switch ${service} --to ${owner}`;
    world.apply({verb: 'ha', node: owner, command});
  }
  world.runUntil(ordersMs);
  for (const order of [...barred, ...orders]) world.apply({verb: 'ha', ...order});
  world.runUntil(settleMs);
}

/** Keeps the clone off all other nodes. Returns the commands that open these again. */
function placeClone(world: World, name: ServiceName, nodes: readonly NodeName[]): StandingOrder[] {
  const service = world.config.services.find((one) => one.name === name);
  const others = service?.nodes.filter((node) => !nodes.includes(node)) ?? [];
  for (const node of others) world.apply({verb: 'ha', node, command: `freeze-stop ${name}`});
  if (service?.orchestrate !== 'ha') {
    for (const node of nodes) world.apply({verb: 'ha', node, command: `start ${name}`});
  }
  return others.map((node) => ({node, command: `unfreeze ${name}`}));
}

function withReasons(world: World, tallied: Tallied): ServiceOutcome {
  const {nodes} = world.config.services.find(({name}) => name === tallied.service)!;
  const isUp = tallied.after.length > 0;
  return {...tallied, why: isUp ? [] : nodes.map((node) => whyDown(world, node, tallied.service))};
}

function whyDown(world: World, node: NodeName, name: ServiceName): string {
  const daemon = world.daemon(node);
  if (!world.machine(node).powered) return `${node}: the node is powered off`;
  if (daemon === null) return `${node}: no daemon runs`;
  if (daemon.paused) return `${node}: the daemon is paused`;
  const service = daemon.engine.byName.get(name);
  const {waiting, cause, state = 'UNKNOWN'} = service ?? {};
  return `${node}: ${state}, ${(waiting ?? cause)?.detail ?? 'nothing is known'}`;
}
