/**
 * Decides what the guard means for a daemon that exits while services still run. The guard is a
 * separate process that suspends or kills a service at a deadline, even if the daemon hangs, so
 * that no service outlives this node's lease (docs/safety.md). It outlives the daemon, and enforces
 * every deadline that is left in `guard.deadlines`.
 *
 * For example, an operator runs `ha daemon stop --keep` on node1, to leave its services running:
 * 1. `guardKeepRisk` reports a risk if node1 has no contact with node2, and there is no heartbeat
 *    disk or witness through which node2 could learn of the shutdown.
 * 2. node1 announces the shutdown. Once node2 knows of it, the deadlines are removed
 *    (guard-deadline.ts). The daemon waits for that, for at most `guardExitWaitMs`.
 * 3. If deadlines are left, `guardExitWarning` names the services that the guard will end.
 *
 * A peer is `proven` if it acknowledges our heartbeats.
 */

import {hasStore} from '../../ownership/alone.ts';
import {isAlive} from '../../state/peer.ts';
import type {Engine} from '../../state/state.ts';
import {mustLearnOfKeep} from './takeover-risk.ts';
import {storesOf} from '../../lease/groups.ts';

/**
 * Returns how long the daemon delays its exit while the guard would end a service that is meant to
 * keep running. The other nodes either learn of the shutdown within two lease renewals or not at
 * all.
 */
export function guardExitWaitMs({config}: Engine): number {
  const renewalsMs = storesOf(config).map(({renewMs, ioMs}) => 2 * renewMs + ioMs);
  return Math.max(config.timing.deadMs, ...renewalsMs);
}

/** Returns a suffix for the shutdown message, which names the services that the guard will end. */
export function guardExitWarning({guard}: Engine): string {
  if (guard.deadlines.size === 0) return '';
  const names = [...guard.deadlines.keys()].join(', ');
  return `; the guard will end ${names}, because another node could take over`;
}

/**
 * Returns why the guard would end services after `ha daemon stop --keep`, or null if it would not.
 */
export function guardKeepRisk(engine: Engine): string | null {
  const {guard} = engine;
  const outOfContact = [...engine.peers.values()].filter(
    (peer) => mustLearnOfKeep(engine, peer) && !(isAlive(peer) && peer.proven),
  );
  if (guard.deadlines.size === 0 || outOfContact.length === 0 || hasStore(engine)) return null;
  return `this node has no contact with ${outOfContact.map(({name}) => name).join(', ')}`;
}
