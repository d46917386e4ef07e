/**
 * Chooses between the short lease and the long lease for this node (docs/reference/rules.md).
 *
 * A short lease makes the takeover after a crash fast, and a long one lets a node survive a
 * transient fault. With `lease = short`, a node switches between the two:
 * 1. It starts with the long lease.
 * 2. When nothing requires the long lease, it switches to the short one, which expires within the
 *    dead time (the heartbeat timeout). The guard, the separate process that enforces the lease, is
 *    given the short deadline before any peer is told.
 * 3. At any sign of trouble (`whyLong`), or if the guard would be unable to suspend (pause) one of
 *    the services, the node requests the long lease. It sends the request in its heartbeats, and
 *    writes it to its slots on the stores.
 * 4. Each peer and store grants the long lease once it has the request. Until then the short
 *    terms apply there (lease/grants.ts).
 *
 * For example, node1 loses its network. node2's acknowledgement becomes overdue, so node1 writes
 * its request to the disk. node2 finds it there, and does not take over. Had node1 crashed, there
 * would be no request, and node2 would take over after the dead time.
 *
 * A request that arrives too late needs no handling here, because the guard has already suspended
 * the services. If the daemon hangs, the guard makes the request in its place. To "ask" always
 * means to request the long lease.
 */

import {guardAsksMs, hasShortLease, overdueMs} from '../../config/times/short-lease.ts';
import type {Frame} from '../../heartbeat/types.ts';
import {isLeased} from '../../ownership/needs-lease.ts';
import {isDown} from '../../state/reports.ts';
import type {OwnLease} from '../../state/own-leases.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {sendBeatAtOnce, type Engine} from '../../state/state.ts';
import {willSuspend} from '../guard/guard-abilities.ts';
import {announcedWatchdogMs} from '../guard/watchdog.ts';
import {isShort} from '../../lease/terms.ts';
import {announceTerms} from './grants.ts';

export function createOwnLease(): OwnLease {
  return {
    why: '',
    shortMs: 0,
    askedSequence: 1,
    overdueMs: -Infinity,
    guardAsksMs: 0,
    clearedSequence: 0,
  };
}

/**
 * Switches between the short and the long lease as needed. The engine calls this in each step,
 * after the services have been evaluated and before the guard is given its deadlines.
 */
export function chooseLeaseLength(engine: Engine, beat: boolean): void {
  const {ownLease, grants, config, guard, nowMs} = engine;
  const wasShort = isShort(grants.terms);
  if (!hasShortLease(config)) {
    ownLease.why = '';
    return wasShort ? requestLongLease(engine) : undefined;
  }
  // Record whether a peer's acknowledgement is overdue. If this daemon hangs, the guard process
  // requests the long lease for it at the time `ownLease.guardAsksMs`, so each new acknowledgement
  // postpones that time.
  const acknowledgedMs = lastAcknowledgedMs(engine);
  if (nowMs >= acknowledgedMs + overdueMs(config)) ownLease.overdueMs = nowMs;
  ownLease.guardAsksMs = Math.max(ownLease.guardAsksMs, acknowledgedMs + guardAsksMs(config));
  // All services are examined at a regular heartbeat (`beat`) or when all deadlines must be
  // recomputed, and otherwise only the changed ones. Only a full examination can shorten the lease.
  const isAll = beat || guard.needsFullUpdate;
  if (!isAll && !wasShort) return;
  const changed = () => [...guard.changed].flatMap((name) => engine.byName.get(name) ?? []);
  const why = whyLong(engine) ?? whyUnsuspendable(engine, isAll ? engine.services : changed());
  if (why !== null && wasShort) requestLongLease(engine);
  else if (why === null && !wasShort && mayShorten(engine)) switchToShortLease(engine);
  ownLease.why = isShort(grants.terms) ? '' : (why ?? ownLease.why);
}

/**
 * Returns when a peer's acknowledgement will be overdue, so that the long lease must be requested.
 */
export function ownLeaseDueMs(engine: Engine): number {
  return isShort(engine.grants.terms)
    ? lastAcknowledgedMs(engine) + overdueMs(engine.config)
    : Infinity;
}

/**
 * Returns the send time of our newest heartbeat that every peer has acknowledged. All peers count,
 * even if a quorum would be enough for the lease. With one node already unreachable, this node
 * needs the long lease so that the next transient fault does not end it.
 */
function lastAcknowledgedMs({peers, peerView, nowMs}: Engine): number {
  let sentMs = nowMs;
  for (const peer of peers.keys())
    sentMs = Math.min(sentMs, peerView.echoSentMs(peer) ?? -Infinity);
  return sentMs;
}

/** Returns why this node needs the long lease, or null if nothing about the node requires it. */
function whyLong(engine: Engine): string | null {
  const {ownLease, peers, config, nowMs, guard} = engine;
  for (const {name, incarnation, lease} of peers.values()) {
    if (incarnation > 0 && lease === null) return `${name} uses lease = long`;
  }
  // `ownLease.overdueMs` is the last time at which an acknowledgement was overdue.
  if (nowMs < ownLease.overdueMs + 2 * config.timing.beatMs)
    return 'not all nodes acknowledge its heartbeats in time';
  if (engine.leaving !== 'no') return 'its daemon is shutting down';
  if (engine.change.proposal !== null) return 'the configuration is being changed';
  if (guard.state === 'failed') return 'it has no guard';
  return announcedWatchdogMs(engine) > 0 ? 'its watchdog is armed' : storeTrouble(engine);
}

/**
 * Returns a problem with a store that requires the long lease, or null. If
 * they do not work, this node could not request the long lease later, when it needs it.
 */
function storeTrouble({media, config}: Engine): string | null {
  for (const {id, kind, fault, writeMs, isAsked} of media) {
    const name = id === config.witness?.id ? 'the witness' : id;
    if (kind === 'disk' && (fault !== null || writeMs === null)) return `${name} is slow or fails`;
    // `isAsked` means that the guard has written a request for the long lease to this store.
    if (isAsked === true) return 'its guard has asked';
  }
  return null;
}

/**
 * Returns a reason for the long lease if one of `services` cannot be suspended, or null. Such a
 * service has to be stopped instead, which takes longer than the short lease allows.
 */
function whyUnsuspendable(engine: Engine, services: readonly ServiceRuntime[]): string | null {
  const found = services.find(
    (one) =>
      !isDown(one.state) &&
      isLeased(engine, one) &&
      (one.lease.suspension !== null || !willSuspend(engine, one)),
  );
  return found === undefined ? null : `${found.config.name} cannot be suspended now`;
}

/**
 * Returns true if it is safe to return to the short lease. That requires that no earlier, longer
 * lease is still in effect, and that all earlier disk writes have finished. A write that finished
 * late could erase the next request for the long lease.
 */
function mayShorten({ownLease, media, peers, grants, nowMs}: Engine): boolean {
  // A longer lease may remain from the time when a peer was confirmed dead (`graceAfterReturn`),
  // or from being the last running node.
  const sparedMs = [...peers.values()].map(
    ({graceAfterReturn}) => graceAfterReturn?.quorumMs ?? -Infinity,
  );
  if (grants.terms.extendedMs > 0 || nowMs < Math.max(...sparedMs)) return false;
  // Each disk must have finished the write that carried our last request (`askedSequence`), and the
  // one that erased the guard's request (`clearedSequence`).
  const sequence = Math.max(ownLease.clearedSequence, ownLease.askedSequence);
  return media.every(({kind, writeSequence = 0}) => kind === 'link' || writeSequence >= sequence);
}

function switchToShortLease(engine: Engine): void {
  engine.ownLease.shortMs = engine.nowMs;
  announceTerms(engine, {isShort: true});
}

/** Requests the long lease, by making a heartbeat and the writes that carry it due at once. */
function requestLongLease(engine: Engine): void {
  engine.ownLease.askedSequence = engine.sequence + 1;
  announceTerms(engine, {isShort: false});
  // Ordinary changes may be batched and sent later, but this heartbeat must be sent in this step.
  sendBeatAtOnce(engine);
  engine.readsAgain = true;
}

/**
 * Returns the heartbeat field that says which lease this node has. A node that has shut down with
 * nothing running reports the short lease, because it no longer relies on any.
 */
export function leaseFlags(engine: Engine): Pick<Frame, 'lease'> {
  const {config, grants, leaving, services} = engine;
  if (!hasShortLease(config)) return {};
  const hasLeft = leaving === 'gone' && services.every(({state}) => isDown(state));
  return {lease: isShort(grants.terms) || hasLeft ? 'short' : 'long'};
}
