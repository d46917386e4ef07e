/**
 * Interprets a *probe*, which is a check of a service's resources on this node. The functions here
 * say whether the service is up, down or unknown, and whether it needs a repair. They change
 * nothing.
 *
 * A probe is `partial` if some resources are up and some are down, and `verifiable` if the
 * resources can be checked at all. For example, a service on node1 that consists of a script
 * without a check command is not verifiable. It counts as up if its last action was a start, and as
 * down once node1 has rebooted.
 *
 * The *disaster site* consists of the nodes that start a service only on an operator's command.
 */

import {isDisasterNode} from '../../config/times/sites.ts';
import {countsAtAll, isUnproven} from '../../failover/merge-probes.ts';
import type {ResourceProbe, ServiceProbe} from '../../failover/types.ts';
import {cause} from '../../state/emit.ts';
import {failedResourceProbes, isUnfit} from '../resources/dead-resources.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Cause, ProbeState} from '../../base/common/words.ts';

/**
 * Determines a service's state from a probe of its resources. If the resources cannot be probed,
 * the state follows from the last action completed since the boot. Without such an action, the
 * service is down. If the probe gives no clear result, for example because some resources are up
 * and some are down, the state is unknown.
 */
export function stateFromProbe(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): {readonly state: ProbeState; readonly cause: Cause} {
  if (probe.state === 'up') return {state: 'up', cause: cause('adopted', 'its resources are up')};
  // After a failed stop, "down" is not believed if a resource may still run unseen (`isUnproven`).
  if (probe.state === 'down' && service.failed === 'stop' && isUnproven(probe)) {
    const detail = 'its last stop failed, and nothing proves that it has ended';
    return {state: 'unknown', cause: cause('stop-failed', detail)};
  }
  if (probe.state === 'down') {
    return {state: 'down', cause: cause('found-stopped', 'its resources are down')};
  }
  if (isUninstalledAtDisasterSite(engine, service, probe)) {
    const detail =
      'the service counts as stopped on this disaster-site node: ' +
      'it was never started here, and programs that it needs are missing';
    return {state: 'down', cause: cause('never-started', detail)};
  }
  if (probe.verifiable || probe.partial) {
    return {state: 'unknown', cause: cause('waiting-for-probe', unclearDetail(probe))};
  }
  // From here on the service cannot be checked, so its history decides.
  if (service.lastAction === null) {
    const detail =
      'the service cannot be checked; it counts as stopped, because it was never started here';
    return {state: 'down', cause: cause('never-started', detail)};
  }
  if (service.bootId !== engine.bootId) {
    return {
      state: 'down',
      cause: cause(
        'unverified-reboot',
        'the service cannot be checked; it counts as stopped, because this node was rebooted ' +
          'after the service was last started or stopped',
      ),
    };
  }
  if (service.failed === 'stop') {
    const detail = 'the service cannot be checked, and its last stop failed';
    return {state: 'unknown', cause: cause('stop-failed', detail)};
  }
  const started = service.lastAction === 'started';
  const detail =
    `the service cannot be checked; it counts as ${started ? 'running' : 'stopped'}, because ` +
    `the last action was ${started ? 'a start' : 'a stop'} and this node has not rebooted since`;
  return {state: started ? 'up' : 'down', cause: cause('unverified-boot', detail)};
}

/**
 * Returns the message for a probe that did not show clearly whether the service is up. It lists the
 * result of each resource, so that an operator can see the cause.
 */
export function unclearDetail({resources}: ServiceProbe): string {
  const relevant = resources.filter(countsAtAll);
  const parts = relevant.map(({rid, state, detail}) =>
    state === 'unknown' && detail !== '' ? `${rid} unknown (${detail})` : `${rid} ${state}`,
  );
  return `no clear answer: ${parts.join(', ')}`;
}

/**
 * True if the service may be treated as down although some probes say `unknown`, because their
 * programs are not installed here. This only applies on a node of the disaster site that has never
 * run the service, and only if all other resources are down. Without this exception, the service
 * would be UNKNOWN here, which would block every start at the main site.
 */
function isUninstalledAtDisasterSite(
  engine: Engine,
  service: ServiceRuntime,
  {resources}: ServiceProbe,
): boolean {
  const {config, lastAction, owner, interrupted} = service;
  if (!isDisasterNode(config, engine.node)) return false;
  const isUnused = lastAction === null && !owner && interrupted === null;
  const isAbsent = ({state, missing}: ResourceProbe): boolean =>
    state !== 'up' && (state !== 'unknown' || missing === true);
  return isUnused && resources.length > 0 && resources.every(isAbsent);
}

/**
 * Returns true if the probe shows a failure that needs a repair. `derived` is the state that the
 * caller has concluded from the probe. A resource that cannot be probed is never repaired, because
 * it may be working.
 */
export function needsRepair(
  service: ServiceRuntime,
  probe: ServiceProbe,
  derived: ProbeState,
): boolean {
  const dead = failedResourceProbes(service, probe);
  // A resource that an operator has stopped needs no repair, so `dead` leaves it out. If no other
  // resource is down, there is nothing to repair.
  if (!probe.verifiable) return dead.length > 0;
  if (dead.length === 0 && probe.resources.length > 0) return false;
  // A repair is needed if the service is down or partly broken, or if it counts as up although a
  // resource, such as an optional one, has failed. A resource is *unfit* if it is up but does not
  // work, and cannot be restarted alone.
  const isPartlyBroken = probe.partial || dead.some((one) => one.broken === true || isUnfit(one));
  const isUpDespiteFailure = probe.state === 'up' && dead.length > 0;
  return derived === 'down' || isPartlyBroken || isUpDespiteFailure;
}
