/**
 * Handles services whose data is replicated between the nodes. If the active node fails, the local
 * replica may lack its last writes, and a start here would lose them. So the active node reports
 * whether the other replicas are up to date, and the other nodes store this report. Only an
 * operator can start the service on a replica that is, or may be, out of date.
 */

import type {ResourceConfig} from '../../config/types.ts';
import type {ServiceProbe} from '../../failover/types.ts';
import type {NodeName, ResourceId} from '../../kernel/ids.ts';
import type {Cause} from '../../kernel/words.ts';
import {copiesLack} from '../state/claims.ts';
import {cause} from '../state/emit.ts';
import type {PeerClaim, PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';

/**
 * Resource types that replicate each write to other nodes, but whose replicas do not always know
 * that they are out of date.
 */
const copied: ReadonlySet<ResourceConfig['type']> = new Set(['disk.drbd', 'disk.hast']);

/**
 * True if no other node could take the service over without losing data, as far as this node knows.
 */
export function lacksCopy(service: ServiceRuntime): boolean {
  return service.ahead !== null || service.copyCut || copiesLack(service);
}

/**
 * True if the probe can tell whether the other replicas are up to date. It can not while a
 * replicated resource has the state `unknown`. That happens, for example, while writes are blocked
 * by an unreachable replica.
 */
export function tellsCopies({config}: ServiceRuntime, {resources}: ServiceProbe): boolean {
  const isCopied = (rid: ResourceId): boolean =>
    config.resources.some((one) => one.rid === rid && copied.has(one.type));
  return !resources.some(({rid, state}) => state === 'unknown' && isCopied(rid));
}

/**
 * Stores whether the other node reports our replica as out of date. Returns true if this has
 * changed.
 */
export function noteCopy(
  service: ServiceRuntime,
  node: NodeName,
  {state, unable}: Pick<PeerClaim, 'state' | 'unable'>,
): boolean {
  if (state !== 'STARTED' && state !== 'FROZEN_START') return false;
  const ahead = unable ? node : null;
  if (service.ahead === ahead) return false;
  service.ahead = ahead;
  return true;
}

/**
 * Returns why the service must not start on the local replica while the nodes in `gone` are
 * missing. Null if it may start.
 */
export function staleCopy(service: ServiceRuntime, gone: readonly PeerRuntime[]): Cause | null {
  const {config, ordered, startForced, ahead} = service;
  const isCopied = config.resources.some(({type, disabled}) => copied.has(type) && !disabled);
  if (!isCopied || (ordered === 'start' && startForced)) return null;
  if (gone.some(({name}) => name === ahead)) {
    return cause(
      'copy-behind',
      `the local replica lacks the last writes of ${ahead}: bring ${ahead} back online`,
    );
  }
  const unheard = gone.find(({heardThisLife}) => !heardThisLife);
  if (unheard === undefined) return null;
  const silence = 'has not been heard since this daemon started';
  const detail = `${unheard.name} ${silence}, and may have newer data`;
  const way = `bring ${unheard.name} back`;
  return cause('copy-unheard', `${detail}: ${way}`);
}
