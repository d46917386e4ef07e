/** Describes this node's watchdog. Null if no watchdog is used. */

import type {DaemonView} from '../control/daemon-view.ts';
import {formatSpan} from './model.ts';

export function watchdogText({watchdog}: DaemonView): string | null {
  if (watchdog === undefined || (watchdog.mode === 'off' && watchdog.state === 'off')) return null;
  const {state, timeoutMs, proof, detail, mode} = watchdog;
  const time = timeoutMs === null ? '' : `, timeout ${formatSpan(timeoutMs)}`;
  const proves =
    proof === 'P3'
      ? 'that this node was reset'
      : 'only that this node must have stopped its services';
  const worth = state === 'armed' && proof !== null ? `; an expired lease proves ${proves}` : '';
  return `${state}${time} (mode = ${mode})${worth}${detail === '' ? '' : `: ${detail}`}`;
}
