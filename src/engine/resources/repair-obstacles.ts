/**
 * Provides what all kinds of repair need when they may be unable to act: the test whether another
 * node could run the service instead, and the record of why a failed resource is left as it is.
 *
 * A service *has roles* if it is promotable, with one primary and a standby on each other node.
 * Such a service can move only to a node whose replica is usable.
 */

import type {Cause} from '../../base/common/words.ts';
import {notice} from '../../state/emit.ts';
import {isCandidate} from '../placement/candidates.ts';
import type {Engine} from '../../state/state.ts';
import {isAlive, type PeerRuntime} from '../../state/peer.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import {hasRoles} from '../../replica/roles.ts';
import {lacksCurrentReplica} from '../replication/status.ts';
import {readyOn} from '../placement/ready-nodes.ts';

/**
 * A failed resource is not restarted while another node may be running the service. Meanwhile, the
 * service is probed at this interval (in ms).
 */
export const blockedProbeMs = 5_000;

/** Returns a reachable peer that could run the service, or undefined if there is none. */
export function failoverTargetOf(engine: Engine, service: ServiceRuntime): PeerRuntime | undefined {
  const hasCopy = ({name}: PeerRuntime): boolean =>
    !hasRoles(service.config) ||
    (!lacksCurrentReplica(service) && readyOn(engine, service, name)?.word !== 'not-ready');
  return [...engine.peers.values()].find(
    (peer) => isAlive(peer) && isCandidate(engine, service, peer) && hasCopy(peer),
  );
}

/** Records why the service is not being repaired now, and logs a warning if the reason is new. */
export function noteWaiting(engine: Engine, service: ServiceRuntime, why: Cause): void {
  const isKnown = service.waiting?.reason === why.reason;
  service.waiting = why;
  if (!isKnown) notice(engine, 'warning', service, why);
}
