/**
 * Tells from the other nodes' heartbeats where a service runs, and whether it is moving.
 *
 * `service.handTo` is the position of a switchover's target in the service's `nodes`, counted from
 * 1, or 0 if there is no switchover. A *clone* (`flex`) is a service that runs on several nodes at
 * once.
 */

import type {NodeName} from '../../base/common/ids.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {reportOf, type Engine} from '../../state/state.ts';

/**
 * Returns a reachable peer that reports the service in one of `states`, or null. The epoch of the
 * report is not checked, so this also finds an old instance that kept running while its node was
 * unreachable. For a clone, only the node to which this instance is moving is considered.
 */
export function peerRunningService(
  engine: Engine,
  service: ServiceRuntime,
  states: readonly ServiceState[] = ['STARTED'],
): NodeName | null {
  const {flex, nodes} = service.config;
  const peers = [...engine.peers.values()].filter(
    ({name}) => flex === undefined || name === nodes[service.handTo - 1],
  );
  const runs = (peer: PeerRuntime): boolean =>
    states.includes(reportOf(service, peer)?.state ?? 'UNKNOWN');
  return peers.find((peer) => isAlive(peer) && runs(peer))?.name ?? null;
}

/** True while the service is being moved, or while another node is starting or stopping it. */
export function isServiceInTransit(engine: Engine, service: ServiceRuntime): boolean {
  const transitional = ['START_READY', 'STARTING', 'STOPPING'];
  const states = [...engine.peers.values()].map((peer) => reportOf(service, peer)?.state ?? '');
  return service.handTo !== 0 || states.some((state) => transitional.includes(state));
}
