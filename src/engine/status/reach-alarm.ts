/**
 * The alarm for a service that runs here although clients can not reach it. If the service can not
 * move to another node, the alarm says why. If a move is scheduled, the alarm does not say so:
 * other nodes show a copy of the alarm's text, and that copy would be wrong if the move were
 * cancelled.
 */

import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {isUpState} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

export function reachAlarm({node}: Engine, {state, reach, config}: ServiceRuntime): Alarm | null {
  if (reach.word !== 'unreachable' || !isUpState(state)) return null;
  const {name} = config;
  const held = reach.dueMs === null ? reach.waiting : null;
  const text = `clients can not reach ${name} on ${node}: ${held?.detail ?? reach.detail}`;
  return {...alarmOf('CLIENTS_CUT_OFF', text, [`ha explain ${name}`, 'ha hb']), service: name};
}
