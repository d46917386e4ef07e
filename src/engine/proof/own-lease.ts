/**
 * Chooses between the short lease and the long one (docs/reference/rules.md). A node has the long
 * one unless all is well. It asks in its heartbeats, in its slots and in etcd, and each of them
 * gives the long lease once it has the request. A request that ends late needs no rule here: the
 * guard has acted by then, and a lease that has ended stays ended.
 *
 * The way back is the reverse: the guard gets the short deadline before anybody is told.
 */

import {guardAsksMs, hasShortLease, overdueMs} from '../../config/times/short-lease.ts';
import type {Frame} from '../../heartbeat/types.ts';
import {isHeld} from '../../ownership/arbiter.ts';
import {isLeased} from '../../ownership/node-lease.ts';
import {isDown} from '../../state/claims.ts';
import type {OwnLease} from '../../state/own-leases.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {willSuspend} from './guard.ts';
import {isStoredShort, revisionOf} from './lease-request.ts';
import {attestedMs} from './watchdog.ts';

export function createOwnLease(): OwnLease {
  const never = {shortMs: 0, askedMs: -Infinity, overdueMs: -Infinity, guardAsksMs: 0};
  const unwritten = {askedSequence: 1, clearedSequence: 0, revision: 0, nextWriteMs: 0};
  return {isShort: false, why: '', unaware: new Set(), ...never, ...unwritten};
}

/** Called in each turn after the services were decided, and before the guard gets its order. */
export function tendOwnLease(engine: Engine, beat: boolean): void {
  const {ownLease, config, guard, nowMs} = engine;
  if (!hasShortLease(config)) {
    ownLease.why = '';
    return ownLease.isShort ? ask(engine) : undefined;
  }
  const acknowledgedMs = lastAcknowledgedMs(engine);
  if (nowMs >= acknowledgedMs + overdueMs(config)) ownLease.overdueMs = nowMs;
  ownLease.guardAsksMs = Math.max(ownLease.guardAsksMs, acknowledgedMs + guardAsksMs(config));
  const isAll = beat || guard.isStale;
  if (!isAll && !ownLease.isShort) return;
  const changed = () => [...guard.changed].flatMap((name) => engine.byName.get(name) ?? []);
  const why = whyLong(engine) ?? unsuspendable(engine, isAll ? engine.services : changed());
  if (why !== null && ownLease.isShort) ask(engine);
  else if (why === null && !ownLease.isShort && isSettled(engine)) shorten(engine);
  ownLease.why = ownLease.isShort ? '' : (why ?? ownLease.why);
}

/** When an acknowledgement will be overdue. */
export function ownLeaseDueMs(engine: Engine): number {
  return engine.ownLease.isShort ? lastAcknowledgedMs(engine) + overdueMs(engine.config) : Infinity;
}

/**
 * All nodes count, also with a majority: once one is away, the next hiccup must not end the lease.
 */
function lastAcknowledgedMs({peers, peerView, nowMs}: Engine): number {
  let sentMs = nowMs;
  for (const peer of peers.keys())
    sentMs = Math.min(sentMs, peerView.echoSentMs(peer) ?? -Infinity);
  return sentMs;
}

function whyLong(engine: Engine): string | null {
  const {ownLease, peers, config, nowMs, guard} = engine;
  for (const {name, incarnation, lease} of peers.values()) {
    if (incarnation > 0 && lease === null)
      return `${name} has an older release, or no lease = short`;
  }
  if (nowMs < ownLease.overdueMs + 2 * config.timing.beatMs)
    return 'not all nodes acknowledge its heartbeats in time';
  if (engine.leaving !== 'no') return 'its daemon is shutting down';
  if (engine.change.proposal !== null) return 'the configuration is being changed';
  if (guard.state === 'failed') return 'it has no guard';
  return attestedMs(engine) > 0 ? 'its watchdog is armed' : mediumTrouble(engine);
}

/** Without its disks and etcd a node could not ask when it needs to. */
function mediumTrouble(engine: Engine): string | null {
  const {media, config, arbiter, ownLease} = engine;
  for (const {id, kind, fault, writeMs, isAsked} of media) {
    if (kind === 'disk' && (fault !== null || writeMs === null)) return `${id} is slow or fails`;
    if (isAsked === true) return 'its guard has asked';
  }
  if (config.arbiter === null) return null;
  if (!isHeld(engine) || (arbiter.fault ?? arbiter.write.fault) !== null)
    return 'the witness is slow or fails';
  const isAsked =
    ownLease.isShort && !isStoredShort(engine) && revisionOf(engine) !== ownLease.revision;
  return isAsked ? 'its guard has asked' : null;
}

/** A stop needs more time than the short lease leaves. */
function unsuspendable(engine: Engine, services: readonly ServiceRuntime[]): string | null {
  const found = services.find(
    (one) =>
      !isDown(one.state) &&
      isLeased(engine, one) &&
      (one.lease.suspension !== null || !willSuspend(engine, one)),
  );
  return found === undefined ? null : `${found.config.name} can not be suspended now`;
}

/** True if nothing is left of the long lease that could outlast it, or undo the next request. */
function isSettled({ownLease, media, peers, leasesLeft, lastLease, nowMs}: Engine): boolean {
  const sparedMs = [...peers.values()].map(({spared}) => spared?.quorumMs ?? -Infinity);
  if (lastLease !== null || nowMs < Math.max(leasesLeft?.quorumMs ?? 0, ...sparedMs)) return false;
  const sequence = Math.max(ownLease.clearedSequence, ownLease.askedSequence);
  return media.every(({kind, writeSequence = 0}) => kind === 'link' || writeSequence >= sequence);
}

function shorten(engine: Engine): void {
  const {ownLease, config, peers, nowMs} = engine;
  const {disks, arbiter} = config;
  const media = [...disks, ...(arbiter === null ? [] : [arbiter])].map(({id}) => id);
  for (const id of [...peers.keys(), ...media]) ownLease.unaware.add(id);
  ownLease.isShort = true;
  ownLease.shortMs = ownLease.nextWriteMs = nowMs;
  ownLease.revision = revisionOf(engine);
  engine.guard.isStale = engine.announce = true;
}

function ask(engine: Engine): void {
  const {ownLease, nowMs} = engine;
  ownLease.isShort = false;
  ownLease.askedMs = ownLease.nextWriteMs = nowMs;
  ownLease.askedSequence = engine.sequence + 1;
  // News may be put off, but the first heartbeats that ask must be those of this turn.
  engine.burst.unshift(nowMs);
  engine.guard.isStale = engine.announce = engine.readsAgain = true;
}

/** What our heartbeats say. A node that has left with nothing running relies on no lease. */
export function leaseFlags(engine: Engine): Pick<Frame, 'lease'> {
  const {config, ownLease, leaving, services} = engine;
  if (!hasShortLease(config)) return {};
  const hasLeft = leaving === 'gone' && services.every(({state}) => isDown(state));
  return {lease: ownLease.isShort || hasLeft ? 'short' : 'long'};
}
