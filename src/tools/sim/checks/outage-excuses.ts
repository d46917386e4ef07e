/**
 * All cases in which a hiccup may cost more than its own length, although no other node has started
 * the service. docs/reference/rules.md prints these tables.
 */

import {suspendMsDefault} from '../../../config/declare/deadlines.ts';
import {
  extraLeaseMs,
  isLeasedByMajority,
  leasesOf,
  stopReserveMs,
} from '../../../config/times/inequalities.ts';
import {hasShortLease} from '../../../config/times/short-lease.ts';
import {isPlain, parentOf} from '../../../config/options/placement.ts';
import type {ClusterConfig, ServiceConfig} from '../../../config/types.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Action} from '../actions.ts';
import type {World} from '../world.ts';
import type {Excuse} from './rule.ts';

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
  /** True if a node has begun to fence another. */
  readonly isFenced: boolean;
  /** True if etcd had a takeover claim against the owner when its service was stopped. */
  readonly isClaimed: boolean;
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

function renewalMs({disks, arbiter, timing}: ClusterConfig): number {
  return Math.max(timing.beatMs, arbiter?.renewMs ?? 0, ...disks.map((one) => one.renewMs));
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

function mustStop(hiccup: Hiccup): boolean {
  const isLoose = natures(hiccup).some((one) => one === 'loose' || one === 'unkillable');
  const isUnable = isLoose || hasWatchdog(hiccup) || hiccup.service.suspendMs === 0;
  return isUnable && reachesReserve(hiccup);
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

function isPeerUnvouched({world, owner, restarted, verbs}: Hiccup): boolean {
  const hasWitness = world.etcd !== null && !verbs.has('etcd') && !verbs.has('etcd-members');
  return !hasWitness && [...restarted].some((node) => node !== owner);
}

type OutageExcuse = Excuse<Hiccup> & {readonly costs: Harm};

const ownExcuses: readonly OutageExcuse[] = [
  {
    when: 'The service can not be suspended, and only the reserve of its lease is left.',
    costs: 'restart',
    covers: mustStop,
  },
  {
    when: 'That stop is late: it is slow, or its machine was paused.',
    costs: 'reset',
    covers: (hiccup) => mustStop(hiccup) && isStopLate(hiccup),
  },
  {
    when: 'A suspension lasts for longer than `suspend_timeout`.',
    costs: 'restart',
    covers: ({service, faultMs}) => faultMs > (service.suspendMs ?? suspendMsDefault),
  },
  {
    when:
      'A majority is the lease, a node is off, and after the restart of a daemon ' +
      '[nobody knows](#the-end-of-a-suspension) since when.',
    costs: 'restart',
    covers: isInDoubt,
  },
  {
    when:
      'The daemon of another node restarts while the service is suspended, so that ' +
      '[its report](#the-end-of-a-suspension) might come from a restored state directory, and ' +
      'no witness works all along.',
    costs: 'restart',
    covers: (hiccup) => reachesReserve(hiccup) && isPeerUnvouched(hiccup),
  },
  {
    when: 'At the end of the lease a process waits for its storage, and neither freezes nor dies.',
    costs: 'reset',
    covers: (hiccup) =>
      (hiccup.verbs.has('io') || natures(hiccup).includes('unkillable')) && reachesReserve(hiccup),
  },
  {
    when: 'The daemon is away while a watchdog is armed for a service of class `data`.',
    costs: 'reset',
    covers: (hiccup) =>
      isDaemonAway(hiccup) &&
      hiccup.world.config.services.some((service) => hasWatchdog({...hiccup, service})),
  },
  {
    when: 'With `no_quorum = self-fence`, the node loses its majority.',
    costs: 'reset',
    covers: (hiccup) =>
      hiccup.world.config.quorum?.policy === 'self-fence' && reachesReserve(hiccup),
  },
  {
    when: 'A node was silent for so long that another one has begun to fence it.',
    costs: 'reset',
    covers: ({isFenced}) => isFenced,
  },
  {
    when: 'Another node has written a takeover claim into etcd.',
    costs: 'restart',
    covers: ({isClaimed}) => isClaimed,
  },
  {
    when: 'The class is `address`, and the daemon is away until the guard removes the addresses.',
    costs: 'restart',
    covers: (hiccup) => hiccup.service.serviceClass === 'address' && isDaemonAway(hiccup),
  },
];

function isResetForOther(hiccup: Hiccup): boolean {
  const others = hiccup.world.config.services.filter(({name}) => hiccup.resetFor.has(name));
  return others.some((service) =>
    ownExcuses.some(({costs, covers}) => costs === 'reset' && covers({...hiccup, service})),
  );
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
    when: 'In one of these cases the node is reset for another service.',
    costs: 'reset',
    covers: isResetForOther,
  },
  {
    when: 'A service of its `parents` or hard affinities is stopped, or is to be taken over.',
    costs: 'restart',
    covers: hasRelativeMoved,
  },
  {
    when: 'A parent runs on another node, which is silent until it is proved out.',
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
    when: 'Its node was reset, and it lacks `orchestrate = ha` or `takeover = proven`.',
    covers: ({world, service, suffered}) =>
      suffered.has('reset') && (service.orchestrate !== 'ha' || world.config.takeover === 'manual'),
  },
  {
    when:
      'The class is `data`, and a node is off. The start needs a fence device that says so, or ' +
      '`ha confirm-dead`.',
    covers: (hiccup) =>
      hiccup.service.serviceClass === 'data' &&
      isNodeOff(hiccup) &&
      (hiccup.suffered.has('restart') || hiccup.suffered.has('reset') || isInDoubt(hiccup)),
  },
  {
    when: 'Its stop always takes longer than `stop_timeout`, so that none can confirm its end.',
    covers: ({world, owner, service: {name, resources}, suffered}) =>
      suffered.has('restart') &&
      resources.some(
        ({rid, stopMs}) => world.machine(owner).resource(name, rid).behaviour.stopMs >= stopMs,
      ),
  },
  {
    when: 'A node stays off, and the `parents` or hard affinities of the service fit no other one.',
    covers: (hiccup) =>
      isNodeOff(hiccup) &&
      !isPlain(hiccup.service.placement) &&
      !hiccup.service.nodes.some((node) => fits(hiccup, node)),
  },
];
