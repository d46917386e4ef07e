/**
 * `[track#N]`: a command that says whether a node is fit for a service. It runs on every node of
 * the service. Each node acts on its own results, so the section is in no checksum.
 */

import type {RunAs} from '../../base/common/run-as.ts';
import type {IniSection} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {asDaemon, runAsKeys} from '../resources/run-as.ts';
import {readSection, type SectionContext} from '../read/section.ts';
import {dayMs, hourMs, secondMs} from '../read/spans.ts';

export interface TrackCheck {
  /** The name of the section. */
  readonly id: string;
  readonly check: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** How many results in a row change the verdict. */
  readonly failures: number;
  readonly successes: number;
  /** True if the service must not run where the check fails, even if it then runs nowhere. */
  readonly required: boolean;
  readonly runAs: RunAs;
}

const inRow = {type: 'integer', min: 1, max: 1_000, fallback: '1', scoped: true} as const;

export const trackCheckKeys = {
  check: {type: 'command', fallback: '-', scoped: true},
  required: {type: 'boolean', fallback: 'no', scoped: true},
  interval: {type: 'duration', minMs: 100, maxMs: dayMs, fallback: '2s', scoped: true},
  timeout: {type: 'duration', minMs: 100, maxMs: hourMs, fallback: '10s', scoped: true},
  failures: inRow,
  successes: inRow,
  user: runAsKeys.user,
  group: runAsKeys.group,
} as const satisfies KeyTable;

export const trackChecksMax = 32;

/** Reads the sections with the values that apply to `node`. */
export function readTrackChecks(
  sections: readonly IniSection[],
  node: string,
  context: SectionContext,
): {readonly trackChecks?: readonly TrackCheck[]} {
  for (const section of sections.slice(trackChecksMax, trackChecksMax + 1)) {
    const message = `the service has more than ${trackChecksMax} sections [track#N]`;
    context.report('HA_CONF_TOO_MANY', section, message);
  }
  const trackChecks = sections.slice(0, trackChecksMax).flatMap((section): TrackCheck[] => {
    const values = readSection(section, trackCheckKeys, context);
    if (!section.entries.some(({key}) => key === 'check')) {
      const message = `[${section.name}] lacks the key "check"`;
      context.report('HA_CONF_MISSING_KEY', section, message, 'Write check = COMMAND.');
    }
    const check = values.get('check', node);
    if (check === null) return [];
    return [
      {
        id: section.name,
        check,
        intervalMs: values.get('interval', node) ?? 2 * secondMs,
        timeoutMs: values.get('timeout', node) ?? 10 * secondMs,
        failures: values.get('failures', node) ?? 1,
        successes: values.get('successes', node) ?? 1,
        required: values.get('required', node) ?? false,
        runAs: {...asDaemon, user: values.get('user', node), group: values.get('group', node)},
      },
    ];
  });
  return trackChecks.length === 0 ? {} : {trackChecks};
}
