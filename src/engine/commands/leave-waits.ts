/**
 * Lists what a shutdown of the daemon is waiting for. Each wait has a time limit, and states what
 * happens if that limit is reached, so that `ha daemon stop` can tell the operator.
 *
 * For example, an operator runs `ha daemon stop --keep` on node1 while the witness is down. If
 * node2 acknowledges the announcement, it knows that the services keep running, and the daemon
 * exits at once. If node2 is unreachable too, the daemon waits for either of them for a limited
 * time. After that, the guard ends the services before node2 could take them over.
 */

import {isExcludedAsDead} from '../../ownership/quorum.ts';
import {isAlive} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {guardExitWaitMs} from '../guard/guard-at-exit.ts';
import {needsNoKeepNotice, peersUnawareOfKeep} from '../guard/takeover-risk.ts';
import {watchdogDelaysExit} from '../guard/watchdog-at-exit.ts';
import {hasStores, inAnyGroup} from '../../lease/groups.ts';
import {isRecentlyWritten} from '../../ownership/slot-trust.ts';

export interface LeaveWait {
  /** What the daemon is waiting for, as the object of "waiting for". */
  readonly subject: string;
  /** What happens if the wait ends without success, as a clause. */
  readonly otherwise: string;
  /** The time limit, counted from the end of the last start or stop. */
  readonly limitMs: number;
}

/** How long a store is waited for if the other nodes do not depend on it. */
export const courtesyMs = 2_000;

/**
 * Returns the conditions that are still unmet once no start or stop is running, including those
 * whose limit has passed.
 */
export function unmetConditions(engine: Engine): readonly LeaveWait[] {
  const waits = [watchdogWait(engine), guardWait(engine)];
  if (engine.leaving !== 'keeping') waits.push(restartedPeerWait(engine));
  return waits.filter((wait) => wait !== null);
}

/** Returns true if the wait has reached its time limit. */
export function hasEnded({pendingShutdown, nowMs}: Engine, {limitMs}: LeaveWait): boolean {
  return nowMs >= (pendingShutdown?.idleSinceMs ?? nowMs) + limitMs;
}

/** Returns true if heartbeats are enough to tell every other node of this shutdown. */
export function arePeersInformed(engine: Engine): boolean {
  if (engine.leaving === 'keeping') return peersUnawareOfKeep(engine).length === 0;
  return [...engine.peers.values()].every(
    (peer) => isExcludedAsDead(engine, peer) || (isAlive(peer) && peer.proven),
  );
}

/**
 * Returns true if the cluster has stores, but none of their groups can take an announcement now.
 */
export function areStoresFailing(engine: Engine): boolean {
  const {config} = engine;
  return hasStores(config) && !inAnyGroup(config, (store) => isRecentlyWritten(engine, store));
}

/** Names the nodes whose acknowledgement is missing. */
function acknowledgement(engine: Engine): string {
  const names = peersUnawareOfKeep(engine)
    .filter((peer) => engine.leaving === 'keeping' && !needsNoKeepNotice(engine, peer))
    .map(({name}) => name);
  return `${names.join(', ') || 'the other nodes'} to learn that the services keep running here`;
}

/**
 * A watchdog that is left armed would reset this node after the exit. It cannot be disarmed as long
 * as a peer could take over a service that keeps running here. Because a reset is costly, only the
 * overall limit of the shutdown ends this wait.
 */
function watchdogWait(engine: Engine): LeaveWait | null {
  if (!watchdogDelaysExit(engine)) return null;
  const isArming = engine.watchdog.state === 'arming';
  return {
    subject: isArming ? 'the watchdog device to open' : acknowledgement(engine),
    otherwise: 'the watchdog stays armed and resets this node',
    limitMs: Infinity,
  };
}

/** The guard keeps its deadlines until no other node could take the services over. */
function guardWait(engine: Engine): LeaveWait | null {
  const {deadlines} = engine.guard;
  if (deadlines.size === 0) return null;
  return {
    subject: acknowledgement(engine),
    otherwise: `the guard ends ${[...deadlines.keys()].join(', ')} to prevent a split brain`,
    limitMs: guardExitWaitMs(engine),
  };
}

/**
 * A peer trusts the goodbye only if it acknowledges a heartbeat of that peer's current daemon. We
 * do not acknowledge a daemon that has just been restarted (`isYoung`), so wait until we do.
 */
function restartedPeerWait({peers}: Engine): LeaveWait | null {
  const names = [...peers.values()].filter(({isYoung}) => isYoung).map(({name}) => name);
  if (names.length === 0) return null;
  return {
    subject: `the restarted daemon of ${names.join(', ')} to be able to accept the announcement`,
    otherwise: 'that node treats this one as failed',
    limitMs: Infinity,
  };
}
