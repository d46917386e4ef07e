/**
 * All cases in which a hiccup may cost more than its own length, although no other node has started
 * the service. docs/reference/rules.md prints these tables.
 */

import {suspendMsDefault} from '../../../config/declare/deadlines.ts';
import {isLeasedByMajority, leasesOf, stopReserveMs} from '../../../config/times/inequalities.ts';
import {hasShortLease} from '../../../config/times/short-lease.ts';
import {isPlain, parentOf} from '../../../config/options/placement.ts';
import type {ClusterConfig, ServiceConfig} from '../../../config/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Action} from '../actions.ts';
import type {World} from '../world.ts';
import {isExcused, type Excuse} from './rule.ts';
import {extraLeaseMs} from '../../../lease/margins.ts';

/** From the least to the worst. What excuses one also excuses those before it. */
export const harms = ['delay', 'restart', 'reset'] as const;
export type Harm = (typeof harms)[number];

export interface Hiccup {
  readonly world: World;
  readonly service: ServiceConfig;
  /** The node that ran the service when the fault began. */
  readonly owner: NodeName;
  /** True if all other nodes of the service had shut down cleanly. */
  readonly isAlone: boolean;
  /** The nodes that had shut down cleanly. */
  readonly left: ReadonlySet<NodeName>;
  /** The nodes on which a daemon has started since the fault began. */
  readonly restarted: ReadonlySet<NodeName>;
  readonly faultMs: number;
  /** The actions of which the fault consisted. */
  readonly verbs: ReadonlySet<Action['verb']>;
  /** True if a peer has begun to fence the owner. */
  readonly isFenced: boolean;
  readonly suffered: ReadonlySet<Harm>;
  /** The services for which its guard or its daemon has reset the owner. */
  readonly resetFor: ReadonlySet<ServiceName>;
  /** The services that were stopped on a node, or started on another one, since the fault began. */
  readonly moved: ReadonlySet<ServiceName>;
  /** The services that the owner was about to take over. */
  readonly awaited: ReadonlySet<ServiceName>;
  /** The nodes on which each service ran when the fault began. */
  readonly homes: ReadonlyMap<ServiceName, readonly NodeName[]>;
}

function hasWatchdog({world, owner, service}: Hiccup): boolean {
  return service.serviceClass === 'data' && world.config.watchdogs.has(owner);
}

function natures({world, owner, service}: Hiccup): readonly string[] {
  return world
    .machine(owner)
    .resourcesOf(service.name)
    .map(({behaviour}) => behaviour.nature);
}

function renewalMs({disks, witness, timing}: ClusterConfig): number {
  return Math.max(timing.beatMs, witness?.renewMs ?? 0, ...disks.map((one) => one.renewMs));
}

/** True if the fault may have left no more of the lease than the reserve for the stop. */
function reachesReserve({world: {config}, service, faultMs, isAlone}: Hiccup): boolean {
  const leases = leasesOf(config);
  if (leases.length === 0) return false;
  const leaseMs = Math.min(...leases.map((one) => one.leaseMs));
  const extraMs = isAlone && !isLeasedByMajority(config) ? extraLeaseMs(leaseMs) : 0;
  // The last renewal before the fault, and the first one after it, may each be an interval away.
  return faultMs + 2 * renewalMs(config) >= leaseMs + extraMs - stopReserveMs(service, leases);
}

function isSuspendable(hiccup: Hiccup): boolean {
  const isLoose = natures(hiccup).some((one) => one === 'loose' || one === 'unkillable');
  return !isLoose && !hasWatchdog(hiccup) && hiccup.service.suspendMs !== 0;
}

function mustStop(hiccup: Hiccup): boolean {
  return !isSuspendable(hiccup) && reachesReserve(hiccup);
}

/** True if the service depends on a lease, and the fault may have made the guard suspend it. */
function mayBeSuspended(hiccup: Hiccup): boolean {
  const {serviceClass} = hiccup.service;
  const isLeased = serviceClass === 'exclusive' || serviceClass === 'data';
  return isLeased && isSuspendable(hiccup) && reachesReserve(hiccup);
}

function isStopLate(hiccup: Hiccup): boolean {
  const {world, owner, service, verbs} = hiccup;
  const resources = world.machine(owner).resourcesOf(service.name);
  const takesMs = resources.reduce((sum, {behaviour}) => sum + behaviour.stopMs, 0);
  const isSlow = takesMs > stopReserveMs(service, leasesOf(world.config)) / 2;
  return isSlow || verbs.has('suspend');
}

function isDaemonAway({verbs}: Hiccup): boolean {
  return verbs.has('pause') || verbs.has('suspend') || verbs.has('kill-daemon');
}

/**
 * True if a node is off, and a daemon that knew since when has ended. Neither the saved state nor a
 * heartbeat has that time, so the new daemon sees the same as after a takeover by that node.
 */
function isAbsenceForgotten({world, service, owner, left, restarted}: Hiccup): boolean {
  const off = service.nodes.filter((node) => !world.machine(node).powered);
  const hasCrashed = off.some((node) => !left.has(node));
  if (off.length === 0 || !isLeasedByMajority(world.config)) return false;
  return restarted.has(owner) || (hasCrashed && restarted.size > 0);
}

/** The suspension can not be resumed. It is given up once the silent node is proven out. */
const isInDoubt = (hiccup: Hiccup): boolean => isAbsenceForgotten(hiccup) && reachesReserve(hiccup);

function isPeerUnvouched({owner, restarted}: Hiccup): boolean {
  return [...restarted].some((node) => node !== owner);
}

type OutageExcuse = Excuse<Hiccup> & {readonly costs: Harm};

/** Returns those of the exceptions that permit this harm or a worse one. */
export function permitting(harm: Harm, excuses: readonly OutageExcuse[]): readonly OutageExcuse[] {
  return excuses.filter(({costs}) => harms.indexOf(costs) >= harms.indexOf(harm));
}

const ownExcuses: readonly OutageExcuse[] = [
  {
    when:
      'The service cannot be suspended, and the fault lasts until only the time reserved for ' +
      'its stop is left of the lease.',
    costs: 'restart',
    covers: mustStop,
  },
  {
    when:
      'The service must be stopped for that reason, and the stop does not finish in time, ' +
      'because it is slow or the machine was paused.',
    costs: 'reset',
    covers: (hiccup) => mustStop(hiccup) && isStopLate(hiccup),
  },
  {
    when: 'The service stays suspended for longer than `suspend_timeout`.',
    costs: 'restart',
    covers: (hiccup) =>
      mayBeSuspended(hiccup) && hiccup.faultMs > (hiccup.service.suspendMs ?? suspendMsDefault),
  },
  {
    when:
      'The lease is based on quorum, a node is down, and a daemon restarts, so that the cluster ' +
      '[no longer knows](#the-end-of-a-suspension) how long that node has been down.',
    costs: 'restart',
    covers: isInDoubt,
  },
  {
    when:
      "A peer's daemon restarts while the service is suspended, so that [its " +
      'report](#the-end-of-a-suspension) might come from a restored state directory.',
    costs: 'restart',
    covers: (hiccup) => mayBeSuspended(hiccup) && isPeerUnvouched(hiccup),
  },
  {
    when:
      'When the lease expires, a process is blocked in I/O and can be neither suspended nor ' +
      'killed.',
    costs: 'reset',
    covers: (hiccup) =>
      (hiccup.verbs.has('io') || natures(hiccup).includes('unkillable')) && reachesReserve(hiccup),
  },
  {
    when: 'The daemon is stalled or dead while a watchdog is armed for a service of class `data`.',
    costs: 'reset',
    covers: (hiccup) =>
      isDaemonAway(hiccup) &&
      hiccup.world.config.services.some((service) => hasWatchdog({...hiccup, service})),
  },
  {
    when: 'The node loses quorum, and `no_quorum = self-fence` is set.',
    costs: 'reset',
    covers: (hiccup) =>
      hiccup.world.config.quorum?.policy === 'self-fence' && reachesReserve(hiccup),
  },
  {
    when: 'A node was unreachable for so long that a peer has begun to fence it.',
    costs: 'reset',
    covers: ({isFenced}) => isFenced,
  },
  {
    when:
      'The service has class `address`, and the daemon is stalled or dead for so long that the ' +
      'guard removes its addresses.',
    costs: 'restart',
    covers: (hiccup) => hiccup.service.serviceClass === 'address' && isDaemonAway(hiccup),
  },
];

function isResetForOther(hiccup: Hiccup): boolean {
  const others = hiccup.world.config.services.filter(({name}) => hiccup.resetFor.has(name));
  return others.some((service) => isExcused(permitting('reset', ownExcuses), {...hiccup, service}));
}

function hasRelativeMoved({service: {placement}, moved, awaited}: Hiccup): boolean {
  const {parents, hardAffinity, hardAntiAffinity} = placement;
  if (hardAntiAffinity.some((name) => awaited.has(name))) return true;
  const needed = parents.map((one) => parentOf(one).service);
  return [...needed, ...hardAffinity, ...hardAntiAffinity].some((name) => moved.has(name));
}

/** No node may be left to start the parent, so this need not show as a move. */
function isParentProvedOut({world: {config}, owner, service, homes, faultMs}: Hiccup): boolean {
  const {beatMs, deadMs} = config.timing;
  if (faultMs + 2 * beatMs < deadMs) return false;
  const leaseMs = Math.min(...leasesOf(config).map((one) => one.leaseMs));
  const isLeaseOver = hasShortLease(config) || faultMs + 2 * renewalMs(config) >= leaseMs;
  return service.placement.parents.map(parentOf).some(({service: name, node}) => {
    const kind = config.services.find((one) => one.name === name)?.serviceClass;
    const isElsewhere = (node === null ? homes.get(name) : [node])?.includes(owner) === false;
    return isElsewhere && (kind === 'none' || kind === 'address' || isLeaseOver);
  });
}

export const outageExcuses: readonly OutageExcuse[] = [
  ...ownExcuses,
  {
    when: 'The node is reset because one of the cases above applies to another of its services.',
    costs: 'reset',
    covers: isResetForOther,
  },
  {
    when:
      'A service that this one is tied to by `parents` or a hard affinity rule is stopped, or ' +
      'is about to be taken over.',
    costs: 'restart',
    covers: hasRelativeMoved,
  },
  {
    when:
      'A parent service runs on another node, and that node is unreachable for long enough that ' +
      'the parent counts as stopped.',
    costs: 'restart',
    covers: isParentProvedOut,
  },
];

function isNodeOff({world, service}: Hiccup): boolean {
  return service.nodes.some((node) => !world.machine(node).powered);
}

/** True if the node has power, and the parents and hard affinities allow the service on it. */
function fits({world, service: {placement}}: Hiccup, node: NodeName): boolean {
  const runs = (name: ServiceName, on: NodeName | null): boolean =>
    (on === null ? world.nodes : [on]).some((one) => world.machine(one).isActive(name));
  return (
    world.machine(node).powered &&
    placement.parents.map(parentOf).every((parent) => runs(parent.service, parent.node)) &&
    placement.hardAffinity.every((friend) => runs(friend, node)) &&
    !placement.hardAntiAffinity.some((foe) => runs(foe, node))
  );
}

/** After an excused restart or reset the service comes back by itself, except in these cases. */
export const staysDown: readonly Excuse<Hiccup>[] = [
  {
    when:
      'Its node was reset, and automatic takeover is turned off, because `orchestrate` is not ' +
      '`ha` or `takeover` is `manual`.',
    covers: ({world, service, suffered}) =>
      suffered.has('reset') && (service.orchestrate !== 'ha' || world.config.takeover === 'manual'),
  },
  {
    when:
      'The service has class `data`, and one of its nodes is down. The start then requires a ' +
      'fence device that reports that node as off, or `ha confirm-dead`.',
    covers: (hiccup) =>
      hiccup.service.serviceClass === 'data' &&
      isNodeOff(hiccup) &&
      (hiccup.suffered.has('restart') || hiccup.suffered.has('reset') || isInDoubt(hiccup)),
  },
  {
    when:
      'Its stop always takes longer than `stop_timeout`, so no attempt can confirm that it has ' +
      'stopped.',
    covers: ({world, owner, service: {name, resources}, suffered}) =>
      suffered.has('restart') &&
      resources.some(
        ({rid, stopMs}) => world.machine(owner).resource(name, rid).behaviour.stopMs >= stopMs,
      ),
  },
  {
    when:
      "A node stays down, and the service's `parents` or hard affinity rules permit none of the " +
      'other nodes.',
    covers: (hiccup) =>
      isNodeOff(hiccup) &&
      !isPlain(hiccup.service.placement) &&
      !hiccup.service.nodes.some((node) => fits(hiccup, node)),
  },
];
