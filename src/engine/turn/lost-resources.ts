/**
 * Reacts when a probe (a check of a service's resources) reports that another node has taken one of
 * them. For example, `db` runs on node1, and node2 has taken over the SCSI reservation of its disk.
 * node1 then raises an alarm, and stops `db` unless an operator has frozen it.
 */

import type {ServiceProbe} from '../../failover/types.ts';
import {cause, notice} from '../../state/emit.ts';
import {sendEvent} from '../service/machine.ts';
import {heldCause} from '../resources/parts.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Cause} from '../../base/common/words.ts';

/**
 * Stops the service here if another node has taken one of its resources, such as its disk. The
 * service is not restarted, because that would take the resource away from the other node. Returns
 * true if a resource was lost.
 */
export function onResourceLost(
  engine: Engine,
  service: ServiceRuntime,
  probe: ServiceProbe,
): boolean {
  const why = lostResourcesCause(probe);
  if (why === null) return false;
  notice(engine, 'alarm', service, why);
  sendEvent(engine, service, {type: 'stop', failed: true, cause: why});
  return true;
}

/**
 * Raises an alarm if another node has taken a resource of a frozen service, such as its disk. The
 * service is not stopped, but the operator must know that its writes are lost. This also updates
 * `service.waiting`, the reason that the status shows, so that the alarm is raised only once.
 */
export function reportLost(engine: Engine, service: ServiceRuntime, probe: ServiceProbe): void {
  const why = lostResourcesCause(probe);
  const isKnown = service.waiting?.reason === 'reservation-lost';
  if (why === null) {
    // Nothing is lost. Unless another reason is shown, name the resources that an operator has
    // stopped, if there are any (`heldCause`).
    if (isKnown || service.waiting === null) service.waiting = heldCause(service);
    return;
  }
  service.waiting = why;
  if (!isKnown) notice(engine, 'alarm', service, why);
}

/**
 * Returns a description of the resources that another node has taken, or null if there are none.
 */
function lostResourcesCause({resources}: ServiceProbe): Cause | null {
  const lost = resources.filter((resource) => resource.lost === true);
  if (lost.length === 0) return null;
  const detail = lost.map((resource) => `${resource.rid}: ${resource.detail}`).join('; ');
  return cause('reservation-lost', detail);
}
