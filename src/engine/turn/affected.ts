/**
 * Decides which services a step evaluates. Evaluating all of them in each step would be too slow in
 * a large cluster, so a service is *marked* (queued in `engine.dirty`) in these cases:
 * 1. The input names the service, or brings evidence for which it waits (`markForInput`).
 * 2. The step has changed the service's state or saved data (`markForEffects`). A new state also
 *    marks its relatives, such as its parents and children.
 * 3. A node-wide fact has changed, such as a peer's state, a lease or a freeze (`markForChanges`
 *    and node-facts.ts). That marks all services. A new verdict on an unreachable peer marks only
 *    those whose last evaluation has asked for a verdict.
 * 4. One of its timers has expired (`markDueServices`).
 * 5. It is the service's turn in a slow sweep (`markPeriodically`), which limits the delay if the
 *    other rules should overlook something.
 *
 * Code that handles an input or changes a node-wide fact therefore marks nothing itself. Other
 * modules call `markDirty` only in the following cases, because detecting these changes here would
 * mean comparing every service in every step:
 * - A heartbeat has changed a peer's report on a service. Each part of a report is compared with
 *   the previous one where it is stored.
 * - Work that no input names, such as a prepared switchover, has changed a service without changing
 *   its state or saved data, or the inventory has changed the service's list of resources.
 * - An evaluation has changed something that it had already read, or that another service reads.
 *
 * The recovery from a stall also marks all services itself, because it must count them.
 *
 * The simulator's rule X3 checks that no service is overlooked.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import type {NodeLease} from '../../ownership/node-lease.ts';
import type {Command} from '../../state/commands.ts';
import type {Effect} from '../../state/effects.ts';
import type {Input} from '../../state/inputs.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {markAllDirty, markDirty, type Engine} from '../../state/state.ts';
import {wakeRelated} from '../placement/relations.ts';
import {serviceDueMs} from './decide-service.ts';
import {haveNodeFactsChanged, haveVerdictsChanged} from './node-facts.ts';

/** The sweep evaluates each service once in this time. */
const sweepMs = 600_000;

/** Marks the services that an input concerns. Call this after the input has been handled. */
export function markForInput(engine: Engine, input: Input): void {
  switch (input.type) {
    case 'packet':
    case 'slot':
      markWhere(engine, awaitsHeartbeat);
      return markForAcknowledgements(engine);
    case 'disk-state':
      return markWhere(engine, awaitsDisk);
    case 'local-time':
    case 'patching':
      return markWhere(engine, ({failback}) => failback.status !== null);
    case 'reload':
      return markAllDirty(engine);
    case 'command':
      return markForCommand(engine, input.command);
    case 'plan-progress':
      // Progress matters only if it reports the state of a resource.
      if (input.progress.seen === undefined) return;
      return markNamed(engine, input.progress.service);
    case 'guard': {
      const {report} = input;
      if (report.kind === 'news') return markNamed(engine, report.news.service);
      if (report.kind === 'kill-targets') return markNamed(engine, report.service);
      return markAllDirty(engine);
    }
    default:
      // An input that names no service affects the services through the node-wide facts.
      if ('service' in input) markNamed(engine, input.service);
  }
}

/** Marks the service that a command names, or all services if it names none. */
export function markForCommand(engine: Engine, command: Command): void {
  const subject = 'scope' in command ? command.scope : command;
  if ('service' in subject) markNamed(engine, subject.service);
  else markAllDirty(engine);
}

/** Marks the services that are affected by what the step has changed since the previous call. */
export function markForChanges(engine: Engine): void {
  if (haveNodeFactsChanged(engine)) markAllDirty(engine);
  markForVerdicts(engine);
  markForEffects(engine);
}

/** Marks the services that depend on a verdict, if one has changed. */
function markForVerdicts(engine: Engine): void {
  if (!haveVerdictsChanged(engine)) return;
  const {verdictReaders} = engine.marking;
  for (const name of verdictReaders) {
    if (engine.byName.has(name)) markNamed(engine, name);
    else verdictReaders.delete(name);
  }
}

/** Removes the effects from the engine and returns them, after marking what they have changed. */
export function takeEffects(engine: Engine): readonly Effect[] {
  markForEffects(engine);
  const effects = engine.out;
  engine.out = [];
  engine.marking.effectCount = 0;
  return effects;
}

/**
 * Marks the services whose state or saved data has changed according to the step's new effects.
 * `evaluated` is the service whose evaluation has caused these effects, if any. It need not be
 * evaluated again merely because it has saved its own decisions.
 */
export function markForEffects(engine: Engine, evaluated?: ServiceRuntime): void {
  const {out, marking} = engine;
  for (; marking.effectCount < out.length; marking.effectCount += 1) {
    const effect = out[marking.effectCount]!;
    const isSaved = effect.type === 'persist-service' && effect.isUnawaited !== true;
    if (isSaved && effect.service !== evaluated?.config.name) markNamed(engine, effect.service);
    if (effect.type !== 'record') continue;
    const {kind, service} = effect.entry;
    if (kind !== 'transition' || service === null) continue;
    wakeRelated(engine, service);
    markNamed(engine, service);
  }
}

/**
 * Marks the services whose timer (`dueMs`) has expired. `dueMs` is a cached value, and the real
 * deadline may have moved since. So an expired timer is recomputed before it counts. With `all`,
 * which is set at each heartbeat, all timers are recomputed.
 */
export function markDueServices(
  engine: Engine,
  nodeLease: NodeLease,
  {all}: {readonly all: boolean},
): void {
  let laterMs = Infinity;
  for (const service of engine.services) {
    if (all || service.dueMs <= engine.nowMs)
      service.dueMs = serviceDueMs(engine, service, nodeLease);
    if (service.dueMs <= engine.nowMs) markDirty(engine, service);
    else laterMs = Math.min(laterMs, service.dueMs);
  }
  // `laterMs` is the earliest timer among the services that are not dirty. `reviewDirty` adds the
  // timers of the dirty services after it has evaluated them.
  engine.serviceDueMs = laterMs;
}

/**
 * Marks the next services of the sweep, and those with a command past its deadline, whose client
 * must get a reply. Call this at each heartbeat.
 */
export function markPeriodically(engine: Engine): void {
  const {marking, services, nowMs} = engine;
  for (const {service, deadlineMs} of engine.commandsInProgress.values()) {
    if (nowMs >= deadlineMs) markNamed(engine, service);
  }
  if (services.length === 0) return;
  // The sweep does not catch up after a pause, so that its rate stays bounded.
  marking.sweepDueMs = Math.max(marking.sweepDueMs, nowMs - engine.config.timing.beatMs);
  for (; marking.sweepDueMs <= nowMs; marking.sweepDueMs += sweepMs / services.length) {
    marking.sweepIndex = (marking.sweepIndex + 1) % services.length;
    markDirty(engine, services[marking.sweepIndex]!);
  }
}

/** Marks the services that wait for a peer that has just acknowledged a newer heartbeat. */
function markForAcknowledgements(engine: Engine): void {
  const {acknowledged} = engine.marking;
  for (const peer of engine.peers.values()) {
    if (acknowledged.get(peer.name) === peer.ackSequence) continue;
    acknowledged.set(peer.name, peer.ackSequence);
    for (const service of engine.services) {
      if (awaitsAcknowledgement(service, peer)) markDirty(engine, service);
    }
  }
}

/** True if the peer has acknowledged the announced start of the service. */
function awaitsAcknowledgement(service: ServiceRuntime, peer: PeerRuntime): boolean {
  const {sequence} = service.announcement;
  return service.state === 'START_READY' && sequence > 0 && peer.ackSequence >= sequence;
}

/**
 * True if any heartbeat may end the service's wait: it needs a majority's reports on an unreachable
 * node, or it is suspended until this node has a lease again. A heartbeat can also shorten the wait
 * for an unreachable node that a third node has recently heard.
 */
function awaitsHeartbeat({waiting, waitUntilMs, lease}: ServiceRuntime): boolean {
  if (waiting?.reason === 'peer-alive' && waitUntilMs !== null) return true;
  return waiting?.reason === 'quorum-wait' || lease.suspension !== null;
}

/** True if the service waits for a replication record to be stored or read. */
function awaitsRecord({replication, waiting}: ServiceRuntime): boolean {
  if (replication.earlierSyncSets.length > 0) return true;
  return replication.sent?.stored === 'no' || waiting?.reason === 'copy-unheard';
}

/** True if a read or write of a store may let the service start or resume. */
function awaitsDisk(service: ServiceRuntime): boolean {
  const reason = service.waiting?.reason;
  if (reason === 'disk-wait' || reason === 'disk-unreadable' || reason === 'fencing') return true;
  if (reason?.startsWith('arbiter-') === true) return true;
  if (reason === 'no-right' || service.state === 'START_READY') return true;
  if (service.lease.suspension !== null) return true;
  return awaitsRecord(service);
}

function markWhere(engine: Engine, isAffected: (service: ServiceRuntime) => boolean): void {
  for (const service of engine.services) if (isAffected(service)) markDirty(engine, service);
}

/** Marks the service with this name, unless it is unknown. */
export function markNamed(engine: Engine, name: ServiceName): void {
  const service = engine.byName.get(name);
  if (service !== undefined) markDirty(engine, service);
}
