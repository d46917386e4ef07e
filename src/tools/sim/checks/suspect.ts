/**
 * One of two machines that run the same service, and what the excuses ask about it.
 */

import {resetBarrier} from '../../../config/times/guard.ts';
import {leasesOf} from '../../../config/times/inequalities.ts';
import type {ClusterConfig, ServiceClass, ServiceConfig} from '../../../config/types.ts';
import type {ServiceState} from '../../../base/common/words.ts';
import type {Machine} from '../machine.ts';
import type {ByHand} from './by-hand.ts';
import type {Circumstances, Sight} from './circumstances.ts';
import {cloned} from './duties.ts';
import type {KnownState, Ledger} from './ledger.ts';
import {isExcused, type Excuse} from './rule.ts';

export interface Suspect {
  readonly ledger: Ledger;
  readonly circumstances: Circumstances;
  readonly byHand: ByHand;
  readonly service: ServiceConfig;
  /** The class under which the later of the two copies was started. */
  readonly serviceClass: ServiceClass;
  readonly machine: Machine;
  /** The other machine that runs the service. */
  readonly rival: Machine;
  /** How the rival saw this machine when it started the service. Null if no daemon started it. */
  readonly sight: Sight | null;
  /** How this machine saw the rival when it started the service. */
  readonly ownSight: Sight | null;
  /** Since when both run the service, and the present time. */
  readonly sinceMs: number;
  readonly nowMs: number;
}

/**
 * True if the rival took the service over because the lease of this node had ended. Once both run
 * it, either of them may be the one that fails to give way.
 */
export function isOutleased({sight, ownSight, sinceMs, nowMs}: Suspect): boolean {
  return sight?.proof === 'P2' || (nowMs > sinceMs && ownSight?.proof === 'P2');
}

/** The service's state on this node, under one of its names, if it is one of `states`. */
export function stateAmong(
  {ledger, machine, service}: Suspect,
  states: readonly ServiceState[],
): KnownState | undefined {
  return ledger.world
    .namesOf(service.name)
    .map((name) => ledger.state(machine.node, name))
    .find((known) => known !== undefined && states.includes(known.state));
}

/** Since when the node stops the service, or undoes its start. Null if it does neither. */
export function stoppingSinceMs(suspect: Suspect): number | null {
  const {ledger, machine, service} = suspect;
  const undoing = ledger.world
    .namesOf(service.name)
    .map((name) => ledger.undoingMs(machine.node, name));
  return stateAmong(suspect, ['STOPPING'])?.sinceMs ?? undoing.find((ms) => ms !== null) ?? null;
}

function configOf({ledger, machine}: Suspect): ClusterConfig {
  return ledger.world.configured(machine.node).config;
}

/** The time in which a node reacts to what it hears, ms. */
function settleMs(suspect: Suspect): number {
  const {beatMs, stallMs} = configOf(suspect).timing;
  return 3 * beatMs + stallMs + 1_000;
}

/**
 * How long a daemon has, after a pause or a restart, to begin the stop: a lease, a probe and a few
 * seconds. If the last daemon ended during a start or stop, the timeouts of the scripts are added.
 */
export function returnMs(suspect: Suspect): number {
  const {ledger, machine, service} = suspect;
  const leaseMs = Math.max(0, ...leasesOf(configOf(suspect)).map((lease) => lease.leaseMs));
  const wasBusy = ledger.world
    .namesOf(service.name)
    .some((name) => (ledger.facts(machine.node, name)?.underWay ?? null) !== null);
  const planMs = service.resources.reduce((sum, one) => sum + one.startMs + one.stopMs, 0);
  return leaseMs + settleMs(suspect) + probeMs(service) + (wasBusy ? planMs : 0);
}

/** The time that a new daemon needs to probe a service and to have its guard suspend it, ms. */
const adoptMs = 2_000;

/**
 * True if the node had a daemon and a guard again so early that they could have suspended the
 * service before the rival started it. A daemon that inherits no lease must not presume one.
 */
export function wasBackInTime(suspect: Suspect): boolean {
  const {ledger, circumstances, machine, service, sinceMs} = suspect;
  const backMs = Math.max(
    circumstances.unwatchedMs(machine.node),
    ledger.blind(machine.node).untilMs,
  );
  const isPlain = machine
    .resourcesOf(service.name)
    .every(
      (one) =>
        one.behaviour.nature !== 'loose' &&
        !one.survivesKill &&
        !one.isStray &&
        one.unaskableUntilMs < backMs,
    );
  const isIdle = ledger.world
    .namesOf(service.name)
    .every((name) => (ledger.facts(machine.node, name)?.underWay ?? null) === null);
  const isWatched = ledger.world.hasGuard(machine.node);
  return isPlain && isIdle && isWatched && backMs + adoptMs < sinceMs;
}

export function mayReset(suspect: Suspect): boolean {
  return resetBarrier(configOf(suspect), suspect.machine.node) === null;
}

/** True if the service has a process here that SIGKILL does not end. */
export function survivesKill({machine, service}: Suspect): boolean {
  return machine.resourcesOf(service.name).some((resource) => resource.survivesKill);
}

/** True if the daemon does not know that the service runs, because its probe gives no answer. */
function isUnknownToDaemon(suspect: Suspect): boolean {
  const {ledger, machine, service, nowMs} = suspect;
  const isUnknown = ledger.world
    .namesOf(service.name)
    .every((name) => (ledger.state(machine.node, name)?.state ?? 'UNKNOWN') === 'UNKNOWN');
  // The daemon notices a repair when the hanging probe has timed out and the next one has ended.
  const noticeMs = 3 * probeMs(service) + settleMs(suspect);
  const resources = machine.resourcesOf(service.name);
  return isUnknown && resources.some((one) => nowMs < one.unaskableUntilMs + noticeMs);
}

/**
 * Returns how long the service has been in its current state on the node. The result is Infinity if
 * the state has been UNKNOWN since the daemon started, and 0 if no daemon there manages it.
 */
function stateAgeMs({ledger, machine, service, nowMs}: Suspect): number {
  const names = ledger.world.namesOf(service.name);
  const changedMs = names.flatMap((name) => ledger.state(machine.node, name)?.sinceMs ?? []);
  const isManaged = names.some((name) =>
    ledger.world.daemon(machine.node)?.engine.byName.has(name),
  );
  return isManaged || changedMs.length > 0 ? nowMs - Math.max(...changedMs) : 0;
}

/** What lets a double run go on although the nodes hear each other again. */
export const unresolved: readonly Excuse<Suspect>[] = [
  cloned,
  {
    when:
      'After a split brain, the two nodes have been back in contact, or the service has been in ' +
      'its current state, for less than 3 beats plus `stall` plus 1 s.',
    covers: (suspect) => {
      const {ledger, machine, rival} = suspect;
      const contactMs = ledger.contactMs(machine.node, rival.node);
      return Math.min(stateAgeMs(suspect), contactMs) < settleMs(suspect);
    },
  },
  {
    when:
      'After a split brain, one of the instances is frozen, is being stopped, or could not be ' +
      'stopped.',
    covers: (suspect) =>
      stateAmong(suspect, ['STOP_FAILED', 'FROZEN_START']) !== undefined ||
      stoppingSinceMs(suspect) !== null,
  },
  {
    when:
      'After a split brain, a script that an earlier daemon has left behind cannot be found or ' +
      'killed.',
    covers: ({machine, service}) => machine.resourcesOf(service.name).some((one) => one.lingers),
  },
  {
    when:
      'After a split brain, one of the instances is UNKNOWN because its probe does ' +
      'not respond.',
    covers: isUnknownToDaemon,
  },
];

export function isUnresolved(suspect: Suspect): boolean {
  return isExcused(unresolved, suspect);
}

function probeMs({resources}: ServiceConfig): number {
  return Math.max(...resources.map((one) => one.probeMs));
}
