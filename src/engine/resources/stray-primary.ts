/**
 * An instance may be found promoted on a node that does not own the service: by hand, or because
 * the system has started it at a boot. It is demoted, unless an operator works under a freeze.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import type {Part} from '../../base/common/roles.ts';
import type {Cause} from '../../base/common/words.ts';
import type {ResourceProbe} from '../../failover/types.ts';
import {sendEvent} from '../service/machine.ts';
import {isHandsOff} from '../service/moved-by-hand.ts';
import {runnerOf} from '../service/orders.ts';
import {wasStartedHere} from '../service/owed-stop.ts';
import {cause, notice} from '../../state/emit.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

export function probesOfPart(
  {probe, config}: ServiceRuntime,
  part: Part,
): readonly ResourceProbe[] {
  return config.resources
    .filter((one) => one.part === part)
    .flatMap(({rid}) => probe?.resources.find((one) => one.rid === rid) ?? []);
}

/** For a service that does not run here. Null if nothing is to be demoted. */
export function strayPrimary(
  engine: Engine,
  service: ServiceRuntime,
): {readonly rids: readonly ResourceId[]; readonly why: Cause} | null {
  const rids = probesOfPart(service, 'primary').flatMap(({rid, state}) =>
    state === 'up' ? [rid] : [],
  );
  if (rids.length === 0 || isHandsOff(engine, service) || service.reprobe.isThawed) return null;
  const detail = `${rids.join(', ')} is up on ${engine.node}, which does not own the service`;
  return {rids, why: cause('stray-primary', `${detail}; demoting it`)};
}

/**
 * For the first probes of a daemon. Returns true if the probe is dealt with. The only primary of
 * the cluster is adopted as any running service is.
 */
export function takeStray(engine: Engine, service: ServiceRuntime): boolean {
  const stray = strayPrimary(engine, service);
  if (stray === null || wasStartedHere(engine, service)) return false;
  if (runnerOf(engine, service, ['STARTING', 'STARTED', 'FROZEN_START']) === null) {
    if (service.config.nodes.some((node) => engine.peers.get(node)?.state === 'joining'))
      return true;
    if (service.epoch === 0 || service.probe?.state === 'up') return false;
  }
  notice(engine, 'alarm', service, stray.why);
  return sendEvent(engine, service, {type: 'stop', failed: false, cause: stray.why});
}
