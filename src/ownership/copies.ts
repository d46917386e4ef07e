/**
 * Handles services whose data is replicated between the nodes. If the active node fails, the local
 * replica may lack its last writes, and a start here would lose them. So the active node reports
 * whether the other replicas are up to date, and the other nodes store this report. Only an
 * operator can start the service on a replica that is, or may be, out of date.
 */

import type {ServiceProbe} from '../failover/types.ts';
import type {NodeName, ResourceId} from '../base/common/ids.ts';
import type {Cause} from '../base/common/words.ts';
import {announceService, copiesLack, hasHeard} from '../state/claims.ts';
import {cause} from '../state/emit.ts';
import {isAlive, type PeerClaim, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';

/**
 * True if no other node could take the service over without losing data, as far as this node knows.
 */
export function lacksCopy(service: ServiceRuntime): boolean {
  return service.replica.ahead !== null || service.replica.isCut || copiesLack(service);
}

/**
 * Keeps what a probe says about the other replicas. It ends the doubt after a cut only if it began
 * after that, and has a state for each mirror: writes that wait for a lost replica make it unknown.
 */
export function noteCopies(
  engine: Engine,
  service: ServiceRuntime,
  {probe: {resources}, isOld}: {readonly probe: ServiceProbe; readonly isOld: boolean},
): void {
  const {replica, config} = service;
  const isScripted = replica.scriptsOf(config.resources).length > 0;
  if (isScripted && replica.noteScripts(resources)) announceService(engine, service);
  const isMirror = (rid: ResourceId): boolean =>
    config.resources.some((one) => one.rid === rid && replica.replication(one) === 'mirror');
  const isUnclear = resources.some(({rid, state}) => state === 'unknown' && isMirror(rid));
  if (!isOld && !isUnclear) replica.noteCut(false);
}

/**
 * True if a script may confirm writes that only this node has: each other node is out, or has heard
 * that its copy is behind. So none of them takes over by itself.
 */
export function mayWriteAlone(engine: Engine, service: ServiceRuntime): boolean {
  const {resources, nodes} = service.config;
  if (service.replica.scriptsOf(resources).length === 0) return false;
  const knows = (peer: PeerRuntime): boolean =>
    copiesLack(service) && isAlive(peer) && hasHeard(engine, peer, service.replica.lackSequence);
  return nodes
    .flatMap((node) => engine.peers.get(node) ?? [])
    .every((peer) => peer.state === 'dead' || peer.state === 'left' || knows(peer));
}

/**
 * Records whether the peer that runs the service reports our replica as out of date. The report
 * reuses the heartbeat flag `unable`: if a node sets this flag for a service that it is running,
 * the flag means "the other replicas are out of date". Returns true if the record has changed.
 */
export function noteCopy(
  service: ServiceRuntime,
  node: NodeName,
  {state, unable}: Pick<PeerClaim, 'state' | 'unable'>,
): boolean {
  if (state !== 'STARTED' && state !== 'FROZEN_START') return false;
  return service.replica.noteAhead(unable ? node : null);
}

/**
 * Checks whether a takeover from the silent nodes in `gone` could lose data, because the local
 * replica is or may be out of date. Returns the reason if so, otherwise null.
 */
export function staleCopy(service: ServiceRuntime, gone: readonly PeerRuntime[]): Cause | null {
  const {config, ordered, replica} = service;
  const {ahead, replication} = replica;
  const isCopied = config.resources.some((one) => replication(one) === 'mirror' && !one.disabled);
  const isScripted = replica.scriptsOf(config.resources).length > 0;
  if (!(isCopied || isScripted) || ordered.isForced) return null;
  if (gone.some(({name}) => name === ahead)) {
    return cause(
      'copy-behind',
      `the local replica lacks the last writes of ${ahead}: bring ${ahead} back online`,
    );
  }
  // DRBD and HAST fetch what they lack from a living node before they start. A script may not.
  if (isScripted && ahead !== null) {
    const way = `start the service on ${ahead}`;
    return cause('copy-behind', `the local replica lacks the last writes of ${ahead}: ${way}`);
  }
  const unheard = gone.find(({heardThisLife}) => !heardThisLife);
  if (unheard === undefined) return null;
  const silence = 'has not been heard since this daemon started';
  const detail = `${unheard.name} ${silence}, and its replica might have newer data`;
  const way = `bring ${unheard.name} back`;
  return cause('copy-unheard', `${detail}: ${way}`);
}
