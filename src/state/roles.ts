/** Which node is the primary of a service with a promotable resource, as this node sees it. */

import type {NodeName} from '../base/common/ids.ts';
import {hasRoles, type Roles} from '../base/common/roles.ts';
import type {ServiceState} from '../base/common/words.ts';
import {isAlive} from './peer.ts';
import type {ServiceRuntime} from './service.ts';
import {claimOf, type Engine} from './state.ts';

export function rolesOf({node: own, peers}: Engine, service: ServiceRuntime): Roles {
  const {config, replica, ready} = service;
  const {record} = replica;
  const ahead = replica.copyingOf(config)?.isWhole === true ? replica.ahead : null;
  const others = config.nodes.flatMap((node) => peers.get(node) ?? []);
  const heard = others.filter(isAlive);
  const nodeIn = (...states: readonly (ServiceState | undefined)[]): NodeName | null =>
    states.includes(service.state)
      ? own
      : (heard.find((peer) => states.includes(claimOf(service, peer)?.state))?.name ?? null);
  const primary = nodeIn('STARTED', 'FROZEN_START');
  const {roles: last, silent} = ready.election ?? {};
  const hasLapsed =
    last !== undefined && (ahead !== last.ahead || (primary !== null && primary === silent));
  return {
    primary,
    promoting: nodeIn('STARTING'),
    demoting: nodeIn('STOPPING', 'STOP_FAILED'),
    living: config.nodes.filter((node) => node === own || heard.some(({name}) => name === node)),
    out: others.filter(({state}) => state === 'dead' || state === 'left').map(({name}) => name),
    ...(record && {record}),
    ahead,
    lapses: (last?.lapses ?? 0) + Number(hasLapsed),
  };
}

/** What the drivers of the service are told. */
export function toldRoles(engine: Engine, service: ServiceRuntime): {readonly roles?: Roles} {
  return hasRoles(service.config) ? {roles: rolesOf(engine, service)} : {};
}
