/**
 * Demotes a *stray primary*, which is an instance of a promotable resource that is found promoted
 * on a node that does not own the service. Somebody may have promoted it by hand, or the operating
 * system may have started it at boot. Nothing is demoted during a freeze.
 *
 * A promotable resource consists of two parts, each with its own probe: the `instance`, which runs
 * on every node, and the `primary`, which is up where that instance is promoted.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import type {Part} from '../../replica/roles.ts';
import type {Cause} from '../../base/common/words.ts';
import type {ResourceProbe} from '../../failover/types.ts';
import {sendEvent} from '../service/machine.ts';
import {isUnderFreeze} from '../service/moved-by-hand.ts';
import {peerRunningService} from '../service/whereabouts.ts';
import {wasStartedHere} from '../service/owed-stop.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/** Returns the last probe results of the service's resources that are of the given part. */
export function probesOfPart(
  {probe, config}: ServiceRuntime,
  part: Part,
): readonly ResourceProbe[] {
  return config.resources
    .filter((one) => one.part === part)
    .flatMap(({rid}) => probe?.resources.find((one) => one.rid === rid) ?? []);
}

/**
 * Returns the stray primaries of a service that does not run here, or null if there are none. It
 * also returns null during a freeze and just after one (`isAfterLift`), because an operator may
 * have moved the primary on purpose.
 */
export function strayPrimary(
  engine: Engine,
  service: ServiceRuntime,
): {readonly rids: readonly ResourceId[]; readonly why: Cause} | null {
  const rids = probesOfPart(service, 'primary').flatMap(({rid, state}) =>
    state === 'up' ? [rid] : [],
  );
  if (rids.length === 0 || isUnderFreeze(engine, service) || service.reprobe.isAfterLift)
    return null;
  const detail = `${rids.join(', ')} is up on ${engine.node}, which does not own the service`;
  return {rids, why: cause('stray-primary', `${detail}; demoting it`)};
}

/**
 * Handles a stray primary in the first probes after the daemon has started. Returns true if it is
 * being stopped, or if the decision must wait for the peers' first heartbeats. If it is the only
 * primary in the cluster, it is left to be adopted like any other running service.
 */
export function handleStrayPrimaryAtStartup(engine: Engine, service: ServiceRuntime): boolean {
  const stray = strayPrimary(engine, service);
  if (stray === null || wasStartedHere(engine, service)) return false;
  // If no other node runs the service, wait for peers that have not reported yet (`joining`). Then
  // leave the primary alone if the service has never been started (epoch 0), or is completely up.
  if (peerRunningService(engine, service, ['STARTING', 'STARTED', 'FROZEN_START']) === null) {
    if (service.config.nodes.some((node) => engine.peers.get(node)?.state === 'joining'))
      return true;
    if (service.epoch === 0 || service.probe?.state === 'up') return false;
  }
  notice(engine, 'alarm', service, stray.why);
  return sendEvent(engine, service, {type: 'stop', failed: false, cause: stray.why});
}
