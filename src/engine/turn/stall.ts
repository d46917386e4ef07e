/**
 * Handles a stall, which is a period in which the daemon could not run (docs/reference/rules.md).
 *
 * After a stall, timers fire before the queued packets are read, so healthy peers would look
 * unreachable. To avoid this, the daemon first reads (*drains*) all packets, and then gives each
 * peer a full dead time again. A *grace time* follows, in which this node fences no node and starts
 * no service, because its view of the peers may be outdated.
 *
 * This node's own leases are not extended in that way, because the peers' clocks kept running.
 * However, the separate guard process enforces the leases in any case, so the daemon can afford to
 * attempt a renewal before it stops any service.
 *
 * Two periods therefore follow a stall, and both have "grace" in their names. The grace time above
 * (`stall.graceEndsMs`) holds back fencing and starts. The time for the renewal
 * (`guard.stallGraceUntilMs`) holds back the daemon's own stops for lack of a lease.
 */

import {leasesOf} from '../../config/times/inequalities.ts';
import {cause, notice, record} from '../../state/emit.ts';
import {NodeLease} from '../../ownership/node-lease.ts';
import {markAllDirty, type Engine} from '../../state/state.ts';
import {isAlive} from '../../state/peer.ts';

/**
 * Detects a stall, and begins the recovery from it. Returns true if this step or its input is so
 * late that the daemon must have been blocked. `waitedMs` is how long the input was queued.
 */
export function detectStall(engine: Engine, nowMs: number, waitedMs = 0): boolean {
  const lateMs = Math.max(nowMs - engine.dueMs, waitedMs);
  if (lateMs <= engine.config.timing.stallMs || engine.stall.isDraining) return false;
  engine.stall.begin({nowMs, lateMs});
  extendShutdown(engine, lateMs);
  allowTimeForRenewal(engine, nowMs);
  const why = cause('stalled', `this daemon stalled for ${Math.round(lateMs)} ms`);
  record(engine, {kind: 'stall', service: null, cause: why, data: {lateMs: Math.round(lateMs)}});
  notice(engine, 'warning', null, why);
  engine.out.push({type: 'drain'});
  return true;
}

/**
 * Keeps a stall from counting towards the time limits of a shutdown. The daemon would otherwise
 * exit as soon as it wakes up, before it has stopped the services that a peer has taken over.
 */
function extendShutdown(engine: Engine, lateMs: number): void {
  const shutdown = engine.pendingShutdown;
  if (shutdown === null) return;
  engine.pendingShutdown = {
    ...shutdown,
    deadlineMs: shutdown.deadlineMs + lateMs,
    idleSinceMs: shutdown.idleSinceMs === null ? null : shutdown.idleSinceMs + lateMs,
  };
}

/**
 * Resumes normal operation after a stall, and gives each peer a full dead time again. It also marks
 * the services whose lease was lost in the meantime. Call this once all queued packets have been
 * read.
 */
export function onDrained(engine: Engine): void {
  if (!engine.stall.isDraining) return;
  const graceEndsMs = engine.nowMs + engine.config.timing.graceMs;
  engine.stall.noteDrained({graceEndsMs, sequence: engine.sequence});
  // Allow time for a renewal again, because a second stall during the draining goes undetected.
  allowTimeForRenewal(engine, engine.nowMs);
  const {sinceMs} = engine.stall.history;
  engine.peerView.restartTimers({sinceMs, nowMs: engine.nowMs});
  for (const medium of engine.media) medium.watchedSinceMs = engine.nowMs;
  // The grace time ends early once all peers have acknowledged a new heartbeat, so send one now.
  engine.nextBeatMs = engine.nowMs;
  engine.announce = true;
  const nodeLease = new NodeLease(engine);
  const {deadlines, isAlone} = engine.guard;
  for (const service of engine.services) {
    // Mark the lease as lost if it is over. If an action (`plan`) is running, it is enough that the
    // guard's deadline has passed, because a start must never continue past its deadline. That
    // deadline does not apply if all other nodes are off (`isAlone`).
    const hasLapsed = !isAlone && engine.nowMs >= (deadlines.get(service.config.name) ?? Infinity);
    const isLate = service.plan !== null && hasLapsed && nodeLease.appliesTo(service);
    service.lease.noteLost(isLate || nodeLease.mustBeginStop(service));
  }
  markAllDirty(engine);
  // The recovery is over once all these services have been re-evaluated.
  engine.reviewLeft = engine.dirty.length;
}

/** The time that the daemon has after a stall to renew its lease, in ms. */
const renewalMs = 500;

/**
 * Leaves the enforcement of the lease to the guard for a short time, so that the daemon can renew
 * it. If all peers were off, the guard has kept watching for their return, so the daemon gets a
 * whole lease period.
 */
function allowTimeForRenewal({guard, config}: Engine, nowMs: number): void {
  const leasesMs = guard.isAlone ? leasesOf(config).map(({leaseMs}) => leaseMs) : [];
  guard.stallGraceUntilMs = Math.max(
    guard.stallGraceUntilMs,
    nowMs + Math.max(renewalMs, ...leasesMs),
  );
}

/** True during the grace time after a stall. */
export function isInGrace({nowMs, stall}: Engine): boolean {
  return nowMs < stall.graceEndsMs;
}

/**
 * Ends the grace time as soon as every peer has acknowledged a heartbeat that we sent after the
 * stall, and its reports on all services have arrived (`complete`). At that point, the peers'
 * current state is known.
 */
export function endGraceEarly(engine: Engine): void {
  if (!isInGrace(engine) || isRecoveringFromStall(engine)) return;
  for (const peer of engine.peers.values()) {
    if (!isAlive(peer) || !peer.complete || !engine.stall.isBefore(peer.ackSequence)) return;
  }
  engine.stall.endGrace(engine.nowMs);
}

/**
 * True after a stall, until all services have been re-evaluated. Until then, the known state may be
 * outdated.
 */
export function isRecoveringFromStall(engine: Engine): boolean {
  return engine.stall.isDraining || engine.reviewLeft > 0;
}

/**
 * Returns true from the moment a stalled daemon wakes until its view of the cluster is current
 * again. That covers a stall that has not been detected yet, the recovery and the grace time.
 */
export function hasStalled(engine: Engine, nowMs = engine.nowMs): boolean {
  const isUnnoticed = nowMs - engine.dueMs > engine.config.timing.stallMs;
  return isUnnoticed || isRecoveringFromStall(engine) || isInGrace(engine);
}
