/** Describes this node's watchdog. Null if no watchdog is used. */

import type {DaemonView} from '../control/daemon-view.ts';
import {formatSpan} from './model.ts';

export function watchdogText({watchdog}: DaemonView): string | null {
  if (watchdog === undefined || (watchdog.mode === 'off' && watchdog.state === 'off')) return null;
  const {state, timeoutMs, proof, detail, mode} = watchdog;
  const time = timeoutMs === null ? '' : `, timeout ${formatSpan(timeoutMs)}`;
  const worth =
    state === 'armed' && proof !== null
      ? `, so if this node's lease expires, a takeover has proof of level ${proof}`
      : '';
  return `${state}${time}${worth} (mode = ${mode})${detail === '' ? '' : `: ${detail}`}`;
}
