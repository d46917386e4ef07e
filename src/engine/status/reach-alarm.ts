/**
 * The alarm for a service that runs here although clients can not reach it. If the service can not
 * move to another node, the alarm says why. If a move is scheduled, the alarm does not say so:
 * other nodes show a copy of the alarm's text, and that copy would be wrong if the move were
 * cancelled.
 */

import {isUpState} from '../placement/relations.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import type {Alarm} from '../../state/alarm.ts';

export function reachAlarm({node}: Engine, {state, reach, config}: ServiceRuntime): Alarm | null {
  if (reach.word !== 'unreachable' || !isUpState(state)) return null;
  const {name} = config;
  const held = reach.dueMs === null ? reach.waiting : null;
  return {
    code: 'CLIENTS_CUT_OFF',
    severity: 'critical',
    text: `clients can not reach ${name} on ${node}: ${held?.detail ?? reach.detail}`,
    remedies: [`ha explain ${name}`, 'ha hb'],
    service: name,
  };
}
