/** Whether the clients of a service are served now. The history counts by the same alarms. */

import {isOutage} from '../../base/common/outage.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {isRunning} from './model.ts';

export function isAvailable(view: DaemonView, own: DaemonView['services'][number]): boolean {
  const troubled = view.alarms
    .filter((alarm) => alarm.service === own.name && isOutage(alarm))
    .map(({node = view.node}) => node);
  return own.instances.some((one) => isRunning(one) && !troubled.includes(one.node));
}
