/**
 * Computes the alarms about a service that runs where it should not, shares a resource with another
 * service, or cannot be reached by its clients. Each alarm is stored under a key that identifies it
 * from one heartbeat to the next, such as `dual/web`.
 *
 * Two services are *rivals* if they are configured with the same resource, and `engine.contests`
 * lists such cases. A *standby* resource is one that also runs on the nodes where the service is
 * stopped.
 */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {doubleText} from '../../config/service/claims.ts';
import {rivalriesOf} from '../../config/service/rivals.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {hasRecovered} from '../placement/client-reach.ts';
import {isUpState} from '../placement/relations.ts';
import {hasStandbyResourceUp} from '../service/removed.ts';
import {successorsOf} from './inventory-view.ts';

/**
 * Adds the alarms for a removed service that still runs, for a split brain (`isSplitBrain`), and
 * for a failed stop.
 */
export function addServiceAlarms(
  current: Map<string, Alarm>,
  engine: Engine,
  service: ServiceRuntime,
): void {
  const {node} = engine;
  const {name, removed} = service.config;
  const isPartlyUp = service.state === 'UNKNOWN' && service.probe?.partial === true;
  const isRemovedButRunning =
    removed === true && (isUpState(service.state) || isPartlyUp || hasStandbyResourceUp(service));
  if (isRemovedButRunning) {
    const successors = successorsOf(engine, service).join(', ');
    const text =
      `${name} is no longer configured, but still runs on ${node}. It is neither repaired nor ` +
      `taken over${successors === '' ? '' : `, and ${successors} cannot start until it stops`}`;
    const force = hasStandbyResourceUp(service) ? ' --force' : '';
    const remedies = [`ha stop ${name} --node ${node}${force}`, 'ha config rollback'];
    current.set(`removed/${name}`, {...alarmOf('NOT_CONFIGURED', text, remedies), service: name});
  }
  if (service.isSplitBrain) {
    const text =
      service.freeze === null
        ? `${name} runs here and on another node. This node keeps running ${name}. ` +
          `The other node stops ${name} automatically, unless ${name} is frozen on that node`
        : `${name} runs on two nodes (split brain). ` +
          'It is frozen on this node until an operator chooses which node keeps it';
    const remedies = [`ha freeze-stop ${name} --node NODE`, `ha unfreeze ${name}`];
    current.set(`dual/${name}`, {...alarmOf('DUAL_ACTIVE', text, remedies), service: name});
  }
  if (service.state === 'STOP_FAILED') {
    const text = `${name} could not be stopped here and may still run`;
    const remedies = [`ha stop ${name}`, `ha clear ${name} --confirm-stopped`];
    current.set(`stop/${name}`, {...alarmOf('STOP_FAILED', text, remedies), service: name});
  }
}

/**
 * Adds the alarm for two services that are configured with the same resource. Only the service
 * whose name sorts later gets it, so that it appears once.
 */
export function addSharedResourceAlarm(
  current: Map<string, Alarm>,
  engine: Engine,
  {config}: ServiceRuntime,
): void {
  const {name} = config;
  if (!engine.contests.has(name)) return;
  for (const rivalry of rivalriesOf(engine.contests, name)) {
    if (rivalry.theirs.service.name > name) continue;
    const text = `${doubleText(rivalry)}. Neither service starts while the other may hold it`;
    current.set(`twice/${name}`, {...alarmOf('CLAIMED_TWICE', text, ['ha check']), service: name});
    return;
  }
}

/**
 * Returns the alarm for a service that runs here although clients cannot reach it. If the service
 * cannot move to another node, the alarm says why. If a move is scheduled, the alarm does not say
 * so, because other nodes show a copy of its text, which would be wrong if the move were cancelled.
 */
export function reachAlarm(engine: Engine, {state, reach, config}: ServiceRuntime): Alarm | null {
  if (reach.reported !== 'unreachable' || !isUpState(state)) return null;
  const {node} = engine;
  const {name} = config;
  if (hasRecovered(engine, reach)) {
    const text =
      `clients can reach ${name} on ${node} again, but its network link has failed ` +
      `repeatedly (${reach.detail}). Check the cable and the switch port`;
    return {...alarmOf('CLIENTS_CUT_OFF', text, ['ha hb']), severity: 'warning', service: name};
  }
  const held = reach.dueMs === null ? reach.waiting : null;
  const text = `clients cannot reach ${name} on ${node}: ${held?.detail ?? reach.detail}`;
  return {...alarmOf('CLIENTS_CUT_OFF', text, [`ha explain ${name}`, 'ha hb']), service: name};
}
