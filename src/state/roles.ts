/**
 * Determines which node is the primary of a service with a promotable resource, as this node sees
 * it.
 */

import type {NodeName} from '../base/common/ids.ts';
import {hasRoles, type Roles} from '../replica/roles.ts';
import type {ServiceState} from '../base/common/words.ts';
import {isAlive, type PeerRuntime, acceptsNoServices} from './peer.ts';
import {schemeOf, type ServiceRuntime} from './service.ts';
import {reportOf, type Engine} from './state.ts';
import {byPreference} from '../replica/named-standby.ts';
import {isSameRecord} from '../replica/record.ts';

/**
 * Returns which node is the primary, which is being promoted or demoted, and which nodes are
 * reachable or off.
 */
export function rolesOf(engine: Engine, service: ServiceRuntime): Roles {
  const {node: own, peers} = engine;
  const {config, replica} = service;
  const {record} = replica;
  const others = config.nodes.flatMap((node) => peers.get(node) ?? []);
  const heard = others.filter(isAlive);
  // A former primary that wakes from a pause still reports that it runs, until it learns of its
  // successor. No instance may follow it, because that would discard the successor's writes.
  const stateOn = (peer: PeerRuntime): ServiceState | undefined => {
    const {state, epoch = 0} = reportOf(service, peer) ?? {};
    const isSuperseded = record !== null && record.writer !== peer.name && epoch < record.epoch;
    return state === 'STARTED' && isSuperseded ? 'STOPPING' : state;
  };
  // Finds a reachable node on which the service is in one of these states, preferring this node.
  const nodeIn = (...states: readonly (ServiceState | undefined)[]): NodeName | null =>
    states.includes(service.state)
      ? own
      : (heard.find((peer) => states.includes(stateOn(peer)))?.name ?? null);

  return {
    primary: nodeIn('STARTED', 'FROZEN_START'),
    promoting: nodeIn('STARTING'),
    demoting: nodeIn('STOPPING', 'STOP_FAILED'),
    living: config.nodes.filter((node) => node === own || heard.some(({name}) => name === node)),
    out: others.filter(({state}) => state === 'dead' || state === 'left').map(({name}) => name),
    ...(record && {record}),
    ...positionsOf(service),
    ...namingOf(engine, service, others),
  };
}

/** Returns what a primary on this node needs to choose its standby (replica/named-standby.ts). */
function namingOf(
  {node, preparing}: Engine,
  service: ServiceRuntime,
  others: readonly PeerRuntime[],
): Pick<Roles, 'naming'> {
  const {config, state, ready, replica, replication} = service;
  const scheme = schemeOf(service);
  const isPrimary = state === 'STARTING' || state === 'STARTED' || state === 'FROZEN_START';
  if (scheme?.namesOneStandby !== true || !isPrimary) return {};
  // A service is also asked to move by the switchover of one to which it has a hard affinity.
  const follows = ready.asks && config.placement.hardAffinity.length > 0;
  const targets = preparing.flatMap(({command}) =>
    command.verb === 'switch' && (follows || command.service === config.name) ? [command.to] : [],
  );
  const standbys = others
    .filter(({name}) => !scheme.readReplicas.includes(name))
    .map((peer) => {
      const readiness = ready.heard.get(peer.name)?.report;
      const stateThere = reportOf(service, peer)?.state;
      return {
        name: peer.name,
        isTarget: targets.includes(peer.name),
        wouldStart: !acceptsNoServices(peer) && !peer.unfit && stateThere === 'STOPPED',
        isSound: readiness?.word !== 'not-ready' && readiness?.isUnproved !== true,
      };
    });
  const {record} = replica;
  const named = record?.writer === node ? record.copies : [];
  const informed = named.filter((name) =>
    isSameRecord(record!, replication.heard.get(name)?.record),
  );
  return {naming: {preferred: byPreference(standbys), named, informed}};
}

/** Returns the confirmed positions that this node knows, as a field of the roles. */
export function positionsOf({replication: {positions}}: ServiceRuntime): Pick<Roles, 'positions'> {
  return positions.known === undefined ? {} : {positions: positions.known};
}

/**
 * Returns the roles as they are passed to the service's resource drivers. They include the target
 * of a switchover (`heir`), and whether clients cannot reach this node (`isCutOff`). The result is
 * empty if the service has no promotable resource.
 */
export function rolesToSend(engine: Engine, service: ServiceRuntime): {readonly roles?: Roles} {
  if (!hasRoles(service.config)) return {};
  const successor = service.config.nodes[service.handTo - 1];
  const cut = service.reach.isUnreachableNow && {isCutOff: true as const};
  return {
    roles: {...rolesOf(engine, service), ...(successor !== undefined && {heir: successor}), ...cut},
  };
}
