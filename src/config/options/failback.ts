/**
 * `failback`, `failback_delay` and `failback_window`: whether a running service returns to a node
 * that it prefers. Only the node that runs the service acts on them, so they are in no checksum.
 */

import type {Schedule} from '../../base/common/schedule/types.ts';
import type {Report} from '../findings/findings.ts';
import {key} from '../read/key.ts';
import type {PlacementPolicy} from './placement.ts';
import type {Section} from '../section/section.ts';

export interface FailbackConfig {
  /** How long the preferred node must have been up and ready. */
  readonly delayMs: number;
  /** When a failback may begin. Absent: at any time. */
  readonly window?: Schedule;
}

export const failbackKeys = {
  failback: key.choice(
    'With `auto`, the running service [moves back](#failback) to a preferred node when that ' +
      'node is available again.',
    {choices: ['never', 'auto'], default: 'never'},
  ),
  failback_delay: key.duration(
    'How long the preferred node must have been up and ready before a failback, like ' +
      '`preempt_delay` in keepalived. It must be at least `dead`.',
    {range: [0, '1d'], default: '1m'},
  ),
  failback_window: key.schedule(
    "When a failback may begin, in the node's local time, such as `02:00-04:00 sat,sun`. The " +
      'value is a [schedule](reference/schedules.md) without `@` and `~`.',
    {otherwise: 'any time'},
  ),
} as const;

/** What else the file says about the service. */
interface Around {
  readonly orchestrate: string;
  readonly policy: PlacementPolicy | null;
}

/** A shorter window could pass while the preferred node checks whether it is ready. */
const windowSMin = 60;

/** Returns `{}` unless the service fails back. */
export function readFailback(
  values: Section<typeof failbackKeys>,
  {orchestrate, policy}: Around,
  report: Report,
): {readonly failback?: FailbackConfig} {
  const mode = values.written('failback');
  if (mode !== 'auto') {
    for (const name of ['failback_delay', 'failback_window'] as const) {
      if (mode !== null || values.written(name) === null) continue;
      const message = `${name} has no effect without failback = auto`;
      report('HA_CONF_NOT_USED', values.placeOf(name), message);
    }
    return {};
  }
  const place = values.placeOf('failback');
  if (orchestrate !== 'ha') {
    const message = `failback has no effect, because the service has orchestrate = ${orchestrate}`;
    report('HA_CONF_NOT_USED', place, message);
    return {};
  }
  if (policy === 'load avg' || policy === 'score') {
    const message = `with placement = ${policy}, failback would move the service back and forth`;
    report('HA_CONF_BAD_VALUE', place, message, 'Write placement = nodes order, or remove it.');
    return {};
  }
  const window = values.get('failback_window');
  if (window !== null && !isWindow(window)) {
    const message = 'failback_window must name spans of a minute or more, without "@" and "~"';
    const hint = 'Write it as 02:00-04:00 sat,sun, or as ["*", "! 08:00-18:00 mon-fri"].';
    report('HA_CONF_BAD_VALUE', values.placeOf('failback_window'), message, hint);
    return {};
  }
  const delayMs = values.get('failback_delay');
  return {failback: {delayMs, ...(window !== null && {window})}};
}

function isWindow({entries}: Schedule): boolean {
  const open = entries.filter(({isExclusion}) => !isExclusion);
  // Without "@", the interval of a range is its length.
  const isSpan = ({text, ranges}: (typeof open)[number]): boolean =>
    !/[@~]/.test(text) && ranges.every(({intervalMs}) => intervalMs >= windowSMin * 1_000);
  return open.length > 0 && open.every(isSpan);
}
